package predict

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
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
	mem := results.NewMemory(p.describe(m))
	if err := p.run(ctx, func() chain.Sink { return mem }); err != nil {
		return nil, err
	}
	p.reportNaN(m.Notice)
	mem.Run().State = store.Done
	return mem, nil
}

// predictor runs a predictive program: model.Bundle.Predictive for each posterior draw, or model.Bundle.Prior.
type predictor struct {
	engine    engine.Engine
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
	engine engine.Engine
	bundle *model.Bundle
}

// verify compiles m, and checks that it made d.
func verify(d results.Draws, m modeldata.Model, likely bool) (*verified, error) {
	run := d.Run()
	eng, err := engines.OpenFor(engines.Predict, plan.LocalEngine(run))
	if err != nil {
		return nil, err
	}
	options := plan.OptionsOf(run)
	options.MostLikely = likely
	b, err := model.Compile(m.Model, options)
	if err != nil {
		return nil, err
	}
	if err := loo.CheckModel(m, run, b, version.Of(eng)); err != nil {
		return nil, fmt.Errorf("predictive draws can't be made: %w", err)
	}
	return &verified{draws: d, model: m, engine: eng, bundle: b}, nil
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
	p := &predictor{engine: v.engine, bundle: b, program: b.Predictive, columns: columns, stride: 1, from: run.Settings, seed: run.Seed}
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
	eng, err := engines.OpenFor(engines.Predict, engineName)
	if err != nil {
		return nil, err
	}
	b, err := model.CompilePrior(m.Model)
	if err != nil {
		return nil, err
	}
	p := &predictor{engine: eng, bundle: b, program: b.Prior, columns: m.Columns, seed: seed, step: 1}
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

// run makes the draws of all chains in parallel. Each chain appends to a sink from to.
func (p *predictor) run(ctx context.Context, to func() chain.Sink) error {
	return concurrent.For(runtime.GOMAXPROCS(0), p.from.Chains, func(_, i int) error {
		t, err := p.newThread()
		if err != nil {
			return err
		}
		return errors.Join(t.chain(ctx, i, to()), t.close())
	})
}

// Draws are handed over in batches of at most this many, and of about this size.
const (
	maxBatchDraws = 256
	maxBatchBytes = 4 << 20
)

// predictThread makes the draws of a chain.
type predictThread struct {
	p           *predictor
	draw        *compiled.Evaluator
	unconstrain *compiled.Evaluator // nil for the prior
	values      [][]float64         // of the latent sites
	batch       chain.Batch
	capacity    int // of the batch, in draws
}

func (p *predictor) newThread() (*predictThread, error) {
	t := &predictThread{p: p}
	var err error
	if t.draw, err = compiled.NewEvaluator(p.engine, p.program, p.columns...); err != nil {
		return nil, err
	}
	if p.posterior != nil && p.bundle.Unconstrain == nil {
		t.allocate(p.program.In)
	} else if p.posterior != nil {
		if t.unconstrain, err = compiled.NewEvaluator(p.engine, p.bundle.Unconstrain, p.columns...); err != nil {
			return nil, errors.Join(err, t.close())
		}
		t.allocate(p.bundle.Unconstrain.In)
	}
	row := 1
	for i := range p.sites {
		row += p.sites[i].Size() * p.sites[i].DType.Size()
	}
	t.capacity = min(max(maxBatchBytes/row, 1), maxBatchDraws)
	for i := range p.sites {
		t.batch.Values = append(t.batch.Values, make([]byte, 0, t.capacity*p.sites[i].Size()*p.sites[i].DType.Size()))
	}
	return t, nil
}

// allocate makes buffers for one draw of each latent site, which are the first parameters of a program.
func (t *predictThread) allocate(in []tensor.Param) {
	for i := range t.p.posterior {
		t.values = append(t.values, make([]float64, tensor.NumElements(in[i].Shape)))
	}
}

func (t *predictThread) close() error { return errors.Join(t.draw.Close(), t.unconstrain.Close()) }

// chain makes the draws of chain c.
func (t *predictThread) chain(ctx context.Context, c int, to chain.Sink) error {
	b := &t.batch
	b.Chain = c
	for d := range t.p.from.Draws {
		if err := ctx.Err(); err != nil {
			return context.Cause(ctx)
		}
		if err := t.predictDraw(c, d); err != nil {
			return err
		}
		for i := range b.Values {
			b.Values[i] = append(b.Values[i], t.draw.Raw(t.p.outputs[i])...)
		}
		if b.Len++; b.Len < t.capacity && d < t.p.from.Draws-1 {
			continue
		}
		chain.AddProgress(ctx, float64(b.Len)/float64(t.p.from.Draws*t.p.from.Chains))
		if err := to.Append(b); err != nil {
			return err
		}
		b.First, b.Len = b.First+int64(b.Len), 0
		for i := range b.Values {
			b.Values[i] = b.Values[i][:0]
		}
	}
	return nil
}

// predictDraw makes draw d of chain c.
func (t *predictThread) predictDraw(c, d int) error {
	key := 0 // index of the seed among the program's parameters
	if t.p.posterior != nil {
		if err := t.putPosition(c, d*t.p.stride); err != nil {
			return err
		}
		if key = 1; t.unconstrain == nil {
			key = len(t.p.posterior)
		}
	}
	err := t.draw.PutKey(key, t.p.seed, c, t.p.first+d*t.p.step)
	if err == nil {
		err = t.draw.Run()
	}
	if err == nil {
		err = t.p.inspect(t.draw)
	}
	return err
}

// putPosition gives the program a posterior draw: unconstrained for the run's own rows, and as it is for new ones.
func (t *predictThread) putPosition(c, d int) error {
	to := cmp.Or(t.unconstrain, t.draw)
	for i, a := range t.p.posterior {
		if err := errors.Join(a.Draw(t.values[i], c, d), to.PutFloats(i, t.values[i])); err != nil {
			return err
		}
	}
	if t.unconstrain == nil {
		return nil
	}
	if err := t.unconstrain.Run(); err != nil {
		return err
	}
	return t.draw.Put(0, t.unconstrain.Raw(0))
}
