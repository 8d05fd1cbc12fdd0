package solve

import (
	"github.com/drey-sampler/drey/internal/compiler/solver"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Root returns a vector x with f(x) = 0, by Newton's method from start, and by the Levenberg–Marquardt method if that
// stalls. Each may take the given number of steps. The result is NaN unless |f| ends within tolerance or within rounding
// error. Derivatives follow from the implicit function theorem; the iterations are not differentiated.
func Root(f func(x tensor.Value) tensor.Value, start tensor.Value, tolerance float64, steps int) tensor.Value {
	return solver.Root(f, start, tensor.Lift(tolerance), steps)
}

// Jacobian returns the Jacobian of the vector function f at the vector x, with one row per element of f.
func Jacobian(f func(x tensor.Value) tensor.Value, x tensor.Value) tensor.Value {
	return solver.Jacobian(f, x)
}
