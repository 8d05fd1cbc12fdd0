package ode

import (
	"math"

	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file measures a step's error against the tolerances, and says when a solve has failed.

// smallest bounds the relative error of values below AbsTol. With AbsTol alone such values don't decay correctly, so
// their logarithms are noise, and a chain initialised where an epidemic dies out cannot escape. In 24 runs of the
// boarding school influenza SIR model, 8 had a stuck chain without this bound, 2 at 0.01 and none at 0.003.
const smallest = 0.003

const (
	// maxStalled bounds the attempts in a row that leave the time unchanged, as at a pole or where the derivative is NaN.
	// Boost's odeint, which Stan uses, gives up after as many rejections.
	maxStalled = 500
	// tightenedSteps replaces the limits on steps under solver.Tighten. It applies between two output times.
	tightenedSteps = 1_000_000
)

// control holds the settings of an adaptive method as scalars of the program, so that solver.Tighten can change them.
type control struct {
	relative, absolute tensor.Value
	most, perOutput    tensor.Value // i32, limits on attempted steps
	small              tensor.Value // bool: also bound the relative error of values below absolute
	growing, maxNorm   bool         // as in adaptive
}

func (a *adaptive) control(trace tensor.Value) control {
	tightened := solver.Tightened(trace)
	return control{
		relative:  solver.Relative(tightened, a.relative),
		absolute:  solver.Absolute(tightened, a.absolute),
		most:      tensor.Select(tightened, int32(math.MaxInt32), int32(a.most)),
		perOutput: tensor.Select(tightened, int32(tightenedSteps), int32(a.perOutput)),
		small:     tightened.Or(a.small), // no smaller absolute tolerance is small enough for every scale
		growing:   a.growing,
		maxNorm:   a.maxNorm,
	}
}

// allows reports whether the solver may attempt another step.
func (c control) allows(s stepper) tensor.Value {
	return s.Tried.Lt(c.most).And(s.SinceOutput.Lt(c.perOutput)).And(s.Stalled.Lt(maxStalled))
}

// tolerance returns the error that values of magnitude y may have.
func (c control) tolerance(y tensor.Value) tensor.Value { return y.Mul(c.relative).Add(c.absolute) }

// norm returns the size of v relative to the tolerances: the root mean square, or the maximum.
func (c control) norm(v, tolerance tensor.Value) tensor.Value {
	if c.maxNorm {
		return v.Div(tolerance).Abs().Reshape(-1).MaxOver()
	}
	return v.Div(tolerance).Square().Mean().Sqrt()
}

// stepTolerance returns the error that each element may have in a step from s to y.
func (c control) stepTolerance(s stepper, y tensor.Value) tensor.Value {
	magnitude := s.Y.Abs().Max(y.Abs())
	tolerance := c.tolerance(magnitude)
	affordable := s.Tried.Lt(c.most.Div(4)).And(s.SinceOutput.Lt(c.perOutput.Div(4))) // small values get a quarter of the steps
	tracksSmall := c.small
	if c.growing {
		tracksSmall = tracksSmall.Or(y.Abs().Gt(s.Y.Abs()).And(s.Y.Ne(0.0)))
	}
	tracksSmall = tracksSmall.And(affordable.And(s.Rounding.Not()))
	return tensor.Select(tracksSmall, tolerance.Min(magnitude.Mul(smallest).Add(tiny(y.DType()))), tolerance)
}

// tiny returns a floor for relative tolerances that is safely above underflow.
func tiny(float tensor.DType) float64 {
	if float == tensor.F32 {
		return 1e-30
	}
	return 1e-200
}
