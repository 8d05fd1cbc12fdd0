package cli

import (
	"errors"
	"fmt"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// Sizes of a check.
const (
	mostSets    = 200     // data sets that are predicted
	mostNumbers = 2 << 24 // in all of them
	mostPanels  = 12
)

// checked draws what a site observed over what is predicted in its place.
func (c *command) checked(at place, how plotting) (p canvas.Picture, err error) {
	base, dir := here(at.dir), filepath.Join(at.dir, store.PosteriorPredictive)
	if fitted.Replicates(at.dir) {
		base, dir = here(fitted.ParentDir(at.dir)), at.dir
	}
	if !store.Exists(dir) {
		return p, usage("plot: %s has no predictions of its own data yet: %s predict %[1]s makes them", at.run, c.call())
	}
	return c.checkedIn(base, dir, how)
}

// checkedIn is checked with the predictions in a directory.
func (c *command) checkedIn(base place, dir string, how plotting) (p canvas.Picture, err error) {
	t, err := c.tableOf(base)
	if err != nil {
		return p, err
	}
	d, err := results.Open(dir)
	if err != nil {
		return p, asUsage(err)
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	site, whole, err := t.predicted(d, how.sites, func(site string) (predict.Design, error) { return c.designOf(base, site) })
	if err != nil {
		return p, err
	}
	all := []plot.Checked{whole}
	if how.x != "" {
		if all, err = t.byGroup(whole, how.x); err != nil {
			return p, err
		}
		if len(all) > mostPanels {
			c.note(fmt.Sprintf("The picture has the %d largest of %d groups.", mostPanels, len(all)))
			slices.SortStableFunc(all, func(a, b plot.Checked) int { return len(b.Observed) - len(a.Observed) })
			all = all[:mostPanels]
		}
	}
	return plot.Check(site, all, how.prob), nil
}

// designOf returns the weights and the censoring of a site, which only the run's model knows. The check can do without.
func (c *command) designOf(at place, site string) (d predict.Design, err error) {
	m, err := c.reopen("plot", at)
	if other := new(otherProgram); errors.As(err, &other) {
		if _, here := packageOfRun(other, nil); here { // its program draws the plot
			return d, err
		}
	}
	if err == nil {
		d, err = predict.DesignOf(m.Model, site)
	}
	if err != nil {
		c.note(fmt.Sprintf("Note: if %s has weights or is censored, the check ignores that: %s", site, err.Error()))
	}
	return d, nil
}

// predicted returns what a site observed and how, and data sets in its place, in the units of the data.
func (t table) predicted(
	d results.Draws, named []string, designOf func(site string) (predict.Design, error),
) (site string, out plot.Checked, err error) {
	var known []string
	for _, o := range t.observed {
		if s := d.Run().Schema.Site(o.Site.Name); s == nil || len(s.Shape) == 0 {
			continue
		}
		known = append(known, o.Site.Name)
	}
	if len(named) > 0 {
		known = slices.DeleteFunc(known, func(name string) bool { return name != named[0] })
	}
	if len(named) > 1 || len(known) == 0 {
		return "", out, usage("--sites: a check is of one site that observes several numbers (sites: %s)", strings.Join(siteNames(d.Run()), ", "))
	}
	site = known[0]
	f := forecasting{history: t, site: store.Site{Name: site}}
	col, observed := f.outcome()
	back := func(_ int, x float64) float64 { return x }
	if col != nil {
		out.Values = col.Groups
		if done, err := model.ParseTransform(col.Done); err == nil && done != nil && !done.Date {
			back = done.Back
		}
	}
	design, err := designOf(site)
	if err != nil {
		return "", out, err
	}
	out.Observed, out.Weights, out.Lower, out.Upper = observed, design.Weights, design.Lower, design.Upper
	if out.Predicted, err = dataSets(d, site, len(observed)); err != nil {
		return "", out, err
	}
	for _, set := range append([][]float64{out.Lower, out.Upper}, out.Predicted...) {
		for row, y := range set {
			if !math.IsInf(y, 0) { // an open end stays open
				set[row] = back(row, y)
			}
		}
	}
	return site, out, nil
}

// dataSets returns predictive draws of a site of so many elements, evenly spaced among all.
func dataSets(d results.Draws, site string, size int) ([][]float64, error) {
	a, err := d.Site(site, store.Sampling)
	if err != nil {
		return nil, err
	}
	chains, draws := a.Shape()[0], a.Shape()[1]
	sets := make([][]float64, min(chains*draws, mostSets, max(20, mostNumbers/max(1, size))))
	for i := range sets {
		k := i * chains * draws / len(sets)
		sets[i] = make([]float64, size)
		if err := a.Draw(sets[i], k/draws, k%draws); err != nil {
			return nil, err
		}
	}
	return sets, nil
}

// byGroup parts a check by the groups of a column, or by its whole numbers.
func (t table) byGroup(whole plot.Checked, name string) ([]plot.Checked, error) {
	col := t.columns.Get(name)
	if col == nil || len(col.Shape) != 1 || col.Shape[0] != len(whole.Observed) {
		return nil, usage("--x %s: a check is parted by a column of groups with one for each of the %d observations (columns: %s)", name, len(whole.Observed), strings.Join(t.columns.Names(), ", "))
	}
	rows, names := map[string][]int{}, col.Groups
	label := col.Text
	if names == nil {
		x, err := col.Float64s()
		if err != nil || slices.ContainsFunc(x, func(v float64) bool { return v != math.Trunc(v) }) {
			return nil, usage("--x %s: a check is parted by groups or whole numbers; without --kind, the picture has the predictions along %[1]s", name)
		}
		label = func(row int) string { return fmt.Sprint(name, " ", x[row]) }
		for _, v := range slices.Compact(slices.Sorted(slices.Values(x))) {
			names = append(names, fmt.Sprint(name, " ", v))
		}
	}
	for row := range whole.Observed {
		rows[label(row)] = append(rows[label(row)], row)
	}
	out := make([]plot.Checked, len(names))
	for i, group := range names {
		out[i] = whole.Of(rows[group])
		out[i].Name = group
	}
	return out, nil
}
