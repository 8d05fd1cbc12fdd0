package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MAMS is the Metropolis-adjusted microcanonical sampler: trajectories of constant speed, which the gradient turns, and a Metropolis choice at
// their end. One Tick is half a step of McLachlan's integrator, with one gradient. The speed is √D, so that times and step sizes are those
// of HMC. Source: Robnik, Cohn-Gordon & Seljak (2025), arXiv 2503.01707; BlackJAX, adjusted_mclmc.
//
// The time of a trajectory is uniform up to twice a mean, which warmup moves to where the squared jump for each gradient is largest.
type MAMS struct{}

// Validate returns nil.
func (MAMS) Validate() error { return nil }

// Statistics describes the mean time of trajectories.
func (MAMS) Statistics() []tensor.Param { return told("trajectory_length") }

const (
	// mcLachlan is the share of a step that the first and the last turn have. Source: McLachlan (1995); BlackJAX, mclachlan_coefficients.
	mcLachlan = 0.1931833275037836
	// fewestAxes is the least length of a direction: in one dimension it couldn't turn. The density is flat along the axes that are added.
	fewestAxes = 3
	// mostTicks bounds a trajectory as NUTS' default depth does.
	mostTicks = 1024
	// mostEarlyTicks bounds one on the way to the posterior, where the metric is still to come and steps are short.
	mostEarlyTicks = 64
	// firstTime is the best mean time on a standard normal: (1 - sin 2T / 2T) / T is largest there.
	firstTime = math.Pi / 2
	// Bounds of the mean time: a metric that warmup has found is not so far off.
	leastTime, mostTime = 0.25, 256.0
)

// MAMSState is a chain under MAMS; between steps Chain and Length count.
type MAMSState struct {
	Chain     Point        // its place
	Position  tensor.Value // f[D], the trajectory's end
	Direction tensor.Value // f[max(D, 3)], whitened, of length 1
	Jump      tensor.Value // f[D], the sum of the directions so far
	Kinetic   tensor.Value // f[], change of the kinetic energy so far
	Accept    tensor.Value // f[], probability of the trajectory's end
	Step      tensor.Value // f[], time between two gradients
	Steps     tensor.Value // i32[], ticks made
	Left      tensor.Value // i32[], ticks to make
	Diverging tensor.Value // bool[]
	Length    Length
}

// Length is what warmup knows of the mean time of trajectories, f[] each.
type Length struct {
	Time  tensor.Value
	Jumps tensor.Value // running mean of the squared jumps that were made
	Count tensor.Value // trajectories seen
}

// Current returns the chain's place.
func (s MAMSState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (MAMS) Init(t Target, e bundle.Env, position tensor.Value) MAMSState {
	at := arrive(t, e, position)
	zero, none, count := at.Energy, tensor.ZerosLike(position), tensor.In(position, int32(0))
	return MAMSState{
		Chain: at, Position: position, Direction: padded(none), Jump: none, Kinetic: zero, Accept: zero, Step: zero,
		Steps: count, Left: count, Diverging: tensor.In(position, false), Length: Length{zero.Add(firstTime), zero, zero},
	}
}

// padded returns a vector with zeros for the axes that it lacks.
func padded(v tensor.Value) tensor.Value {
	if lacks := fewestAxes - v.Dim(0); lacks > 0 {
		return v.Pad(0.0, []int{0}, []int{lacks})
	}
	return v
}

// Refresh recomputes the log density and gradient.
func (MAMS) Refresh(t Target, e bundle.Env, s MAMSState) MAMSState {
	s.Chain = arrive(t, e, s.Chain.Position)
	return s
}

// Begin draws a direction and the trajectory's length, and makes the first turn.
func (MAMS) Begin(k rng.Key, t Target, e bundle.Env, p Params, s MAMSState) MAMSState {
	u := k.With(rng.PurposeMomentum).Normal(s.Direction.Dim(0))
	steps := uniforms(k.With(rng.PurposeJitter), s.Step)[0].Mul(s.Length.Time).Div(p.StepSize).Ceil()
	steps = tensor.Select(early(e), steps.Min(mostEarlyTicks/2), steps)
	return s.set(u, steps.Clamp(1.0, mostTicks/2).Convert(tensor.I32).Mul(2), p)
}

// set returns the state at the start of a trajectory of so many ticks in a direction of any length, after the first turn.
func (s MAMSState) set(u, ticks tensor.Value, p Params) MAMSState {
	s.Left, s.Steps = ticks, tensor.ZerosLike(s.Steps)
	s.Position, s.Jump, s.Step = s.Chain.Position, tensor.ZerosLike(s.Jump), p.StepSize
	s.Direction, s.Kinetic = steer(u.Mul(u.Square().Sum().Rsqrt()), p.Metric.whiten(s.Chain.Gradient), s.Step.Mul(2*mcLachlan))
	return s
}

// early is Env.Early, false where that is not known.
func early(e bundle.Env) tensor.Value {
	if e.Early.IsValid() {
		return e.Early
	}
	return tensor.In(e.Warming, false)
}

// steer turns a direction towards a whitened gradient for a time, and returns the change of the kinetic energy too. It has no exp(δ), which
// would overflow. Source: Steeg & Galstyan (2021); BlackJAX, esh_dynamics_momentum_update_one_step.
func steer(u, gradient, time tensor.Value) (direction, kinetic tensor.Value) {
	d := float64(u.Dim(0))
	norm := gradient.Square().Sum().Sqrt()
	uphill := padded(gradient.Mul(tensor.Select(norm.Gt(0.0), norm.Reciprocal(), 0.0)))
	along, delta := u.Mul(uphill).Sum(), time.Mul(norm).Mul(math.Sqrt(d)/(d-1))
	rest := delta.Neg().Expm1().Neg() // 1 - ζ
	zeta := rest.Neg().Add(1.0)
	v := uphill.Mul(rest.Mul(zeta.Add(1.0).Add(along.Mul(rest)))).Add(u.Mul(zeta.Mul(2.0)))
	// log(cosh δ + along·sinh δ)
	change := delta.Add(along.Sub(1.0).Mul(rest).Mul(zeta.Add(1.0)).Mul(0.5).Log1p())
	return v.Mul(v.Square().Sum().Rsqrt()), change.Mul(d - 1)
}

// Tick goes on with the trajectory, and makes the choice at its end.
func (MAMS) Tick(k rng.Key, t Target, e bundle.Env, p Params, s MAMSState) (MAMSState, tensor.Value) {
	s, leaf, done := s.glide(t, e, p)
	return tensor.Cond(done, func() MAMSState { return s.choose(k, e, leaf) }, func() MAMSState { return s }), done
}

// glide moves straight on, and turns. The turns at the end of a step and at the start of the next are one.
func (s MAMSState) glide(t Target, e bundle.Env, p Params) (_ MAMSState, leaf Point, done tensor.Value) {
	dim, speed := t.Dim(), math.Sqrt(float64(s.Direction.Dim(0)))
	u := s.Direction.Slice(0, 0, dim)
	leaf = arrive(t, e, s.Position.Add(p.Metric.velocity(u).Mul(s.Step.Mul(speed))))
	s.Position, s.Jump, s.Steps, s.Left = leaf.Position, s.Jump.Add(u), s.Steps.Add(1), s.Left.Sub(1)
	share := tensor.Select(s.Left.Rem(2).Eq(1), 2-4*mcLachlan, tensor.Select(s.Left.Gt(0), 4*mcLachlan, tensor.In(s.Step, 2*mcLachlan)))
	direction, kinetic := steer(s.Direction, p.Metric.whiten(leaf.Gradient), s.Step.Mul(share))
	s.Direction, s.Kinetic = direction, s.Kinetic.Add(kinetic)
	return s, leaf, s.Left.Le(0).Or(s.energyError(leaf).IsFinite().Not())
}

func (s MAMSState) energyError(leaf Point) tensor.Value {
	return s.Kinetic.Sub(leaf.LogDensity.Sub(s.Chain.LogDensity))
}

// choose makes the Metropolis choice of a trajectory's end.
func (s MAMSState) choose(k rng.Key, e bundle.Env, leaf Point) MAMSState {
	energyError := s.energyError(leaf)
	s.Accept, s.Diverging = probability(energyError.Neg()), energyError.Le(maxEnergyError).Not()
	s.Chain = either(uniforms(k.With(rng.PurposeTrajectory), s.Accept)[0].Lt(s.Accept), leaf, s.Chain)
	s.Length = tensor.Cond(e.Warming.And(early(e).Not()).And(s.Accept.Gt(0.0)), s.lengthened, func() Length { return s.Length })
	return s
}

// lengthened returns the length after a trajectory of warmup: a step up the derivative of jump² / time by log time, which is
// (2·time·jump·velocity - jump²) / time. Source of the criterion: Pasarica & Gelman (2010), "Adaptively scaling the Metropolis algorithm using
// expected squared jumped distance".
func (s MAMSState) lengthened() Length {
	l, weight := s.Length, s.Accept.Mul(s.Step.Square())
	jump := s.Jump.Square().Sum().Mul(weight)
	slope := s.Jump.Mul(s.Direction.Slice(0, 0, s.Jump.Dim(0))).Sum().Mul(s.Steps.Convert(jump.DType())).Mul(weight).Mul(2.0).Sub(jump)
	l.Count = l.Count.Add(1.0)
	l.Jumps = l.Jumps.Add(jump.Sub(l.Jumps).Mul(recent(l.Count).Max(latestJump)))
	by := tensor.Select(l.Jumps.Gt(0.0), slope.Div(l.Jumps).Clamp(-largestPull, largestPull), 0.0)
	l.Time = l.Time.Mul(by.Mul(gain(l.Count)).Mul(lengthGain).Exp())
	winds := l.Jumps.Lt(l.Time.Square().Mul(winding * float64(s.Jump.Dim(0)) / float64(s.Direction.Dim(0))))
	l.Time = tensor.Select(winds, l.Time.Mul(unwinding), l.Time).Clamp(leastTime, mostTime)
	l.Count = tensor.Select(winds, l.Count.Min(1/latestJump), l.Count)
	return l
}

const (
	// lengthGain is the share of gain that the mean time moves by: after 300 trajectories it is known to about a tenth.
	lengthGain = 0.2
	// latestJump is the least weight of a trajectory in the mean of the squared jumps.
	latestJump = 0.1
	// That mean is 0.8 of the squared time where this is best on a standard normal. Below winding the time is cut by unwinding, and learning begins anew: one
	// that was learnt under an earlier metric may be a hundred times too long, and the gain has fallen since.
	winding, unwinding = 0.05, 0.8
)

// End returns the state between steps and what the step was like. The dynamics keep no energy that BFMI could be made of.
func (MAMS) End(s MAMSState) (MAMSState, Info) {
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.Accept, StepSize: s.Step, Diverging: s.Diverging, Steps: s.Steps,
		Own: []tensor.Value{s.Length.Time},
	}
}
