package report

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Posterior predictive checks: plots, and test statistics (Gelman et al. 2013, Bayesian Data Analysis, section 6.3).

// maxPredicted is how many numbers a report predicts for all rows. Above it, the checks use a sample of the rows.
const maxPredicted = 20e6

// observations returns the number of observed values.
func (b *builder) observations() (n int) {
	for _, o := range b.data.Observed {
		n += len(o.Values)
	}
	return n
}

// readData sets the data of the report, and replicates a sample of the rows if they are many. For a streamed run that
// sample is all the data that the report has.
func (b *builder) readData(ctx context.Context, m modeldata.Model) (err error) {
	streamed := fitted.OutOfCore(b.run.Info)
	if streamed && !b.run.Has(store.PosteriorPredictive) {
		b.data = &fitted.Table{Info: b.run.Info}
	} else if b.data, err = b.run.Table(); err != nil {
		return err
	}
	b.rows = rowCount(b.data)
	large := float64(b.observations()*b.summary.Draws*b.run.Info.Settings.Chains) > maxPredicted
	if m.Model == nil || b.run.Has(store.PosteriorPredictive) || !(streamed || large) {
		return nil
	}
	if streamed {
		b.rows = m.Rows.Len()
	}
	b.sample, b.sampleErr = predict.ReplicateSample(ctx, b.run, m, runplot.MaxReplicates)
	if streamed && b.sampleErr == nil {
		b.data, err = b.sample.Table()
	}
	return err
}

// sampleNote says which rows a table has, or returns "" if it has all.
func (b *builder) sampleNote(t *fitted.Table) string {
	if rowCount(t) == b.rows {
		return ""
	}
	return fmt.Sprintf(" This section uses a random sample of %d of the %d rows.", rowCount(t), b.rows)
}

// predictiveChecks has a check of each observed site, or says why there is none. It is nil without observations.
func (b *builder) predictiveChecks(ctx context.Context) (out []Block) {
	switch n := b.observations(); {
	case b.sampleErr != nil && fitted.OutOfCore(b.run.Info):
		return []Block{{Text: fmt.Sprintf("None were made: %v.", b.sampleErr)}}
	case b.sampleErr != nil:
		return []Block{{Text: "None were made, because the data are large. The report includes them once drey predict has stored replicated data."}}
	case n == 0 && b.source != "" && !b.run.IsFormula():
		return []Block{{Text: "None were made: no observed variable of the program could be identified."}}
	case n == 0, !b.run.Has(store.PosteriorPredictive) && b.model == nil:
		return nil
	}
	replicated, checked := b.sample, b.data
	var err error
	if replicated == nil {
		replicated, err = predict.Replicate(ctx, b.run)
	} else {
		checked, err = replicated.Table()
	}
	if err != nil {
		return []Block{{Text: "None were made, because the model could not generate replicated data."}}
	}
	for _, o := range b.data.Observed {
		site := o.Site.Name
		check, err := runplot.CheckDataOf(replicated, site)
		if err != nil { // a scalar, say
			continue
		}
		out = append(out, figure(plot.Check(site, []plot.CheckData{check}, b.Prob), "Observed and replicated values of "+site+"."))
		if t := testStatistics(check, b.Prob); t != nil {
			out = append(out, Block{Table: t, Caption: fmt.Sprintf("Statistics of %s in the data and in %d replicated data sets. p is the share of "+
				"replicates above the observed value, counting ties as half. Near 0 or 1, the model does not reproduce that feature.",
				site, len(check.Predicted))})
		}
	}
	if out == nil {
		return nil
	}
	return slices.Insert(out, 0, Block{Text: "Data that are simulated from a model that fits look like the observed data." + b.sampleNote(checked)})
}

// minChecked is the fewest observations whose statistics are worth a table.
const minChecked = 5

// testStatistics compares statistics of the data with those of the replicates. It is nil for categories, and for
// weighted or censored values, whose plain statistics would mislead.
func testStatistics(c plot.CheckData, prob float64) *Table {
	var rows []int
	for row, y := range c.Observed {
		if c.Weights != nil && c.Weights[row] != 1 || c.Lower != nil && c.Lower[row] < c.Upper[row] {
			return nil
		} else if !math.IsNaN(y) {
			rows = append(rows, row)
		}
	}
	if c = c.Subset(rows); c.Levels != nil || len(rows) < minChecked || isBinary(c.Observed) || len(c.Predicted) == 0 {
		return nil
	}
	type statistic struct {
		name string
		of   func([]float64) float64
	}
	all := []statistic{{"Mean", numeric.Mean}, {"SD", numeric.SD}, {"Minimum", slices.Min[[]float64]}, {"Maximum", slices.Max[[]float64]}}
	if !slices.ContainsFunc(c.Observed, func(y float64) bool { return y < 0 }) &&
		slices.ContainsFunc(c.Predicted, func(set []float64) bool { return slices.Contains(set, 0) }) {
		all = append(all, statistic{"Share of zeros", shareOfZeros})
	}
	t := &Table{Header: []string{"Statistic", "Observed", "Replicated median", fmt.Sprintf("%.4g %% interval", 100*prob), "p"}}
	for _, s := range all {
		observed, above, values := s.of(c.Observed), 0.0, make([]float64, len(c.Predicted))
		for i, set := range c.Predicted {
			if values[i] = s.of(set); values[i] > observed {
				above++
			} else if values[i] == observed {
				above += 0.5
			}
		}
		quantile := func(p float64) float64 { return diag.Quantile([][]float64{values}, p) }
		low, high := quantile((1-prob)/2), quantile((1+prob)/2)
		text := func(x float64) string { return resolved(x, 10*(high-low)) }
		t.Rows = append(t.Rows, []string{
			s.name, text(observed), text(quantile(0.5)), text(low) + " to " + text(high), fmt.Sprintf("%.2f", above/float64(len(values))),
		})
	}
	return t
}

func shareOfZeros(x []float64) (share float64) {
	for _, v := range x {
		if v == 0 {
			share++
		}
	}
	return share / float64(len(x))
}
