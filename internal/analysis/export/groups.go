package export

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/format/arviz"
	"github.com/drey-sampler/drey/internal/format/datafile"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/pkg/store"
)

// Groups returns everything that is known of a run as the groups of ArviZ's InferenceData. They read their draws from
// the run, which has to stay open. sites limits the posterior to some sites.
func Groups(ctx context.Context, run *fitted.Run, sites []string) ([]arviz.Group, error) {
	e := &collector{run: run, sites: sites}
	if notice := run.Draws.Notice(store.Sampling); notice != "" {
		run.Notef("Note: %s.", notice)
	}
	var err error
	if run.Info.Schema.SampleStats {
		err = e.sampled(ctx)
	} else {
		err = e.derived(run)
	}
	if err != nil {
		return nil, err
	}
	e.noteRenamed()
	return e.groups, nil
}

// writeGroups writes the groups of a run as netCDF or Zarr.
func writeGroups(ctx context.Context, run *fitted.Run, path string, o Options) error {
	groups, err := Groups(ctx, run, o.Sites)
	if err != nil {
		return err
	}
	_, end := run.Busy(ctx, "writing "+path)
	defer end()
	info := run.Info
	attributes := [][2]string{
		{"created_at", info.Created}, {"inference_library", "drey"}, {"inference_library_version", info.Versions.Drey},
		{"model", info.Model}, {"seed", fmt.Sprint(info.Seed)},
	}
	if o.Format == NetCDF {
		return WriteFile(path, func(w io.Writer) error { return arviz.WriteNetCDF(w, groups, attributes) })
	}
	return writeFolder(path, func(dir string) error { return arviz.WriteZarr(dir, groups, attributes) })
}

// collector collects the groups of a run.
type collector struct {
	run    *fitted.Run
	sites  []string
	groups []arviz.Group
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
		e.run.Notef("Note: some names are taken or not allowed in this format: %s.", strings.Join(all, "; "))
	}
}

// add adds a group of the draws of some sites, if it has any.
func (e *collector) add(name string, r *store.Reader, sel store.Selection, kinds ...store.Kind) error {
	arrays, err := r.Selected(sel)
	if err != nil {
		return fitted.Invalidf("--save: %w", err)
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

// sampled collects the groups of a run of chains.
func (e *collector) sampled(ctx context.Context) error {
	r, err := e.run.Reader()
	if err != nil {
		return err
	}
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
	var later *fitted.Run
	for _, name := range []string{store.PosteriorPredictive, store.Predictions, store.PriorPredictive} {
		if !e.run.Has(name) {
			continue
		}
		child, err := e.run.Derived(name)
		if err != nil {
			return err
		}
		if err := e.derived(child); err != nil {
			return err
		}
		if name == store.Predictions && (child.Dir == "" || fitted.Keeps(child.Info, store.DataFile)) {
			later = child
		}
	}
	return e.data(later)
}

// phase collects the draws of a phase, and the sampler's statistics of them.
func (e *collector) phase(r *store.Reader, prefix string, phase store.Phase) error {
	if err := e.add(prefix+"posterior", r, store.Selection{Sites: e.sites, Phase: phase}, drawnKinds...); err != nil {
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

// derived collects draws that were made from a run or a model.
func (e *collector) derived(run *fitted.Run) error {
	r, err := run.Reader()
	if err != nil {
		return err
	}
	role := run.Role()
	switch fitted.KindOf(run.Info) {
	case fitted.FromPrior:
		return errors.Join(e.add("prior", r, store.Selection{}, drawnKinds...), e.add("prior_predictive", r, store.Selection{}, store.Predictive))
	case fitted.Predictions:
		if role != store.PosteriorPredictive {
			role = store.Predictions
		}
		return e.add(role, r, store.Selection{}, store.Predictive)
	}
	if role != store.LogLikelihood {
		role = "posterior"
	}
	return e.add(role, r, store.Selection{}, drawnKinds...)
}

// maxLikelihoods is the largest pointwise log likelihood, in numbers, that an export computes unasked.
const maxLikelihoods = 1e8

// likelihood collects the pointwise log likelihood: what drey loo --keep stored, or else computed now.
func (e *collector) likelihood(ctx context.Context) (err error) {
	var pointwise *fitted.Run
	if e.run.Has(store.LogLikelihood) {
		if pointwise, err = e.run.Derived(store.LogLikelihood); err != nil {
			return err
		}
	} else {
		err := e.run.WithLikelihood(ctx, func(ctx context.Context, s *loo.Source) (err error) {
			pointwise, err = e.computeLikelihood(ctx, s)
			return err
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			e.run.Notef("Note: the file has no log likelihood: %v", err)
			return nil
		}
	}
	r, err := pointwise.Reader()
	if err != nil {
		return err
	}
	return e.add("log_likelihood", r, store.Selection{}, drawnKinds...)
}

// computeLikelihood writes the pointwise log likelihood to a temporary directory, unless it is too large.
func (e *collector) computeLikelihood(ctx context.Context, s *loo.Source) (*fitted.Run, error) {
	observed, err := s.Observed()
	if err != nil {
		return nil, err
	}
	run, n := e.run, 0
	for _, o := range observed {
		n += len(o.Values)
	}
	if float64(n*run.Draws.Len(store.Sampling)*run.Info.Settings.Chains) > maxLikelihoods {
		return nil, fmt.Errorf("it has more than %.0e numbers: %s loo %s --keep makes it", maxLikelihoods, run.Command, run.Name)
	}
	dir, err := run.TempDir("drey-export-")
	if err != nil {
		return nil, err
	}
	d, err := s.Draws(ctx, run.Draws, filepath.Join(dir, store.LogLikelihood))
	if err != nil {
		return nil, err
	}
	return run.Adopt(d, plan.Model{}, store.LogLikelihood), nil
}

// data collects what was observed, and the rest of the data, also that of later rows that were predicted.
func (e *collector) data(later *fitted.Run) error {
	t, err := e.run.Table()
	if err != nil {
		return err
	}
	observed := arviz.Group{Name: "observed_data"}
	for _, o := range t.Observed {
		site := o.Site
		site.DType = store.F64
		observed.Add(site, nil, site.Shape, arviz.Floats(o.Values))
	}
	if len(observed.Variables) > 0 {
		e.groups = append(e.groups, observed)
	}
	e.constant("constant_data", t)
	if later != nil {
		rows, err := later.Rows()
		if err != nil {
			return err
		}
		e.constant("predictions_constant_data", rows)
	}
	return nil
}

// constant adds a group of the columns that no site observed: numbers, and names and dates as texts.
func (e *collector) constant(name string, t *fitted.Table) {
	g := arviz.Group{Name: name}
	for i := range t.Columns {
		col := &t.Columns[i]
		if col.Err != nil && col.Partial == nil || fitted.IsObserved(col, t.Observed) {
			continue
		}
		v := arviz.Variable{Name: col.Name, DType: store.F64, Shape: col.Shape}
		for k, n := range col.Shape {
			v.Dims = append(v.Dims, dimension(t, k, n))
		}
		if len(col.Shape) == 1 && (col.Groups != nil || t.IsDate(col.Name)) {
			v.Texts = fitted.Texts(col.Shape[0], cellText(col))
		} else {
			v.Write = arviz.Floats(fitted.Original(col))
		}
		g.Put(v, 0, store.Site{})
	}
	if len(g.Variables) > 0 {
		e.groups = append(e.groups, g)
	}
}

// cellText returns what a column of names or dates has in each row.
func cellText(col *datafile.Column) func(i int) string {
	if col.Groups != nil {
		return col.Text
	}
	days := fitted.Original(col)
	return func(i int) string { return dates.Text(days[i]) }
}

// dimension returns the name of a column's dimension: that of the sites, where only one is as long; else "".
func dimension(t *fitted.Table, i, n int) string {
	found := map[string]bool{}
	for _, o := range t.Observed {
		for k, dim := range o.Site.Dims {
			if k < len(o.Site.Shape) && o.Site.Shape[k] == n && t.Columns.Get(dim) == nil {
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

// Float64s reads the numbers of a variable of Groups. It returns nil for text.
func Float64s(v arviz.Variable) ([]float64, error) {
	if v.Write == nil {
		return nil, nil
	}
	var raw bytes.Buffer
	if err := v.Write(&raw); err != nil {
		return nil, err
	}
	dtype := v.DType.Type()
	values := make([]float64, raw.Len()/dtype.Size())
	for i := range values {
		values[i] = dtype.Float(raw.Next(dtype.Size()))
	}
	return values, nil
}
