//go:build !dreytrace

package drey

import (
	"context"
	"io"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/estimate"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/hypothesis"
	"github.com/drey-sampler/drey/internal/view/runplot"
)

// Quantities are the posterior summaries of hypotheses, contrasts, slopes or R². They print as the command's table.
type Quantities struct {
	Rows  []Quantity
	Notes []string

	table *estimate.Table
}

// Quantity summarises a function of the parameters. Fields that do not apply are NaN.
type Quantity struct {
	// Labels identify the row. The keys are those of the command's JSON: hypothesis, outcome, by, contrast, statistic.
	Labels           map[string]string
	Mean, SD, Median float64
	Low, High        float64 // the central credible interval
	MCSEMean         float64 // Monte Carlo standard error of Mean
	// Probability is the posterior probability that a hypothesis holds, that a difference or slope is above 0, or that a
	// ratio is above 1.
	Probability float64
	// NotEstimable says that only the priors determine the quantity, because coefficients are aliased.
	NotEstimable bool
}

// Hypothesis evaluates expressions of parameters for each draw, as drey hypothesis does: "b > 0", "exp(a) / exp(b)".
// The estimate of a comparison is that of its left side minus its right side. prob is the probability of the credible
// intervals; 0 means 0.9.
func (p *Posterior) Hypothesis(ctx context.Context, prob float64, expressions ...string) (*Quantities, error) {
	return p.quantities(prob, func(run *fitted.Run, prob float64) (*estimate.Table, error) {
		return hypothesis.Evaluate(ctx, run, expressions, prob)
	})
}

// R2 returns the Bayesian R² of a Formula, as drey r2 does. A multilevel model has a conditional and a marginal one,
// and intraclass correlations. prob is the probability of the credible intervals; 0 means 0.9.
func (p *Posterior) R2(ctx context.Context, prob float64) (*Quantities, error) {
	return p.quantities(prob, func(run *fitted.Run, prob float64) (*estimate.Table, error) { return effects.R2(ctx, run, prob) })
}

// Contrast says which values Posterior.Contrasts compares.
type Contrast string

// The kinds of contrasts.
const (
	PairwiseContrasts    Contrast = effects.Pairwise    // each value with each earlier one
	FirstContrasts       Contrast = effects.First       // each with the first
	ConsecutiveContrasts Contrast = effects.Consecutive // each with the one before
	InteractionContrasts Contrast = effects.Interaction // differences of differences: pairwise contrasts, between the values of By
)

// Measure says how a contrast compares two expected responses.
type Measure string

// The measures.
const (
	Difference Measure = effects.Difference
	Ratio      Measure = effects.Ratio
	OddsRatio  Measure = effects.OddsRatio
)

// ContrastOptions are the options of Posterior.Contrasts and Posterior.Slopes.
type ContrastOptions struct {
	EffectOptions
	Contrast Contrast // "" means PairwiseContrasts for Contrasts, and none for Slopes
	Measure  Measure  // "" means Difference
}

// Contrasts compares the expected responses that Effects returns, as drey effects --contrast does.
func (p *Posterior) Contrasts(ctx context.Context, column string, o ContrastOptions) (*Quantities, error) {
	return p.compare(ctx, column, o, false)
}

// Slopes returns the derivative of the expected response with respect to a numeric column, as drey effects --slope does.
// With a Contrast it returns the differences between the slopes at the values of By.
func (p *Posterior) Slopes(ctx context.Context, column string, o ContrastOptions) (*Quantities, error) {
	return p.compare(ctx, column, o, true)
}

func (p *Posterior) compare(ctx context.Context, column string, o ContrastOptions, slope bool) (*Quantities, error) {
	return p.quantities(o.Prob, func(run *fitted.Run, prob float64) (*estimate.Table, error) {
		return effects.Compare(ctx, run, o.of(column, prob), effects.Comparison{Contrast: string(o.Contrast), Measure: string(o.Measure), Slope: slope})
	})
}

func (p *Posterior) quantities(prob float64, compute func(*fitted.Run, float64) (*estimate.Table, error)) (*Quantities, error) {
	out := new(Quantities)
	err := p.analyse(func(run *fitted.Run) (err error) {
		if prob, err = probOrDefault(prob); err == nil {
			out.table, err = compute(run, prob)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, r := range out.table.Rows {
		labels := map[string]string{}
		for k, key := range out.table.Keys {
			labels[key.Name] = r.Labels[k]
		}
		out.Rows = append(out.Rows, Quantity{labels, r.Mean, r.SD, r.Median, r.QLow, r.QHigh, r.MCSEMean, r.Probability, r.NotEstimable})
	}
	out.Notes = out.table.AllNotes()
	return out, nil
}

// String returns the table and the notes.
func (q *Quantities) String() string { return q.table.Text() + q.table.Footer() }

// MarshalJSON returns the object that the command prints with --json.
func (q *Quantities) MarshalJSON() ([]byte, error) { return q.table.MarshalJSON() }

// WriteCSV writes the table at full precision.
func (q *Quantities) WriteCSV(w io.Writer) error { return q.table.WriteCSV(w) }

// Plot returns a forest plot of the rows.
func (q *Quantities) Plot() *Plot { return &Plot{figure: runplot.Estimates(q.table)} }
