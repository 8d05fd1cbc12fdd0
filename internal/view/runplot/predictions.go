package runplot

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/forecast"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
)

// Predictions, and other sites that follow the rows, against a column of the data; and forecasts.

const (
	maxPoints = 2000 // rows in a plot; more would hide each other
	maxSeries = 30   // panels of a forecast
)

// rowAxis is the x axis of a plot of rows.
type rowAxis struct {
	plot.XAxis
	values []float64 // for each row
	thin   int       // one row in this many is shown
}

func againstColumn(ctx context.Context, run *fitted.Run, o Options) (p canvas.Figure, err error) {
	owner, err := run.DataOwner()
	if err != nil {
		return p, err
	}
	data, err := owner.Table()
	if err != nil {
		return p, err
	}
	if owner.Info.Schema.Site(o.X) != nil && data.Columns.Get(o.X) == nil {
		return siteAgainstSite(run, o)
	}
	if fitted.OutOfCore(owner.Info) && data.Unknown != nil {
		return p, data.Unknown
	}
	x := rowAxis{XAxis: plot.XAxis{Name: o.X, Dates: data.IsDate(o.X)}}
	if x.values, err = data.Axis(o.X); err != nil {
		return p, err
	}
	if col, _, err := data.Find(o.X); err == nil {
		x.Groups = col.Groups
	}
	stored := slices.ContainsFunc(o.Sites, func(name string) bool {
		site, _, _ := strings.Cut(name, "[")
		return run.Info.Schema.Site(site) != nil
	})
	if !stored && run.Info.Schema.SampleStats {
		if run, err = replicates(ctx, run, o); err != nil {
			return p, err
		}
	}
	if x.thin = (len(x.values) + maxPoints - 1) / maxPoints; x.thin > 1 {
		run.Notef("The plot shows one row in %d.", x.thin)
	}
	return curves(ctx, run, data, x, o)
}

// curves plots the sites that have one or more elements for each row. Each site has its own axis, since it may be on
// the scale of a link function. Named sites are there to be compared, and share one unless a transform was undone.
func curves(ctx context.Context, run *fitted.Run, data *fitted.Table, x rowAxis, o Options) (p canvas.Figure, err error) {
	// An HPDI is not invariant under a transform, so the draws are converted, not their summary.
	converted, transforms := *run, responseTransforms(data, run.Info)
	if len(transforms) > 0 {
		converted.Draws = predict.InDataUnits(run.Draws, transforms)
	}
	s, err := o.summarise(&converted)
	if err != nil {
		return p, err
	}
	selected, err := selectSites(s, o.Sites)
	if err != nil {
		return p, err
	}
	var all [][]plot.Series // by site
	var names []string
	rows, named := len(x.values), len(o.Sites) > 0
	shared := named
	for _, site := range BySite(selected) {
		name, discrete := site[0].Site, site[0].Kind == store.Discrete
		if transform := transforms[name]; transform != nil {
			shared = false
			for i, p := range site {
				p.Observed = transform.Back(i, p.Observed)
			}
		}
		switch {
		case discrete && named:
			return invalid("--x: %s is discrete, so its plot shows the probability of each value: leave out --x", name)
		case len(site)%rows != 0 && named:
			return invalid("--x: %s has %s, and %s has %s: want one or more elements per row",
				name, summary.Count(len(site), "element"), o.X, summary.Count(rows, "row"))
		case discrete || len(site)%rows != 0:
		case len(site) == rows && isBinary(site, run.Draws.Len(store.Sampling)*run.Info.Settings.Chains):
			binned, err := binnedProportions(ctx, converted.Draws, site, x, o)
			if err != nil {
				return p, err
			}
			names, all = append(names, "proportion of "+name), append(all, []plot.Series{binned})
		default:
			names, all = append(names, name), append(all, seriesOf(site, x))
		}
	}
	if len(all) == 0 {
		return invalid("--x: no site of the run has an element for each of the %d rows of %s", rows, o.X)
	}
	return curvePanels(x.XAxis, names, all, shared), nil
}

// curvePanels plots the series of some sites on a shared axis, or else in a panel for each site.
func curvePanels(x plot.XAxis, sites []string, series [][]plot.Series, shared bool) canvas.Figure {
	together := plot.Curves(x, strings.Join(sites, ", "), slices.Concat(series...))
	if shared || len(sites) == 1 {
		return together
	}
	panels := make([]canvas.Figure, len(sites))
	for i, site := range sites {
		panels[i] = plot.Curves(x, site, series[i])
	}
	return canvas.Stack(together.Title, panels)
}

// responseTransforms returns the transforms that take predicted sites to the units of the data.
func responseTransforms(data *fitted.Table, run *store.Run) map[string]*model.Transform {
	out := map[string]*model.Transform{}
	for _, site := range run.Schema.Sites {
		col, _ := data.Response(site.Name)
		if transform := predict.ResponseTransform(col); transform != nil && site.Kind == store.Predictive {
			out[site.Name] = transform
		}
	}
	return out
}

// seriesOf returns a series for each element that a site has in a row.
func seriesOf(site []*results.Parameter, x rowAxis) []plot.Series {
	all := make([]plot.Series, len(site)/len(x.values))
	for k := range all {
		s := &all[k]
		if s.Name = site[0].Site; len(all) > 1 {
			s.Name += "[" + site[k].Label[strings.LastIndex(site[k].Label, ",")+1:]
		}
		for i := 0; i < len(x.values); i += x.thin {
			s.X, s.Points = append(s.X, x.values[i]), append(s.Points, intervalOf(site[i*len(all)+k]))
		}
	}
	return all
}

// ForecastOf plots predictions for later rows after their history. run is those predictions, or a run that has some.
func ForecastOf(ctx context.Context, run *fitted.Run, o forecast.Options, prob float64) (p canvas.Figure, err error) {
	history, err := run.Parent(store.Predictions)
	if err != nil {
		return p, err
	}
	if history == nil {
		if history = run.Inputs; !run.Has(store.Predictions) {
			return invalid("plot: %s has no predictions for later rows: %s predict %[1]s --ahead 28 forecasts 28 steps, "+
				"and --data FILE predicts other rows", run.Name, run.Command)
		}
		if run, err = run.Derived(store.Predictions); err != nil {
			return p, err
		}
	}
	f, err := forecast.Assemble(history, run, o)
	if err != nil {
		return p, err
	}
	if len(f.Series) > maxSeries {
		run.Notef("The plot shows the first %d of %d series.", maxSeries, len(f.Series))
		f.Series = f.Series[:maxSeries]
	}
	panels := make([]plot.Forecast, len(f.Series))
	for i, s := range f.Series {
		panels[i] = plot.Forecast{Name: s.Name, X: s.Past, Y: s.Observed, Future: s.Future, Actual: s.Actual}
		draws, err := f.Draws.Elements(ctx, store.Sampling, f.Draws.Len(store.Sampling), s.Elements)
		if err != nil {
			return p, err
		}
		for _, d := range draws {
			panels[i].Bands = append(panels[i].Bands, plot.BandOf(d, prob))
		}
	}
	x := plot.XAxis{Name: f.Time, Dates: f.Dates}
	return plot.Forecasts(x, f.Site, panels, strconv.FormatFloat(100*prob, 'g', 3, 64)), nil
}
