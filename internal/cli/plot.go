package cli

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/canvas"
	"github.com/drey-sampler/drey/internal/view/plot"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// plotting is what plot was told.
type plotting struct {
	kind   string
	across plot.Across // what --x has
	data   table       // of the run, for --x
	sites  []string
	x      string // a column of the data or a parameter; "" for a row for each parameter
	sort   string // a word of report.Orders
	prob   float64
	file   pictureFile
	quiet  bool // nothing is said of what is left out
}

// Kinds of pictures.
const (
	intervalKind = "interval"
	traceKind    = "trace"
	rankKind     = "rank"
	pairKind     = "pair"
	energyKind   = "energy"
	densityKind  = "density"
	forecastKind = "forecast"
	checkKind    = "check"
)

func (c *command) plot() *cobra.Command {
	how, cluster := plotting{kind: intervalKind, sort: summary.Model, prob: defaultProb}, c.cluster()
	cmd := &cobra.Command{
		Use: "plot [DIR] [flags]", Short: "Draw the parameters of a run, its chains or its predictions", Args: optional("DIR"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := how.check(); err != nil {
				return err
			}
			how.sites = whole(how.sites)
			if len(how.sites) > 0 && how.x == "" {
				cluster.only = &transport.Excerpt{Sampling: true, Stats: true, Sites: how.sites}
			}
			return cluster.fetched(cmd.Context(), args, func(at place) error {
				p, err := c.picture(cmd.Context(), at, how)
				if err != nil {
					return err
				}
				return c.writePicture(p, how.file)
			})
		},
	}
	cmd.Flags().SortFlags = false
	cmd.Flags().Var(&choice{&how.kind, []string{intervalKind, traceKind, rankKind, pairKind, energyKind, densityKind, forecastKind, checkKind, lossKind}}, "kind", "what to draw")
	cmd.Flags().StringSliceVar(&how.sites, "sites", nil, "`sites` to draw, or elements of them (default: all)")
	cmd.Flags().StringVar(&how.x, "x", "", "`name` of what goes from left to right: a column of the data, or row, for predictions; or a parameter, for a dot a draw")
	cmd.Flags().Var(&choice{&how.sort, summary.Orders()}, "sort", "which intervals come first: of mean and sd the largest")
	cmd.Flags().Float64Var(&how.prob, "prob", how.prob, "probability of the intervals")
	how.file.add(cmd.Flags())
	cluster.add(cmd.Flags())
	return cmd
}

// check finds what is wrong with the flags alone.
func (how *plotting) check() error {
	if err := probability(how.prob); err != nil {
		return err
	}
	if how.x != "" && !slices.Contains([]string{intervalKind, forecastKind, checkKind}, how.kind) {
		return usage("--kind %s has no --x: leave one of them out", how.kind)
	}
	if how.sort != summary.Model && (how.kind != intervalKind || how.x != "") {
		return usage("--sort %s is for intervals below one another: leave --kind and --x out", how.sort)
	}
	if how.kind == energyKind && len(how.sites) > 0 {
		return usage("--kind energy is of all sites together: leave --sites out")
	}
	return how.file.check()
}

func (c *command) picture(ctx context.Context, at place, how plotting) (canvas.Picture, error) {
	if how.kind == forecastKind {
		return c.forecast(ctx, at, how)
	}
	if how.kind == checkKind {
		return c.checked(at, how)
	}
	dir := at.dir
	d, err := results.Open(dir)
	if err != nil {
		return canvas.Picture{}, asUsage(err)
	}
	defer func() { _ = d.Close() }() // of a run that is only read
	if how.kind == lossKind {
		return losses(d)
	}
	if err := c.drawn(d, at); err != nil {
		return canvas.Picture{}, err
	}
	if how.kind != intervalKind {
		return c.ofChains(ctx, d, dir, how)
	}
	if how.x == "" {
		return c.intervals(d, dir, how)
	}
	run := d.Run()
	if x, ok := elementOf(run, how.x); ok {
		return scatter(ctx, d, x, how)
	}
	base := at
	if fitted.Replicates(dir) {
		base = here(fitted.ParentDir(dir))
		if run, err = store.ReadRun(base.dir); err != nil {
			return canvas.Picture{}, asUsage(err)
		}
	}
	if how.data, err = c.tableOf(base); err != nil {
		return canvas.Picture{}, err
	}
	columns := how.data.columns
	if site := run.Schema.Site(how.x); site != nil && columns.Get(how.x) == nil {
		return crosses(d, dir, how)
	}
	x, err := placesOf(columns, how.x, run)
	if err != nil {
		return canvas.Picture{}, err
	}
	if !slices.ContainsFunc(how.sites, func(name string) bool { _, ok := siteOf(d.Run(), name); return ok }) && d.Run().Schema.SampleStats {
		dir = filepath.Join(dir, store.PosteriorPredictive)
		if _, err := os.Stat(dir); err != nil {
			if at.run != at.dir {
				return canvas.Picture{}, usage("plot: a run of a cluster has no predictions there: %s predict %s --out DIR makes some, for %[1]s plot DIR", c.call(), at.run)
			}
			return canvas.Picture{}, usage("plot: the run has no predictions yet: %s predict %s makes them", c.call(), base.run)
		}
	}
	if col, _, err := placeColumn(columns, how.x, run); err == nil {
		how.across.Groups = col.Groups
		if done, err := model.ParseTransform(col.Done); err == nil && done != nil && done.Date {
			how.across.Dates = true
			for i := range x {
				x[i] = done.Back(0, x[i])
			}
		}
	}
	return c.curves(ctx, dir, x, how)
}

// mostRows is how many parameters a picture has at most: a screen or two.
const mostRows = 100

func (c *command) intervals(d results.Draws, dir string, how plotting) (canvas.Picture, error) {
	chosen, err := chosen(d, dir, how)
	if err != nil {
		return canvas.Picture{}, err
	}
	if how.sort != summary.Model {
		s, err := summarised(d, dir, how.prob)
		if err != nil {
			return canvas.Picture{}, err
		}
		summary.Sort(s, chosen, how.sort)
	}
	if len(chosen) > mostRows {
		c.note(fmt.Sprintf("The picture has the first %d of %d parameters: name others with --sites.", mostRows, len(chosen)))
		chosen = chosen[:mostRows]
	}
	rows := make([]plot.Interval, len(chosen))
	for i, p := range chosen {
		rows[i] = interval(p)
	}
	return plot.Intervals(rows, fmt.Sprintf("median and %.4g %% interval", 100*how.prob)), nil
}

// crosses draws the elements of one site by those of another, such as the slopes of cities by their levels.
func crosses(d results.Draws, dir string, how plotting) (p canvas.Picture, err error) {
	if len(how.sites) != 1 || how.sites[0] == how.x {
		return p, usage("--x %s is a site of the run: name the other one with --sites", how.x)
	}
	var sides [2][]plot.Interval
	for i, site := range []string{how.x, how.sites[0]} {
		side := how
		side.sites = []string{site}
		some, err := chosen(d, dir, side)
		if err != nil {
			return p, err
		}
		for _, q := range some {
			interval := interval(q)
			if _, element, ok := strings.Cut(q.Label, "["); ok {
				interval.Name = strings.TrimSuffix(element, "]")
			}
			sides[i] = append(sides[i], interval)
		}
	}
	if len(sides[0]) != len(sides[1]) {
		return p, usage("--x: %s has %s, and %s has %s: want as many", how.x, summary.Count(len(sides[0]), "element"), how.sites[0], summary.Count(len(sides[1]), "element"))
	}
	return plot.Crosses(how.x, how.sites[0], sides[0], sides[1]), nil
}

// chosen returns the summaries of the parameters that were asked for.
func chosen(d results.Draws, dir string, how plotting) ([]*results.Parameter, error) {
	s, err := summarised(d, dir, how.prob)
	if err != nil {
		return nil, err
	}
	out, err := summary.Named(s, how.sites)
	for _, p := range out {
		if !s.HasObserved {
			p.Observed = math.NaN()
		}
	}
	return out, asUsage(err)
}

func interval(p *results.Parameter) plot.Interval {
	out := plot.Interval{Name: p.Label, Low: p.QLow, Middle: p.Median, High: p.QHigh, Observed: p.Observed}
	if p.Kind == store.Discrete { // its probability
		out.Low, out.Middle, out.High = p.Mean, p.Mean, p.Mean
	}
	return out
}

// curves draws sites that have an element, or some, for each row of the data.
func (c *command) curves(ctx context.Context, dir string, x []float64, how plotting) (canvas.Picture, error) {
	d, err := results.Open(dir)
	if err != nil {
		return canvas.Picture{}, asUsage(err)
	}
	defer func() { _ = d.Close() }() // of a run that is only read
	chosen, err := chosen(d, dir, how)
	if err != nil {
		return canvas.Picture{}, err
	}
	how.data.inUnits(chosen)
	every := (len(x) + mostDots - 1) / mostDots
	if every > 1 {
		c.note(fmt.Sprintf("The picture has one row in %d.", every))
	}
	var all []plot.Series
	var names []string
	for first := 0; first < len(chosen); {
		end := first
		for end < len(chosen) && chosen[end].Site == chosen[first].Site {
			end++
		}
		site := chosen[first:end]
		first = end
		if site[0].Kind == store.Discrete { // it has a row for each value
			if len(how.sites) > 0 {
				return canvas.Picture{}, usage("--x: %s is discrete, and a picture has the probabilities of its values: leave --x out", site[0].Site)
			}
			continue
		}
		if len(site)%len(x) != 0 {
			if len(how.sites) > 0 {
				return canvas.Picture{}, usage("--x: %s has %s, and %s has %s: want one for each, or several", site[0].Site, summary.Count(len(site), "element"), how.x, summary.Count(len(x), "row"))
			}
			continue
		}
		name, series, err := along(ctx, dir, site, x, every, how)
		if err != nil {
			return canvas.Picture{}, err
		}
		names, all = append(names, name), append(all, series...)
	}
	if len(all) == 0 {
		return canvas.Picture{}, usage("--x: no site of the run has an element for each of the %d rows of %s", len(x), how.x)
	}
	how.across.Name = how.x
	return plot.Curves(how.across, strings.Join(names, ", "), all), nil
}

// seriesOf returns the elements of a site along x, one in so many: a series, or several where there are more elements for each row.
func seriesOf(site []*results.Parameter, x []float64, every int) []plot.Series {
	all := make([]plot.Series, len(site)/len(x))
	for k := range all {
		s := &all[k]
		s.Name = site[0].Site
		if len(all) > 1 {
			s.Name += "[" + site[k].Label[strings.LastIndex(site[k].Label, ",")+1:]
		}
		for i := 0; i < len(x); i += every {
			s.X, s.Points = append(s.X, x[i]), append(s.Points, interval(site[i*len(all)+k]))
		}
	}
	return all
}

// mostDots is how many rows a picture has at most: more hide one another.
const mostDots = 2000

// scatter draws one parameter by another, a dot for each draw.
func scatter(ctx context.Context, d results.Draws, x store.Element, how plotting) (canvas.Picture, error) {
	if len(how.sites) != 1 {
		return canvas.Picture{}, usage("--x %s is a parameter: name the other one with --sites", how.x)
	}
	y, ok := elementOf(d.Run(), how.sites[0])
	if !ok {
		return canvas.Picture{}, usage("--sites: the run has no single parameter %q (sites: %s)", how.sites[0], strings.Join(siteNames(d.Run()), ", "))
	}
	draws, err := d.Elements(ctx, store.Sampling, d.Len(store.Sampling), []store.Element{x, y})
	if err != nil {
		return canvas.Picture{}, err
	}
	var diverging [][]float64
	if d.Run().Schema.SampleStats {
		if diverging, err = statOf(d, "diverging"); err != nil {
			return canvas.Picture{}, err
		}
	}
	return plot.Pairs([]plot.Parameter{{Name: how.x, Draws: draws[0]}, {Name: how.sites[0], Draws: draws[1]}}, diverging), nil
}

// elementOf finds a parameter by its name: mu, theta[0] or theta[Linz].
func elementOf(run *store.Run, name string) (store.Element, bool) {
	for _, s := range run.Schema.Sites {
		for k, flat := range store.FlatNames(s) {
			if flat == name || store.Labels(s)[k] == name {
				return store.Element{Site: s.Name, Index: k}, true
			}
		}
	}
	return store.Element{}, false
}

// siteOf finds the site that a name, or that of an element, belongs to.
func siteOf(run *store.Run, name string) (*store.Site, bool) {
	name, _, _ = strings.Cut(name, "[")
	for i := range run.Schema.Sites {
		if run.Schema.Sites[i].Name == name {
			return &run.Schema.Sites[i], true
		}
	}
	return nil, false
}

func siteNames(run *store.Run) (names []string) {
	for _, s := range run.Schema.Sites {
		names = append(names, s.Name)
	}
	return names
}
