package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/arviz"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/store"
)

// Formats with groups.
const (
	netCDF = "netcdf"
	zarr   = "zarr"
)

// exportGroups writes all that there is of a run as ArviZ has it.
func (c *command) exportGroups(ctx context.Context, at place, f exportFlags) (err error) {
	e := &collector{command: c, at: at, flags: f}
	defer func() {
		for _, closing := range e.open {
			err = errors.Join(err, closing())
		}
	}()
	r, err := e.reader(at.dir)
	if err != nil {
		return asUsage(err)
	}
	if notice := r.Notice(store.Sampling); notice != "" {
		_, _ = fmt.Fprintf(c.Err, "Note: %s.\n", notice)
	}
	run := r.Run()
	if run.Schema.SampleStats {
		err = e.sampled(ctx, r)
	} else {
		err = e.made(r, at.dir)
	}
	if err != nil {
		return err
	}
	e.noteRenamed()
	end := c.busy(outputFlags{}, "writing "+f.to)
	defer end()
	attributes := [][2]string{{"created_at", run.Created}, {"inference_library", "drey"}, {"inference_library_version", run.Versions.Drey}, {"model", run.Model}, {"seed", fmt.Sprint(run.Seed)}}
	if f.format == netCDF {
		return errors.Join(writeFile(f.to, func(w io.Writer) error { return arviz.WriteNetCDF(w, e.groups, attributes) }), r.Damage())
	}
	return errors.Join(writeFolder(f.to, func(dir string) error { return arviz.WriteZarr(dir, e.groups, attributes) }), r.Damage())
}

// collector collects the groups of a run.
type collector struct {
	*command
	at     place
	flags  exportFlags
	groups []arviz.Group
	open   []func() error // what is closed after all is written
}

// noteRenamed says once what the groups have under other names.
func (e *collector) noteRenamed() {
	var all []string
	for _, g := range e.groups {
		for _, renamed := range g.Renamed {
			if !slices.Contains(all, renamed) {
				all = append(all, renamed)
			}
		}
	}
	if len(all) > 0 {
		e.note("Note: some names are taken or not allowed in this format: " + strings.Join(all, "; ") + ".")
	}
}

func (e *collector) reader(dir string) (*store.Reader, error) {
	r, err := store.OpenWhole(dir)
	if err == nil {
		e.open = append(e.open, r.Close)
	}
	return r, err
}

// add adds a group of the draws of some sites, if it has any.
func (e *collector) add(name string, r *store.Reader, sel store.Selection, kinds ...store.Kind) error {
	arrays, err := r.Selected(sel)
	if err != nil {
		return usage("--save: %w", err)
	}
	var some []*store.Array
	for _, a := range arrays {
		for _, kind := range kinds {
			if a.Site().Kind == kind {
				some = append(some, a)
			}
		}
	}
	if g := (arviz.Group{Name: name}); len(some) > 0 {
		g.AddDraws(some)
		e.groups = append(e.groups, g)
	}
	return nil
}

// drawnKinds are the sites that a posterior has.
var drawnKinds = []store.Kind{store.Latent, store.Deterministic, store.Discrete, store.Auxiliary}

// sampled collects what there is of a run of chains.
func (e *collector) sampled(ctx context.Context, r *store.Reader) error {
	if err := e.phase(r, "", store.Sampling); err != nil {
		return err
	}
	if r.Run().Settings.SaveWarmup {
		if err := e.phase(r, "warmup_", store.Warmup); err != nil {
			return err
		}
	}
	if err := e.likelihood(ctx); err != nil {
		return err
	}
	for _, made := range []string{store.PosteriorPredictive, store.Predictions, store.PriorPredictive} {
		if dir := filepath.Join(e.at.dir, made); store.Exists(dir) {
			p, err := e.reader(dir)
			if err != nil {
				return err
			}
			if err := e.made(p, dir); err != nil {
				return err
			}
		}
	}
	return e.data()
}

// phase collects the draws of a phase, and the sampler's statistics of them.
func (e *collector) phase(r *store.Reader, prefix string, phase store.Phase) error {
	if err := e.add(prefix+"posterior", r, store.Selection{Sites: e.flags.sites, Phase: phase}, drawnKinds...); err != nil {
		return err
	}
	stats := arviz.Group{Name: prefix + "sample_stats"}
	for _, s := range r.Run().Schema.StatSites() {
		a, err := r.Stat(s.Name, phase)
		if err != nil {
			return err
		}
		stats.AddDraws([]*store.Array{a})
	}
	e.groups = append(e.groups, stats)
	return nil
}

// made collects draws that were made from a run or a model.
func (e *collector) made(r *store.Reader, dir string) error {
	name := filepath.Base(filepath.Clean(dir))
	if at, err := filepath.Abs(dir); err == nil {
		name = filepath.Base(at)
	}
	switch made(r.Run()) {
	case "from the prior":
		return errors.Join(e.add("prior", r, store.Selection{}, drawnKinds...), e.add("prior_predictive", r, store.Selection{}, store.Predictive))
	case "predictions":
		if name != store.PosteriorPredictive {
			name = store.Predictions
		}
		return e.add(name, r, store.Selection{}, store.Predictive)
	}
	return e.add(cmp.Or(map[string]string{store.LogLikelihood: name}[name], "posterior"), r, store.Selection{}, drawnKinds...)
}

// mostLikelihoods is how many numbers of the log likelihood are computed for a file that could do without.
const mostLikelihoods = 1e8

// likelihood collects the log likelihood of each observation in each draw: what drey loo --keep kept, or computed now.
func (e *collector) likelihood(ctx context.Context) error {
	dir := filepath.Join(e.at.dir, store.LogLikelihood)
	if !store.Exists(dir) {
		err := e.withLikelihood(ctx, "export", e.at, func(ctx context.Context, s *loo.Source, d results.Draws) error {
			observed, err := s.Observed()
			n := 0
			for _, o := range observed {
				n += len(o.Values)
			}
			if run := d.Run(); err == nil && float64(n*d.Len(store.Sampling)*run.Settings.Chains) > mostLikelihoods {
				err = fmt.Errorf("it has more than %.0e numbers: %s loo %s --keep makes it", mostLikelihoods, e.call(), e.at.run)
			}
			if err != nil {
				return err
			}
			scratch, _, err := e.scratch.directory("drey-export-") // which goes with the command
			if err != nil {
				return err
			}
			dir = filepath.Join(scratch, store.LogLikelihood)
			kept, err := s.Draws(ctx, d, dir)
			if err != nil {
				return err
			}
			return kept.Close()
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			e.note("Note: the file has no log likelihood: " + err.Error())
			return nil
		}
	}
	r, err := e.reader(dir)
	if err != nil {
		return err
	}
	return e.add("log_likelihood", r, store.Selection{}, drawnKinds...)
}

// data collects what was observed, and the rest of the data, also that of later rows that were predicted.
func (e *collector) data() error {
	t, err := e.tableOf(here(e.at.dir))
	if err != nil {
		return err
	}
	observed := arviz.Group{Name: "observed_data"}
	for _, o := range t.observed {
		site := o.Site
		site.DType = store.F64
		observed.Add(site, nil, site.Shape, arviz.Floats(o.Values))
	}
	if len(observed.Variables) > 0 {
		e.groups = append(e.groups, observed)
	}
	e.constant("constant_data", t)
	if file := filepath.Join(e.at.dir, store.Predictions, store.DataFile); exists(file) {
		later := table{run: t.run}
		if later.columns, err = datafile.Read(file); err != nil {
			return err
		}
		e.constant("predictions_constant_data", later)
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// constant adds a group of the columns that no site observed: numbers, and names and dates as texts.
func (e *collector) constant(name string, t table) {
	g := arviz.Group{Name: name}
	for i := range t.columns {
		col := &t.columns[i]
		if col.Err != nil && col.Partial == nil || isObserved(col, t.observed) {
			continue
		}
		v := arviz.Variable{Name: col.Name, DType: store.F64, Shape: col.Shape}
		for k, n := range col.Shape {
			v.Dims = append(v.Dims, t.dimension(k, n))
		}
		if len(col.Shape) == 1 && (col.Groups != nil || t.dates(col.Name)) {
			v.Texts = texts(col.Shape[0], t.text(col))
		} else {
			v.Write = arviz.Floats(inData(col))
		}
		g.Put(v, 0, store.Site{})
	}
	if len(g.Variables) > 0 {
		e.groups = append(e.groups, g)
	}
}

// text returns what a column of names or dates has in each row.
func (t table) text(col *datafile.Column) func(i int) string {
	if col.Groups != nil {
		return col.Text
	}
	days := inData(col)
	return func(i int) string { return dates.Text(days[i]) }
}

// dimension returns the name of a column's dimension: that of the sites, where only one is as long; else "".
func (t table) dimension(i, n int) string {
	found := map[string]bool{}
	for _, o := range t.observed {
		for k, dim := range o.Site.Dims {
			if k < len(o.Site.Shape) && o.Site.Shape[k] == n && t.columns.Get(dim) == nil {
				found[dim] = true
			}
		}
	}
	if len(found) == 1 && i == 0 {
		for dim := range found {
			return dim
		}
	}
	return ""
}

// writeFolder writes a folder whole or not at all, in the place of an earlier one of its kind.
func writeFolder(path string, write func(dir string) error) error {
	if _, err := os.Lstat(path); err == nil {
		if _, err := os.Stat(filepath.Join(path, ".zgroup")); err != nil {
			return usage("--to %s: there is something else of that name: remove it, or choose another one", path)
		}
	}
	temp := path + ".tmp"
	if err := os.Mkdir(temp, 0o777); err != nil {
		return usage("--to: %w", err)
	}
	err := write(temp)
	if err == nil {
		err = errors.Join(os.RemoveAll(path), os.Rename(temp, path))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(temp))
	}
	return nil
}
