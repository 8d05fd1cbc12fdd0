package special

import "github.com/drey-sampler/drey/pkg/tensor"

// Gauss-Legendre nodes and weights on [0, 1], computed to 50 digits.
//
// In the variables log t and logit t, the incomplete gamma and beta functions are integrals of exp(h), with h concave,
// over a half line that starts at the function's argument. If h decreases from the start, a 24-point rule truncated
// where exp(h) is 1e-16 is accurate to about 1e-15 (checked with mpmath over the documented ranges). A fixed number of
// terms is differentiable, and costs the same for parameters of a billion as for small ones.

// The nodes and weights for [0, 1], computed with 50 digits.
var (
	legendreNodes = []float64{
		0.00240639000148932, 0.012635722014345251, 0.030862723998633622, 0.056792236497799485, 0.08999900701304854, 0.12993790421072282,
		0.17595317403151223, 0.22728926430558022, 0.2831032461869774, 0.3424786601519183, 0.40444056626319186, 0.4679715535686972,
		0.5320284464313028, 0.5955594337368082, 0.6575213398480817, 0.7168967538130225, 0.7727107356944197, 0.8240468259684878,
		0.8700620957892772, 0.9100009929869515, 0.9432077635022005, 0.9691372760013663, 0.9873642779856547, 0.9975936099985107,
	}
	legendreWeights = []float64{
		0.0061706148999936, 0.014265694314466832, 0.022138719408709904, 0.02964929245771839, 0.03667324070554015, 0.04309508076597664,
		0.04880932605205694, 0.05372213505798282, 0.0577528340268628, 0.060835236463901696, 0.06291872817341415, 0.06396909767337608,
		0.06396909767337608, 0.06291872817341415, 0.060835236463901696, 0.0577528340268628, 0.05372213505798282, 0.04880932605205694,
		0.04309508076597664, 0.03667324070554015, 0.02964929245771839, 0.022138719408709904, 0.014265694314466832, 0.0061706148999936,
	}
)

// fallen is the value of -h at which an integral is truncated.
const fallen = 36.5

// Integral returns ∫ exp(h(s)) ds from 0 to length, by 24-point Gauss-Legendre quadrature. length is treated as a
// constant in derivatives.
func Integral(length tensor.Value, h func(s tensor.Value) tensor.Value) tensor.Value {
	shape := make([]int, length.Rank()+1)
	for i := range shape {
		shape[i] = 1
	}
	shape[0] = len(legendreNodes)
	s := length.StopGradient().Mul(tensor.Lift(legendreNodes).Reshape(shape...))
	return h(s).Exp().Mul(tensor.Lift(legendreWeights).Reshape(shape...)).Sum(0).Mul(length.StopGradient())
}

// shift is the number of series terms taken before the integral. It raises the shape parameter by the same amount,
// which confines the integral to a few units of s.
const shift = 10

// anyBelow reports whether v may have elements below bound, as far as is known while tracing.
func anyBelow(v tensor.Value, bound float64) bool {
	elements, known := tensor.Static(v)
	for _, e := range elements {
		known = known && e >= bound
	}
	return !known
}

// edges returns the log CDF and log CCDF outside the support: for x ≤ 0 and above the upper bound.
func edges(x tensor.Value) (logp, logq tensor.Value) {
	above := x.Sign().Max(0.0)
	return above.Log(), above.Neg().Log1p()
}
