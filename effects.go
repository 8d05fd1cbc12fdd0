//go:build !dreytrace

package drey

import (
	"context"
	"io"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/view/runplot"
)

// EffectOptions are the options of Posterior.Effects. Values are written as in the data: "2.5", "Linz" or "2024-03-31".
type EffectOptions struct {
	// Values are those that the column is set to. By default they are all levels of a factor, or round numbers over the
	// range of a numeric column.
	Values []string
	// By is another column. The effect is computed for each of its levels, or for its quartiles.
	By string
	// At holds other columns at one value in all rows.
	At map[string]string
	// FittedGroups keeps each row's group-level effects. By default they are 0, as with re_formula = NA in brms.
	FittedGroups bool
	// MarginalMeans gives estimated marginal means, as in emmeans, instead of averages over the rows: the levels of the
	// other factors have equal weights, and numeric columns are at their means.
	MarginalMeans bool
	// Scale is that of the expected response; "" means ResponseScale.
	Scale Scale
	// Times asks for survival probabilities at these times, and the restricted mean survival time up to the last, instead
	// of a mean. For family cox the default is round times within the follow-up.
	Times []float64
	// Prob is the probability of the credible intervals; 0 means 0.9.
	Prob float64
}

func (o EffectOptions) of(column string, prob float64) effects.Options {
	return effects.Options{
		Of: column, Values: o.Values, By: o.By, At: o.At, Prob: prob, Curve: true,
		Method: effects.Method{FittedGroups: o.FittedGroups, MarginalMeans: o.MarginalMeans, Scale: string(o.Scale), Times: o.Times},
	}
}

// Scale is the scale of an expected response.
type Scale string

// The scales.
const (
	ResponseScale Scale = effects.ResponseScale // the units of the data; for binomial counts, the share of the trials
	LinkScale     Scale = effects.LinkScale     // the linear predictor

	GeometricScale  Scale = effects.GeometricScale  // the geometric mean of log(y) or of a lognormal outcome
	CumulativeScale Scale = effects.CumulativeScale // P(Y ≥ k) of an ordinal outcome
	ScoreScale      Scale = effects.ScoreScale      // the mean score of an ordinal outcome
)

// Effects are the average marginal effects of one column. They print as the tables of drey effects.
type Effects struct {
	Values []ExpectedValue // by outcome, then value of By, then value of the column
	Slopes []Slope         // only for a numeric column with many values, and without EffectOptions.Values
	Notes  []string        // say which effect this is: how groups and mediators were treated

	result *effects.Result
}

// ExpectedValue is the expected response, averaged over the rows, if all of them had one value in the column.
type ExpectedValue struct {
	Outcome  string // orders, share(cured), or P(taste = good)
	By       string // value of EffectOptions.By, if there is one
	Value    string
	Expected Estimate
	Change   Estimate // from the first value, for which it is zero
	// NotEstimable and ChangeNotEstimable say that only the priors determine Expected or Change, because coefficients are aliased.
	NotEstimable, ChangeNotEstimable bool
}

// Slope is the average change of the expected response if the column is increased by Step in every row.
type Slope struct {
	Outcome, By string // as in ExpectedValue
	Step        float64
	Change      Estimate
}

// Estimate is a posterior mean with its central credible interval.
type Estimate struct{ Mean, Low, High float64 }

// Effects computes the average marginal effect of a column, as drey effects does: it sets the column to the same value in
// every row, and averages the expected response over the rows, for each draw. The model must be a Formula.
func (p *Posterior) Effects(ctx context.Context, column string, o EffectOptions) (*Effects, error) {
	out := new(Effects)
	err := p.analyse(func(run *fitted.Run) error {
		prob, err := probOrDefault(o.Prob)
		if err != nil {
			return err
		}
		out.result, err = effects.Compute(ctx, run, o.of(column, prob))
		return err
	})
	if err != nil {
		return nil, err
	}
	values, slopes := out.result.Estimates()
	for _, v := range values {
		out.Values = append(out.Values, ExpectedValue{v.Outcome, v.By, v.Value, estimateOf(v.Expected), estimateOf(v.Change),
			v.Expected.NotEstimable, v.Change != nil && v.Change.NotEstimable})
	}
	for _, s := range slopes {
		out.Slopes = append(out.Slopes, Slope{s.Outcome, s.By, s.Step, estimateOf(s.Change)})
	}
	out.Notes = out.result.AllNotes()
	return out, nil
}

func estimateOf(i *effects.Interval) Estimate {
	if i == nil {
		return Estimate{}
	}
	return Estimate{float64(i.Mean), float64(i.Low), float64(i.High)}
}

// String returns the tables and the notes.
func (e *Effects) String() string { return e.result.Tables() + strings.Join(e.Notes, "\n") + "\n" }

// MarshalJSON returns the object that drey effects --json prints.
func (e *Effects) MarshalJSON() ([]byte, error) { return e.result.MarshalJSON() }

// WriteCSV writes Values as one table.
func (e *Effects) WriteCSV(w io.Writer) error { return e.result.WriteCSV(w) }

// Plot returns the expected response against the column, with its credible intervals.
func (e *Effects) Plot() *Plot { return &Plot{figure: runplot.Effects(e.result)} }
