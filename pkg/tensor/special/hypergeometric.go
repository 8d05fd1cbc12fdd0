package special

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// hypergeometricTerms is the number of terms summed: enough for |z| up to 0.98 if the radius of convergence is 1.
const hypergeometricTerms = 2000

// Hypergeometric returns the generalised hypergeometric series pFq(a; b; z), DLMF 16.2.1. The arguments broadcast. It
// is NaN if the series has not converged after 2000 terms.
func Hypergeometric(a, b []tensor.Value, z tensor.Value) tensor.Value {
	one := tensor.ZerosLike(z)
	for _, x := range append(a[:len(a):len(a)], b...) {
		one = one.Add(tensor.ZerosLike(x))
	}
	one = one.Add(1.0)
	steps := tensor.In(one, tensor.Iota(tensor.I32, 0, hypergeometricTerms)).Convert(one.DType())
	last, _ := tensor.ScanN([]tensor.Value{one, one}, []tensor.Value{steps}, hypergeometricTerms, false, func(c, k []tensor.Value) (_, _ []tensor.Value) {
		term := c[0].Mul(z).Div(k[0].Add(1.0))
		for _, x := range a {
			term = term.Mul(x.Add(k[0]))
		}
		for _, x := range b { // a series that has terminated may pass its poles
			term = term.Div(tensor.Select(term.Eq(0.0).And(x.Add(k[0]).Eq(0.0)), 1.0, x.Add(k[0])))
		}
		return []tensor.Value{term, c[1].Add(term)}, nil
	})
	return tensor.Select(last[0].Abs().Le(last[1].Abs().Mul(1e-13)), last[1], math.NaN())
}

// Hypergeometric2F1 returns Gauss's hypergeometric function for z < 0.98. For z < -½ it uses Pfaff's transformation,
// DLMF 15.8.1.
func Hypergeometric2F1(a, b, c, z tensor.Value) tensor.Value {
	turned := z.Lt(-0.5)
	series := Hypergeometric([]tensor.Value{a, tensor.Select(turned, c.Sub(b), b)}, []tensor.Value{c}, tensor.Select(turned, z.Div(z.Sub(1.0)), z))
	return series.Mul(tensor.Select(turned, z, 0.0).Neg().Log1p().Mul(a).Neg().Exp())
}
