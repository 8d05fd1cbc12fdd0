package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MAMS is the Metropolis-adjusted microcanonical sampler. Its trajectories have constant speed, the gradient only
// rotates their direction, and each ends with a Metropolis test. One Tick is half a step of McLachlan's integrator and
// costs one gradient. The speed is √D, so times and step sizes are comparable to HMC's. Sources: Robnik, Cohn-Gordon &
// Seljak (2025), arXiv 2503.01707; BlackJAX, adjusted_mclmc.
//
// The integration time is uniform between zero and twice a mean, which warmup tunes to maximise the expected squared
// jump distance per gradient.
type MAMS struct{}

// Validate returns nil.
func (MAMS) Validate() error { return nil }

// Statistics describes the mean integration time.
func (MAMS) Statistics() []tensor.Param { return statistics("trajectory_length") }

const (
	// mcLachlan is the coefficient of a step's first and last velocity updates. Sources: McLachlan (1995); BlackJAX,
	// mclachlan_coefficients.
	mcLachlan = 0.1931833275037836
	// minVelocityDim is the minimum dimension of the velocity, which could not rotate in one dimension. The density is
	// flat along the padding dimensions.
	minVelocityDim = 3
	// maxTicks bounds a trajectory like the default tree depth of NUTS.
	maxTicks = 1024
	// maxEarlyTicks bounds a trajectory early in warmup, when there is no metric yet and steps are small.
	maxEarlyTicks = 64
	// initialTime is the optimal mean time T for a standard normal: it maximises (1 - sin 2T / 2T) / T.
	initialTime = math.Pi / 2
	// Bounds on the mean time. An adapted metric is never off by more than this.
	minTime, maxTime = 0.25, 256.0
)

// MAMSState is the state of MAMS. Only Chain and Length persist between transitions.
type MAMSState struct {
	Chain     Point        // the current point
	Position  tensor.Value // f[D], the trajectory's end
	Direction tensor.Value // f[max(D, 3)], the whitened unit velocity
	Jump      tensor.Value // f[D], the sum of the directions so far
	Kinetic   tensor.Value // f[], change in kinetic energy so far
	Accept    tensor.Value // f[], acceptance probability
	Step      tensor.Value // f[], time between two gradients
	Steps     tensor.Value // i32[], ticks taken
	Left      tensor.Value // i32[], ticks remaining
	Diverging tensor.Value // bool[]
	Length    LengthAdaptation
}

// LengthAdaptation is the adaptation state of the mean integration time. All fields are f[].
type LengthAdaptation struct {
	Time  tensor.Value
	Jumps tensor.Value // running mean of the expected squared jump distance
	Count tensor.Value // trajectories seen
}

// Current returns the chain's current point.
func (s MAMSState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (MAMS) Init(t Target, e bundle.Env, position tensor.Value) MAMSState {
	at := evalPoint(t, e, position)
	zero, none, count := at.Energy, tensor.ZerosLike(position), tensor.In(position, int32(0))
	return MAMSState{
		Chain: at, Position: position, Direction: padded(none), Jump: none, Kinetic: zero, Accept: zero, Step: zero,
		Steps: count, Left: count, Diverging: tensor.In(position, false), Length: LengthAdaptation{zero.Add(initialTime), zero, zero},
	}
}

// padded pads a vector with zeros to minVelocityDim elements.
func padded(v tensor.Value) tensor.Value {
	if lacks := minVelocityDim - v.Dim(0); lacks > 0 {
		return v.Pad(0.0, []int{0}, []int{lacks})
	}
	return v
}

// Refresh recomputes the log density and gradient.
func (MAMS) Refresh(t Target, e bundle.Env, s MAMSState) MAMSState {
	s.Chain = evalPoint(t, e, s.Chain.Position)
	return s
}

// Begin draws a direction and an integration time, and makes the first velocity update.
func (MAMS) Begin(k rng.Key, t Target, e bundle.Env, p Params, s MAMSState) MAMSState {
	u := k.With(rng.PurposeMomentum).Normal(s.Direction.Dim(0))
	steps := uniforms(k.With(rng.PurposeJitter), s.Step)[0].Mul(s.Length.Time).Div(p.StepSize).Ceil()
	steps = tensor.Select(early(e), steps.Min(maxEarlyTicks/2), steps)
	return s.startTrajectory(u, steps.Clamp(1.0, maxTicks/2).Convert(tensor.I32).Mul(2), p)
}

// startTrajectory starts a trajectory of the given number of ticks in direction u, which need not be normalised, and
// makes the first velocity update.
func (s MAMSState) startTrajectory(u, ticks tensor.Value, p Params) MAMSState {
	s.Left, s.Steps = ticks, tensor.ZerosLike(s.Steps)
	s.Position, s.Jump, s.Step = s.Chain.Position, tensor.ZerosLike(s.Jump), p.StepSize
	s.Direction, s.Kinetic = updateVelocity(u.Mul(u.Square().Sum().Rsqrt()), p.Metric.whiten(s.Chain.Gradient), s.Step.Mul(2*mcLachlan))
	return s
}

// early returns Env.Early, or false if that is not set.
func early(e bundle.Env) tensor.Value {
	if e.Early.IsValid() {
		return e.Early
	}
	return tensor.In(e.Warming, false)
}

// updateVelocity rotates the unit velocity u toward a whitened gradient for a time, and returns the change in kinetic
// energy. It avoids exp(δ), which would overflow. Sources: Steeg & Galstyan (2021); BlackJAX,
// esh_dynamics_momentum_update_one_step.
func updateVelocity(u, gradient, time tensor.Value) (direction, kinetic tensor.Value) {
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

// Tick continues the trajectory, and makes the Metropolis test at its end.
func (MAMS) Tick(k rng.Key, t Target, e bundle.Env, p Params, s MAMSState) (MAMSState, tensor.Value) {
	s, leaf, done := s.integrate(t, e, p)
	return tensor.Cond(done, func() MAMSState { return s.accept(k, e, leaf) }, func() MAMSState { return s }), done
}

// integrate makes one position update and one velocity update. The velocity updates of adjacent steps are fused.
func (s MAMSState) integrate(t Target, e bundle.Env, p Params) (_ MAMSState, leaf Point, done tensor.Value) {
	dim, speed := t.Dim(), math.Sqrt(float64(s.Direction.Dim(0)))
	u := s.Direction.Slice(0, 0, dim)
	leaf = evalPoint(t, e, s.Position.Add(p.Metric.velocity(u).Mul(s.Step.Mul(speed))))
	s.Position, s.Jump, s.Steps, s.Left = leaf.Position, s.Jump.Add(u), s.Steps.Add(1), s.Left.Sub(1)
	share := tensor.Select(s.Left.Rem(2).Eq(1), 2-4*mcLachlan, tensor.Select(s.Left.Gt(0), 4*mcLachlan, tensor.In(s.Step, 2*mcLachlan)))
	direction, kinetic := updateVelocity(s.Direction, p.Metric.whiten(leaf.Gradient), s.Step.Mul(share))
	s.Direction, s.Kinetic = direction, s.Kinetic.Add(kinetic)
	return s, leaf, s.Left.Le(0).Or(s.energyError(leaf).IsFinite().Not())
}

func (s MAMSState) energyError(leaf Point) tensor.Value {
	return s.Kinetic.Sub(leaf.LogDensity.Sub(s.Chain.LogDensity))
}

// accept makes the Metropolis test at the end of a trajectory.
func (s MAMSState) accept(k rng.Key, e bundle.Env, leaf Point) MAMSState {
	energyError := s.energyError(leaf)
	s.Accept, s.Diverging = acceptProb(energyError.Neg()), energyError.Le(MaxEnergyError).Not()
	s.Chain = either(uniforms(k.With(rng.PurposeTrajectory), s.Accept)[0].Lt(s.Accept), leaf, s.Chain)
	s.Length = tensor.Cond(e.Warming.And(early(e).Not()).And(s.Accept.Gt(0.0)), s.adaptLength, func() LengthAdaptation { return s.Length })
	return s
}

// adaptLength takes a gradient ascent step on jump²/time with respect to log time. The derivative is
// (2·time·jump·velocity - jump²) / time. The criterion is from Pasarica & Gelman (2010), "Adaptively scaling the
// Metropolis algorithm using expected squared jumped distance".
func (s MAMSState) adaptLength() LengthAdaptation {
	l, weight := s.Length, s.Accept.Mul(s.Step.Square())
	jump := s.Jump.Square().Sum().Mul(weight)
	slope := s.Jump.Mul(s.Direction.Slice(0, 0, s.Jump.Dim(0))).Sum().Mul(s.Steps.Convert(jump.DType())).Mul(weight).Mul(2.0).Sub(jump)
	l.Count = l.Count.Add(1.0)
	l.Jumps = l.Jumps.Add(jump.Sub(l.Jumps).Mul(recencyWeight(l.Count).Max(minJumpWeight)))
	by := tensor.Select(l.Jumps.Gt(0.0), slope.Div(l.Jumps).Clamp(-maxUpdate, maxUpdate), 0.0)
	l.Time = l.Time.Mul(by.Mul(gain(l.Count)).Mul(lengthGain).Exp())
	winds := l.Jumps.Lt(l.Time.Square().Mul(winding * float64(s.Jump.Dim(0)) / float64(s.Direction.Dim(0))))
	l.Time = tensor.Select(winds, l.Time.Mul(unwinding), l.Time).Clamp(minTime, maxTime)
	l.Count = tensor.Select(winds, l.Count.Min(1/minJumpWeight), l.Count)
	return l
}

const (
	// lengthGain scales the updates of the mean time, which is accurate to about 10% after 300 trajectories.
	lengthGain = 0.2
	// minJumpWeight is the minimum weight of a trajectory in the running mean of the squared jumps.
	minJumpWeight = 0.1
	// At the optimum for a standard normal, that mean is 0.8 times the squared time. If the ratio falls below winding,
	// trajectories are looping: the time is multiplied by unwinding and adaptation restarts. A time tuned under an
	// earlier metric can be 100 times too long, and the gain has decayed since.
	winding, unwinding = 0.05, 0.8
)

// End finishes the transition. The dynamics have no energy from which BFMI could be computed.
func (MAMS) End(s MAMSState) (MAMSState, Info) {
	return s, Info{
		LogDensity: s.Chain.LogDensity, AcceptanceRate: s.Accept, StepSize: s.Step, Diverging: s.Diverging, Steps: s.Steps,
		Own: []tensor.Value{s.Length.Time},
	}
}
