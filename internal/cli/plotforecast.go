package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// mostSeries is how many panels a picture of forecasts has.
const mostSeries = 30

// forecast draws what is predicted for later rows beside the rows of the run.
func (c *command) forecast(ctx context.Context, at place, how plotting) (p canvas.Picture, err error) {
	base, dir := here(at.dir), filepath.Join(at.dir, store.Predictions)
	if name, _ := filepath.Abs(at.dir); filepath.Base(name) == store.Predictions && store.Exists(fitted.ParentDir(at.dir)) {
		base, dir = here(fitted.ParentDir(at.dir)), at.dir
	}
	if !store.Exists(dir) {
		return p, usage("plot: %s has no predictions for later rows: %s predict %[1]s --ahead 28 makes those of 28 steps, --data FILE others", at.run, c.call())
	}
	history, err := c.tableOf(base)
	if err != nil {
		return p, err
	}
	draws, err := results.Open(dir)
	if err != nil {
		return p, asUsage(err)
	}
	defer func() { err = errors.Join(err, draws.Close()) }()
	later := table{run: draws.Run()}
	if later.columns, err = datafile.Read(filepath.Join(dir, store.DataFile)); err != nil {
		return p, err
	}
	site, err := predictedSite(draws.Run(), how.sites)
	if err != nil {
		return p, err
	}
	x, err := history.time(how.x)
	if err != nil {
		return p, err
	}
	f := forecasting{history: history, later: later, site: site, x: x, prob: how.prob}
	if err := c.isForecast(&f, base, how); err != nil {
		return p, err
	}
	all, err := f.series(ctx, draws)
	if err != nil {
		return p, err
	}
	if len(all) > mostSeries {
		c.note(fmt.Sprintf("The picture has the first %d of %d series.", mostSeries, len(all)))
		all = all[:mostSeries]
	}
	across := plot.Across{Name: x, Dates: history.dates(x)}
	return plot.Forecasts(across, site.Name, all, strconv.FormatFloat(100*how.prob, 'g', 3, 64)), nil
}

// isForecast fails where predictions of other rows would be drawn as a forecast that they are not. Without --kind forecast,
// as in a report, they have to reach beyond the run's rows along a column of time.
func (c *command) isForecast(f *forecasting, at place, how plotting) error {
	if how.x != "" {
		return nil
	}
	asked := how.kind == forecastKind
	if f.x == rowNumber && f.history.columns.Get(rowNumber) == nil {
		if asked && !ofFormula(f.history.run) { // a model in Go may be a series of its rows
			c.note("Note: no column has the time, so the rows are taken to follow one another: --x names a column.")
			return nil
		}
		return usage("plot: no column of %s has dates or grows from row to row, so its predictions are no forecast: "+
			"%s plot %s --x COLUMN draws them along a column, and --x row here takes the rows to be in order of time",
			at.run, c.call(), filepath.Join(at.run, store.Predictions))
	}
	before, err := f.history.places(f.x)
	if err != nil || asked {
		return err
	}
	later, err := f.later.places(f.x)
	if err == nil && !(slices.Max(later) > slices.Max(before)) {
		return usage("plot: the rows that were predicted are not later than those of %s", at.run)
	}
	return err
}

// ofFormula reports whether a run was fitted from a formula.
func ofFormula(run *store.Run) bool {
	return slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == store.ModelText+formulaKind })
}

// table is the data of a run.
type table struct {
	run      *store.Run
	columns  datafile.Columns
	observed []loo.Observation
}

// tableOf returns the data of a run, with what its sites observed where that is known.
func (c *command) tableOf(at place) (t table, err error) {
	if t.run, err = store.ReadRun(at.dir); err != nil {
		return t, asUsage(err)
	}
	note := ""
	t.observed, t.columns, err = c.dataOf(at, t.run, &note)
	return t, err
}

// dates reports whether a column has dates.
func (t table) dates(name string) bool {
	col := t.columns.Get(name)
	if col == nil {
		return false
	}
	done, err := model.ParseTransform(col.Done)
	return err == nil && done != nil && done.Date
}

// time returns the column along which rows follow one another: the one that is named, else that of dates, else one that grows, in all rows or in each group, else the number of the row.
func (t table) time(named string) (string, error) {
	if named != "" {
		_, err := placesOf(t.columns, named, t.run)
		return named, err
	}
	growing, inGroups := rowNumber, ""
	for i := range t.columns {
		col := &t.columns[i]
		if len(col.Shape) != 1 || col.Groups != nil || col.Err != nil || fitted.IsObserved(col, t.observed) {
			continue
		}
		if t.dates(col.Name) {
			return col.Name, nil
		}
		if x, err := col.Float64s(); err == nil && growing == rowNumber && len(x) > 1 && slices.IsSorted(x) && x[0] < x[len(x)-1] {
			growing = col.Name
		} else if err == nil && inGroups == "" && t.growsInGroups(x) {
			inGroups = col.Name
		}
	}
	if growing == rowNumber && inGroups != "" {
		return inGroups, nil
	}
	return growing, nil
}

// growsInGroups reports whether some numbers grow from row to row within each group of a column, as the days of a table that
// has one shop after another do.
func (t table) growsInGroups(x []float64) bool {
	const leastRows = 5 // of an average group: fewer may be in order by chance
	return slices.ContainsFunc(t.columns, func(col datafile.Column) bool {
		if col.Groups == nil || !slices.Equal(col.Shape, []int{len(x)}) || len(x) < leastRows*len(col.Groups) {
			return false
		}
		last := map[string]float64{}
		for row, now := range x {
			if before, ok := last[col.Text(row)]; ok && !(now > before) {
				return false
			}
			last[col.Text(row)] = now
		}
		return true
	})
}

// places returns the elements of a column, dates as days since 1970.
func (t table) places(name string) ([]float64, error) {
	x, err := placesOf(t.columns, name, t.run)
	if err != nil || !t.dates(name) {
		return x, err
	}
	done, err := model.ParseTransform(t.columns.Get(name).Done)
	for i := range x {
		x[i] = done.Back(0, x[i])
	}
	return x, err
}

// predictedSite finds the site that has a prediction for each row.
func predictedSite(run *store.Run, named []string) (store.Site, error) {
	_, sites := forRows(run, nil)
	if len(named) > 0 {
		sites = slices.DeleteFunc(sites, func(s store.Site) bool { return s.Name != named[0] })
	}
	switch {
	case len(named) > 1:
		return store.Site{}, usage("--sites: a forecast is of one site")
	case len(sites) == 0 && len(named) > 0:
		return store.Site{}, usage("--sites: %s has no prediction for each row (sites: %s)", named[0], strings.Join(siteNames(run), ", "))
	case len(sites) == 0:
		return store.Site{}, usage("plot: no site has a prediction for each row (sites: %s)", strings.Join(siteNames(run), ", "))
	case sites[0].Kind == store.Discrete:
		return store.Site{}, usage("plot: %s is discrete, and a forecast is of a number: --kind interval draws it", sites[0].Name)
	}
	return sites[0], nil
}

// forecasting joins what was observed of a site with what is predicted.
type forecasting struct {
	history, later table
	site           store.Site
	x              string
	prob           float64
}

// outcome returns the column that the site observed, and its numbers in the units of the data; nil where none is known.
func (f *forecasting) outcome() (*datafile.Column, []float64) {
	for _, o := range f.history.observed {
		if o.Site.Name != f.site.Name {
			continue
		}
		for i := range f.history.columns {
			if col := &f.history.columns[i]; fitted.IsObserved(col, []loo.Observation{o}) {
				return col, fitted.Original(col)
			}
		}
		return nil, o.Values
	}
	if col := f.history.columns.Get(f.site.Name); col != nil { // what is imputed observes nothing
		return col, fitted.Original(col)
	}
	return nil, nil
}

// inUnits puts predictions, and what was observed beside them, in the units of the data.
func (t table) inUnits(all []*results.Parameter) {
	var done *model.Transform
	for i, p := range all {
		if p.Kind != store.Predictive {
			continue
		}
		if i == 0 || all[i-1].Site != p.Site {
			done = nil
			f := forecasting{history: t, site: store.Site{Name: p.Site}}
			if col, _ := f.outcome(); col != nil {
				if as, err := model.ParseTransform(col.Done); err == nil && as != nil && !as.Date {
					done = as
				}
			}
		}
		if done != nil { // quantiles stay quantiles: transforms grow with what they transform
			for _, x := range []*float64{&p.QLow, &p.Median, &p.QHigh, &p.Observed} {
				*x = done.Back(0, *x)
			}
		}
	}
}

// series returns a forecast for each series.
func (f *forecasting) series(ctx context.Context, draws results.Draws) ([]plot.Forecast, error) {
	times, err := f.later.places(f.x)
	if err != nil {
		return nil, err
	}
	before, err := f.history.places(f.x)
	if err != nil {
		return nil, err
	}
	if f.x == rowNumber && !f.later.begins(f.history) {
		for i := range times { // rows follow one another
			times[i] += float64(len(before))
		}
	}
	col, y := f.outcome()
	units := inUnits{Draws: draws, outcomes: map[string]outcome{}}
	if col != nil {
		if done, err := model.ParseTransform(col.Done); err == nil {
			units.outcomes[f.site.Name] = outcome{done: done}
		}
	}
	var actual []float64
	if col != nil {
		if came := f.later.columns.Get(col.Name); came != nil {
			actual = fitted.Original(came)
		}
	}
	each := f.site.Shape[1:] // of a row
	labels := []string{""}
	if len(each) > 0 {
		labels = store.Labels(store.Site{Name: f.site.Name, Shape: each, Dims: f.site.Dims[min(1, len(f.site.Dims)):], Coords: f.site.Coords})
	}
	past, future := f.history.series(before), f.later.series(times)
	var all []plot.Forecast
	for _, name := range names(future) {
		for k, label := range labels {
			s := plot.Forecast{Name: strings.TrimSpace(name + " " + label)}
			for _, row := range past[name] {
				if at := row*len(labels) + k; at < len(y) {
					s.X, s.Y = append(s.X, before[row]), append(s.Y, y[at])
				}
			}
			var some []store.Element
			for _, row := range future[name] {
				some = append(some, store.Element{Site: f.site.Name, Index: row*len(labels) + k})
				s.Later = append(s.Later, times[row])
				if at := row*len(labels) + k; at < len(actual) {
					s.Actual = append(s.Actual, actual[at])
				}
			}
			predicted, err := units.Elements(ctx, store.Sampling, draws.Len(store.Sampling), some)
			if err != nil {
				return nil, err
			}
			for _, d := range predicted {
				s.Bands = append(s.Bands, plot.BandOf(d, f.prob))
			}
			all = append(all, s)
		}
	}
	return all, nil
}

// begins reports whether the rows begin with those of another table.
func (t table) begins(other table) bool {
	same := false
	for i := range t.columns {
		a, b := &t.columns[i], other.columns.Get(t.columns[i].Name)
		if b == nil || len(a.Shape) != 1 || len(b.Shape) != 1 || a.Err != nil || b.Err != nil {
			continue
		}
		if same = a.Shape[0] >= b.Shape[0]; !same {
			return false
		}
		for row := range b.Shape[0] {
			if a.Text(row) != b.Text(row) {
				return false
			}
		}
	}
	return same
}

// names returns the names of series in order.
func names(series map[string][]int) []string {
	var out []string
	for name := range series {
		out = append(out, name)
	}
	slices.Sort(out)
	return out
}

// series parts rows by their groups where several have the same place, and puts each series in order.
func (t table) series(x []float64) map[string][]int {
	out := map[string][]int{}
	for row, name := range t.groups(x) {
		out[name] = append(out[name], row)
	}
	for _, rows := range out {
		slices.SortStableFunc(rows, func(a, b int) int { return cmp.Compare(x[a], x[b]) })
	}
	return out
}

// groups returns the name of the series of each row: its groups in those columns that tell apart what has the same place.
func (t table) groups(x []float64) []string {
	rows := len(x)
	out := make([]string, rows)
	for i := range t.columns {
		col := &t.columns[i]
		if col.Groups == nil || len(col.Shape) != 1 || col.Shape[0] != rows || fitted.IsObserved(col, t.observed) {
			continue
		}
		at, apart := map[float64]string{}, false
		for row, place := range x {
			word, ok := at[place]
			apart = apart || ok && word != col.Text(row)
			at[place] = col.Text(row)
		}
		if !apart {
			continue // as the day of the week
		}
		for row := range out {
			out[row] = strings.TrimPrefix(out[row]+", "+col.Text(row), ", ")
		}
	}
	return out
}
