// Package effects computes what follows from the expected responses of a formula: marginal effects and means, their
// contrasts, R², and predictions of expected values.
//
// Marginal effects use g-computation (Robins 1986), as in avg_predictions and avg_comparisons of R's marginaleffects. One
// column is set to the same value in every row, the other columns stay as observed, and the expected response is
// averaged over the rows. Doing so for each posterior draw gives the posterior of the average, and differences between
// values give that of the effect. For a numeric column there is also a slope: the finite difference for one step up
// from each row's own value.
//
// In a multilevel model the group-level effects are set to 0 by default (re_formula = NA in brms). Responses that
// other formulas use as predictors are mediators; they are simulated, which gives the total effect.
package effects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Options select the effect. Values are written as in the data: a number, a factor level or a date.
type Options struct {
	Of     string            // the column that is varied
	Values []string          // its values; nil for all levels, or round numbers over its range
	By     string            // a column to condition on: each of its levels, or its quartiles
	At     map[string]string // other columns, held at one value in all rows
	Method
	Prob  float64 // of the central credible intervals
	Curve bool    // also evaluate a fine grid, which only a plot needs
}

// Result has the expected responses on a grid of values.
type Result struct {
	*Averages
	Prob float64

	grid
	scale  string
	probes []*Result // the same at two points of equal likelihood; nil unless coefficients are aliased

	sampling string // see samplingNote
}

// Compute returns the marginal effect of a column of a run that was fitted from a formula.
func Compute(ctx context.Context, run *fitted.Run, o Options) (*Result, error) {
	r, err := compute(ctx, run, o, func(*grid) error { return nil })
	if err != nil {
		return nil, err
	}
	if values, _ := r.Estimates(); len(values) > 0 {
		estimate.Keep(run, r.title("Expected values"), r.formatted(values, true), r.AllNotes())
	}
	return r, nil
}

// formulaOf returns the model of a posterior sample, which must be a formula. command and remedy are for the error.
func formulaOf(run *fitted.Run, command, remedy string) (modeldata.Model, error) {
	if err := run.RequirePosterior(); err != nil {
		return modeldata.Model{}, err
	}
	if !run.IsFormula() {
		return modeldata.Model{}, fitted.Invalidf("%s: %s was not fitted from a formula: "+remedy, command, run.Name)
	}
	return run.Model()
}

// samplingNote returns a note if sample has only some of the rows of m, and otherwise "".
func samplingNote(m, sample modeldata.Model) string {
	rows, all := sample.Columns[0].Shape[0], m.Columns[0].Shape[0]
	if rows == all {
		return ""
	}
	return fmt.Sprintf("The %d rows do not fit in memory, so a random sample of %d is used. The intervals omit its sampling error.", all, rows)
}

// compute is Compute on a grid that adjust has changed.
func compute(ctx context.Context, run *fitted.Run, o Options, adjust func(*grid) error) (*Result, error) {
	if err := checkScale(o.Scale); err != nil {
		return nil, err
	}
	if o.MarginalMeans && o.FittedGroups {
		return nil, fitted.Invalidf("effects: marginal means are at the population level: leave out --fitted-groups, or name a group with --by or --at")
	}
	m, err := formulaOf(run, "effects", "make predictions for the rows that you want to compare instead")
	if err != nil {
		return nil, err
	}
	sample, err := run.LoadSample(ctx, m)
	if err != nil {
		return nil, err
	}
	g, err := newGrid(sample, o)
	if err != nil {
		return nil, err
	}
	for _, site := range run.Draws.Run().Schema.Sites {
		if seriesSteps(sample.Model, site.Coords, g.of.Name) > 0 {
			g.step = 0 // it would move the last rows beyond the series
		}
	}
	if err := adjust(&g); err != nil {
		return nil, err
	}
	if survivals, err := survivalsOf(sample.Model, o.Times, o.Scale, false); err != nil {
		return nil, err
	} else if len(survivals) > 0 { // the curve runs over time
		o.curve, g.curve = o.Curve, nil
	}
	ctx, end := run.Busy(ctx, "computing effects")
	defer end()
	r := &Result{Prob: o.Prob, grid: g, scale: cmp.Or(o.Scale, ResponseScale), sampling: samplingNote(m, sample)}
	p, err := predict.Bind(run.Draws, m)
	if err == nil {
		r.Averages, err = average(ctx, p, sample.Model, g.changes(), o.Method)
	}
	if err == nil {
		err = r.probe(ctx, run, *p, sample.Model, o.Method)
	}
	if errors.Is(err, ErrChange) && r.sampling != "" { // it may say that no row has some values
		return nil, fitted.Invalidf("effects: %w\n%s", err, r.sampling)
	} else if errors.Is(err, ErrChange) {
		return nil, fitted.Invalidf("effects: %w", err)
	} else if err != nil {
		return nil, fmt.Errorf("effects: %w", err)
	}
	return r, nil
}

// title names a table of the varied column.
func (r *Result) title(what string) string {
	if what += " by " + r.of.Name; r.by.Name != "" {
		what += " and " + r.by.Name
	}
	var held []string
	for _, name := range slices.Sorted(maps.Keys(r.atText)) {
		held = append(held, name+" = "+r.atText[name])
	}
	if held != nil {
		what += ", at " + phrase.List(held)
	}
	return what
}

// By returns the name of the conditioning column, or "".
func (r *Result) By() string { return r.by.Name }

// Interval is a posterior mean with its central credible interval.
type Interval struct {
	Mean store.Float `json:"mean"`
	Low  store.Float `json:"low"`
	High store.Float `json:"high"`

	NotEstimable bool `json:"not_estimable,omitempty"` // only the priors determine it
}

// Estimate is the expected response at one value or, if it has a Step, a slope.
type Estimate struct {
	Outcome  string    `json:"outcome"`
	By       string    `json:"by,omitempty"`
	Value    string    `json:"value,omitempty"`
	Step     float64   `json:"step,omitempty"`
	Expected *Interval `json:"expected,omitempty"` // nil for a slope
	Change   *Interval `json:"change,omitempty"`   // from the first value, for which it is nil; or for one Step
}

// Estimates returns the expected responses by outcome, value of By and value of Of, and the slopes, if there are any.
func (r *Result) Estimates() (values, slopes []Estimate) {
	for o := range r.Outcomes {
		v, s := r.estimates(o)
		values, slopes = append(values, v...), append(slopes, s...)
	}
	return values, slopes
}

// estimates is Estimates for the outcome with index o.
func (r *Result) estimates(o int) (values, slopes []Estimate) {
	for k, by := range r.by.values {
		base := Estimate{Outcome: r.Outcomes[o].Label}
		if r.by.Name != "" {
			base.By = r.by.label(by)
		}
		for i, x := range r.of.values {
			e := base
			if e.Value, e.Expected = r.of.label(x), r.summary(o, k, i, noBaseline); i > 0 {
				e.Change = r.summary(o, k, i, 0)
			}
			values = append(values, e)
		}
		if n := len(r.block(r.Outcomes[o], k)); r.step != 0 {
			base.Step, base.Change = r.step, r.summary(o, k, n-1, n-2)
			slopes = append(slopes, base)
		}
	}
	return values, slopes
}

const noBaseline = -1

// summary summarises the i-th change in the block of an outcome and a value of By, or its difference from another change.
func (r *Result) summary(o, by, i, baseline int) *Interval {
	block := r.block(r.Outcomes[o], by)
	var from [][]float64
	if baseline != noBaseline {
		from = block[baseline]
	}
	out := r.interval(block[i], from)
	if r.probes != nil {
		before, after := r.probes[0].summary(o, by, i, baseline), r.probes[1].summary(o, by, i, baseline)
		out.NotEstimable = estimate.Changed(float64(before.Mean), float64(after.Mean), float64(out.High-out.Low))
	}
	return out
}

// block returns an outcome's draws for the k-th value of By, in the order of grid.changes.
func (r *Result) block(o Outcome, k int) [][][]float64 {
	n := len(o.Draws) / len(r.by.values)
	return o.Draws[k*n:][:n]
}

// interval summarises draws, or their differences from baseline if that is not nil.
func (r *Result) interval(draws, baseline [][]float64) *Interval {
	var all []float64
	sum := 0.0
	for c, chain := range draws {
		for t, x := range chain {
			if baseline != nil {
				x -= baseline[c][t]
			}
			all, sum = append(all, x), sum+x
		}
	}
	quantile := func(p float64) store.Float { return store.Float(diag.Quantile([][]float64{all}, p)) }
	return &Interval{Mean: store.Float(sum / float64(len(all))), Low: quantile((1 - r.Prob) / 2), High: quantile((1 + r.Prob) / 2)}
}

// Curves are the expected responses along the varied column, for a plot.
type Curves struct {
	Title  string
	Axis   string // the name of X
	X      []float64
	Levels []string // labels of X, if the column is a factor
	Dates  bool     // X is in days since 1970
	Series []Curve  // for each outcome and each value of By
}

// Curve has an interval for each of Curves.X.
type Curve struct {
	Name   string
	Points []Interval
}

// Curves returns the result on the fine grid, if there is one, and otherwise at the values of the table.
func (r *Result) Curves() Curves {
	if r.curves != nil {
		return r.survivalCurves()
	}
	out, first := Curves{Axis: r.of.Name, X: r.of.values, Dates: r.of.isDate()}, 0
	if r.curve != nil {
		out.X, first = r.curve, len(r.of.values)
	} else if r.of.Groups != nil {
		out.X = nil
		for i, x := range r.of.values {
			out.X, out.Levels = append(out.X, float64(i)), append(out.Levels, r.of.label(x))
		}
	}
	var responses []string
	for _, o := range r.Outcomes {
		responses = append(responses, o.Column)
		for k, by := range r.by.values {
			c := Curve{Name: o.Label}
			if r.by.Name != "" && len(r.Outcomes) == 1 {
				c.Name = r.by.Name + " " + r.by.label(by)
			} else if r.by.Name != "" {
				c.Name += ", " + r.by.label(by)
			}
			for _, draws := range r.block(o, k)[first:][:len(out.X)] {
				c.Points = append(c.Points, *r.interval(draws, nil))
			}
			out.Series = append(out.Series, c)
		}
	}
	if len(r.Outcomes) == 1 {
		responses[0] = r.Outcomes[0].Label
	}
	out.Title = r.plotTitle(strings.Join(slices.Compact(responses), ", "))
	return out
}

// plotTitle says how a quantity was averaged.
func (r *Result) plotTitle(what string) string {
	level := map[string]string{
		noGroups: "on average", populationLevel: "population level", fittedGroups: "fitted groups", namedGroups: "named groups",
	}[r.level()]
	if r.Grid != nil {
		level = "marginal means"
	}
	if r.anyNotEstimable() {
		level += " (not all estimable)"
	}
	return fmt.Sprintf("%s, %s, with %.4g %% intervals", what, level, 100*r.Prob)
}
