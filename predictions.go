//go:build !dreytrace

package drey

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/forecast"
	"github.com/drey-sampler/drey/internal/analysis/predict"
)

// Forecast makes posterior predictive draws for the time steps after the last rows of the data, as drey predict --ahead
// does. The time column is the one with dates, or else one that increases from row to row; each series of panel data is
// continued. Other predictors must be periodic or evenly spaced: if they are not, give the rows to PredictRows.
//
// PredictionTable of the result has the new rows with their intervals, and its Plot of the kind ForecastPlot shows them
// after the history.
func (p *Posterior) Forecast(ctx context.Context, steps int) (out *Posterior, err error) {
	if steps < 1 {
		return nil, fmt.Errorf("drey: a forecast of %d steps: want at least 1", steps)
	}
	err = p.analyse(func(run *fitted.Run) error {
		made, err := predict.Draw(ctx, run, predict.Options{Data: forecast.Future(run.Inputs, steps), InMemory: true})
		if err == nil {
			out = p.derive(made.Draws, made.Predicted, made.Role)
		}
		return err
	})
	return out, err
}

// PredictionTable has the rows of the data, each with a summary of its predictive distribution.
//
// After the columns of the data, a numeric site y has the columns y_mean, y_sd, y_q5 and y_q95, in the units of the data.
// A categorical site has a column y=LEVEL with the probability of each level.
type PredictionTable struct {
	Rows    int
	Columns []PredictionColumn

	table *predict.Table
}

// PredictionColumn is a column of a PredictionTable. It has either Values or Text.
type PredictionColumn struct {
	Name   string
	Values []float64 // NaN where a value is missing
	Text   []string  // factor levels and dates
}

// PredictionTable summarises predictive draws row by row, as drey predict --to does. p is the result of Predict,
// PredictRows, Forecast or PriorPredictive; or it is a posterior sample, whose own rows are then predicted.
func (p *Posterior) PredictionTable(ctx context.Context) (*PredictionTable, error) {
	out := new(PredictionTable)
	err := p.analyse(func(run *fitted.Run) (err error) {
		if fitted.KindOf(run.Info) == fitted.Sampled {
			if run, err = predict.Replicate(ctx, run); err != nil {
				return err
			}
		}
		predictions, err := predict.Existing(run, nil)
		if err == nil {
			out.table, err = predictions.Table(ctx)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	out.Rows = out.table.Rows
	for _, c := range out.table.Columns {
		out.Columns = append(out.Columns, PredictionColumn{c.Name, c.Values, c.Text})
	}
	return out, nil
}

// Column returns the column of that name, or nil.
func (t *PredictionTable) Column(name string) *PredictionColumn {
	if i := slices.IndexFunc(t.Columns, func(c PredictionColumn) bool { return c.Name == name }); i >= 0 {
		return &t.Columns[i]
	}
	return nil
}

// WriteCSV writes the table with a header line. Predictions have six significant digits.
func (t *PredictionTable) WriteCSV(w io.Writer) error { return t.table.WriteCSV(w) }
