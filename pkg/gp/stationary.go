package gp

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// places returns the inputs x as a matrix with one column per dimension.
func places(x any) tensor.Value {
	v := tensor.Lift(x).Float()
	switch v.Rank() {
	case 1:
		return v.ExpandDims(1)
	case 2:
		return v
	}
	tensor.Fail("gp", "places %s: want a number a row, or a row of them", v)
	return v
}

// stationary returns a kernel that is a function of the squared distance in units of the length scale. density is its
// spectral density at length scale 1, as a function of the dimension and the squared frequency; nil for none.
func stationary(name string, length any, of func(r2 tensor.Value) tensor.Value, density func(d int, w2 tensor.Value) tensor.Value) Kernel {
	l := tensor.Lift(length)
	k := Kernel{name: name, between: func(x, y tensor.Value) tensor.Value { return of(squares(x, y, l)) }}
	if density != nil {
		k.density = func(w tensor.Value) tensor.Value {
			d := w.Dim(1)
			return density(d, w.Mul(lengths(l, d)).Square().Sum(1)).Mul(lengths(l, d).Prod(0))
		}
	}
	return k
}

// matern returns the Matérn kernel of smoothness nu; its spectral density is that of Rasmussen & Williams (2006), equation 4.15.
func matern(name string, nu float64, length any, of func(r tensor.Value) tensor.Value) Kernel {
	return stationary(name, length, func(r2 tensor.Value) tensor.Value { return of(root(r2)) }, func(d int, w2 tensor.Value) tensor.Value {
		twice := int(2 * nu)
		factor := halfPower(4*math.Pi, d) * halfGamma(twice+d) / halfGamma(twice) * halfPower(2*nu, twice)
		return w2.Add(2 * nu).Log().Mul(-float64(twice+d) / 2).Exp().Mul(factor)
	})
}

// manyLengths returns the spectral density of the rational quadratic kernel, a mixture of squared exponentials with
// precision τ ~ Gamma(α, rate α): ∫ Gamma(τ) (2π/τ)^(d/2) exp(−w²/2τ) dτ. The closed form is a Bessel function of order
// α − d/2, whose derivative with respect to the order is not available, so this uses the trapezoidal rule. The
// substitution τ = exp(u + sinh(v)/√(1 + c)), where u is the integrand's mode and c its curvature, gives 7 digits.
func manyLengths(alpha tensor.Value, d int, w2 tensor.Value) tensor.Value {
	const points, step = 65, 0.15
	v := make([]float64, points)
	for i := range v {
		v[i] = float64(i-points/2) * step
	}
	up, down := tensor.Lift(v).Exp(), tensor.Lift(v).Neg().Exp()
	sinh, weights := up.Sub(down).Div(2), up.Add(down).Mul(step/2)

	order := alpha.Sub(float64(d) / 2)
	b := w2.Div(2)
	c := order.Square().Add(b.Mul(alpha).Mul(4)).Sqrt()
	large := c.Add(order.Abs()).Div(2)
	u := tensor.Select(order.Ge(0), large, b.Mul(alpha).Div(large)).Div(alpha).Log().StopGradient() // the integral is the same for any u
	width := c.Add(1).Rsqrt().StopGradient().ExpandDims(1)
	logTau := width.Mul(sinh).Add(u.ExpandDims(1))
	tau := logTau.Exp()
	factor := alpha.Log().Mul(alpha).Sub(alpha.Lgamma())
	terms := logTau.Mul(order).Sub(tau.Mul(alpha)).Sub(b.ExpandDims(1).Div(tau)).Add(factor).Exp()
	return terms.Mul(width).Mul(weights).Sum(1).Mul(halfPower(2*math.Pi, d))
}

// halfPower returns x^(n/2) by repeated multiplication, because math.Pow differs between machines.
func halfPower(x float64, n int) float64 {
	out, r := 1.0, math.Sqrt(x)
	for range n {
		out *= r
	}
	return out
}

// halfGamma returns Γ(n/2) for n > 0, with the same bits on every machine.
func halfGamma(n int) float64 {
	out := 1.0
	if n%2 == 1 {
		out = math.Sqrt(math.Pi)
	}
	for k := 2 - n%2; k < n; k += 2 {
		out *= float64(k) / 2
	}
	return out
}

// lengths broadcasts a length scale to d dimensions.
func lengths(length tensor.Value, d int) tensor.Value {
	if length.Rank() > 1 || length.Rank() == 1 && length.Dim(0) != d {
		tensor.Fail("gp", "length %s for places of %d dimensions: want a number, or one for each dimension", length, d)
	}
	return length.BroadcastTo(d)
}

// each returns the length scale of dimension i of d.
func each(length tensor.Value, i, d int) tensor.Value {
	if length.Rank() == 0 {
		return length
	}
	return lengths(length, d).At(i)
}

// squares returns the squared distances of the rows of x, in units of length, from those of y.
func squares(x, y, length tensor.Value) tensor.Value {
	return differences(x, y, length, func(_ int, r tensor.Value) tensor.Value { return r.Square() })
}

// differences sums, over the dimensions, a function of the scaled pairwise differences between the rows of x and y. It
// builds one matrix per dimension, because a single array of all of them would be read from memory.
func differences(x, y, length tensor.Value, of func(i int, r tensor.Value) tensor.Value) (sum tensor.Value) {
	d := x.Dim(1)
	if y.Dim(1) != d || d == 0 {
		tensor.Fail("gp", "places of %d and of %d dimensions", d, y.Dim(1))
	}
	for i := range d {
		r := of(i, x.Slice(1, i, i+1).Sub(y.Slice(1, i, i+1).Transpose()).Div(each(length, i, d)))
		if i > 0 {
			r = sum.Add(r)
		}
		sum = r
	}
	return sum
}

// root is a square root whose derivative at 0 is 0: an input's distance from itself is 0 for any length scale.
func root(r2 tensor.Value) tensor.Value { return tensor.Select(r2.Gt(0), r2.Sqrt(), 0) }
