package loo

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// drawsPerTask is the number of draws that a thread takes at a time.
const drawsPerTask = 64

// evaluation computes the log densities of sites for the draws of a run.
type evaluation struct {
	source  *Source
	engine  engine.Engine
	latent  []results.Array
	chains  int
	draws   int // of each chain
	density *tensor.Func
	threads []*thread
}

func (s *Source) evaluation(d results.Draws, sites ...int) (*evaluation, error) {
	places := make([]int, len(sites))
	for i, site := range sites {
		places[i] = resultsPerSite * site
	}
	return s.evaluate(d, places)
}

// evaluate starts an evaluation of the program's results at the given indices.
func (s *Source) evaluate(d results.Draws, places []int) (*evaluation, error) {
	f, err := s.results(places...)
	if err != nil {
		return nil, err
	}
	return s.start(d, f, runtime.GOMAXPROCS(0))
}

// start starts an evaluation of f, which has the same parameters as the source's program, on at most threads threads.
func (s *Source) start(d results.Draws, f *tensor.Func, threads int) (*evaluation, error) {
	e := &evaluation{source: s, chains: d.Run().Settings.Chains, draws: d.Len(store.Sampling), density: f}
	if e.draws == 0 {
		return nil, errNoDraws
	}
	var err error
	if e.engine, err = engines.OpenFor(engines.LOO, plan.LocalEngine(d.Run())); err != nil {
		return nil, err
	}
	if e.latent, err = s.latent(d); err != nil {
		return nil, err
	}
	n := min(threads, (e.chains*e.draws+drawsPerTask-1)/drawsPerTask)
	for range n {
		t, err := e.newThread()
		if err != nil {
			return nil, errors.Join(err, e.close())
		}
		e.threads = append(e.threads, t)
	}
	return e, nil
}

func (e *evaluation) close() error {
	var err error
	for _, t := range e.threads {
		err = errors.Join(err, e.source.evaluators.put(e.density, e.source.digest, t.program))
	}
	return err
}

// each calls take with the log densities of each draw, one result per site. Threads call it concurrently, each for runs
// of consecutive draws of a chain. share is this call's fraction of all the work.
func (e *evaluation) each(ctx context.Context, consecutive int, share float64, take func(chain, draw int, densities *compiled.Evaluator) error) error {
	parts := (e.draws + consecutive - 1) / consecutive
	return concurrent.For(len(e.threads), e.chains*parts, func(worker, i int) error {
		c, from := i/parts, i%parts*consecutive
		t := e.threads[worker]
		for d := from; d < min(from+consecutive, e.draws); d++ {
			if err := ctx.Err(); err != nil {
				return context.Cause(ctx)
			}
			err := t.run(c, d)
			if err == nil {
				err = take(c, d, t.program)
			}
			if err != nil {
				return err
			}
			chain.AddProgress(ctx, share/float64(e.chains*e.draws))
		}
		return nil
	})
}

// thread owns one compiled copy of the program.
type thread struct {
	e       *evaluation
	program *compiled.Evaluator
	values  []float64 // of all latent sites
}

func (e *evaluation) newThread() (*thread, error) {
	program, err := e.source.evaluators.get(e.engine, e.density, e.source.digest)
	if err != nil {
		return nil, err
	}
	if err := program.PutColumns(1, e.source.columns); err != nil {
		return nil, errors.Join(err, program.Close())
	}
	return &thread{e, program, make([]float64, tensor.NumElements(e.density.In[0].Shape))}, nil
}

// run evaluates the program for a draw.
func (t *thread) run(c, d int) error {
	if err := t.put(c, d); err != nil {
		return err
	}
	return t.program.Run()
}

// put passes the values of the latent sites in a draw to the program.
func (t *thread) put(c, d int) error {
	at := 0
	for _, a := range t.e.latent {
		site := a.Site()
		n := site.Size()
		if err := a.Draw(t.values[at:at+n], c, d); err != nil {
			return err
		}
		at += n
	}
	return t.program.PutFloats(0, t.values)
}

// constants evaluates results that don't depend on the draw.
func (s *Source) constants(places ...int) ([]*tensor.Array, error) {
	f, err := s.results(places...)
	if err != nil {
		return nil, err
	}
	return compiled.EvaluateOnData(engines.Host(), f, s.columns)
}

// observed returns the flat indices of a site's unmasked elements, and its observed values in row-major order, NaN
// where unknown.
func (e *evaluation) observed(site int) (elements []int, values []float64, err error) {
	out, err := e.source.constants(resultsPerSite*site+1, resultsPerSite*site+2)
	if err != nil {
		return nil, nil, err
	}
	counts := out[0].Bits
	if e.source.masked {
		if err := e.inferMask(counts, site); err != nil {
			return nil, nil, err
		}
	}
	for i, ok := range counts {
		if ok != 0 {
			elements = append(elements, i)
		}
	}
	if len(elements) == 0 {
		return nil, nil, fmt.Errorf("site %q: all its observations are masked", e.source.Sites()[site])
	}
	return elements, out[1].Float64s(), nil
}

// inferMask clears counts for the elements whose log density is 0 in both the first and the last draw, as a masked
// one's is.
func (e *evaluation) inferMask(counts []uint64, site int) error {
	at := slices.IndexFunc(e.density.Out, func(p tensor.Param) bool { return p.Name == e.source.Sites()[site] })
	matters := make([]bool, len(counts))
	for _, draw := range []int{0, e.draws - 1} {
		if err := e.threads[0].run(0, draw); err != nil {
			return err
		}
		for i, x := range e.threads[0].program.Results()[at].Float64s() {
			if x != 0 {
				matters[i] = true
			}
		}
	}
	for i, ok := range matters {
		if !ok {
			counts[i] = 0
		}
	}
	return nil
}
