package kernels

import "github.com/drey-sampler/drey/pkg/tensor"

// A kernel that adapts more than one step size and one metric keeps the extra parameters in its own state, and changes
// them only while Env.Warming holds.

// gain returns the step length of the count-th stochastic approximation update. Source: Robbins & Monro (1951).
func gain(count tensor.Value) tensor.Value { return count.Rsqrt() }

// recencyWeight returns the weight of the count-th value in a running mean that forgets the initial transient: value i
// has a weight proportional to i⁴.
func recencyWeight(count tensor.Value) tensor.Value { return count.Add(4.0).Reciprocal().Mul(5.0) }

// maxUpdate clips one transition's update of a logarithm, in units of the gain. Far from the posterior, gradients can
// be arbitrarily large.
const maxUpdate = 3.0

// Tuning is a step size and a diagonal metric that a component of a kernel adapts for itself. The scales are tuned to
// give the whitened gradient a mean square of one, so modes of the same shape get the same metric, however far apart
// they are.
type Tuning struct {
	Step  tensor.Value // f[]
	Scale tensor.Value // f[D]
}

// Bounds on the values of a Tuning, chosen so that their squares fit in f32.
const minScale, maxScale = 1e-15, 1e15

// initialTuning returns the initial tuning. position supplies the shape.
func initialTuning(position tensor.Value) Tuning {
	ones := tensor.ZerosLike(position).Add(1.0)
	return Tuning{ones.At(0).Mul(0.5), ones}
}

func (u Tuning) params() Params { return Params{StepSize: u.Step, Metric: Metric{Factor: u.Scale}} }

// update returns the tuning after the count-th transition, given its acceptance rate minus the target, and the gradient
// at its end.
func (u Tuning) update(count, above, gradient tensor.Value) Tuning {
	g := gain(count)
	pull := gradient.Mul(u.Scale).Square().Neg().Add(1.0).Max(-maxUpdate)
	pull = tensor.Select(pull.IsNaN(), 0.0, pull)
	return Tuning{
		u.Step.Mul(above.Mul(g).Exp()).Clamp(minScale, maxScale),
		u.Scale.Mul(pull.Mul(g.Mul(0.5)).Exp()).Clamp(minScale, maxScale),
	}
}
