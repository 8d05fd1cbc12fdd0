package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Phase is a point in phase space: the position, the whitened momentum and the whitened gradient of the log density,
// f[D] each.
type Phase struct {
	Position, Momentum, Gradient tensor.Value
}

// leapfrog makes one velocity Verlet step (half kick, drift, half kick) of signed size eps, and returns the result as a
// Phase and as a Point. A non-finite energy is reported as +Inf. That includes a non-finite gradient, which propagates
// to the momentum. Source: Neal (2011), "MCMC using Hamiltonian dynamics", equations 2.28–2.30.
func leapfrog(t Target, e bundle.Env, m Metric, eps tensor.Value, z Phase) (Phase, Point) {
	half := eps.Mul(0.5)
	mid := z.Momentum.Add(z.Gradient.Mul(half))
	return finishLeapfrog(t, e, m, half, z.Position.Add(m.velocity(mid).Mul(eps)), mid)
}

// leapfrogs makes steps ≥ 1, i32[], leapfrog steps. It fuses adjacent half kicks and computes the log density only at
// the end. The position update does not depend on the momentum update, because on a small target the run time is set by
// the chain of dependent operations.
func leapfrogs(t Target, e bundle.Env, m Metric, eps, steps tensor.Value, z Phase) (Phase, Point) {
	type flying struct{ Position, Stride, Momentum tensor.Value }
	half, square := eps.Mul(0.5), eps.Square()
	mid := z.Momentum.Add(z.Gradient.Mul(half))
	stride := m.velocity(mid).Mul(eps)
	end := foriLoop(tensor.In(steps, int32(1)), steps, flying{z.Position.Add(stride), stride, mid}, func(_ tensor.Value, x flying) flying {
		_, gradient := t.At(e, x.Position)
		white := m.whiten(gradient)
		stride := x.Stride.Add(m.velocity(white).Mul(square))
		return flying{x.Position.Add(stride), stride, x.Momentum.Add(white.Mul(eps))}
	})
	return finishLeapfrog(t, e, m, half, end.Position, end.Momentum)
}

// finishLeapfrog evaluates the target at the new position and applies the second half kick.
func finishLeapfrog(t Target, e bundle.Env, m Metric, half, position, mid tensor.Value) (Phase, Point) {
	logDensity, gradient := t.At(e, position)
	white := m.whiten(gradient)
	momentum := mid.Add(white.Mul(half))
	energy := kinetic(momentum).Sub(logDensity)
	energy = tensor.Select(energy.IsFinite(), energy, math.Inf(1))
	return Phase{position, momentum, white}, Point{position, gradient, logDensity, energy}
}

// kinetic returns the kinetic energy ½|u|² of a whitened momentum.
func kinetic(u tensor.Value) tensor.Value { return u.Square().Sum().Mul(0.5) }

// sampleMomentum draws a momentum at a point, and returns the point in phase space and its energy.
func sampleMomentum(k rng.Key, m Metric, at Point) (Phase, tensor.Value) {
	u := k.Normal(at.Position.Dim(0))
	return Phase{at.Position, u, m.whiten(at.Gradient)}, kinetic(u).Sub(at.LogDensity)
}

// evalPoint evaluates the target at a position. The energy is zero, since the point is on no trajectory.
func evalPoint(t Target, e bundle.Env, position tensor.Value) Point {
	logDensity, gradient := t.At(e, position)
	return Point{position, gradient, logDensity, tensor.ZerosLike(logDensity)}
}

// uniform converts two random words to a number in (0, 1) of x's float type.
func uniform(x, hi, lo tensor.Value) tensor.Value {
	if x.DType() == tensor.F32 {
		return rng.Uniform24(hi)
	}
	return rng.Uniform53(hi, lo)
}

// EnergyDecrease returns H - H' over one leapfrog step from at, with a momentum drawn from k, or -Inf if that is not
// finite. The initial step size search uses it.
func EnergyDecrease(k rng.Key, t Target, e bundle.Env, p Params, at Point) tensor.Value {
	z, before := sampleMomentum(k, p.Metric, at)
	_, after := leapfrog(t, e, p.Metric, p.StepSize, z)
	return before.Sub(after.Energy)
}
