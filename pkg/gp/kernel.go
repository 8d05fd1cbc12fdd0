package gp

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Kernel is a covariance function. An input is a number, or a row of a matrix with one column per dimension. Stationary
// kernels have unit variance until Scale is applied. Kernels can be added and multiplied.
type Kernel struct {
	name    string
	between func(x, y tensor.Value) tensor.Value // rows [n, d] and [m, d] → [n, m]
	within  func(x tensor.Value) tensor.Value    // rows → [n, n]; nil means between(x, x)
	density func(w tensor.Value) tensor.Value    // frequencies [m, d] → spectral density [m]; nil if none exists or is implemented
}

// SquaredExponential returns the kernel exp(−r²/2), where r is the distance in units of the length scale. Its sample
// paths are infinitely differentiable. length is a scalar or has one element per dimension.
func SquaredExponential(length any) Kernel {
	return stationary("SquaredExponential", length, func(r2 tensor.Value) tensor.Value { return r2.Mul(-0.5).Exp() },
		func(d int, w2 tensor.Value) tensor.Value {
			return w2.Mul(-0.5).Exp().Mul(halfPower(2*math.Pi, d))
		})
}

// Matern12 returns the Matérn kernel with smoothness 1/2, exp(−r). Its sample paths are continuous but rough, as in an
// Ornstein–Uhlenbeck process.
func Matern12(length any) Kernel {
	return matern("Matern12", 0.5, length, func(r tensor.Value) tensor.Value { return r.Neg().Exp() })
}

// Matern32 returns the Matérn kernel with smoothness 3/2, (1 + √3·r)·exp(−√3·r). Its sample paths are once
// differentiable.
func Matern32(length any) Kernel {
	return matern("Matern32", 1.5, length, func(r tensor.Value) tensor.Value {
		s := r.Mul(math.Sqrt(3))
		return s.Add(1).Mul(s.Neg().Exp())
	})
}

// Matern52 returns the Matérn kernel with smoothness 5/2, (1 + √5·r + 5r²/3)·exp(−√5·r). Its sample paths are twice
// differentiable.
func Matern52(length any) Kernel {
	return matern("Matern52", 2.5, length, func(r tensor.Value) tensor.Value {
		s := r.Mul(math.Sqrt(5))
		return s.Square().Div(3).Add(s).Add(1).Mul(s.Neg().Exp())
	})
}

// RationalQuadratic returns the kernel (1 + r²/2α)^−α, a mixture over length scales. A smaller alpha gives a wider
// range of scales.
func RationalQuadratic(length, alpha any) Kernel {
	a := tensor.Lift(alpha)
	return stationary("RationalQuadratic", length, func(r2 tensor.Value) tensor.Value {
		return r2.Div(a.Mul(2)).Log1p().Mul(a).Neg().Exp()
	}, func(d int, w2 tensor.Value) tensor.Value { return manyLengths(a, d, w2) })
}

// Periodic returns the kernel exp(−2·sin²(π·(x − y)/period)/length²), multiplied over the input dimensions. length and
// period are scalars or have one element per dimension.
func Periodic(length, period any) Kernel {
	l, p := tensor.Lift(length), tensor.Lift(period)
	return Kernel{name: "Periodic", between: func(x, y tensor.Value) tensor.Value {
		return differences(x, y, p, func(i int, turns tensor.Value) tensor.Value {
			return turns.Mul(math.Pi).Sin().Div(each(l, i, x.Dim(1))).Square()
		}).Mul(-2).Exp()
	}}
}

// Linear returns the kernel (x − centre)·(y − centre), whose sample paths are linear and 0 at centre. centre is a
// scalar or has one element per dimension.
func Linear(centre any) Kernel {
	c := tensor.Lift(centre)
	return Kernel{name: "Linear", between: func(x, y tensor.Value) tensor.Value { return x.Sub(c).MatMul(y.Sub(c).Transpose()) }}
}

// Constant returns the kernel 1, whose sample paths are constant.
func Constant() Kernel {
	return Kernel{name: "Constant", between: func(x, y tensor.Value) tensor.Value {
		return x.Slice(1, 0, 1).Mul(0).Add(y.Slice(1, 0, 1).Mul(0).Transpose()).Add(1)
	}}
}

// White returns the white noise kernel: 1 between a row and itself, and 0 between different rows.
func White() Kernel {
	return Kernel{
		name:    "White",
		between: func(x, y tensor.Value) tensor.Value { return Constant().between(x, y).Mul(0) },
		within:  func(x tensor.Value) tensor.Value { return tensor.Full(1.0, x.Dim(0)).Diag() },
	}
}

// Scale multiplies the kernel by deviation². For a kernel of unit variance, deviation is the marginal standard
// deviation.
func (k Kernel) Scale(deviation any) Kernel {
	variance := tensor.Lift(deviation).Square()
	return k.mapped(func(v tensor.Value) tensor.Value { return v.Mul(variance) })
}

// Add returns the kernel of the sum of two independent functions.
func (k Kernel) Add(other Kernel) Kernel {
	return k.combined(other, k.name+" + "+other.name, tensor.Value.Add, true)
}

// Mul returns the product of two kernels, under which two values are correlated only if they are under both.
func (k Kernel) Mul(other Kernel) Kernel {
	return k.combined(other, k.name+" × "+other.name, tensor.Value.Mul, false)
}

// On restricts the kernel to the given columns of the inputs (its active dimensions).
func (k Kernel) On(columns ...int) Kernel {
	pick := func(x tensor.Value) tensor.Value {
		parts := make([]any, len(columns))
		for i, c := range columns {
			if c < 0 || c >= x.Dim(1) {
				tensor.Fail("gp.Kernel.On", "column %d of places with %d", c, x.Dim(1))
			}
			parts[i] = x.Slice(1, c, c+1)
		}
		return tensor.Concat(1, parts...)
	}
	out := Kernel{name: k.name, between: func(x, y tensor.Value) tensor.Value { return k.between(pick(x), pick(y)) }}
	if k.within != nil {
		out.within = func(x tensor.Value) tensor.Value { return k.within(pick(x)) }
	}
	return out
}

// Matrix returns the covariance matrix at the inputs x, [n] or [n, d].
func (k Kernel) Matrix(x any) tensor.Value { return k.matrix(places(x)) }

// Between returns the cross-covariance matrix, with a row for each input in x and a column for each in y.
func (k Kernel) Between(x, y any) tensor.Value { return k.between(places(x), places(y)) }

func (k Kernel) matrix(x tensor.Value) tensor.Value {
	if k.within != nil {
		return k.within(x)
	}
	return k.between(x, x)
}

// mapped returns the kernel whose covariances, and spectral densities, are a linear function of k's.
func (k Kernel) mapped(f func(tensor.Value) tensor.Value) Kernel {
	out := Kernel{name: k.name, between: func(x, y tensor.Value) tensor.Value { return f(k.between(x, y)) }}
	if k.within != nil {
		out.within = func(x tensor.Value) tensor.Value { return f(k.within(x)) }
	}
	if k.density != nil {
		out.density = func(w tensor.Value) tensor.Value { return f(k.density(w)) }
	}
	return out
}

func (k Kernel) combined(other Kernel, name string, op func(a tensor.Value, b any) tensor.Value, densities bool) Kernel {
	out := Kernel{
		name:    name,
		between: func(x, y tensor.Value) tensor.Value { return op(k.between(x, y), other.between(x, y)) },
		within:  func(x tensor.Value) tensor.Value { return op(k.matrix(x), other.matrix(x)) },
	}
	if densities && k.density != nil && other.density != nil {
		out.density = func(w tensor.Value) tensor.Value { return op(k.density(w), other.density(w)) }
	}
	return out
}
