package effects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// G-computation: the expected outcomes after an intervention, averaged over the rows, for each posterior draw.

// Change is an intervention on all rows of a table. Values are in the units of the data; factor levels are their indices.
type Change struct {
	Set map[string]float64
	Add map[string]float64
}

// Outcome is the expected value of an observed column, or the probability of one of its categories, averaged over the rows.
type Outcome struct {
	Column   string
	Category int           // -1: it has none
	Label    string        // orders, share(cured), P(taste = good)
	Draws    [][][]float64 // changes × chains × draws

	probability bool // it is between 0 and 1
	ordinal     bool // it is the probability of one category of an ordinal outcome
	transformed bool // it is on the scale of a transformed outcome, where ratios mean nothing
}

// Averages are the outcomes after each of several changes, and how they were computed.
type Averages struct {
	Outcomes  []Outcome
	Rows      int
	Draws     int      // that were used, of all chains
	AllDraws  int      // that the run has
	Zeroed    []string // grouping factors whose group-level effects are set to 0
	Fitted    []string // those whose effects are included: of the row's own group, or of the one that a change names
	Nested    []string // columns that are constant within a named group, and took that group's value
	Mediators []string // outcomes that were simulated, since other outcomes depend on them

	Grid  *ReferenceGrid // nil for an average over the rows
	links []string       // on whose scales the grid was averaged

	definitions []string        // sentences that say which means the outcomes are
	curves      []survivalPoint // for a plot of a survival response
}

// Method says how expected outcomes are averaged. The zero value averages them over the rows, on the response scale,
// with the group-level effects at 0 (re_formula = NA in brms) except for the groups that a change names.
type Method struct {
	FittedGroups  bool      // each row keeps the effects of its own groups
	MarginalMeans bool      // average over a reference grid instead of the rows
	Scale         string    // one of Scales; "" for the response scale
	Times         []float64 // of survival probabilities; nil for round ones with family cox, and for the mean with others

	curve bool // also evaluate a survival curve
	ratio bool // the outcomes will be compared by ratios, and so must be in the units of the data
}

const (
	// Long tables thin the draws, never the rows: that adds Monte Carlo error, but no bias. maxTerms is how many rows
	// times draws a change may cost, a fraction of a second of a core. With minDraws the error of a mean is 5 % of its
	// posterior standard deviation.
	maxTerms, minDraws = 50_000_000, 400

	// mediatorDraws is how often mediators are simulated for each row and posterior draw. The simulation adds about
	// 1/mediatorDraws to the posterior variance of an average, whatever the number of rows: 2.5 % to an interval.
	mediatorDraws = 20
)

// Average returns the expected outcomes of a formula's run after each change. The result for one change does not
// depend on the values of the others.
func Average(ctx context.Context, d results.Draws, m modeldata.Model, changes []Change, how Method) (*Averages, error) {
	p, err := predict.Bind(d, m)
	if err != nil {
		return nil, err
	}
	return average(ctx, p, m.Model, changes, how)
}

func average(ctx context.Context, p *predict.Bound, m *model.Model, changes []Change, how Method) (*Averages, error) {
	survivals, err := survivalsOf(m, how.Times, how.Scale, how.curve)
	if err != nil {
		return nil, err
	}
	in, err := newIntervention(survivals.apply(m), p.Bundle, changes, how.FittedGroups)
	if err != nil {
		return nil, err
	}
	in.survivals = survivals
	var grid *ReferenceGrid
	if how.MarginalMeans {
		predictors, err := in.predictorsOfMeans(how)
		if err != nil {
			return nil, err
		}
		if grid, err = in.balance(predictors); err != nil {
			return nil, changeError{err}
		}
	}
	targets, err := in.targets(how)
	if err != nil {
		return nil, err
	}
	a := averager{p: p, in: in, changes: len(changes), encoded: in.encode(), repeats: 1}
	if a.program, err = in.program(targets); err != nil {
		return nil, err
	}
	if len(in.mediators) > 0 {
		a.repeats = mediatorDraws
	}
	out, err := a.run(ctx)
	if err != nil {
		return nil, err
	}
	out.Grid = grid
	for i := range out.Outcomes {
		if err := out.finish(&out.Outcomes[i], targets); err != nil {
			return nil, changeError{err}
		}
	}
	out.Outcomes = slices.DeleteFunc(out.Outcomes, func(o Outcome) bool { return o.Label == "" }) // those that went into curves
	return out, nil
}

// target is an outcome whose expected value is averaged.
type target struct {
	outcome
	response
	scale           string
	value           rowValues // nil for the mean
	trials          rowValues // nil unless the value is a share, which counts once for each trial
	link            string    // of the value, if it has to be inverted after averaging
	backTransformed bool      // the outcome's transformation is inverted after that

	survival *survival // nil unless it has survival probabilities in place of a mean
}

// targets returns the outcomes that the changes don't set.
func (in *intervention) targets(how Method) (all []target, err error) {
	for _, o := range in.outcomes {
		if in.isSet(o.column) {
			continue
		}
		t := target{outcome: o, response: responseOf(in.m, o.site), scale: cmp.Or(how.Scale, ResponseScale)}
		if t.survival = in.survivals[o.site]; t.survival != nil {
			all = append(all, t)
			continue
		}
		of, err := t.chooseQuantity(how, in.cells > 1)
		ordinal := t.scale == CumulativeScale || t.scale == ScoreScale
		if err == nil && (of != nil || ordinal) {
			t.value, err = in.traceQuantity(o, of, in.zeroed())
		}
		if err == nil && ordinal {
			t.onOrdinalScale(t.value, in.cells > 1)
		}
		if err == nil && t.hasTrials() {
			t.trials, err = in.traceQuantity(o, trials, in.zeroed())
		}
		if err != nil {
			return nil, err
		}
		all = append(all, t)
	}
	return all, nil
}

// chooseQuantity returns what is averaged, over the rows or the cells of a grid, and sets what is inverted afterwards.
func (t *target) chooseQuantity(how Method, overCells bool) (quantity, error) {
	switch t.scale {
	case GeometricScale:
		t.backTransformed = t.transformation().logarithmic()
	case ResponseScale:
		wanted := how.MarginalMeans || (how.ratio && !t.exponentiated())
		t.backTransformed = wanted && t.transformation().invertible()
	}
	switch {
	case t.backTransformed && t.exponentiated():
		return t.on(LinkScale)
	case overCells && (t.backTransformed || t.scale == ResponseScale) && inverseLinks[t.meanLink()] != nil:
		t.link = t.meanLink()
		return t.linked, nil
	case t.scale == GeometricScale && !t.backTransformed:
		t.link = "log"
	}
	return t.on(t.scale)
}

// finish labels an outcome, and inverts the link and the transformation on whose scales it was averaged.
func (a *Averages) finish(o *Outcome, targets []target) (err error) {
	t := targets[slices.IndexFunc(targets, func(t target) bool { return t.Column == o.Column })]
	g := t.transformation()
	if t.survival != nil {
		t.survival.finish(a, o)
		o.transformed = g != nil && !o.probability
		return nil
	}
	o.Label, o.probability = t.label(t.scale, o.Category), t.isProbability() && t.scale != ScoreScale
	o.ordinal = t.ordinal() && t.scale == ResponseScale
	o.transformed = g != nil && !t.backTransformed && !t.exponentiated()
	t.invertLink(o)
	definition, averagedOn := t.definition(t.scale), t.link
	if t.backTransformed {
		if definition, err = g.backTransform(o); err != nil {
			return err
		}
		if g.logarithmic() {
			averagedOn = cmp.Or(averagedOn, "log")
		}
	}
	a.definitions, a.links = appendNew(a.definitions, definition), appendNew(a.links, averagedOn)
	return nil
}

// appendNew appends a text unless it is empty or in the list.
func appendNew(list []string, text string) []string {
	if text == "" || slices.Contains(list, text) {
		return list
	}
	return append(list, text)
}

func (t target) invertLink(o *Outcome) {
	if t.link == "" {
		return
	}
	for _, draws := range slices.Concat(o.Draws...) {
		for i, x := range draws {
			if draws[i] = inverseLinks[t.link](x); t.scale == CumulativeScale { // the link is that of P(Y < k)
				draws[i] = 1 - draws[i]
			}
		}
	}
}

// thinning returns a note if not all draws were used, and otherwise "".
func (a *Averages) thinning() string {
	if a.Draws == a.AllDraws {
		return ""
	}
	return fmt.Sprintf("The draws are thinned to %d of %d, to save time.", a.Draws, a.AllDraws)
}

// run returns the results of the program for each change and draw, as outcomes.
func (a *averager) run(ctx context.Context) (*Averages, error) {
	out, p := a.in.describe(), a.p
	chains, wanted := p.Chains, max(minDraws, maxTerms/(out.Rows*a.repeats*a.in.cells*a.in.survivals.cost()))
	a.draws = min(p.Draws, (wanted+chains-1)/chains)
	out.Draws, out.AllDraws = chains*a.draws, chains*p.Draws
	for _, result := range a.program.Out {
		for k := range tensor.NumElements(result.Shape) {
			o := Outcome{Column: result.Name, Category: k, Draws: make([][][]float64, a.changes)}
			if len(result.Shape) == 0 {
				o.Category = -1
			}
			for i := range o.Draws {
				for range chains {
					o.Draws[i] = append(o.Draws[i], make([]float64, a.draws))
				}
			}
			out.Outcomes = append(out.Outcomes, o)
		}
	}
	return out, concurrent.For(runtime.GOMAXPROCS(0), chains, func(_, c int) error { return a.chain(ctx, c, out.Outcomes) })
}

// averager runs the program of an intervention for each draw and change.
type averager struct {
	p                       *predict.Bound
	in                      *intervention
	program                 *tensor.Func
	encoded                 [][]byte // each change for each cell; nil if the program takes none
	changes, draws, repeats int      // draws of each chain
}

// Parameters of the program: those of model.Expectations, then the change.
const (
	latentParam = iota
	seedParam
	chainParam
	drawParam
	firstColumn
)

// chain fills in the outcomes' draws of chain c.
func (a *averager) chain(ctx context.Context, c int, outcomes []Outcome) (err error) {
	e, err := compiled.NewEvaluator(a.p.Engine, a.program)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, e.Close()) }()
	err = e.PutColumns(firstColumn, a.in.m.Columns)
	for t := 0; t < a.draws && err == nil; t++ {
		draw := t * a.p.Draws / a.draws
		err = a.putLatent(e, c, draw)
		each := a.in.cells * a.repeats
		for i := 0; i < a.changes*each && err == nil; i++ {
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			// All changes get the same random numbers, so that their differences have less noise.
			change, key := i/each, draw*a.repeats+i%a.repeats
			if a.encoded != nil {
				err = e.Put(len(a.program.In)-1, a.encoded[i/a.repeats])
			}
			err = errors.Join(err, e.PutKey(seedParam, a.p.Seed, c, key), e.Run())
			rest := outcomes
			for k := range a.program.Out {
				for raw := e.Raw(k); len(raw) > 0; raw, rest = raw[8:], rest[1:] {
					rest[0].Draws[change][c][t] += tensor.F64.Float(raw) / float64(each)
				}
			}
		}
		chain.AddProgress(ctx, 1/float64(a.draws*a.p.Chains))
	}
	return err
}

// putLatent puts a posterior draw into the program.
func (a *averager) putLatent(e *compiled.Evaluator, c, draw int) error {
	param := a.program.In[latentParam]
	values := make([]float64, param.Shape[0])
	rest := values
	for _, site := range a.p.Latent {
		n := tensor.NumElements(site.Shape()[2:])
		if n > len(rest) {
			return fmt.Errorf("the run's site %q has more elements than the model's", site.Site().Name)
		}
		if err := site.Draw(rest[:n], c, draw); err != nil {
			return err
		}
		rest = rest[n:]
	}
	return e.PutFloats(latentParam, values)
}

// program traces the averages after a change. Its last parameter has two numbers for each changed column: the value that
// it is set to, and what is added to it where that is NaN.
func (in *intervention) program(targets []target) (*tensor.Func, error) {
	changed := in.changed()
	params := append(slices.Clone(in.f.In), tensor.Param{Name: "change", DType: tensor.F64, Shape: []int{2 * len(changed)}})
	var names []string
	f, err := tensor.Trace("effects", in.m.Float, params, func(args []tensor.Value) (out []tensor.Value) {
		change, args := args[len(args)-1], slices.Clone(args[:len(args)-1])
		columns, observed := args[firstColumn:], in.f.ApplyWith(nil, args...)
		put := func(column int, v tensor.Value) {
			columns[column] = v.Convert(columns[column].DType()).BroadcastTo(in.m.Columns[column].Shape...)
		}
		for _, o := range in.outcomes { // imputed values change along with the known ones
			put(o.column, observed[o.first+valueResult])
		}
		for k, column := range changed {
			v := change.At(2 * k)
			if in.add[column] != nil {
				v = tensor.Select(v.IsNaN(), columns[column].Convert(tensor.F64).Add(change.At(2*k+1)), v)
			}
			put(column, v)
		}
		for _, o := range in.mediators {
			draw := in.f.ApplyWith(nil, args...)[o.first+drawResult]
			if put(o.column, draw); o.logOf >= 0 {
				put(o.logOf, responseOf(in.m, o.site).transformation().exp(draw))
			}
		}
		all := in.f.ApplyWith(nil, args...)
		for _, t := range targets {
			x, weights := all[t.first+meanResult].Convert(tensor.F64), observed[t.first+weightResult].Convert(tensor.F64)
			if t.value != nil {
				x = t.value(args)
			}
			if t.trials != nil {
				weights = weights.Mul(t.trials(args))
			}
			out, names = append(out, weightedMean(x, weights)), append(names, t.Column)
		}
		if len(out) == 0 {
			tensor.Fail("", "the formula has no outcome besides the columns that are changed")
		}
		return out
	})
	if err != nil {
		return nil, err
	}
	for i, name := range names {
		f.Out[i].Name = name
	}
	return f, nil
}
