package chain

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/blackbox"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Start specifies a chain's initial point. Init is bundle.Bundle.Init, and Given holds the little-endian values of each
// site that it takes.
type Start struct {
	Init  *tensor.Func
	Given [][]byte
}

// Program is a model and a kernel compiled for an engine. The chains of a run share it. It is safe for concurrent use.
type Program struct {
	cfg        Config
	bundle     *bundle.Bundle
	engine     engine.Engine
	columns    [][]byte
	sites      []bundle.SiteInfo // the sites that the sink receives
	statistics []scalar.Statistic
	windows    []adapt.Window // planned warmup windows

	run, transform *compiled.Func
	refresher      refresher
	layout         *layout
	starters       map[*tensor.Func]*starter // by Start.Init
	tuner          *tuner
	first          [][]byte             // initial inputs of adaptation
	pass           pass.Pass            // nil if the kernel requests no sums
	resident       *pass.Resident       // nil unless the run program reads the pass's table on its device
	staged         *stagedDensity       // nil unless the host evaluates the whole density
	replicas       taskpool.ParallelMap // nil without concurrent replicas
	runner         *taskpool.Runner     // the same, if this program owns it
	capacity       int                  // rows of the buffers of draws
	chunk          int                  // rows that a device constrains at a time; 0 without one
}

// Compile compiles the programs for a model's bundle and its data columns. starts has one entry for all chains, or one
// per chain.
func Compile(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, cfg Config, starts []Start) (*Program, error) {
	defer concurrent.Stage("compiling")()
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	p := &Program{cfg: cfg, bundle: b, engine: eng, starters: map[*tensor.Func]*starter{}, tuner: &tuner{}}
	p.columns = compiled.Data(columns)
	if p.pass = cfg.Pass; b.HasBlackBox() && p.pass == nil {
		var err error
		if p.pass, err = blackbox.Dial(); err != nil {
			return nil, err
		}
	}
	if b.Surrogate != nil && p.pass == nil {
		own, err := cfg.Residence.NewPass(eng, b.Surrogate, columns, cfg.Rows, 0)
		if err != nil {
			return nil, err
		}
		p.pass = own
	}
	if _, ok := cfg.Rows.(shards.Picker); cfg.Rows != nil && !ok {
		return nil, fmt.Errorf("%T cannot read individual rows", cfg.Rows)
	}
	var keep []int
	width := b.Manifest.Dimension
	for i, s := range b.Manifest.Kept() {
		if cfg.Keep == nil || cfg.Keep(s.Name) {
			p.sites, keep = append(p.sites, s), append(keep, i)
			width = max(width, tensor.NumElements(s.Shape))
		}
	}
	p.capacity = max(1, min(maxCapacity, bufferBytes/(8*width)))
	if cfg.Batch > 0 {
		rows := min(max(packDraws/cfg.Batch, packCapacity), maxCapacity)
		p.capacity = max(1, min(rows, packBytes/(8*width*cfg.Batch)))
	}
	if engines.OnDevice(eng) {
		p.capacity, p.chunk = deviceBuffers(engine.DevicesOf(eng), p.capacity, 8*max(1, width)*p.lanes())
	}
	t, err := newTracer(b, cfg, len(columns), p.capacity, p.rollsKeys())
	if err != nil {
		return nil, err
	}
	t.accelerator = engines.Of(eng).Device
	if p.defersJacobian() {
		jacobian, err := t.deferJacobian()
		if err != nil {
			return nil, err
		}
		keep = append(keep, jacobian)
	}
	if holder, ok := p.pass.(*pass.Holder); ok && t.externalRows() {
		p.resident = holder.Resident()
	}
	if p.resident != nil {
		if t.resident, err = t.residentRows(p.resident); err != nil {
			return nil, err
		}
	}
	if cfg.stagesDensity(b) {
		if err := t.stage(); err != nil {
			return nil, err
		}
	}
	if p.replicas = cfg.ReplicaMap; cfg.ConcurrentReplicas(b.Manifest.Dimension) > 0 && p.replicas == nil {
		if p.runner, err = NewReplicaRunner(eng, b, columns, 0); err != nil {
			return nil, err
		}
		p.replicas = p.runner
	}
	if err := p.compile(t, keep, starts); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// rollsKeys reports whether the rounds of random keys stay a loop, which an engine that rematerialises computes only once. A
// device would launch a kernel for each round.
func (p *Program) rollsKeys() bool { return p.cfg.Batch > 0 && engines.Of(p.engine).Rematerialises }

// A single-chain program buffers up to maxCapacity draws, or bufferBytes of its widest array. That is enough that a 1
// ms call rarely fills the buffers, and small compared with the cache.
const (
	maxCapacity = 1024
	bufferBytes = 256 << 10
)

// A batched program buffers packDraws draws in total and at least packCapacity per chain, within packBytes. Calls cost
// the same for narrow and wide packs, so they should last equally long.
const (
	packCapacity = 64
	packDraws    = 16 << 10
	packBytes    = 16 << 20
)

// lanes returns the number of chains that the programs compute at a time.
func (p *Program) lanes() int { return max(1, p.cfg.Batch) }

// transformRows returns the number of rows that the transform program takes.
func (p *Program) transformRows() int { return cmp.Or(p.chunk, p.capacity) }

// A compiler is compileFunc or one of its variants.
type compiler func(f *tensor.Func, perLane func(param int) bool, opt engine.Options) (*compiled.Func, error)

// compile traces the programs and compiles them concurrently, largest first.
func (p *Program) compile(t *tracer, keep []int, starts []Start) error {
	k, err := t.kernel()
	if err != nil {
		return err
	}
	p.layout, p.refresher.trace, p.windows = k.layout, k.refresh, k.windows
	for _, a := range k.first {
		p.first = append(p.first, engine.Bytes(a))
	}
	stats := k.layout.stats
	k.layout.stats = nil
	recorded := p.cfg.Statistics()
	if modesOf(p.bundle) > 0 {
		recorded = append(recorded, JumpStatistics()...)
	}
	for i, s := range recorded {
		if i < scalar.Common || p.cfg.KeepStatistic == nil || p.cfg.KeepStatistic(s.Name) {
			p.statistics, k.layout.stats = append(p.statistics, s), append(k.layout.stats, stats[i])
		}
	}
	var jobs []func() error
	job := func(compile compiler, f *tensor.Func, apart func(param int) bool, opt engine.Options) *compiled.Func {
		c := new(compiled.Func) // filled in when the job runs
		jobs = append(jobs, func() error {
			done, err := compile(f, apart, opt)
			if err == nil {
				*c = *done
			}
			return err
		})
		return c
	}
	table := p.tableParams()
	perLane := func(i int) bool { return i >= controlChain && !slices.Contains(table, i) }
	p.run = job(p.compileFunc, k.run, perLane, engine.Options{Donate: p.layout.donations(), Fixed: table})
	if k.tune != nil {
		p.tuner = newTuner(p, k.tune, job(p.compileFunc, k.tune, func(i int) bool { return i != tuneSeed && i != tuneEvent }, engine.Options{Seldom: true}))
	}
	for _, s := range starts {
		if p.starters[s.Init] != nil {
			continue
		}
		f, err := t.start(s.Init, k)
		if err != nil {
			return err
		}
		given := len(f.In) - len(p.columns) - len(t.sums()) - len(p.first) - startGiven
		apart := func(i int) bool {
			return i == startIndex || i >= startGiven && i < startGiven+given || i >= startGiven+given+len(p.first)
		}
		p.starters[s.Init] = newStarter(f, p, given, job(p.compileStart, f, apart, engine.Options{Seldom: true}))
	}
	transform, err := t.transform(keep, p.transformRows())
	if err != nil {
		return err
	}
	p.transform = job(p.compileTransform, transform, func(i int) bool { return i != transformRows }, engine.Options{Donate: donateAll(transformValues, len(keep))})
	if t.staged {
		jobs = append(jobs, func() (err error) {
			p.staged, err = p.compileStages()
			return err
		})
	}
	return concurrently(jobs)
}

// concurrently runs all jobs at once and returns the first error in job order.
func concurrently(jobs []func() error) error {
	return concurrent.For(len(jobs), len(jobs), func(_, i int) error { return jobs[i]() })
}

// Guard calls f and converts a panic into an error. See concurrent.Guard.
func Guard(f func() error) error { return concurrent.Guard(f) }

// donateAll donates the n parameters from first onward to the n results.
func donateAll(first, n int) []engine.Donation {
	out := make([]engine.Donation, n)
	for i := range out {
		out[i] = engine.Donation{In: first + i, Out: i}
	}
	return out
}

// Statistics describes Batch.Stats.
func (p *Program) Statistics() []scalar.Statistic { return p.statistics }

// Sites describes Batch.Values.
func (p *Program) Sites() []bundle.SiteInfo { return p.sites }

// Close frees the programs. Workers must be closed first.
func (p *Program) Close() error {
	var errs []error
	for _, s := range p.starters {
		errs = append(errs, s.close())
	}
	if p.pass != nil && p.cfg.Pass == nil {
		errs = append(errs, p.pass.Close())
	}
	if p.runner != nil {
		errs = append(errs, p.runner.Close())
	}
	return errors.Join(append(errs, p.staged.close(), p.tuner.close(), p.refresher.close(), p.run.Close(), p.transform.Close())...)
}
