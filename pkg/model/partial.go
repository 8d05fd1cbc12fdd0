package model

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/algebra"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Partial is a numeric column that may have missing values: empty cells, NaN or nulls. Impute infers them:
//
//	type Survey struct {
//		Income model.Partial `drey:"income,log,standardise"`
//	}
//
//	income := people.Impute("income", dist.Normal(mu, sigma), d.Income)
type Partial struct {
	column  tensor.Value // NaN where elements are missing
	missing []string     // the indices of these
	name    string       // of the column
	done    *Transform   // the transform applied to the column
}

// IsValid reports whether the column has data. It is false for an optional column that was not supplied.
func (p Partial) IsValid() bool { return p.column.IsValid() }

// Dim returns the length of an axis, as Value.Dim does.
func (p Partial) Dim(axis int) int { return p.column.Dim(axis) }

// Missing returns how many elements are missing.
func (p Partial) Missing() int { return len(p.missing) }

// Known returns a Bool mask of the non-missing elements. A model of the missingness mechanism can observe it.
func (p Partial) Known() tensor.Value { return p.column.IsNaN().Not() }

// Fill returns the column with missing elements replaced by x: a scalar or one value per element, in the model's units,
// or a date such as "2024-03-31". For example, fill the end dates of running contracts with the censoring date, and use
// Known to tell dist.RightCensored which rows are censored.
func (p Partial) Fill(x any) tensor.Value {
	if !p.IsValid() {
		return p.column
	}
	if text, ok := x.(string); ok {
		x = p.day(text)
	}
	return tensor.Select(p.column.IsNaN(), x, p.column)
}

// day converts a date to the column's units.
func (p Partial) day(text string) float64 {
	if p.done == nil || !p.done.Date || p.column.Rank() != 1 {
		tensor.Fail("fill", "column %q is filled with the text %q, which requires dates: add the tag option date to its field", p.name, text)
	}
	days, err := dates.Days(text, "")
	if err != nil {
		tensor.Fail("fill", "column %q: %q is %v, want one such as 2024-03-31", p.name, text, err)
	}
	if p.done.Shift != nil {
		days -= p.done.Shift[0]
	}
	if p.done.Scale != nil {
		days /= p.done.Scale[0]
	}
	return days
}

// Instead explains what to use instead of a Partial, which is not a valid operand.
func (p Partial) Instead() string {
	return fmt.Sprintf("column %q may have missing elements: use the complete column that Impute or Fill returns", p.name)
}

// missingSuffix ends the names of sites of missing elements.
const missingSuffix = "_missing"

// Impute declares a partly observed random variable with distribution d and returns the completed column. Known
// elements keep their data values, also in predictions, and form the observed site NAME. Missing elements are inferred
// as the latent site NAME_missing. Mask and Scale do not apply to that site: its density integrates to 1, so a missing
// outcome carries no information, whatever its weight.
//
// d must be a continuous univariate distribution or a distribution of unconstrained vectors: MultivariateNormal infers
// the missing entries of a row from the others. Missing values that nothing else depends on, including counts and
// categories, need no imputation, because Observe omits them.
func (c *Context) Impute(name string, d dist.Distribution, y Partial, opts ...SiteOption) tensor.Value {
	if !y.IsValid() {
		return c.Observe(name, d, y, opts...)
	}
	if (&Site{inner: c.inner}).steps() != nil {
		return c.imputeStep(name, d, y, opts)
	}
	if len(d.Event()) > 0 && len(y.missing) > 0 {
		return c.imputeVectors(name, d, y, opts)
	}
	seen := c.Observe(name, d, y, append(opts, func(s *Site) { s.known = y.column })...)
	if len(y.missing) == 0 {
		return y.column
	}
	part := c.partOf(name, d, y)
	part.drawn = seen
	s := &Site{Name: name + missingSuffix, Kind: Latent, Dist: part, imputed: true}
	alone := *c
	alone.plates = nil
	return part.in(alone.visit(s, []SiteOption{Dims(dataset.MissingRow(y.name))}))
}

// imputedDist is the distribution of a column's missing elements.
type imputedDist struct {
	base   dist.Distribution // of the column's shape
	places tensor.Value      // i32: flat indices of the missing elements
	column tensor.Value
	of     Partial      // the same
	drawn  tensor.Value // the resampled column, when observations are redrawn
}

func (c *Context) partOf(site string, d dist.Distribution, y Partial) imputedDist {
	c.mustInfer(site, d, y)
	// Sorting by this key puts the missing elements first, in column order.
	known := y.Known().Reshape(y.column.Size()).Convert(tensor.I32)
	batch := y.column.Shape()
	if events := len(d.Event()); events <= len(batch) {
		batch = batch[:len(batch)-events]
	}
	return imputedDist{base: dist.Expand(d, batch...), places: known.Argsort(0).Slice(0, 0, len(y.missing)), column: y.column, of: y}
}

// mustInfer fails if the missing elements are discrete, which can be predicted but not inferred.
func (c *Context) mustInfer(site string, d dist.Distribution, y Partial) {
	if d.Support().Discrete() && !c.predicts() {
		tensor.Fail(fmt.Sprintf("site %q", site), "column %q has missing elements, and a discrete value (%s) can't be inferred: Observe leaves them out", y.name, d.Support())
	}
}

// in returns the column with values substituted for its missing elements. It gathers them, which has a shorter gradient
// than scattering.
func (d imputedDist) in(values tensor.Value) tensor.Value {
	missing := d.column.IsNaN()
	number := missing.Reshape(missing.Size()).Convert(tensor.I32).Cumsum(0).Sub(1).Max(0) // of each missing element
	return tensor.Select(missing, 0.0, d.column).Add(values.At(number).Reshape(missing.Shape()...).Mul(missing.Float()))
}

// at broadcasts v to the column's shape and gathers it at the missing elements.
func (d imputedDist) at(v tensor.Value) tensor.Value {
	return v.BroadcastTo(d.column.Shape()...).Reshape(d.column.Size()).At(d.places)
}

func (d imputedDist) Batch() []int             { return d.places.Shape() }
func (d imputedDist) Event() []int             { return nil }
func (d imputedDist) Support() dist.Constraint { return dist.ConstraintAt(d.base.Support(), d.at) }

// LogProb pushes the selection of the missing elements through the elementwise part of the column's log density.
func (d imputedDist) LogProb(x tensor.Value) tensor.Value {
	whole := d.in(x)
	p := picker{d, map[*tensor.Node]tensor.Value{whole.Node(): x}}
	return p.pick(d.base.LogProb(whole))
}

func (d imputedDist) Sample(k rng.Key, sample ...int) tensor.Value {
	n := len(sample)
	x := d.base.Sample(k, sample...)
	return x.Reshape(append(append([]int(nil), sample...), d.column.Size())...).Take(d.places, n)
}

// picker restricts a computation to the missing elements.
type picker struct {
	of     imputedDist
	picked map[*tensor.Node]tensor.Value
}

// pick returns v at the missing elements.
func (p picker) pick(v tensor.Value) tensor.Value {
	n := v.Node()
	if out, ok := p.picked[n]; ok {
		return out
	}
	var out tensor.Value
	switch {
	case v.Size() == 1:
		out = v.Reshape().BroadcastTo(p.of.Batch()...)
	case n.Op == tensor.OpBroadcast && n.In[0].Size() == 1:
		out = p.pick(n.In[0])
	case n.Op.IsElementwise() && slices.Equal(n.Shape, p.of.column.Shape()):
		in := make([]tensor.Value, len(n.In))
		for i := range in {
			in[i] = p.pick(n.In[i])
		}
		out = tensor.Emit(n.Op, n.Attr, in...)
	case algebra.GathersGroups(n) && p.of.column.Rank() == 1:
		out = n.In[0].At(p.of.at(n.In[1]))
	default:
		out = p.of.at(v)
	}
	p.picked[n] = out
	return out
}

// keepKnown replaces the draws of Impute's sites with the completed column, so that predictions keep known values.
func (t *Trace) keepKnown() {
	for _, s := range t.Sites {
		if !s.known.IsValid() {
			continue
		}
		others := s.Value
		if missing := t.Site(s.Name + missingSuffix); missing != nil {
			others = imputedDist{column: s.known}.in(missing.Value)
		}
		s.Value = tensor.Select(s.known.IsNaN(), others, s.known)
	}
}

// predicts reports whether missing values are predicted instead of inferred.
func (c *Context) predicts() bool {
	for f := c.frames; f != nil; f = f.outer {
		if _, ok := f.m.(predicted); ok {
			return true
		}
	}
	return false
}

// predicted fills the missing elements of new rows with predictive draws, since the posterior has no values for them.
type predicted struct{ passive }

func (predicted) Process(s *Site) {
	if !s.wanted() {
		return
	}
	if _, ok := s.Dist.(missingEntries); ok {
		s.Kind = Deterministic // drawn given the others
	} else if d, ok := s.Dist.(imputedDist); ok {
		s.give(d.at(d.drawn))
		s.Kind = Deterministic
	} else if s.gaps != nil {
		s.give(s.gaps.drawn)
		s.Kind = Deterministic
	}
}
