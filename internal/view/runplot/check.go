package runplot

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
)

// Posterior and prior predictive checks: the observed data against replicated data sets.

const (
	MaxReplicates = 200     // data sets in a check
	maxNumbers    = 5 << 20 // in all replicates together, though there are at least 20
	maxPanels     = 12
)

// predictiveCheck plots a check of one site. run is replicated data, or a run that has some.
func predictiveCheck(ctx context.Context, run *fitted.Run, o Options) (p canvas.Figure, err error) {
	if fitted.OutOfCore(run.Info) && !run.Has(store.PosteriorPredictive) {
		m, err := run.Traceable()
		if err == nil {
			run, err = predict.ReplicateSample(ctx, run, m, MaxReplicates)
		}
		if err != nil {
			return p, err
		}
		run.Notef("The plot shows a random sample of the rows.")
	}
	owner, err := run.DataOwner()
	if err != nil {
		return p, err
	}
	if fitted.KindOf(run.Info) == fitted.Sampled {
		if run, err = replicates(ctx, run, o); err != nil {
			return p, err
		}
	}
	data, err := owner.Table()
	if err != nil {
		return p, err
	}
	site, err := checkedSite(data, run.Info, o.Sites)
	if err != nil {
		return p, err
	}
	whole, err := checkOf(owner, data, run.Draws, site)
	if err != nil {
		return p, err
	}
	panels := []plot.CheckData{whole}
	if o.X != "" {
		if panels, err = splitByGroup(data, whole, o.X); err != nil {
			return p, err
		}
	}
	if len(panels) > maxPanels {
		run.Notef("The plot shows the %d largest of %d groups.", maxPanels, len(panels))
		slices.SortStableFunc(panels, func(a, b plot.CheckData) int { return len(b.Observed) - len(a.Observed) })
		panels = panels[:maxPanels]
	}
	return plot.Check(site, panels, o.Prob), nil
}

// CheckDataOf returns a site's observations and some of its replicates in a run of replicated data.
func CheckDataOf(replicated *fitted.Run, site string) (c plot.CheckData, err error) {
	owner, err := replicated.DataOwner()
	if err != nil {
		return c, err
	}
	data, err := owner.Table()
	if err != nil {
		return c, err
	}
	if site, err = checkedSite(data, replicated.Info, []string{site}); err != nil {
		return c, err
	}
	return checkOf(owner, data, replicated.Draws, site)
}

// checkedSite returns the named site, or else the first observed one that is not a scalar.
func checkedSite(data *fitted.Table, replicated *store.Run, named []string) (string, error) {
	if len(data.Observed) == 0 {
		return "", fitted.Invalidf("a predictive check needs observed values, and none are stored with these draws")
	}
	for _, o := range data.Observed {
		s := replicated.Schema.Site(o.Site.Name)
		if s != nil && len(s.Shape) > 0 && (len(named) == 0 || slices.Equal(named, []string{s.Name})) {
			return s.Name, nil
		}
	}
	return "", fitted.Invalidf("--sites: a predictive check takes one observed site with several elements (sites: %s)",
		fitted.SiteList(replicated))
}

// checkOf returns a site's observations, weights, censoring and replicates, in the units of the data.
func checkOf(run *fitted.Inputs, data *fitted.Table, replicated results.Draws, site string) (c plot.CheckData, err error) {
	design, err := designOf(run, site)
	if err != nil {
		return c, err
	}
	col, observed := data.Response(site)
	c = plot.CheckData{Observed: observed, Weights: design.Weights, Lower: design.Lower, Upper: design.Upper, Entry: design.Entry}
	if c.Predicted, err = thinnedReplicates(replicated, site, len(observed)); err != nil {
		return c, err
	}
	if col != nil {
		c.Levels = col.Groups
	}
	transform := predict.ResponseTransform(col)
	if transform == nil {
		return c, nil
	}
	for _, set := range append([][]float64{c.Lower, c.Upper, c.Entry}, c.Predicted...) {
		for row, y := range set {
			if !math.IsInf(y, 0) { // the open end of a censoring interval
				set[row] = transform.Back(row, y)
			}
		}
	}
	return c, nil
}

// designOf returns a site's weights and censoring. Only the model knows them; without it the check ignores them.
func designOf(run *fitted.Inputs, site string) (d predict.Design, err error) {
	m, err := run.Traceable()
	if run.Delegated(err) {
		return d, err
	}
	if err == nil {
		m, err = run.LoadRows(context.Background(), m)
	}
	if err == nil {
		d, err = predict.DesignOf(m.Model, site)
	} else if fitted.KindOf(run.Info) != fitted.Sampled {
		err = errors.New("these draws have no copy of the model")
	}
	if err != nil {
		run.Notef("Note: if %s has weights or is censored, the check ignores that: %s", site, err)
	}
	return d, nil
}

// thinnedReplicates returns evenly spaced draws of a site with size elements.
func thinnedReplicates(d results.Draws, site string, size int) ([][]float64, error) {
	a, err := d.Site(site, store.Sampling)
	if err != nil {
		return nil, err
	}
	chains, draws := a.Shape()[0], a.Shape()[1]
	sets := make([][]float64, min(chains*draws, MaxReplicates, max(20, maxNumbers/max(1, size))))
	for i := range sets {
		k := i * chains * draws / len(sets)
		sets[i] = make([]float64, size)
		if err := a.Draw(sets[i], k/draws, k%draws); err != nil {
			return nil, err
		}
	}
	return sets, nil
}

// splitByGroup splits a check by the levels of a factor, or the values of an integer column.
func splitByGroup(data *fitted.Table, whole plot.CheckData, name string) ([]plot.CheckData, error) {
	col := data.Columns.Get(name)
	if col == nil || len(col.Shape) != 1 || col.Shape[0] != len(whole.Observed) {
		return nil, fitted.Invalidf("--x %s: want a grouping column with a value for each of the %d observations (columns: %s)",
			name, len(whole.Observed), strings.Join(data.Columns.Names(), ", "))
	}
	groups, groupOf := col.Groups, col.Text
	if groups == nil {
		x, err := col.Float64s()
		if err != nil || slices.ContainsFunc(x, func(v float64) bool { return v != math.Trunc(v) }) {
			return nil, fitted.Invalidf("--x %s: a check is grouped by a factor or by integers; "+
				"leave out --kind to plot the predictions against %[1]s", name)
		}
		groupOf = func(row int) string { return fmt.Sprint(name, " ", x[row]) }
		for _, v := range slices.Compact(slices.Sorted(slices.Values(x))) {
			groups = append(groups, fmt.Sprint(name, " ", v))
		}
	}
	rows := map[string][]int{}
	for row := range whole.Observed {
		rows[groupOf(row)] = append(rows[groupOf(row)], row)
	}
	panels := make([]plot.CheckData, len(groups))
	for i, group := range groups {
		panels[i] = whole.Subset(rows[group])
		panels[i].Name = group
	}
	return panels, nil
}
