package dist

import (
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

// stirlingFrom is the argument at which differences of log Γ switch from lgamma to Stirling's series.
const stirlingFrom = special.StirlingFrom

// lgammaRise returns the log rising factorial log Γ(a+b) - log Γ(a) for a > 0 and b ≥ 0. It avoids the cancellation of
// that formula when a is much larger than b (Didonato & Morris 1992, "Algorithm 708", section 3, computes log B
// similarly).
func lgammaRise(a, b tensor.Value) tensor.Value {
	if allStatic(a, func(v float64) bool { return v < stirlingFrom }) {
		return a.Add(b).Lgamma().Sub(a.Lgamma())
	}
	large := a.Ge(stirlingFrom)
	big := tensor.Select(large, a, stirlingFrom)
	sum := big.Add(b)
	rise := big.Sub(0.5).Mul(b.Div(big).Log1p()).Add(b.Mul(sum.Log().Sub(1.0))).Add(special.StirlingError(sum).Sub(special.StirlingError(big)))
	if allStatic(a, func(v float64) bool { return v >= stirlingFrom }) {
		return rise
	}
	small := tensor.Select(large, 1.0, a)
	return tensor.Select(large, rise, small.Add(b).Lgamma().Sub(small.Lgamma()))
}

// lbeta returns log B(a, b) = log Γ(a) + log Γ(b) - log Γ(a+b).
func lbeta(a, b tensor.Value) tensor.Value {
	less := a.Lt(b) // not a.Min(b), which has no second derivative where both are equal
	lo, hi := tensor.Select(less, a, b), tensor.Select(less, b, a)
	// If both are large, log Γ(lo) also cancels against the rising factorial of hi. Stirling's form reduces them to
	// lo·log(lo/(lo+hi)).
	if allStatic(lo, func(v float64) bool { return v < stirlingFrom }) || allStatic(a, func(v float64) bool { return v < stirlingFrom }) || allStatic(b, func(v float64) bool { return v < stirlingFrom }) {
		return lo.Lgamma().Sub(lgammaRise(hi, lo))
	}
	large := lo.Ge(stirlingFrom)
	x, y := tensor.Select(large, lo, stirlingFrom), tensor.Select(large, hi, stirlingFrom)
	sum := x.Add(y)
	both := special.StirlingError(x).Add(special.StirlingError(y)).Sub(special.StirlingError(sum)).Add(halfLog2Pi).Sub(y.Log().Mul(0.5))
	both = both.Add(x.Sub(0.5).Mul(x.Div(sum).Log())).Sub(y.Mul(x.Div(y).Log1p()))
	return tensor.Select(large, both, lo.Lgamma().Sub(lgammaRise(hi, lo)))
}

// logChoose returns log C(n, k) = -log(n+1) - log B(n-k+1, k+1) for 0 ≤ k ≤ n.
func logChoose(n, k tensor.Value) tensor.Value {
	return lbeta(n.Sub(k).Add(1.0), k.Add(1.0)).Add(n.Add(1.0).Log()).Neg()
}

// lgammaSum returns Σ_{j=0}^{p-1} log Γ(a - j/2), the product in the multivariate gamma function.
func lgammaSum(a tensor.Value, p int) tensor.Value {
	sum := tensor.Lift(0.0)
	for j := range p {
		sum = a.Sub(float64(j) / 2).Lgamma().Add(sum)
	}
	return sum
}
