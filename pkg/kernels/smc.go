package kernels

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SMC is sequential Monte Carlo with adaptive tempering. Particles start as draws from a normal reference and pass
// through the densities reference^(1-β) · target^β. Each stage reweights them for the next β, resamples them and moves
// them with short HMC trajectories. The product of the mean weights estimates the evidence (marginal likelihood).
//
// Each chain has its own particles. A draw is the next particle after one NUTS transition, and a transition that finds
// no particle left first generates a new population. Warmup adapts NUTS on the particles without consuming them.
//
// Sources: Del Moral, Doucet & Jasra (2006), "Sequential Monte Carlo samplers"; BlackJAX, adaptive_tempered_smc.
type SMC struct {
	NUTS NUTS
	// Particles is the number of particles, 16 to 2^20.
	Particles int
	// Reference is the reference for the full target. If nil, each element has mean 0 and standard deviation Reach > 0.
	Reference *bundle.Reference
	Reach     float64
	// Jumps, if not nil, are made before each draw.
	Jumps *ModeJumps

	// inGibbs fits one metric per stage to all particles. That biases only the evidence, which a block does not report.
	inGibbs bool
}

// Validate reports all problems with the configuration, joined in one error.
func (c SMC) Validate() error {
	problems := []error{c.NUTS.Validate(), validReach(c.Reach)}
	if c.Particles < 16 || c.Particles > 1<<20 {
		problems = append(problems, fmt.Errorf("%d particles, want 16 … 2^20", c.Particles))
	}
	return errors.Join(problems...)
}

// Batched returns the form of the kernel for chains that run in lanes.
func (c SMC) Batched() SMC {
	c.NUTS = c.NUTS.Batched()
	return c
}

// Statistics describes whether a draw is the first descendant of its ancestor, the running estimate of the log
// evidence, the number of stages of its population, and the number of stages in which the particles lagged.
func (SMC) Statistics() []tensor.Param {
	return statistics("arrived", "log_evidence", "stages", "lagging")
}

const (
	// particleSteps bounds the leapfrog steps of a particle's trajectory. The integration time is uniform up to half a
	// period of a standard normal.
	particleSteps = 16
	// particleTarget is the target acceptance rate of these trajectories. particleGain scales the update of the log
	// step size after each sweep.
	particleTarget, particleGain = 0.75, 1.5
	// A stage ends when the mean squared jumps of its sweeps sum to stageDistance, slightly more than the 2 between
	// independent draws. With 1, a quarter of the reference posteriors failed.
	stageDistance, maxSweeps = 2.5, 10
	// A stage continues, up to maxLagSweeps sweeps, while the mean log density rises by more than lagThreshold standard
	// errors. The particles then lag behind the stage's density, as they do when descending into a funnel.
	lagThreshold, maxLagSweeps = 1, 40
)

// SMCState is the state of SMC.
type SMCState struct {
	Cold  NUTSState
	Cloud Particles
	Stage Stage

	Making   tensor.Value // bool[]: a population is being generated
	Particle tensor.Value // i32[], while generating, the next particle to move; otherwise the last one used
	Moving   Phase        // unused, but part of the checkpoint format
	Climb    LogDensityGain
	Lagging  tensor.Value // i32[], stages of this population that still lagged after maxSweeps
	Steps    tensor.Value // i32[], leapfrog steps of all particles in this transition

	Unused   tensor.Value // i32[], particles not yet used as draws
	Clouds   tensor.Value // f[], populations generated
	Evidence tensor.Value // f[], log of the sum of their evidence estimates
	Arrived  tensor.Value // bool[]
}

// LogDensityGain accumulates a sweep's changes in the particles' log densities, and their squares: f[] each.
type LogDensityGain struct{ Sum, Squares tensor.Value }

// Current returns the chain's current point.
func (s SMCState) Current() Point { return s.Cold.Current() }

// Init returns the state of a chain without particles. The position does not affect the draws.
func (c SMC) Init(t Target, e bundle.Env, position tensor.Value) SMCState {
	cold := c.NUTS.Init(t, e, position)
	at, no, count := cold.Current(), tensor.In(position, false), tensor.In(position, int32(0))
	zero := at.Energy
	return SMCState{
		Cold: cold, Cloud: repeated(Particles{position, at.Gradient, at.LogDensity, count}, c.Particles), Stage: c.firstStage(position),
		Making: no, Particle: count, Moving: cold.Moving, Climb: LogDensityGain{zero, zero}, Lagging: count, Steps: count,
		Unused: count, Clouds: zero, Evidence: zero, Arrived: no,
	}
}

// Refresh recomputes the log density and gradient, and discards the particles, which belong to the old target.
func (c SMC) Refresh(t Target, e bundle.Env, s SMCState) SMCState {
	s.Cold, s.Unused, s.Clouds = c.NUTS.Refresh(t, e, s.Cold), tensor.ZerosLike(s.Unused), tensor.ZerosLike(s.Clouds)
	return s
}

// Begin takes the next particle, or starts to generate a new population.
func (c SMC) Begin(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) SMCState {
	s.Making, s.Steps = s.Unused.Le(0), tensor.ZerosLike(s.Steps)
	return tensor.Cond(s.Making,
		func() SMCState {
			s := s
			s.Stage, s.Particle, s.Lagging = c.firstStage(s.Current().Position), s.Steps, s.Steps
			return s
		},
		func() SMCState { return c.nextParticle(k, t, e, p, s) })
}

// nextParticle starts NUTS at the next particle. Particles with a common ancestor are consecutive, so their dependence
// shows up as autocorrelation in the ESS.
func (c SMC) nextParticle(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) SMCState {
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

// Tick moves a batch of particles, or makes a leapfrog step of NUTS.
func (c SMC) Tick(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) (SMCState, tensor.Value) {
	out := tensor.Cond(s.Making,
		func() tickResult[SMCState] {
			return tickResult[SMCState]{c.advance(k, t, e, p, s), tensor.In(s.Making, false)}
		},
		func() tickResult[SMCState] {
			s := s
			cold, done := c.NUTS.Tick(k, t, e, p, s.Cold)
			s.Cold = cold
			return tickResult[SMCState]{s, done}
		})
	return out.State, out.Done
}

// advance moves the next batch of particles, and starts NUTS once the population is complete.
func (c SMC) advance(k rng.Key, t Target, e bundle.Env, p Params, s SMCState) SMCState {
	f := newParticleBatch(t, e, c.Particles, c.referenceOf(s.Current().Position))
	if !c.inGibbs {
		s.Stage.Factor = c.crossFitted(s, f.size)
	}
	first := s.Particle.Min(c.Particles - f.size) // the last batch may overlap the previous one
	old, r := f.of(s.Cloud, first), k.FoldAt(s.Stage.Sweeps).At(s.Particle).With(rng.PurposeMomentum).Series()
	number := tensor.Iota(tensor.I32, 0, f.size).Add(first)
	z := r.Fold(0).Normals(t.Dim(), f.size)
	m := tensor.Cond(s.Stage.Sweeps.Eq(0), func() batchProposal { return f.proposeFromReference(z) }, func() batchProposal { return f.proposeHMC(r, z, s.Stage, old) })
	due := number.Ge(s.Particle)
	takes := m.Takes.And(due)
	end := Particles{Ancestor: tensor.Select(s.Stage.Sweeps.Eq(0), number, old.Ancestor)}
	end.Position, end.Gradient = tensor.Select(takes, m.End.Position, old.Position), tensor.Select(takes, m.End.Gradient, old.Gradient)
	end.LogDensity = tensor.Select(takes, m.End.LogDensity, old.LogDensity)
	rise := end.LogDensity.Sub(old.LogDensity)
	s.Climb = LogDensityGain{s.Climb.Sum.Add(rise.Sum()), s.Climb.Squares.Add(rise.Square().Sum())}
	accepted := tensor.Select(due, m.Accept, 0.0).Sum()
	s.Stage.Accepted, s.Stage.Jumped = s.Stage.Accepted.Add(accepted), s.Stage.Jumped.Add(accepted.Mul(m.Time.Square().Min(2.0)))
	s.Cloud, s.Particle, s.Steps = f.into(s.Cloud, first, end), first.Add(f.size), s.Steps.Add(m.Steps.Mul(f.size))
	s = tensor.Cond(s.Particle.Ge(c.Particles), func() SMCState { return c.afterSweep(k, s) }, func() SMCState { return s })
	return tensor.Cond(s.Making, func() SMCState { return s }, func() SMCState { return c.nextParticle(k, t, e, p, s) })
}

// afterSweep runs after every particle has moved. It starts another sweep or the next stage, or completes the
// population.
func (c SMC) afterSweep(k rng.Key, s SMCState) SMCState {
	x, first := &s.Stage, s.Stage.Sweeps.Eq(0)
	x.Step = tensor.Select(first, x.Step, x.Step.Mul(x.Accepted.Div(c.Particles).Sub(particleTarget).Mul(particleGain).Exp()).Clamp(minScale, 2.0))
	x.Accepted, x.Sweeps, s.Particle = tensor.ZerosLike(x.Accepted), x.Sweeps.Add(1), tensor.ZerosLike(s.Particle)
	made, none := x.Sweeps.Sub(x.Began), x.Accepted
	behind := s.Climb.Sum.Gt(s.Climb.Squares.Sqrt().Mul(lagThreshold)).And(made.Lt(maxLagSweeps))
	over := first.Or(x.Jumped.Ge(stageDistance * float64(c.Particles)).Or(made.Ge(maxSweeps)).And(behind.Not()))
	s.Climb, s.Lagging = LogDensityGain{none, none}, s.Lagging.Add(behind.And(made.Eq(maxSweeps)).Convert(tensor.I32))
	u, ready := uniforms(k.FoldAt(x.Sweeps).With(rng.PurposeSwap), x.Step)[0], over.And(x.Beta.Ge(1.0))
	s = tensor.Cond(over.And(ready.Not()),
		func() SMCState {
			s := s
			s.Cloud, s.Stage = c.nextStage(s.Cloud, s.Stage, u)
			return s
		},
		func() SMCState { return s })
	return tensor.Cond(ready,
		func() SMCState {
			s, estimate := s, s.Stage.LogEvidence
			s.Evidence, s.Clouds = tensor.Select(s.Clouds.Gt(0.0), s.Evidence.LogAddExp(estimate), estimate), s.Clouds.Add(1.0)
			s.Making, s.Unused, s.Particle = ready.Not(), tensor.In(u, int32(c.Particles)), uniformInt(u, c.Particles) // start at random: resampling is not exchangeable
			return s
		},
		func() SMCState { return s })
}

// End finishes the transition and reports the diagnostics of NUTS, plus the particles' leapfrog steps. If the
// population did not reach the target within maxStages, all its draws are marked as divergent.
func (c SMC) End(s SMCState) (SMCState, Info) {
	cold, info := c.NUTS.End(s.Cold)
	s.Cold, info.Steps, info.Diverging = cold, info.Steps.Add(s.Steps), info.Diverging.Or(s.Stage.Number.Ge(maxStages))
	info.Own = []tensor.Value{s.Arrived, s.Evidence.Sub(s.Clouds.Log()), s.Stage.Number, s.Lagging}
	return s, info
}
