package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// acceptProb returns the Metropolis acceptance probability min(1, exp(logRatio)). It is 0 if the ratio is not finite,
// so a chain never moves to a point with an infinite or NaN density.
func acceptProb(logRatio tensor.Value) tensor.Value {
	return tensor.Select(logRatio.IsFinite(), logRatio.Min(0.0).Exp(), 0.0)
}

// uniforms returns two uniform numbers in (0, 1) of x's float type, from the key's first block.
func uniforms(k rng.Key, x tensor.Value) [2]tensor.Value {
	words := k.Block(tensor.In(x, int32(0)))
	return [2]tensor.Value{uniform(x, words[0], words[1]), uniform(x, words[2], words[3])}
}

// uniformInt maps a uniform number to an integer in [0, n), i32[].
func uniformInt(u tensor.Value, n int) tensor.Value {
	return u.Mul(n).Floor().Min(n - 1).Convert(tensor.I32)
}

// either returns a if cond, bool[], is true, and b otherwise.
func either[T any](cond tensor.Value, a, b T) T {
	return tensor.Cond(cond, func() T { return a }, func() T { return b })
}

// tickResult is the state after a tick, and whether the transition is done.
type tickResult[S any] struct {
	State S
	Done  tensor.Value // bool[]
}

// noGradient reports a zero gradient, so that the program does not compute the real one.
type noGradient struct{ Target }

func (f noGradient) At(e bundle.Env, position tensor.Value) (logDensity, gradient tensor.Value) {
	logDensity, _ = f.Target.At(e, position)
	return logDensity, tensor.ZerosLike(position)
}
