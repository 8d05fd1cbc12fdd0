package special

import "github.com/drey-sampler/drey/pkg/tensor"

// zetaTerms is the number of terms summed directly; an integral approximates the rest.
const zetaTerms = 12

// zetaRest holds the coefficients B_2j/(2j)! of the Euler-Maclaurin remainder, DLMF 25.11.5 with 24.2.
var zetaRest = []float64{
	1.0 / 12, -1.0 / 720, 1.0 / 30240, -1.0 / 1209600, 1.0 / 47900160, -691.0 / 1307674368000, 1.0 / 74724249600,
	-3617.0 / 10670622842880000, 43867.0 / 5109094217170944000,
}

// LogZeta returns the logarithm of the Hurwitz zeta function Σ (a+k)^-s over k = 0, 1, … for s > 1 and a ≥ 1, accurate
// to about 1e-15.
func LogZeta(s, a tensor.Value) tensor.Value {
	power := func(k float64) tensor.Value { // ((a+k)/a)^-s
		return tensor.Lift(k).Div(a).Log1p().Mul(s).Neg().Exp()
	}
	sum := tensor.Lift(1.0)
	for k := 1; k < zetaTerms; k++ {
		sum = sum.Add(power(float64(k)))
	}
	end, last := a.Add(float64(zetaTerms)), power(zetaTerms)
	rest := end.Div(s.Sub(1.0)).Add(0.5)
	factor := s.Div(end)
	for j, c := range zetaRest {
		rest = rest.Add(factor.Mul(c))
		factor = factor.Mul(s.Add(float64(2*j + 1)).Div(end)).Mul(s.Add(float64(2*j + 2)).Div(end))
	}
	return sum.Add(last.Mul(rest)).Log().Sub(s.Mul(a.Log()))
}
