package runplot

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// Plots of posterior summaries: intervals, and one parameter or site against another.

// MaxParameters is how many parameters a plot has at most: a screen or two.
const MaxParameters = 100

const firstParameters = "The plot shows the first %d of %d parameters: choose others with --sites."

func intervals(run *fitted.Run, o Options) (canvas.Figure, error) {
	s, err := o.summarise(run)
	if err != nil {
		return canvas.Figure{}, err
	}
	selected, err := selectSites(s, o.Sites)
	if err != nil {
		return canvas.Figure{}, err
	}
	if o.Sort != summary.Model {
		summary.Sort(s, selected, o.Sort)
	}
	kind := "interval"
	if o.HPDI {
		kind = "HPDI"
	}
	return plot.IntervalPanels(arrange(run, s, selected, o), fmt.Sprintf("median and %.4g %% %s", 100*o.Prob, kind)), nil
}

// summarise returns the summary of a run, with the ends of the plotted intervals in QLow and QHigh.
func (o Options) summarise(run *fitted.Run) (*results.Summary, error) {
	s, err := run.Summarise(o.Prob)
	if err != nil || !o.HPDI {
		return s, err
	}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		p.QLow, p.QHigh = p.HPDILow, p.HPDIHigh
	}
	return s, nil
}

// selectSites returns the summaries of the named sites or elements. Their Observed is NaN unless it is known.
func selectSites(s *results.Summary, names []string) ([]*results.Parameter, error) {
	selected, err := summary.Named(s, names)
	for _, p := range selected {
		if !s.HasObserved {
			p.Observed = math.NaN()
		}
	}
	return selected, fitted.Invalid(err)
}

// IntervalsOf returns the medians and intervals of some parameters of a summary.
func IntervalsOf(s *results.Summary, parameters []*results.Parameter) []plot.Interval {
	rows := make([]plot.Interval, len(parameters))
	for i, p := range parameters {
		if rows[i] = intervalOf(p); !s.HasObserved {
			rows[i].Observed = math.NaN()
		}
	}
	return rows
}

func intervalOf(p *results.Parameter) plot.Interval {
	out := plot.Interval{Name: p.Label, Low: p.QLow, Middle: p.Median, High: p.QHigh, Observed: p.Observed}
	if p.Kind == store.Discrete { // the probability of one value
		out.Low, out.Middle, out.High = p.Mean, p.Mean, p.Mean
	}
	return out
}

// BySite splits parameters into runs of the same site.
func BySite(parameters []*results.Parameter) (sites [][]*results.Parameter) {
	for i, p := range parameters {
		if i == 0 || parameters[i-1].Site != p.Site {
			sites = append(sites, nil)
		}
		sites[len(sites)-1] = append(sites[len(sites)-1], p)
	}
	return sites
}

// siteAgainstSite plots the elements of one site against those of another, such as random slopes against intercepts.
func siteAgainstSite(run *fitted.Run, o Options) (canvas.Figure, error) {
	if len(o.Sites) != 1 || o.Sites[0] == o.X {
		return invalid("--x %s is a site of the run: name the other one with --sites", o.X)
	}
	s, err := o.summarise(run)
	if err != nil {
		return canvas.Figure{}, err
	}
	var axes [2][]plot.Interval
	for i, site := range []string{o.X, o.Sites[0]} {
		selected, err := selectSites(s, []string{site})
		if err != nil {
			return canvas.Figure{}, err
		}
		axes[i] = IntervalsOf(s, selected)
		for k, p := range selected {
			if _, element, ok := strings.Cut(p.Label, "["); ok {
				axes[i][k].Name = strings.TrimSuffix(element, "]")
			}
		}
	}
	if len(axes[0]) != len(axes[1]) {
		return invalid("--x: %s has %s, and %s has %s: want the same number",
			o.X, summary.Count(len(axes[0]), "element"), o.Sites[0], summary.Count(len(axes[1]), "element"))
	}
	return plot.ErrorBars(o.X, o.Sites[0], axes[0], axes[1]), nil
}

// scatter plots the draws of one parameter against those of another.
func scatter(ctx context.Context, run *fitted.Run, x store.Element, o Options) (canvas.Figure, error) {
	if len(o.Sites) != 1 {
		return invalid("--x %s is a parameter: name the other one with --sites", o.X)
	}
	y, ok := findElement(run.Info, o.Sites[0])
	if !ok {
		return invalid("--sites: the run has no scalar parameter %q (sites: %s)", o.Sites[0], fitted.SiteList(run.Info))
	}
	draws, err := run.Draws.Elements(ctx, store.Sampling, run.Draws.Len(store.Sampling), []store.Element{x, y})
	if err != nil {
		return canvas.Figure{}, err
	}
	diverging, err := statistic(run, "diverging")
	if err != nil {
		return canvas.Figure{}, err
	}
	modes, err := results.DrawnModes(run.Draws)
	return plot.Pairs([]plot.Parameter{{Name: o.X, Draws: draws[0]}, {Name: o.Sites[0], Draws: draws[1]}}, diverging, modes), err
}

// findElement finds a scalar parameter by its name: mu, theta[0] or theta[Linz].
func findElement(run *store.Run, name string) (store.Element, bool) {
	for _, s := range run.Schema.Sites {
		labels := store.Labels(s)
		for k, flat := range store.FlatNames(s) {
			if flat == name || labels[k] == name {
				return store.Element{Site: s.Name, Index: k}, true
			}
		}
	}
	return store.Element{}, false
}
