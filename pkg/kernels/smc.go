package kernels

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SMC is sequential Monte Carlo with adaptive tempering. Particles begin as draws of a normal distribution, the reference, and go through the
// densities reference^(1-β) · target^β: each stage weighs them for the next β, resamples them, and moves them by short trajectories. The mean weights
// multiply to the evidence.
//
// Each chain has particles of its own, and a draw is the next one of them after a step of NUTS. The step that finds none left makes new ones first.
// Warmup only borrows them, to find what NUTS needs. Sources: Del Moral, Doucet & Jasra (2006), "Sequential Monte Carlo samplers"; BlackJAX,
// adaptive_tempered_smc.
type SMC struct {
	NUTS NUTS
	// Particles is their number, 16 to 2^20.
	Particles int
	// Reference is of the whole target; nil: each element has the mean 0 and the standard deviation Reach, > 0.
	Reference *bundle.Reference
	Reach     float64
	// Jumps are made before each draw; nil: none.
	Jumps *ModeJumps

	// inGibbs fits one metric a stage to all particles: a block reports no evidence, which is what that biases.
	inGibbs bool
}

// Validate returns an error that joins all problems of the configuration.
func (c SMC) Validate() error {
	problems := []error{c.NUTS.Validate(), validReach(c.Reach)}
	if c.Particles < 16 || c.Particles > 1<<20 {
		problems = append(problems, fmt.Errorf("%d particles, want 16 … 2^20", c.Particles))
	}
	return errors.Join(problems...)
}

// SideBySide returns the kernel for programs of many chains.
func (c SMC) SideBySide() SMC {
	c.NUTS = c.NUTS.SideBySide()
	return c
}

// Statistics describes whether a draw is the first that descends from its draw of the reference, the estimate of the log evidence so far, and the
// stages that the draw's particles took, and lagged in.
func (SMC) Statistics() []tensor.Param { return told("arrived", "log_evidence", "stages", "lagging") }

const (
	// particleSteps bounds the leapfrog steps of a particle's trajectory, whose time is uniform up to half a period of a standard normal.
	particleSteps = 16
	// particleTarget is the acceptance rate of these trajectories, and particleGain what a miss does to the logarithm of the next sweep's step size.
	particleTarget, particleGain = 0.75, 1.5
	// A stage ends when the mean squared jumps of its sweeps add up to farEnough, a little more than the 2 between independent draws. With 1, a quarter
	// of the posteriors of make kernels failed.
	farEnough, mostSweeps = 2.5, 10
	// It goes on, up to mostClimbs sweeps, while the particles climb by so many standard errors: they are behind the stage's density, as on the way down a funnel.
	climbing, mostClimbs = 1, 40
)

// SMCState is a chain under SMC.
type SMCState struct {
	Cold  NUTSState
	Cloud Cloud
	Stage Stage

	Making   tensor.Value // bool[]: the particles are on their way
	Particle tensor.Value // i32[], the first that is to move then; else the last that was taken
	Moving   Phase        // unused: checkpoints have it
	Climb    Climb
	Lagging  tensor.Value // i32[], stages of these particles in which they still climbed after mostSweeps
	Steps    tensor.Value // i32[], those of all particles in this step

	Unused   tensor.Value // i32[], particles that no step of sampling has taken
	Clouds   tensor.Value // f[], how many have been made
	Evidence tensor.Value // f[], log of the sum of their estimates
	Arrived  tensor.Value // bool[]
}

// Climb is the sum of what a sweep has added to the particles' log densities, and that of the squares: f[] each.
type Climb struct{ Sum, Squares tensor.Value }

// Current returns the chain's place.
func (s SMCState) Current() Point { return s.Cold.Current() }

// Init returns the state of a chain without particles. Its position is of no consequence.
func (c SMC) Init(t Target, e bundle.Env, position tensor.Value) SMCState {
	cold := c.NUTS.Init(t, e, position)
	at, no, count := cold.Current(), tensor.In(position, false), tensor.In(position, int32(0))
	zero := at.Energy
	return SMCState{
		Cold: cold, Cloud: repeated(Cloud{position, at.Gradient, at.LogDensity, count}, c.Particles), Stage: c.firstStage(position),
		Making: no, Particle: count, Moving: cold.Moving, Climb: Climb{zero, zero}, Lagging: count, Steps: count,
		Unused: count, Clouds: zero, Evidence: zero, Arrived: no,
	}
}

// Refresh recomputes the log density and gradient, and forgets the particles: they are of another target.
func (c SMC) Refresh(t Target, e bundle.Env, s SMCState) SMCState {
	s.Cold, s.Unused, s.Clouds = c.NUTS.Refresh(t, e, s.Cold), tensor.ZerosLike(s.Unused), tensor.ZerosLike(s.Clouds)
	return s
}

// Begin takes the next particle, or begins to make new ones.
func (c SMC) Begin(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) SMCState {
	s.Making, s.Steps = s.Unused.Le(0), tensor.ZerosLike(s.Steps)
	return tensor.Cond(s.Making,
		func() SMCState {
			s := s
			s.Stage, s.Particle, s.Lagging = c.firstStage(s.Current().Position), s.Steps, s.Steps
			return s
		},
		func() SMCState { return c.take(k, t, e, p, s) })
}

// take has NUTS begin at the next particle. Those of one descent follow one another, so that effective sample sizes see what they have in common.
func (c SMC) take(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) SMCState {
	before := s.Cloud.Ancestor.Row(s.Particle)
	s.Particle = s.Particle.Add(1).Rem(c.Particles)
	at := rowOf(s.Cloud, s.Particle)
	s.Arrived, s.Unused = at.Ancestor.Ne(before), s.Unused.Sub(e.Warming.Not().Convert(tensor.I32))
	s.Cold.Proposal = Point{at.Position, at.Gradient, at.LogDensity, s.Current().Energy}
	if c.Jumps != nil {
		at, steps := c.Jumps.move(k, t, e, s.Cold.Proposal)
		s.Cold.Proposal, s.Steps = at, s.Steps.Add(steps)
	}
	s.Cold = c.NUTS.Begin(k, t, e, p, s.Cold)
	return s
}

// Tick moves some particles, or makes a leapfrog step of NUTS.
func (c SMC) Tick(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) (SMCState, tensor.Value) {
	out := tensor.Cond(s.Making,
		func() ticked[SMCState] { return ticked[SMCState]{c.advance(k, t, e, p, s), tensor.In(s.Making, false)} },
		func() ticked[SMCState] {
			s := s
			cold, done := c.NUTS.Tick(k, t, e, p, s.Cold)
			s.Cold = cold
			return ticked[SMCState]{s, done}
		})
	return out.State, out.Done
}

// advance moves the next particles, and has NUTS begin once all are ready.
func (c SMC) advance(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) SMCState {
	f := flockOf(t, e, c.Particles, c.referenceOf(s.Current().Position))
	if !c.inGibbs {
		s.Stage.Factor = c.crossFitted(s, f.size)
	}
	first := s.Particle.Min(c.Particles - f.size) // the last flock may have some that have moved
	old, r := f.of(s.Cloud, first), k.FoldAt(s.Stage.Sweeps).At(s.Particle).With(rng.PurposeMomentum).Series()
	number := tensor.Iota(tensor.I32, 0, f.size).Add(first)
	z := r.Fold(0).Normals(t.Dim(), f.size)
	m := tensor.Cond(s.Stage.Sweeps.Eq(0), func() outing { return f.drawn(z) }, func() outing { return f.flown(r, z, s.Stage, old) })
	due := number.Ge(s.Particle)
	takes := m.Takes.And(due)
	end := Cloud{Ancestor: tensor.Select(s.Stage.Sweeps.Eq(0), number, old.Ancestor)}
	end.Position, end.Gradient = tensor.Select(takes, m.End.Position, old.Position), tensor.Select(takes, m.End.Gradient, old.Gradient)
	end.LogDensity = tensor.Select(takes, m.End.LogDensity, old.LogDensity)
	rise := end.LogDensity.Sub(old.LogDensity)
	s.Climb = Climb{s.Climb.Sum.Add(rise.Sum()), s.Climb.Squares.Add(rise.Square().Sum())}
	accepted := tensor.Select(due, m.Accept, 0.0).Sum()
	s.Stage.Accepted, s.Stage.Jumped = s.Stage.Accepted.Add(accepted), s.Stage.Jumped.Add(accepted.Mul(m.Time.Square().Min(2.0)))
	s.Cloud, s.Particle, s.Steps = f.into(s.Cloud, first, end), first.Add(f.size), s.Steps.Add(m.Steps.Mul(f.size))
	s = tensor.Cond(s.Particle.Ge(c.Particles), func() SMCState { return c.swept(k, s) }, func() SMCState { return s })
	return tensor.Cond(s.Making, func() SMCState { return s }, func() SMCState { return c.take(k, t, e, p, s) })
}

// swept returns the state after all particles have moved: another sweep follows, or the next stage, or they are ready.
func (c SMC) swept(k rng.Key, s SMCState) SMCState {
	x, first := &s.Stage, s.Stage.Sweeps.Eq(0)
	x.Step = tensor.Select(first, x.Step, x.Step.Mul(x.Accepted.Div(c.Particles).Sub(particleTarget).Mul(particleGain).Exp()).Clamp(leastScale, 2.0))
	x.Accepted, x.Sweeps, s.Particle = tensor.ZerosLike(x.Accepted), x.Sweeps.Add(1), tensor.ZerosLike(s.Particle)
	made, none := x.Sweeps.Sub(x.Began), x.Accepted
	behind := s.Climb.Sum.Gt(s.Climb.Squares.Sqrt().Mul(climbing)).And(made.Lt(mostClimbs))
	over := first.Or(x.Jumped.Ge(farEnough * float64(c.Particles)).Or(made.Ge(mostSweeps)).And(behind.Not()))
	s.Climb, s.Lagging = Climb{none, none}, s.Lagging.Add(behind.And(made.Eq(mostSweeps)).Convert(tensor.I32))
	u, ready := uniforms(k.FoldAt(x.Sweeps).With(rng.PurposeSwap), x.Step)[0], over.And(x.Beta.Ge(1.0))
	s = tensor.Cond(over.And(ready.Not()),
		func() SMCState {
			s := s
			s.Cloud, s.Stage = c.colder(s.Cloud, s.Stage, u)
			return s
		},
		func() SMCState { return s })
	return tensor.Cond(ready,
		func() SMCState {
			s, estimate := s, s.Stage.LogEvidence
			s.Evidence, s.Clouds = tensor.Select(s.Clouds.Gt(0.0), s.Evidence.LogAddExp(estimate), estimate), s.Clouds.Add(1.0)
			s.Making, s.Unused, s.Particle = ready.Not(), tensor.In(u, int32(c.Particles)), below(u, c.Particles) // resampling doesn't treat all places alike
			return s
		},
		func() SMCState { return s })
}

// End returns the state between steps and what the trajectory of NUTS was like, with the leapfrog steps of the particles. All draws diverge whose
// particles didn't come to the target in mostStages.
func (c SMC) End(s SMCState) (SMCState, Info) {
	cold, info := c.NUTS.End(s.Cold)
	s.Cold, info.Steps, info.Diverging = cold, info.Steps.Add(s.Steps), info.Diverging.Or(s.Stage.Number.Ge(mostStages))
	info.Own = []tensor.Value{s.Arrived, s.Evidence.Sub(s.Clouds.Log()), s.Stage.Number, s.Lagging}
	return s, info
}
