package predict

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Posterior returns, in memory, a predictive draw for each draw of d, which was sampled from m. They are for m's own
// data, or for rows if that is not nil.
func Posterior(ctx context.Context, d results.Draws, m modeldata.Model, rows *NewRows) (results.Draws, error) {
	p, err := newPosterior(d, m, rows, false)
	if err != nil {
		return nil, err
	}
	if rows != nil {
		m.Model = rows.Model.Model
	}
	return p.inMemory(ctx, m)
}

// Prior returns draws of all sites of a model from its prior, in memory.
func Prior(ctx context.Context, m modeldata.Model, chains, draws int, seed uint64) (results.Draws, error) {
	p, err := newPrior(m, engines.Auto, chains, draws, seed)
	if err != nil {
		return nil, err
	}
	return p.inMemory(ctx, m)
}

// Bound is a posterior sample with its compiled model, for other programs that run once per draw.
type Bound struct {
	Engine        engine.Engine
	Bundle        *model.Bundle
	Latent        []results.Array // the draws of the latent sites, in the order of the manifest
	Chains, Draws int
	Seed          uint64
}

// Bind compiles a model, and checks that it is the one that made the draws.
func Bind(d results.Draws, m modeldata.Model) (*Bound, error) {
	p, err := newPosterior(d, m, nil, false)
	if err != nil {
		return nil, err
	}
	return &Bound{p.engine, p.bundle, p.posterior, p.from.Chains, p.from.Draws, p.seed}, nil
}

func (p *predictor) inMemory(ctx context.Context, m modeldata.Model) (results.Draws, error) {
	if err := p.checkMemory(); err != nil {
		return nil, err
	}
	threads, err := p.open()
	if err != nil {
		return nil, err
	}
	mem := results.NewMemory(p.describe(m))
	if err := errors.Join(p.run(ctx, threads, func() chain.Sink { return mem }), threads.close()); err != nil {
		return nil, err
	}
	p.reportNaN(m.Notice)
	mem.Run().State = store.Done
	return mem, nil
}

// checkMemory returns an error unless all draws fit in the free memory.
func (p *predictor) checkMemory() error {
	draws := p.from.Chains * p.from.Draws
	need := int64(draws) * int64(p.drawBytes())
	if free := freeMemory(need); need > free {
		return fmt.Errorf("%d predictive draws take %s of memory, and %s are free: predict fewer rows at a time, or store the draws in a directory",
			draws, phrase.Bytes(need), phrase.Bytes(free))
	}
	return nil
}

// freeMemory is freemem.For. Tests replace it.
var freeMemory = freemem.For

// drawBytes returns the size of the stored sites in one draw.
func (p *predictor) drawBytes() (bytes int) {
	for i := range p.sites {
		bytes += p.sites[i].Size() * p.sites[i].DType.Size()
	}
	return bytes
}

// predictor runs a predictive program: model.Bundle.Predictive for each posterior draw, or model.Bundle.Prior.
type predictor struct {
	engine    engine.Engine // the host's, unless open has chosen the device
	sampledOn string        // the name of the engine that made the run
	bundle    *model.Bundle
	program   *tensor.Func
	columns   []model.Column
	sites     []store.Site
	outputs   []int           // the program's result for each of sites
	stride    int             // posterior draws per predictive draw
	posterior []results.Array // of the latent sites; nil for the prior
	from      store.Settings
	seed      uint64
	first     int // transition number of draw 0
	step      int // transitions per draw
	*validator
}

func newPosterior(d results.Draws, m modeldata.Model, rows *NewRows, likely bool) (*predictor, error) {
	v, err := verify(d, m, likely)
	if err != nil {
		return nil, err
	}
	return v.predictor(rows)
}

// verified is a posterior sample with the compiled model that made it.
type verified struct {
	draws  results.Draws
	model  modeldata.Model
	bundle *model.Bundle
}

// verify compiles m, and checks that it made d.
func verify(d results.Draws, m modeldata.Model, likely bool) (*verified, error) {
	run := d.Run()
	options := plan.OptionsOf(run)
	options.MostLikely = likely
	b, err := model.Compile(m.Model, options)
	if err != nil {
		return nil, err
	}
	if err := loo.CheckModel(m, run, b, version.Of(engines.Host())); err != nil {
		return nil, fmt.Errorf("predictive draws can't be made: %w", err)
	}
	return &verified{draws: d, model: m, bundle: b}, nil
}

// predictor returns a predictor for rows, or if that is nil for the model's own.
func (v *verified) predictor(rows *NewRows) (_ *predictor, err error) {
	d, run, m, b := v.draws, v.draws.Run(), v.model, v.bundle
	columns := m.Columns
	if rows != nil {
		columns = rows.Columns
		if b, err = model.CompilePredictions(rows.Model.Model, storedSites(run, &b.Manifest), rows.Draw); err != nil {
			return nil, err
		}
		reportNotes(m, b)
	}
	if rows != nil && b.Predictive != nil && b.TakesRun() {
		columns = slices.Concat(columns, m.Columns)
	}
	if b.Predictive == nil {
		return nil, fmt.Errorf("predictive draws can't be made: %s", b.Manifest.Unavailable["predictive"])
	}
	p := &predictor{engine: engines.Host(), bundle: b, program: b.Predictive, columns: columns, stride: 1, from: run.Settings, seed: run.Seed}
	p.sampledOn = plan.LocalEngine(run)
	p.from.Draws = d.Len(store.Sampling)
	p.first, p.step = run.Settings.Warmup+run.Settings.Thin-1, run.Settings.Thin
	for _, site := range b.Manifest.Sites {
		if !site.IsLatent() {
			continue
		}
		a, err := d.Site(site.Name, store.Sampling)
		if err != nil {
			return nil, fmt.Errorf("predictive draws need the latent site %q, which the run did not store", site.Name)
		}
		p.posterior = append(p.posterior, a)
	}
	if err := p.describeSites(); err != nil || rows == nil {
		return p, err
	}
	rows.variant.mark(p.sites)
	rows.Complete.label(p.sites)
	return p, nil
}

// reportNotes passes on the compiler's notes about the predictions.
func reportNotes(m modeldata.Model, b *model.Bundle) {
	for _, note := range b.Notes {
		if m.Notice != nil {
			m.Notice(note)
		}
	}
}

// storedSites returns the sites that a run stores, by name.
func storedSites(run *store.Run, m *model.Manifest) map[string]model.SiteInfo {
	out := map[string]model.SiteInfo{}
	for _, s := range run.Schema.Sites {
		out[s.Name] = model.SiteInfo{Name: s.Name, Shape: s.Shape, Dims: s.Dims}
	}
	for _, s := range m.Sites { // the point estimates of a fit are needed even if they were not stored
		if s.Point {
			out[s.Name] = s
		}
	}
	return out
}

func newPrior(m modeldata.Model, engineName string, chains, draws int, seed uint64) (*predictor, error) {
	if chains < 1 || draws < 0 {
		return nil, fmt.Errorf("%d chains of %d prior draws", chains, draws)
	}
	b, err := model.CompilePrior(m.Model)
	if err != nil {
		return nil, err
	}
	p := &predictor{engine: engines.Host(), sampledOn: engineName, bundle: b, program: b.Prior, columns: m.Columns, seed: seed, step: 1}
	p.from = store.Settings{Chains: chains, Draws: draws, Thin: 1}
	return p, p.describeSites()
}

// describeSites lists the sites that are stored.
func (p *predictor) describeSites() error {
	p.validator = newValidator(p.bundle, p.program)
	for i, out := range p.results {
		p.outputs = append(p.outputs, i)
		site := p.bundle.Manifest.Site(out.Name)
		kind := store.Predictive
		if site.Kind != model.Observed && !site.Generated {
			kind = modeldata.KindOf(site.Kind)
		}
		info := *site
		info.Shape, info.DType = out.Shape, out.DType.String()
		p.sites = append(p.sites, modeldata.SiteOf(&p.bundle.Manifest, info, kind))
	}
	if len(p.sites) == 0 {
		return errors.New("the model observes nothing: there is nothing to predict")
	}
	return nil
}

// keepOnly drops the sites that are not among the given ones.
func (p *predictor) keepOnly(sites []store.Site) {
	for i, site := range slices.Backward(p.sites) {
		if !hasSite(sites, site.Name) {
			p.sites, p.outputs = slices.Delete(p.sites, i, i+1), slices.Delete(p.outputs, i, i+1)
		}
	}
}

func hasSite(sites []store.Site, name string) bool {
	return slices.ContainsFunc(sites, func(s store.Site) bool { return s.Name == name })
}

// describe returns the description of the predictive draws as a run.
func (p *predictor) describe(m modeldata.Model) store.Run {
	return store.Run{
		Format: store.FormatVersion, Model: m.Name, Program: m.Program, Seed: p.seed, Versions: version.Of(p.engine), Digest: p.program.Digest(),
		Settings: store.Settings{
			Chains: p.from.Chains, Draws: p.from.Draws, Thin: p.from.Thin, Precision: string(m.Precision()), Engine: p.engine.Name(),
		},
		Schema: store.Schema{Sites: p.sites}, State: store.Running, Created: time.Now().UTC().Format(time.RFC3339),
	}
}

// labelMatrixColumns stores the labels of matrix columns, which come from a plate of the same name, with the first
// site. Plots look columns up by label, and the predicted sites need not have that plate.
func (p *predictor) labelMatrixColumns(data []model.Column) {
	site := &p.sites[0]
	for _, c := range data {
		if names, ok := p.bundle.Manifest.Coords[c.Name]; ok && len(c.Shape) == 2 && !slices.Contains(site.Dims, c.Name) {
			site.Coords = maps.Clone(site.Coords)
			if site.Coords == nil {
				site.Coords = map[string][]string{}
			}
			site.Coords[c.Name] = names
		}
	}
}
