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
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/dates"
	"github.com/drey-sampler/drey/internal/text/message"
)

// Groups returns a run as the groups of ArviZ's InferenceData. They read their draws from the run, which has to stay
// open. sites limits the posterior to some sites.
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
	write := func(dir string) error { return arviz.WriteZarr(dir, groups, attributes) }
	if objectstore.IsURL(path) {
		return uploadFolder(ctx, path, write)
	}
	return writeFolder(path, write)
}

// collector collects the groups of a run.
type collector struct {
	run    *fitted.Run
	sites  []string
	groups []arviz.Group

	verbatim bool // see arviz.Group.Verbatim
}

func (e *collector) group(name string) arviz.Group {
	return arviz.Group{Name: name, Verbatim: e.verbatim}
}

// noteRenamed lists, in one note, the variables and dimensions that had to be renamed.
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

// add adds a group of siteKinds, or its warmup, if it has any of the selected sites.
func (e *collector) add(name string, r *store.Reader, sel store.Selection) error {
	arrays, err := r.Selected(sel)
	if err != nil {
		return fitted.Invalidf("--save: %w", err)
	}
	var some []*store.Array
	for _, a := range arrays {
		if slices.Contains(siteKinds[strings.TrimPrefix(name, warmupPrefix)], a.Site().Kind) {
			some = append(some, a)
		}
	}
	if g := e.group(name); len(some) > 0 {
		g.AddDraws(some)
		e.groups = append(e.groups, g)
	}
	return nil
}

// posteriorKinds are the kinds of sites in a posterior.
var posteriorKinds = []store.Kind{store.Latent, store.Deterministic, store.Discrete, store.Auxiliary}

// siteKinds says which sites each group of draws has.
var siteKinds = map[string][]store.Kind{
	"posterior":               posteriorKinds,
	"prior":                   posteriorKinds,
	store.LogLikelihood:       posteriorKinds,
	store.PriorPredictive:     {store.Predictive},
	store.PosteriorPredictive: {store.Predictive},
	store.Predictions:         {store.Predictive},
	// Not a group of ArviZ: everything that a directory stores.
	"sites": append([]store.Kind{store.Predictive}, posteriorKinds...),
}

// The names of the other groups.
const (
	sampleStats  = "sample_stats"
	observedData = "observed_data"
	constantData = "constant_data"
	warmupPrefix = "warmup_"
)

// sampled collects the groups of a posterior sample.
func (e *collector) sampled(ctx context.Context) error {
	r, err := e.run.Reader()
	if err != nil {
		return err
	}
	if err := e.phase(r, "", store.Sampling); err != nil {
		return err
	}
	if r.Run().Settings.SaveWarmup {
		if err := e.phase(r, warmupPrefix, store.Warmup); err != nil {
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
	if err := e.joinChains(); err != nil {
		return err
	}
	return e.data(later)
}

// phase collects the draws and sampler statistics of one phase.
func (e *collector) phase(r *store.Reader, prefix string, phase store.Phase) error {
	if err := e.add(prefix+"posterior", r, store.Selection{Sites: e.sites, Phase: phase}); err != nil {
		return err
	}
	return e.addStats(prefix+sampleStats, r, phase)
}

// addStats adds a group of the sampler's statistics.
func (e *collector) addStats(name string, r *store.Reader, phase store.Phase) error {
	stats := e.group(name)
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

// derived collects predictive draws, draws from the prior, or a pointwise log likelihood.
func (e *collector) derived(run *fitted.Run) error {
	r, err := run.Reader()
	if err != nil {
		return err
	}
	role := run.Role()
	switch fitted.KindOf(run.Info) {
	case fitted.FromPrior:
		return errors.Join(e.add("prior", r, store.Selection{}), e.add("prior_predictive", r, store.Selection{}))
	case fitted.Predictions:
		if role != store.PosteriorPredictive {
			role = store.Predictions
		}
		return e.add(role, r, store.Selection{})
	}
	if role != store.LogLikelihood {
		role = "posterior"
	}
	return e.add(role, r, store.Selection{})
}

// maxLikelihoods is the size of the largest pointwise log likelihood that an export computes by itself.
const maxLikelihoods = 1e8

// likelihood collects the pointwise log likelihood, which it computes unless drey loo --keep has stored it.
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
		if fitted.OutOfCore(e.run.Info) && e.run.Delegated(err) {
			return err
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
	return e.add("log_likelihood", r, store.Selection{})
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
		return nil, message.Errorf("it has more than %.0e numbers: %s loo %s --keep computes it", maxLikelihoods, run.Command, run.Name)
	}
	dir, err := run.TempDir("drey-export-")
	if err != nil {
		return nil, err
	}
	d, err := s.Draws(ctx, run.Draws, filepath.Join(dir, store.LogLikelihood))
	if err != nil {
		return nil, err
	}
	return run.Adopt(d, modeldata.Model{}, store.LogLikelihood), nil
}

// data collects observed_data and constant_data, and the data of predictions for new rows, which may be nil.
func (e *collector) data(later *fitted.Run) error {
	t, err := e.run.Table()
	if err != nil {
		return err
	}
	observed := e.group(observedData)
	for _, o := range t.Observed {
		addObserved(&observed, o)
	}
	if len(observed.Variables) > 0 {
		e.groups = append(e.groups, observed)
	}
	program, err := programLabels(e.run.Inputs, t)
	if err != nil {
		return err
	}
	e.constant(constantData, t, program.Constant)
	if later != nil {
		rows, err := later.Rows()
		if err != nil {
			return err
		}
		e.constant("predictions_constant_data", rows, nil)
	}
	return nil
}

// addObserved adds what a site observed. It is written as floats, since unknown elements are NaN.
func addObserved(g *arviz.Group, o loo.Observation) {
	g.Put(arviz.Variable{
		Name: o.Site.Name, DType: store.F64, ModelDType: o.Site.DType, Shape: o.Site.Shape, Dims: o.Site.Dims,
		Write: arviz.Floats(o.Values),
	}, 0, o.Site)
}

// constant adds a group with the columns that no site observes, and those in always. Factors and dates become text.
func (e *collector) constant(name string, t *fitted.Table, always map[string]bool) {
	g := arviz.Group{Name: name}
	for i := range t.Columns {
		col := &t.Columns[i]
		if col.Err != nil && col.Partial == nil || !always[col.Name] && fitted.IsObserved(col, t.Observed) {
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

// cellText returns a function that formats a row of a factor or date column.
func cellText(col *datafile.Column) func(i int) string {
	if col.Groups != nil {
		return col.Text
	}
	days := fitted.Original(col)
	return func(i int) string { return dates.Text(days[i]) }
}

// dimension names dimension i, of length n, of a column. The first dimension takes the name of the observed sites'
// dimension of that length, if there is exactly one. Otherwise the result is "".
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
