package chain

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file connects chains to package lockstep. To a chain that warmup is a single window of one idle transition. The
// decision at its barrier, which WarmUp computes, gives the chain its point and its frozen kernel.

func init() {
	r := implement(Lockstep, frozenWarmup(), func(s settings.Kernels) kernels.Lockstep {
		h := kernels.DefaultHalving()
		h.NUTS, h.Record = nutsOf(s), s.HalveSteps == settings.Yes
		return kernels.Lockstep{Halving: h}
	})
	r.summary = func(mean map[string]float64) string {
		return fmt.Sprintf("warmup took %.0f gradients per chain and replaced %s", mean["warmup_gradients"], phrase.Count(int(math.Round(mean["replaced_chains"])), "chain"))
	}
	register(r)
}

// lockstepWindows is the warmup of a chain whose kernel has the trait Lockstep.
var lockstepWindows = []adapt.Window{{First: 0, Last: 0, Kind: adapt.WindowPooled}}

// PooledWindows returns the planned windows of a pooled warmup.
func (c Config) PooledWindows() []adapt.Window {
	if c.Kernel.Traits().Lockstep {
		return lockstepWindows
	}
	return c.Pooling(1).PooledSchedule(c.Warmup)
}

func (c Config) lockstepShape(dim int) lockstep.Shape {
	return lockstep.Shape{Dim: dim, Metric: c.Metric}
}

// frozenWarmup holds a step size and a metric that only a decision changes.
func frozenWarmup() warmupOf[adapt.State] {
	check := func(c Config) error {
		if !c.Pooled || c.Warmup != len(lockstepWindows) || c.StepSize != 0 || c.InverseMass != nil || c.SaveWarmup {
			return fmt.Errorf("%s has a pooled warmup of its own, which takes no length, step size or mass matrix, and keeps no draws", c.Kernel)
		}
		return c.adaptation().Validate()
	}
	return warmupOf[adapt.State]{warmup{pools: true, check: check}, func(t *tracer, target bundle.Target) (*tracedWarmup[adapt.State], error) {
		if t.externalRows() {
			return nil, fmt.Errorf("%s needs the rows and the density inside its program: use another kernel", t.cfg.Kernel)
		}
		a := frozenAdapter{t.cfg.lockstepShape(target.Dim()), t.accelerator}
		return &tracedWarmup[adapt.State]{Adapter: a, windows: lockstepWindows, hostView: func(s adapt.State) adapt.State { return s }}, nil
	}}
}

// frozenAdapter implements kernels.Adapter. Its step size is 0 until the decision.
type frozenAdapter struct {
	shape       lockstep.Shape
	accelerator bool
}

func (frozenAdapter) Inputs() []tensor.Param { return nil }

func (a frozenAdapter) Init(at kernels.Point, _ []tensor.Value) adapt.State {
	float, dim := at.Position.DType(), a.shape.Dim
	zeros := func(d tensor.DType, shape ...int) tensor.Value {
		return tensor.In(at.Position, tensor.Zeros(d, shape...))
	}
	s := adapt.State{StepSize: zeros(float), Factor: zeros(float, dim).Add(1.0)}
	if a.shape.IsDense() {
		s.Factor = zeros(float, dim, dim)
	} else if a.shape.IsLowRank() {
		s.Directions = adapt.Directions{Count: zeros(tensor.I32), Stretch: zeros(float, adapt.MaxDirections), Vectors: zeros(float, adapt.MaxDirections, dim)}
	}
	return s
}

func (a frozenAdapter) Params(s adapt.State) kernels.Params { return lockstep.Params(s, a.accelerator) }

func (frozenAdapter) Update(s adapt.State, _ tensor.Value, _ kernels.Transition) adapt.State {
	return s
}

// Ensemble describes the chains of a lockstep warmup.
type Ensemble struct {
	First, Chains int     // the chains have the indices from First on
	Starts        []Start // one for all chains, or one per chain
	Threads       int     // as in lockstep.Config
	// OnRound, if not nil, is called after each round.
	OnRound func(lockstep.Progress)
}

// WarmUp runs the lockstep warmup of all chains of a run, with its rounds on tasks, and returns the decision for their
// barrier. It needs none of the chains, and its result depends only on the run.
func (p *Program) WarmUp(ctx context.Context, e Ensemble, tasks lockstep.Map) (_ *adapt.Decision, _ lockstep.Progress, err error) {
	if e.Chains < lockstep.MinChains {
		return nil, lockstep.Progress{}, fmt.Errorf("%s needs %d chains or more, not %d", p.cfg.Kernel, lockstep.MinChains, e.Chains)
	}
	inits := initialiser{p, map[*tensor.Func]*compiled.Func{}, map[*tensor.Func]engine.Session{}}
	defer func() { err = errors.Join(err, inits.close()) }()
	d, progress, err := lockstep.Warmup(ctx, lockstep.Config{
		Shape: p.cfg.lockstepShape(p.layout.dimension), Seed: p.cfg.Seed, FirstChain: e.First, Chains: e.Chains,
		TargetAccept: p.cfg.adaptation().Step.TargetAcceptanceRate, OnRound: e.OnRound, Threads: e.Threads,
		Scales: structure.Scales(&p.bundle.Manifest), Globals: structure.SmallSites(&p.bundle.Manifest), Sites: structure.Sites(&p.bundle.Manifest),
		Start: func(chain, attempt int) ([]float64, error) {
			return inits.position(e.Starts[chain%len(e.Starts)], e.First+chain, attempt)
		},
	}, tasks)
	if err == nil {
		d.Windows, d.FirstPoint = lockstepWindows, e.First
	}
	return d, progress, err
}

// warmUpHere is WarmUp for consecutive chains, on one thread.
func (p *Program) warmUpHere(chains []*Chain) (_ *adapt.Decision, err error) {
	rounds, err := p.NewRounds(1)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, rounds.Close()) }()
	e := Ensemble{First: chains[0].index, Chains: len(chains)}
	for _, c := range chains {
		e.Starts = append(e.Starts, c.start)
	}
	d, _, err := p.WarmUp(context.Background(), e, rounds)
	if err == nil {
		chains[0].warmupModes = lockstep.ModesOf(d, len(chains))
	}
	return d, err
}

// WarmupModes returns store.Warmed.Modes for the first of the chains of DecideTogether. Checkpoints don't keep them.
func (c *Chain) WarmupModes() []store.WarmupMode { return c.warmupModes }

// initialiser computes initial positions without evaluating the density there.
type initialiser struct {
	p        *Program
	programs map[*tensor.Func]*compiled.Func
	sessions map[*tensor.Func]engine.Session
}

func (x initialiser) position(start Start, chain, attempt int) (_ []float64, err error) {
	f, s := start.Init, x.sessions[start.Init]
	if s == nil {
		if x.programs[f], err = compiled.Compile(x.p.engine, f, x.p.columns, engine.Options{Seldom: true}, nil); err != nil {
			return nil, err
		}
		if s, err = x.programs[f].NewSession(); err != nil {
			return nil, err
		}
		x.sessions[f] = s
	}
	err = errors.Join(s.Put(startSeed, u64Bytes(x.p.cfg.Seed)), s.Put(startIndex, u32Bytes(uint32(chain))), s.Put(startAttempt, u32Bytes(uint32(attempt))))
	for i, given := range start.Given {
		err = errors.Join(err, s.Put(startGiven+i, given))
	}
	raw := make([]byte, engine.SizeOf(f.Out[0]))
	if err := errors.Join(err, s.Run(), s.Get(0, raw)); err != nil {
		return nil, err
	}
	return engine.ArrayOf(f.Out[0].DType, f.Out[0].Shape, raw).Float64s(), nil
}

func (x initialiser) close() (err error) {
	for _, s := range x.sessions {
		err = errors.Join(err, s.Close())
	}
	for _, f := range x.programs {
		err = errors.Join(err, f.Close())
	}
	return err
}

// checkPoint returns an error unless a decision has a point for a chain exactly if the kernel expects one.
func (p *Program) checkPoint(c *Chain, d *adapt.Decision) error {
	i := c.index - d.FirstPoint
	has := i >= 0 && i < len(d.Points) && len(d.Points[i]) == 1+2*p.layout.dimension && !math.IsNaN(d.Points[i][0])
	if wants := p.cfg.Kernel.Traits().Lockstep; wants && !has || !wants && len(d.Points) > 0 {
		return fmt.Errorf("chain %d: the points of a decision do not fit the kernel %s", c.index, p.cfg.Kernel)
	}
	return nil
}

// moveToPoint gives a chain its point of a decision. It returns the decision that the chain keeps, which lacks the points
// and the metric, since each checkpoint would repeat them.
func (p *Program) moveToPoint(c *Chain, d *adapt.Decision) *adapt.Decision {
	l, at := p.layout, d.Points[c.index-d.FirstPoint]
	p.setFloats(c, l.logDensity, at[0])
	p.setFloats(c, l.position, at[1:1+l.dimension]...)
	p.setFloats(c, l.gradient, at[1+l.dimension:]...)
	return &adapt.Decision{Windows: d.Windows, Window: d.Window, StepSize: d.StepSize, LogStepSize: d.LogStepSize}
}
