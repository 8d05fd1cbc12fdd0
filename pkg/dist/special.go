package dist

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

const (
	halfLog2Pi = 0.91893853320467274178 // log(2π)/2
	logPi      = 1.1447298858494001741
	log2       = 0.69314718055994530942
	eulerGamma = 0.57721566490153286061 // Euler's constant
)

var minusInf = math.Inf(-1)

// standardize returns (x - loc)/scale. It multiplies by 1/scale where that saves divisions: when many elements share a
// scale, or when the scale is a constant whose reciprocal is folded.
func standardize(x, loc, scale tensor.Value) tensor.Value {
	d := x.Sub(loc)
	if _, known := tensor.Static(scale); known || scale.Size() < d.Size() {
		return d.Mul(scale.Reciprocal())
	}
	return d.Div(scale)
}

// xlogy returns x·log y, 0 where both are 0.
func xlogy(x, y tensor.Value) tensor.Value {
	return timesLog(x, y.Eq(0.0), func(safe func(tensor.Value) tensor.Value) tensor.Value { return safe(y).Log() })
}

// xlog1my returns x·log(1 - y), 0 where x = 0 and y = 1.
func xlog1my(x, y tensor.Value) tensor.Value {
	return timesLog(x, y.Eq(1.0), func(safe func(tensor.Value) tensor.Value) tensor.Value { return safe(y).Neg().Log1p() })
}

// timesLog returns x·log(…), with 0·log 0 = 0; edge is true where the logarithm is -Inf. The logarithm depends only on
// y, so it is computed once if y is data, and once for all x if y is a scalar.
func timesLog(x, edge tensor.Value, log func(safe func(tensor.Value) tensor.Value) tensor.Value) tensor.Value {
	if allStatic(x, func(v float64) bool { return v != 0 }) {
		return x.Mul(log(func(y tensor.Value) tensor.Value { return y }))
	}
	return tensor.Select(edge, timesLogZero(x), x.Mul(log(func(y tensor.Value) tensor.Value { return tensor.Select(edge, 0.5, y) })))
}

// timesLogZero returns x·log 0, 0 where x is 0.
func timesLogZero(x tensor.Value) tensor.Value {
	return tensor.Select(x.Gt(0.0), minusInf, tensor.Select(x.Lt(0.0), math.Inf(1), 0.0))
}

// log1mexp returns log(1 - exp(-a)) for a > 0.
func log1mexp(a tensor.Value) tensor.Value { return special.Log1mExp(a) }

// logSubExp returns log(exp a - exp b) for a ≥ b, and -Inf where rounding error makes b larger than a.
func logSubExp(a, b tensor.Value) tensor.Value { return a.Add(log1mexp(a.Sub(b).Max(0.0))) }

// within returns value where in holds, -Inf elsewhere.
func within(in, value tensor.Value) tensor.Value { return tensor.Select(in, value, minusInf) }
