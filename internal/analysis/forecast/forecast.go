// Package forecast extends a run's data into the future, and pairs the predictions for those rows with their history.
//
// A forecast is a posterior predictive draw for later rows; package predict makes the draws, and the model carries any
// latent state forward. This package supplies the rows. It finds the time column, splits panel data into series by the
// factors that tell simultaneous rows apart, and continues time at its median step, by calendar months if the step is
// that long. Other predictors are continued only if they are periodic or linear in the row: anything else is unknown
// in the future, and the user has to provide it.
package forecast

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/model"
)

// Options say what Assemble pairs.
type Options struct {
	Sites []string // at most one; nil for the first site with a prediction for each row
	Time  string   // the time column; "" to find it
	// Strict rejects predictions unless a time column shows that they go beyond the run's rows. It is for callers that
	// were not asked for a forecast, such as a report.
	Strict bool
}

// Forecast is the history and the predictions of one site.
type Forecast struct {
	Site   string
	Time   string // the time column, or fitted.RowNumber
	Dates  bool   // times are days since 1970
	Series []Series
	Draws  results.Draws // whose Elements are in the units of the data
}

// Series is one time series of a Forecast, in order of time.
type Series struct {
	Name           string // "" for the only one
	Past, Observed []float64
	Future         []float64
	Elements       []store.Element // of Forecast.Draws, for each of Future
	Actual         []float64       // responses of the future rows, if their data have any
}

// Assemble pairs predictions for new rows with the data of the run that they came from.
func Assemble(run *fitted.Inputs, predictions *fitted.Run, o Options) (*Forecast, error) {
	history, err := run.Table()
	if err != nil {
		return nil, err
	}
	future, err := predictions.Rows()
	if err != nil {
		return nil, err
	}
	site, err := predictedSite(predictions.Info, o.Sites)
	if err != nil {
		return nil, err
	}
	f := &Forecast{Site: site.Name, Time: cmp.Or(o.Time, TimeColumn(history))}
	if o.Time == "" && history.IsRowNumber(f.Time) {
		if o.Strict || run.IsFormula() { // only a hand-written model can be a time series in its rows
			return nil, fitted.Invalidf("plot: no column of %s has dates or increases from row to row, so its predictions are "+
				"not a forecast: use %s plot %s --x COLUMN to plot them against a column, or --x row if the rows are in time order",
				run.Name, run.Command, filepath.Join(run.Name, store.Predictions))
		}
		run.Notef("Note: no time column was found, so the rows are taken to be in time order: --x names a column.")
	}
	past, err := history.Axis(f.Time)
	if err != nil {
		return nil, err
	}
	times, err := future.Axis(f.Time)
	if err != nil {
		return nil, err
	}
	if o.Strict && !(slices.Max(times) > slices.Max(past)) {
		return nil, fitted.Invalidf("plot: the predicted rows are not later than those of %s", run.Name)
	}
	if history.IsRowNumber(f.Time) && !startsWith(future, history) {
		for i := range times {
			times[i] += float64(len(past))
		}
	}
	col, _ := history.Response(site.Name)
	f.Dates, f.Series = history.IsDate(f.Time), pair(site, history, future, past, times)
	f.Draws = predict.InDataUnits(predictions.Draws, map[string]*model.Transform{site.Name: fitted.TransformOf(col)})
	return f, nil
}

// predictedSite returns the site to forecast.
func predictedSite(run *store.Run, named []string) (store.Site, error) {
	_, sites := predict.RowSites(run, nil)
	if len(named) > 0 {
		sites = slices.DeleteFunc(sites, func(s store.Site) bool { return s.Name != named[0] })
	}
	var err error
	switch {
	case len(named) > 1:
		err = message.New("--sites: a forecast takes one site")
	case len(sites) == 0 && len(named) > 0:
		err = message.Errorf("--sites: %s has no prediction for each row (sites: %s)", named[0], fitted.SiteList(run))
	case len(sites) == 0:
		err = fmt.Errorf("plot: %w (sites: %s)", predict.ErrNoRowSites, fitted.SiteList(run))
	case sites[0].Kind == store.Discrete:
		err = message.Errorf("plot: %s is discrete, and a forecast needs a numeric site: use --kind interval", sites[0].Name)
	default:
		return sites[0], nil
	}
	return store.Site{}, fitted.Invalid(err)
}

// pair returns a Series for each series of the future rows and each element that the site has in a row. past and times
// are the times of the two tables.
func pair(site store.Site, history, future *fitted.Table, past, times []float64) (all []Series) {
	col, observed := history.Response(site.Name)
	var actual []float64
	if col != nil && future.Columns.Get(col.Name) != nil {
		actual = fitted.Original(future.Columns.Get(col.Name))
	}
	labels := []string{""}
	if len(site.Shape) > 1 {
		site.Shape, site.Dims = site.Shape[1:], site.Dims[min(1, len(site.Dims)):]
		labels = store.Labels(site)
	}
	pastRows, futureRows := splitSeries(history, past), splitSeries(future, times)
	for _, name := range slices.Sorted(maps.Keys(futureRows)) {
		for k, label := range labels {
			s := Series{Name: strings.TrimSpace(name + " " + label)}
			for _, row := range pastRows[name] {
				if at := row*len(labels) + k; at < len(observed) {
					s.Past, s.Observed = append(s.Past, past[row]), append(s.Observed, observed[at])
				}
			}
			for _, row := range futureRows[name] {
				at := row*len(labels) + k
				s.Future, s.Elements = append(s.Future, times[row]), append(s.Elements, store.Element{Site: site.Name, Index: at})
				if at < len(actual) {
					s.Actual = append(s.Actual, actual[at])
				}
			}
			all = append(all, s)
		}
	}
	return all
}

// startsWith reports whether t begins with the rows of prefix, in the columns that both have.
func startsWith(t, prefix *fitted.Table) bool {
	shared := false
	for i := range t.Columns {
		a, b := &t.Columns[i], prefix.Columns.Get(t.Columns[i].Name)
		if b == nil || len(a.Shape) != 1 || len(b.Shape) != 1 || a.Err != nil || b.Err != nil {
			continue
		}
		if shared = true; a.Shape[0] < b.Shape[0] {
			return false
		}
		for row := range b.Shape[0] {
			if a.Text(row) != b.Text(row) {
				return false
			}
		}
	}
	return shared
}
