package model

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Site is one declaration of a model. It is the message that passes through the handlers, and afterwards the record in
// a Trace.
type Site struct {
	Name       string
	Kind       Kind
	Dist       dist.Distribution // of random sites, as declared: its batch shape may be smaller than Batch
	Value      tensor.Value      // absent until the model, a handler or a draw gives it
	Constraint dist.Constraint   // of param sites
	Plates     []Plate           // outermost first
	Batch      []int             // of random sites and factors: batch shape within the plates
	File       string            // source location of the declaration
	Line       int

	fromOne   bool // the output indexes from 1
	generated bool // only predictions have it
	context   *Context
	inner     *inner       // the enclosing Scan step or Cond branch, while that is traced
	hidden    bool         // handlers further out do not see the site
	key       *rng.Key     // what a draw would use
	scale     float64      // product of the numbers that scale the log density, plates included
	scales    tensor.Value // product of the Values that do, absent for none
	mask      tensor.Value // absent for none
	jacobian  tensor.Value // log |det| of the map from unconstrained space, where a position gave the value
	logProb   tensor.Value // of the value, before mask and scale; its shape may be smaller than Batch
	countable bool         // of random sites: their support is discrete, once lay has traced it
	support   string       // of random sites: their support in words, once lay has traced it
	offDomain string       // describes a transform whose input can leave its domain
	dims      []string     // names of event dimensions
	dtype     tensor.DType // of observed sites: that of their data, present or absent; Invalid: what the distribution draws
	drawn     tensor.Value // the draw before its conversion to an integer dtype
	plate     *Plate       // of plate sites

	coordinates dist.Bijector // of latent sites: from the sampler's coordinates to the value; nil for the default

	start                                tensor.Value // of latent sites: the unconstrained initial value
	startInside, startFinite, startGiven tensor.Value // see Bundle.StartCheck
	inside, shown                        tensor.Value // see Bundle.DataCheck

	instead     tensor.Value                    // if valid, returned to the model instead of Value
	known       tensor.Value                    // of sites that Impute observes: the column, NaN where elements are missing
	partly      tensor.Value                    // of observed vectors: the column, NaN where entries are missing
	imputed     bool                            // missing elements of a column: see Impute
	gaps        *gaps                           // where they are, in a Scan
	conditioned bool                            // observed by Condition, not by Observe
	stands      *Site                           // of auxiliary sites: the site they stand for
	toBase      func(tensor.Value) tensor.Value // of auxiliary sites: from a value of that site to theirs

	substituted bool         // of param sites: a handler has given the value, so that it isn't fitted
	first       tensor.Value // of points: the initial value

	held      bool              // of collapsed sites: Value is a placeholder for dependency tracking
	posterior dist.Distribution // of collapsed sites, given the rest
}

// place computes the batch shape of the site within its plates.
func (s *Site) place() {
	s.scale = 1
	if s.Kind == ParamSite && s.inner != nil {
		s.fail("is a parameter inside a Scan or a Cond: declare it outside")
	}
	for _, p := range s.Plates {
		s.scale *= p.scale()
	}
	switch {
	case s.Kind.Random():
		if s.Dist == nil {
			s.fail("has no distribution (nil)")
		}
		s.Batch = s.within(s.Dist.Batch(), "the distribution's batch shape")
	case s.Kind == FactorSite:
		s.Batch = s.within(s.Value.Shape(), "the factor's shape")
		if s.Value.Rank() > s.depth() && tensor.NumElements(s.Batch) != s.Value.Size() {
			s.fail("%s has more dimensions than there are plates%s, and would be treated as shape %v: reshape it explicitly", s.Value, s.plateNote(), s.Batch)
		}
	}
	if s.Value.IsValid() && s.Kind == Observed {
		s.fitObserved()
	}
}

// depth returns the batch rank that the site's plates require.
func (s *Site) depth() int {
	rank := 0
	for _, p := range s.Plates {
		rank = max(rank, -p.Dim)
	}
	return rank
}

// within returns batch broadcast to the site's plates.
func (s *Site) within(batch []int, what string) []int {
	rank := max(len(batch), s.depth())
	out := make([]int, rank)
	for i := range out {
		out[i] = 1
		if j := i - (rank - len(batch)); j >= 0 {
			out[i] = batch[j]
		}
	}
	for _, p := range s.Plates {
		axis := rank + p.Dim
		if out[axis] != 1 && out[axis] != p.Rows {
			s.fail("%s %v does not broadcast with plate %q: its axis %d is %d, the plate has %d: %s", what, batch, p.Name, p.Dim, out[axis], p.Rows, s.fitting())
		}
		out[axis] = p.Rows
	}
	return out
}

// split returns the batch part of a value's shape after checking that its event part is the distribution's.
func (s *Site) split() []int {
	shape, event := s.Value.Shape(), s.Dist.Event()
	n := len(shape) - len(event)
	if n < 0 || !slices.Equal(shape[n:], event) {
		s.fail("value %s does not end in the event shape %v of its distribution", s.Value, event)
	}
	return shape[:n]
}

// fitObserved checks the shape of an observed value. Its extra dimensions extend the batch shape, but only a scalar is
// broadcast. Otherwise an n × 1 column and a batch of n would become n × n observations.
func (s *Site) fitObserved() {
	s.Value = s.part("observed value", s.Value, len(s.Batch)+len(s.Dist.Event()))
	own := s.split()
	batch, ok := tensor.BroadcastShapes(own, s.Batch)
	if !ok {
		s.fail("observed value %s does not broadcast with batch shape %v%s: %s", s.Value, s.Batch, s.plateNote(), s.fitting())
	}
	batch = s.within(batch, "the observed value's batch shape")
	s.keepSize("observed value", own, batch)
	s.Batch = batch
}

// fitting returns advice for a mismatch between shapes and plates.
func (s *Site) fitting() string {
	if len(s.Plates) > 1 {
		return "nested plates are crossed; for grouped rows, use separate plates and index the groups with At, or use c.SampleBy"
	}
	return "At looks up an element for each row, and a column's Dim(0) is the size of the plate of its rows"
}

// keepSize fails where a value with batch shape own would be repeated to fill batch.
func (s *Site) keepSize(what string, own, batch []int) {
	if s.Value.Rank() > 0 && tensor.NumElements(own) != tensor.NumElements(batch) {
		s.fail("%s %s would be broadcast to batch shape %v, because its distribution has batch shape %v%s: only scalars are broadcast; reshape the data or the distribution's parameters",
			what, s.Value, batch, s.Dist.Batch(), s.plateNote())
	}
}

// fit broadcasts a value given to a latent site to the site's whole shape.
func (s *Site) fit() {
	got, ok := tensor.BroadcastShapes(s.split(), s.Batch)
	if !ok || !slices.Equal(got, s.Batch) {
		s.fail("value %s does not broadcast to batch shape %v%s", s.Value, s.Batch, s.plateNote())
	}
	s.Value = s.Value.BroadcastTo(slices.Concat(s.Batch, s.Dist.Event())...)
}

// give sets the value of a latent site.
func (s *Site) give(v tensor.Value) {
	s.Value = v
	s.fit()
}

func (s *Site) plateNote() string {
	if len(s.Plates) == 0 {
		return ""
	}
	parts := make([]string, len(s.Plates))
	for i, p := range s.Plates {
		parts[i] = fmt.Sprintf("%s = %d", p.Name, p.Rows)
	}
	return " (plates " + strings.Join(parts, ", ") + ")"
}

// act is a site's default behaviour: it supplies a missing value, usually by sampling.
func (s *Site) act() {
	switch {
	case s.Kind == PlateSite:
		s.plate.choose(s)
	case s.Value.IsValid():
	case s.isPoint():
		s.Value = s.first
	case s.key != nil:
		s.Value = s.Draw(*s.key)
	case s.Kind == Collapsed:
		s.Value = s.reference(tensor.Lift(0.0))
	case s.Kind == Observed:
		e := s.errorf("has no data: its observed value is absent, and a log density needs it")
		e.Absent = true
		panic(e)
	case s.hidden:
		s.fail("has no value: it is blocked from the handler that would set it")
	default:
		s.fail("has no value: no handler seeds, substitutes or conditions it")
	}
}

// Draw samples the site with the key k.Site(name). The result has shape sample + Batch + event and, for an observed
// site, the element type of its data.
func (s *Site) Draw(k rng.Key, sample ...int) tensor.Value {
	d := s.Dist
	if !slices.Equal(d.Batch(), s.Batch) {
		d = dist.Expand(d, s.Batch...)
	}
	return s.typed(d, d.Sample(s.stream(k), sample...))
}

// typed converts draws of d, the site's distribution, to the element type of its data.
func (s *Site) typed(d dist.Distribution, x tensor.Value) tensor.Value {
	if s.dtype == tensor.Invalid {
		return x
	}
	if i, ok := d.(dist.Integral); ok {
		x = tensor.Select(i.Defined(), x.Float(), math.NaN())
	}
	switch {
	case s.dtype.IsFloat() && s.dtype.Size() == 0: // untyped Go numbers take the trace's float type
		return x.Float()
	case x.DType().IsFloat() && !s.dtype.IsFloat():
		s.drawn = x
	}
	return x.Convert(s.dtype)
}

// fail panics with an error that names the site and its source location.
func (s *Site) fail(format string, args ...any) { panic(s.errorf(format, args...)) }

func (s *Site) errorf(format string, args ...any) *tensor.Error {
	return &tensor.Error{Op: s.label(), Msg: fmt.Sprintf(format, args...), File: s.File, Line: s.Line, Site: s.Name}
}

// distribution returns the name of the site's distribution: its Name if it has one, or else its type, such as Normal
// for dist.NormalDist.
func (s *Site) distribution() string {
	if d, ok := s.Dist.(interface{ Name() string }); ok {
		return d.Name()
	}
	return strings.TrimSuffix(reflect.Indirect(reflect.ValueOf(s.Dist)).Type().Name(), "Dist")
}

func (s *Site) label() string {
	if s.Kind == PlateSite {
		return fmt.Sprintf("plate %q", s.Name)
	}
	return fmt.Sprintf("site %q", s.Name)
}

// nameErrors, when deferred, attributes an operation's error to the site.
func (s *Site) nameErrors() {
	r := recover()
	if r == nil {
		return
	}
	if e, ok := r.(*tensor.Error); ok && e.Site == "" {
		named := *e
		named.Op = s.label()
		if e.Op != "" {
			named.Op += ": " + e.Op
		}
		if !e.Absent { // otherwise a missing column is at fault, not the site
			named.Site = s.Name
		}
		named.File, named.Line = s.File, s.Line
		r = &named
	}
	panic(r)
}
