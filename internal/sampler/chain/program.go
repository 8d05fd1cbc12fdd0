package chain

import (
	"errors"
	"fmt"
	"sync"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/scalar"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Start says where a chain begins: Init is bundle.Bundle.Init, and Given the elements of each site it takes, little-endian.
type Start struct {
	Init  *tensor.Func
	Given [][]byte
}

// Program is a model under a kernel, compiled for an engine: what the chains of a run share. It is safe for concurrent use.
type Program struct {
	cfg        Config
	bundle     *bundle.Bundle
	engine     engine.Engine
	columns    [][]byte
	sites      []bundle.SiteInfo // what the sink gets
	statistics []scalar.Statistic
	windows    []adapt.Window // of warmup, as planned

	run, transform *compiled.Func
	refresher      refresher
	layout         *layout
	starters       map[*tensor.Func]*starter // by Start.Init
	tuner          *tuner
	first          [][]byte          // what adaptation begins with
	pass           mapreduce.Pass    // nil where the kernel asks nothing
	replicas       mapreduce.Errands // nil where none move outside of the program
	runner         *mapreduce.Runner // those, where they are the program's own
	capacity       int
}

// Compile makes the programs of a model's bundle for data columns, for chains that begin as starts say: one start for all
// chains, or one a chain.
func Compile(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, cfg Config, starts []Start) (*Program, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	p := &Program{cfg: cfg, bundle: b, engine: eng, starters: map[*tensor.Func]*starter{}, tuner: &tuner{}}
	for _, c := range columns {
		p.columns = append(p.columns, c.Bytes)
	}
	if p.pass = cfg.Pass; b.Surrogate != nil && p.pass == nil {
		own, err := NewPass(eng, b.Surrogate, columns, cfg.Rows, 0)
		if err != nil {
			return nil, err
		}
		p.pass = own
	}
	if _, ok := cfg.Rows.(shards.Picker); cfg.Rows != nil && !ok {
		return nil, fmt.Errorf("%T has no single rows to read", cfg.Rows)
	}
	var keep []int
	width := b.Manifest.Dimension
	for i, s := range b.Manifest.Kept() {
		if cfg.Keep == nil || cfg.Keep(s.Name) {
			p.sites, keep = append(p.sites, s), append(keep, i)
			width = max(width, tensor.NumElements(s.Shape))
		}
	}
	p.capacity = max(1, min(largestCapacity, bufferBytes/(8*width)))
	if cfg.Batch > 0 {
		rows := min(max(packDraws/cfg.Batch, packCapacity), largestCapacity)
		p.capacity = max(1, min(rows, packBytes/(8*width*cfg.Batch)))
	}
	t, err := newTracer(b, cfg, len(columns), p.capacity, cfg.Batch > 0 && eng.Name() == repeats)
	if err != nil {
		return nil, err
	}
	if p.replicas = cfg.Errands; cfg.SpreadOver(b.Manifest.Dimension) > 0 && p.replicas == nil {
		if p.runner, err = NewReplicas(eng, b, columns, 0); err != nil {
			return nil, err
		}
		p.replicas = p.runner
	}
	if err := p.compile(t, keep, starts); err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// repeats is the engine that computes an instruction again for each use of its result, and takes loops as they are. (A GPU
// starts a program of its own for each turn of one.)
const repeats = "xla:cpu"

// The buffers of a program of one chain hold so many draws, or bytes of the widest of positions and sites: enough that a call of a millisecond
// seldom fills them, and little beside the cache.
const (
	largestCapacity = 1024
	bufferBytes     = 256 << 10
)

// The same of a program of packs, whose buffers are those of all its chains: for packDraws draws, and packCapacity of each chain, so
// that a narrow pack's calls, which cost as much as a wide one's, are as long.
const (
	packCapacity = 64
	packDraws    = 16 << 10
	packBytes    = 16 << 20
)

// lanes returns the number of chains that the programs compute at a time.
func (p *Program) lanes() int { return max(1, p.cfg.Batch) }

// compile traces and compiles the programs, the largest first, concurrently.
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
	for i, s := range p.cfg.Statistics() {
		if i < scalar.Common || p.cfg.Tells == nil || p.cfg.Tells(s.Name) {
			p.statistics, k.layout.stats = append(p.statistics, s), append(k.layout.stats, stats[i])
		}
	}
	var jobs []func() error
	job := func(f *tensor.Func, apart func(param int) bool, opt engine.Options) *compiled.Func {
		c := new(compiled.Func) // filled in when the job runs
		jobs = append(jobs, func() error {
			done, err := p.compileFunc(f, apart, opt)
			if err == nil {
				*c = *done
			}
			return err
		})
		return c
	}
	p.run = job(k.run, func(i int) bool { return i >= controlChain }, engine.Options{Donate: p.layout.donations()})
	if k.tune != nil {
		p.tuner = newTuner(p, k.tune, job(k.tune, func(i int) bool { return i != tuneSeed && i != tuneOccasion }, engine.Options{Seldom: true}))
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
		p.starters[s.Init] = newStarter(f, p, given, job(f, apart, engine.Options{Seldom: true}))
	}
	transform, err := t.transform(keep)
	if err != nil {
		return err
	}
	p.transform = job(transform, func(i int) bool { return i != transformRows }, engine.Options{Donate: donateAll(transformValues, len(keep))})
	return concurrently(jobs)
}

// concurrently runs jobs at the same time and returns the first error in their order.
func concurrently(jobs []func() error) error {
	errs := make([]error, len(jobs))
	var wg sync.WaitGroup
	for i, job := range jobs {
		wg.Go(func() { errs[i] = Guard(job) })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// donateAll makes the n parameters from first on hold the n results.
func donateAll(first, n int) []engine.Donation {
	out := make([]engine.Donation, n)
	for i := range out {
		out[i] = engine.Donation{In: first + i, Out: i}
	}
	return out
}

// Statistics describes Batch.Stats.
func (p *Program) Statistics() []scalar.Statistic { return p.statistics }

// Sites describes what a Batch holds of each draw.
func (p *Program) Sites() []bundle.SiteInfo { return p.sites }

// Close frees the programs; workers must be closed before.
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
	return errors.Join(append(errs, p.tuner.close(), p.refresher.close(), p.run.Close(), p.transform.Close())...)
}
