// Package runplot makes the plots of a fitted run. It selects parameters, reads their draws and the data, and converts
// them to the data's units; package plot draws them.
//
// The kinds follow ArviZ and bayesplot: interval (forest) plots, densities and pair plots of the posterior; trace, rank
// and energy plots of the chains; posterior predictive checks, predictions against a column and forecasts; and the loss
// curve of a variational fit.
package runplot

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/effects"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/forecast"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// The kinds of plots.
const (
	Interval = "interval"
	Trace    = "trace"
	Rank     = "rank"
	Pair     = "pair"
	Energy   = "energy"
	Density  = "density"
	Forecast = "forecast"
	Check    = "check"
	Loss     = "loss"
)

// Kinds lists all kinds.
func Kinds() []string {
	return []string{Interval, Trace, Rank, Pair, Energy, Density, Forecast, Check, Loss}
}

// Options say what is plotted.
type Options struct {
	Kind  string
	Sites []string // sites or their elements; nil for all, or a selection where there are many
	// X is the x axis: a data column for predictions, a parameter for a scatter plot, or a site to plot another one
	// against. A check has a panel for each of its values. A name that is both a column and a parameter means the
	// column, unless Sites is one scalar parameter.
	X       string
	Sort    string  // order of intervals, one of summary.Orders
	Prob    float64 // of credible and predictive intervals
	HPDI    bool    // intervals are the shortest ones instead of central; only for the kind Interval
	Predict bool    // make temporary posterior predictive draws if the plot needs them and the run has none
	Quiet   bool    // no notes about parameters that a plot of chains leaves out
	// Summary is that of the run at Prob, if the caller has it. A plot of chains then does not compute it again.
	Summary *results.Summary
}

// Validate reports options that do not go together.
func (o Options) Validate() error {
	switch {
	case !slices.Contains(Kinds(), o.Kind):
		return fitted.Invalidf("--kind %s: want one of %s", o.Kind, strings.Join(Kinds(), ", "))
	case !slices.Contains(summary.Orders(), o.Sort):
		return fitted.Invalidf("--sort %s: want one of %s", o.Sort, strings.Join(summary.Orders(), ", "))
	case o.X != "" && !slices.Contains([]string{Interval, Forecast, Check}, o.Kind):
		return fitted.Invalidf("--kind %s has no --x: leave one of them out", o.Kind)
	case o.Sort != summary.Model && (o.Kind != Interval || o.X != ""):
		return fitted.Invalidf("--sort %s applies to plain interval plots only: leave out --kind and --x", o.Sort)
	case o.HPDI && o.Kind != Interval:
		return fitted.Invalidf("--hpdi applies to interval plots only: leave out --kind")
	case o.Kind == Energy && len(o.Sites) > 0:
		return fitted.Invalidf("--kind energy covers all sites together: leave out --sites")
	}
	return nil
}

// Draw returns a plot of a run, or of predictive draws. The plot stays valid after the run is closed.
func Draw(ctx context.Context, run *fitted.Run, o Options) (canvas.Figure, error) {
	switch o.Kind {
	case Forecast:
		return ForecastOf(ctx, run, forecast.Options{Sites: o.Sites, Time: o.X}, o.Prob)
	case Check:
		return predictiveCheck(ctx, run, o)
	case Loss:
		return lossCurve(run)
	}
	if err := run.RequireDraws(); err != nil {
		return canvas.Figure{}, err
	}
	if o.Kind != Interval {
		return ofChains(ctx, run, o)
	}
	if o.X == "" {
		return intervals(run, o)
	}
	if x, ok := findElement(run.Info, o.X); ok && !meansColumn(run, o) {
		return scatter(ctx, run, x, o)
	}
	return againstColumn(ctx, run, o)
}

// meansColumn reports whether o.X, which names a parameter, stands for the data column of the same name. A formula's
// slopes are named after their columns. The column is meant, unless o.Sites is the other parameter of a scatter plot.
func meansColumn(run *fitted.Run, o Options) bool {
	if len(o.Sites) == 1 {
		if _, ok := findElement(run.Info, o.Sites[0]); ok {
			return false
		}
	}
	owner, err := run.DataOwner()
	if err != nil {
		return false
	}
	data, err := owner.Table()
	return err == nil && data.Columns.Get(o.X) != nil
}

// invalid returns no plot and a usage error.
func invalid(format string, args ...any) (canvas.Figure, error) {
	return canvas.Figure{}, fitted.Invalidf(format, args...)
}

// replicates returns the posterior predictive draws of a run's own rows.
func replicates(ctx context.Context, run *fitted.Run, o Options) (*fitted.Run, error) {
	switch {
	case o.Predict || run.Has(store.PosteriorPredictive):
		return predict.Replicate(ctx, run)
	case run.Name != run.Dir:
		return nil, fitted.Invalidf("plot: a run on a cluster has no predictions: "+
			"make them with %s predict %s --out DIR, then use %[1]s plot DIR", run.Command, run.Name)
	}
	return nil, fitted.Invalidf("plot: the run has no predictions yet: %s predict %s makes them", run.Command, run.Name)
}

// Effects plots marginal effects: a curve with a band, or intervals, for each outcome and each conditioning value.
func Effects(r *effects.Result) canvas.Figure {
	curves := r.Curves()
	var all []plot.Series
	for _, c := range curves.Series {
		s := plot.Series{Name: c.Name, X: curves.X}
		for _, p := range c.Points {
			s.Points = append(s.Points,
				plot.Interval{Low: float64(p.Low), Middle: float64(p.Mean), High: float64(p.High), Observed: math.NaN()})
		}
		all = append(all, s)
	}
	return plot.Curves(plot.XAxis{Name: curves.Axis, Dates: curves.Dates, Groups: curves.Levels}, curves.Title, all)
}
