package loo

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/perdraw"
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

// drawsPerTask is the number of draws that a thread on the host takes at a time.
const drawsPerTask = 64

// evaluation computes the log densities of sites for the draws of a run.
type evaluation struct {
	source  *Source
	engine  engine.Engine
	latent  []results.Array
	chains  int
	draws   int // of each chain
	density *tensor.Func
	threads []*perdraw.Batch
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
	return s.startPasses(d, f, 1)
}

// startPasses is start for some passes over all draws. It uses the run's device if that pays, and otherwise all cores.
func (s *Source) startPasses(d results.Draws, f *tensor.Func, passes int) (*evaluation, error) {
	e, err := s.newEvaluation(d, f)
	if err != nil {
		return nil, err
	}
	work := perdraw.Work{Program: f, Varying: 1, Chains: e.chains, Draws: e.draws, Passes: passes}
	device, threads := perdraw.OnDevice(plan.LocalEngine(d.Run()), work)
	if e.useDevice(device, threads) {
		return e, nil
	}
	if err := e.useHost(runtime.GOMAXPROCS(0)); err != nil {
		return nil, err
	}
	return e, nil
}

// useDevice gives the data to the threads of a device, and takes those for which it has room. It reports whether there are any.
func (e *evaluation) useDevice(device engine.Engine, threads []*perdraw.Batch) bool {
	for i, t := range threads {
		if t.Evaluator.PutColumns(1, e.source.columns) != nil {
			_ = perdraw.Close(threads[i:]) // they have computed nothing
			break
		}
		e.engine, e.threads = device, threads[:i+1]
	}
	return len(e.threads) > 0
}

// start starts an evaluation of f, which has the same parameters as the source's program, on at most threads threads of the host.
func (s *Source) start(d results.Draws, f *tensor.Func, threads int) (*evaluation, error) {
	e, err := s.newEvaluation(d, f)
	if err != nil {
		return nil, err
	}
	if err := e.useHost(threads); err != nil {
		return nil, err
	}
	return e, nil
}

// newEvaluation returns an evaluation that has no threads yet.
func (s *Source) newEvaluation(d results.Draws, f *tensor.Func) (*evaluation, error) {
	e := &evaluation{source: s, engine: engines.Host(), chains: d.Run().Settings.Chains, draws: d.Len(store.Sampling), density: f}
	if e.draws == 0 {
		return nil, errNoDraws
	}
	var err error
	if e.latent, err = s.latent(d); err != nil {
		return nil, err
	}
	return e, nil
}

// useHost compiles at most threads threads on the host. After an error none is left open.
func (e *evaluation) useHost(threads int) error {
	n := min(threads, (e.chains*e.draws+drawsPerTask-1)/drawsPerTask)
	for len(e.threads) < n {
		t, err := e.newThread()
		if err != nil {
			return errors.Join(err, e.close())
		}
		if e.threads = append(e.threads, t); len(e.threads) == 1 && n > 1 {
			n = min(n, t.Threads())
		}
	}
	return nil
}

// newThread returns a compiled copy of the program on the host.
func (e *evaluation) newThread() (*perdraw.Batch, error) {
	program, err := e.source.evaluators.get(e.engine, e.density, e.source.digest)
	if err != nil {
		return nil, err
	}
	if err := program.PutColumns(1, e.source.columns); err != nil {
		return nil, errors.Join(err, program.Close())
	}
	return perdraw.Single(program, e.density.In[:1]), nil
}

func (e *evaluation) close() error {
	if engines.OnDevice(e.engine) {
		return perdraw.Close(e.threads)
	}
	var err error
	for _, t := range e.threads {
		err = errors.Join(err, e.source.evaluators.put(e.density, e.source.digest, t.Evaluator))
	}
	return err
}

// taskDraws returns the number of draws that a thread should take at a time, if their order doesn't matter.
func (e *evaluation) taskDraws() int {
	if width := e.threads[0].Width; width > 1 {
		return width
	}
	return drawsPerTask
}

// each calls take with the log densities of each draw, one result per site. Threads call it concurrently, each for runs
// of consecutive draws of a chain. share is this call's fraction of all the work.
func (e *evaluation) each(ctx context.Context, consecutive int, share float64, take func(chain, draw int, densities perdraw.Lane) error) error {
	parts := (e.draws + consecutive - 1) / consecutive
	return concurrent.For(len(e.threads), e.chains*parts, func(worker, i int) error {
		c, from := i/parts, i%parts*consecutive
		t, values := e.threads[worker], e.newValues()
		end := min(from+consecutive, e.draws)
		for first := from; first < end; first += t.Width {
			if err := ctx.Err(); err != nil {
				return context.Cause(ctx)
			}
			n := min(t.Width, end-first)
			if err := e.run(t, values, c, first, n); err != nil {
				return err
			}
			for lane := range n {
				if err := take(c, first+lane, t.Lane(lane)); err != nil {
					return err
				}
			}
			chain.AddProgress(ctx, share*float64(n)/float64(e.chains*e.draws))
		}
		return nil
	})
}

// newValues returns room for one draw of all latent sites.
func (e *evaluation) newValues() []float64 {
	return make([]float64, tensor.NumElements(e.density.In[0].Shape))
}

// read sets values, from newValues, to draw d of chain c.
func (e *evaluation) read(values []float64, c, d int) error {
	for _, a := range e.latent {
		site := a.Site()
		n := site.Size()
		if err := a.Draw(values[:n], c, d); err != nil {
			return err
		}
		values = values[n:]
	}
	return nil
}

// run evaluates the program for n consecutive draws of chain c, one in each lane. It overwrites values, from newValues.
func (e *evaluation) run(t *perdraw.Batch, values []float64, c, first, n int) error {
	for lane := range n {
		if err := e.read(values, c, first+lane); err != nil {
			return err
		}
		t.Lane(lane).PutFloats(0, values)
	}
	return t.Run(n)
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
		if err := e.run(e.threads[0], e.newValues(), 0, draw, 1); err != nil {
			return err
		}
		dtype, raw := e.density.Out[at].DType, e.threads[0].Lane(0).Raw(at)
		for i := range matters {
			if dtype.Float(raw[i*dtype.Size():]) != 0 {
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
