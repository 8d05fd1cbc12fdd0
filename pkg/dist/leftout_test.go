package dist

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// rowed is a family with parameters that have a row each, and an ordinary point.
type rowed struct {
	build    func(p []tensor.Value) Distribution
	params   []float64
	x        float64
	discrete bool
}

var rowedFamilies = map[string]rowed{
	"Normal":       {build: func(p []tensor.Value) Distribution { return Normal(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"HalfNormal":   {build: func(p []tensor.Value) Distribution { return HalfNormal(p[0]) }, params: []float64{1.2}, x: 0.7},
	"Cauchy":       {build: func(p []tensor.Value) Distribution { return Cauchy(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"HalfCauchy":   {build: func(p []tensor.Value) Distribution { return HalfCauchy(p[0]) }, params: []float64{1.2}, x: 0.7},
	"StudentT":     {build: func(p []tensor.Value) Distribution { return StudentT(p[0], p[1], p[2]) }, params: []float64{3, 0.3, 1.2}, x: 0.7},
	"LogNormal":    {build: func(p []tensor.Value) Distribution { return LogNormal(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Laplace":      {build: func(p []tensor.Value) Distribution { return Laplace(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Uniform":      {build: func(p []tensor.Value) Distribution { return Uniform(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Exponential":  {build: func(p []tensor.Value) Distribution { return Exponential(p[0]) }, params: []float64{1.2}, x: 0.7},
	"Gamma":        {build: func(p []tensor.Value) Distribution { return Gamma(p[0], p[1]) }, params: []float64{1.3, 1.2}, x: 0.7},
	"InverseGamma": {build: func(p []tensor.Value) Distribution { return InverseGamma(p[0], p[1]) }, params: []float64{1.3, 1.2}, x: 0.7},
	"Chi2":         {build: func(p []tensor.Value) Distribution { return Chi2(p[0]) }, params: []float64{2.3}, x: 0.7},
	"Beta":         {build: func(p []tensor.Value) Distribution { return Beta(p[0], p[1]) }, params: []float64{1.3, 1.2}, x: 0.7},
	"Logistic":     {build: func(p []tensor.Value) Distribution { return Logistic(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Gumbel":       {build: func(p []tensor.Value) Distribution { return Gumbel(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Weibull":      {build: func(p []tensor.Value) Distribution { return Weibull(p[0], p[1]) }, params: []float64{0.9, 1.2}, x: 0.7},

	"Bernoulli":              {build: func(p []tensor.Value) Distribution { return Bernoulli(p[0]) }, params: []float64{0.3}, x: 1, discrete: true},
	"BernoulliLogits":        {build: func(p []tensor.Value) Distribution { return BernoulliLogits(p[0]) }, params: []float64{0.3}, x: 1, discrete: true},
	"Binomial":               {build: func(p []tensor.Value) Distribution { return Binomial(5, p[0]) }, params: []float64{0.3}, x: 2, discrete: true},
	"BinomialLogits":         {build: func(p []tensor.Value) Distribution { return BinomialLogits(5, p[0]) }, params: []float64{0.3}, x: 2, discrete: true},
	"Poisson":                {build: func(p []tensor.Value) Distribution { return Poisson(p[0]) }, params: []float64{1.3}, x: 2, discrete: true},
	"NegativeBinomial":       {build: func(p []tensor.Value) Distribution { return NegativeBinomial(p[0], p[1]) }, params: []float64{1.3, 0.4}, x: 2, discrete: true},
	"NegativeBinomialLogits": {build: func(p []tensor.Value) Distribution { return NegativeBinomialLogits(p[0], p[1]) }, params: []float64{1.3, 0.4}, x: 2, discrete: true},
	"NegativeBinomial2":      {build: func(p []tensor.Value) Distribution { return NegativeBinomial2(p[0], p[1]) }, params: []float64{1.3, 0.4}, x: 2, discrete: true},

	"AsymmetricLaplace":         {build: func(p []tensor.Value) Distribution { return AsymmetricLaplace(p[0], p[1], p[2]) }, params: []float64{0.3, 1.2, 0.8}, x: 0.7},
	"AsymmetricLaplaceQuantile": {build: func(p []tensor.Value) Distribution { return AsymmetricLaplaceQuantile(p[0], p[1], p[2]) }, params: []float64{0.3, 1.2, 0.4}, x: 0.7},
	"BetaProportion":            {build: func(p []tensor.Value) Distribution { return BetaProportion(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Dagum":                     {build: func(p []tensor.Value) Distribution { return Dagum(p[0], p[1], p[2]) }, params: []float64{1.3, 2.2, 0.8}, x: 0.7},
	"ExGaussian":                {build: func(p []tensor.Value) Distribution { return ExGaussian(p[0], p[1], p[2]) }, params: []float64{0.3, 1.2, 0.8}, x: 0.7},
	"Folded":                    {build: func(p []tensor.Value) Distribution { return Folded(Normal(p[0], p[1])) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Gompertz":                  {build: func(p []tensor.Value) Distribution { return Gompertz(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"JohnsonSU":                 {build: func(p []tensor.Value) Distribution { return JohnsonSU(p[0], p[1], p[2], p[3]) }, params: []float64{0.3, 1.2, 0.1, 1.4}, x: 0.7},
	"Kumaraswamy":               {build: func(p []tensor.Value) Distribution { return Kumaraswamy(p[0], p[1]) }, params: []float64{1.3, 1.2}, x: 0.7},
	"Levy":                      {build: func(p []tensor.Value) Distribution { return Levy(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"LogUniform":                {build: func(p []tensor.Value) Distribution { return LogUniform(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"LogitNormal":               {build: func(p []tensor.Value) Distribution { return LogitNormal(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Pareto":                    {build: func(p []tensor.Value) Distribution { return Pareto(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"RelaxedBernoulli":          {build: func(p []tensor.Value) Distribution { return RelaxedBernoulli(p[0], p[1]) }, params: []float64{1.3, 0.2}, x: 0.7},
	"RelaxedBernoulliLogits":    {build: func(p []tensor.Value) Distribution { return RelaxedBernoulliLogits(p[0], p[1]) }, params: []float64{1.3, 0.2}, x: 0.7},
	"SkewNormal":                {build: func(p []tensor.Value) Distribution { return SkewNormal(p[0], p[1], p[2]) }, params: []float64{0.3, 1.2, 0.8}, x: 0.7},
	"SoftLaplace":               {build: func(p []tensor.Value) Distribution { return SoftLaplace(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Triangular":                {build: func(p []tensor.Value) Distribution { return Triangular(p[0], p[1], p[2]) }, params: []float64{0.3, 1.2, 0.8}, x: 0.7},
	"VonMises":                  {build: func(p []tensor.Value) Distribution { return VonMises(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Wald":                      {build: func(p []tensor.Value) Distribution { return Wald(p[0], p[1]) }, params: []float64{0.3, 1.2}, x: 0.7},

	"GeneralizedExtremeValue": {build: func(p []tensor.Value) Distribution { return GeneralizedExtremeValue(p[0], p[1], p[2]) }, params: []float64{0.3, 1.2, 0.2}, x: 0.7},
	"GeneralizedPareto":       {build: func(p []tensor.Value) Distribution { return GeneralizedPareto(p[0], p[1], p[2]) }, params: []float64{0.3, 1.2, 0.2}, x: 0.7},
	"SinhArcsinh":             {build: func(p []tensor.Value) Distribution { return SinhArcsinh(p[0], p[1], p[2], p[3]) }, params: []float64{0.3, 1.2, 0.1, 1.4}, x: 0.7},
	"DoublyTruncatedPowerLaw": {build: func(p []tensor.Value) Distribution { return DoublyTruncatedPowerLaw(p[0], p[1], p[2]) }, params: []float64{-1.3, 0.3, 1.2}, x: 0.7},

	"Geometric":            {build: func(p []tensor.Value) Distribution { return Geometric(p[0]) }, params: []float64{0.3}, x: 2, discrete: true},
	"GeometricLogits":      {build: func(p []tensor.Value) Distribution { return GeometricLogits(p[0]) }, params: []float64{0.3}, x: 2, discrete: true},
	"BetaBinomial":         {build: func(p []tensor.Value) Distribution { return BetaBinomial(p[0], p[1], 5) }, params: []float64{1.3, 2.4}, x: 2, discrete: true},
	"BetaNegativeBinomial": {build: func(p []tensor.Value) Distribution { return BetaNegativeBinomial(p[0], p[1], p[2]) }, params: []float64{1.3, 2.4, 1.5}, x: 2, discrete: true},
	"GammaPoisson":         {build: func(p []tensor.Value) Distribution { return GammaPoisson(p[0], p[1]) }, params: []float64{1.3, 2.4}, x: 2, discrete: true},
	"OrderedLogistic": {build: func(p []tensor.Value) Distribution {
		return OrderedLogistic(p[0], tensor.Stack(-1, p[1], p[1].Add(1), p[1].Add(3)))
	}, params: []float64{0.3, -0.4}, x: 1, discrete: true},
	"ZeroInflated":       {build: func(p []tensor.Value) Distribution { return ZeroInflated(Poisson(p[0]), p[1]) }, params: []float64{1.3, 0.4}, x: 0, discrete: true},
	"ZeroInflatedLogits": {build: func(p []tensor.Value) Distribution { return ZeroInflatedLogits(Poisson(p[0]), p[1]) }, params: []float64{1.3, 0.4}, x: 0, discrete: true},
	"Censored":           {build: func(p []tensor.Value) Distribution { return Censored(Normal(p[0], p[1]), nil, 0.7) }, params: []float64{1.3, 0.4}, x: 0.7},
	"RightCensored":      {build: func(p []tensor.Value) Distribution { return RightCensored(Normal(p[0], p[1]), true) }, params: []float64{1.3, 0.4}, x: 0.7},

	"HurdlePoisson":               {build: func(p []tensor.Value) Distribution { return HurdlePoisson(p[0], p[1]) }, params: []float64{0.3, 1.3}, x: 2, discrete: true},
	"HurdleGamma":                 {build: func(p []tensor.Value) Distribution { return HurdleGamma(p[0], p[1], p[2]) }, params: []float64{0.3, 1.3, 0.8}, x: 0.7},
	"HurdleNegativeBinomial2":     {build: func(p []tensor.Value) Distribution { return HurdleNegativeBinomial2(p[0], p[1], p[2]) }, params: []float64{1.3, 0.4, 0.3}, x: 2, discrete: true},
	"Zipf":                        {build: func(p []tensor.Value) Distribution { return Zipf(p[0]) }, params: []float64{1.6}, x: 2, discrete: true},
	"DiscreteWeibull":             {build: func(p []tensor.Value) Distribution { return DiscreteWeibull(p[0], p[1]) }, params: []float64{0.6, 1.3}, x: 2, discrete: true},
	"Skellam":                     {build: func(p []tensor.Value) Distribution { return Skellam(p[0], p[1]) }, params: []float64{1.6, 2}, x: 2, discrete: true},
	"RightCensored Gamma":         {build: func(p []tensor.Value) Distribution { return RightCensored(Gamma(p[0], p[1]), true) }, params: []float64{1.3, 0.4}, x: 0.7},
	"LeftCensored Beta":           {build: func(p []tensor.Value) Distribution { return LeftCensored(Beta(p[0], p[1]), true) }, params: []float64{1.3, 0.4}, x: 0.7},
	"RightCensored StudentT":      {build: func(p []tensor.Value) Distribution { return RightCensored(StudentT(p[0], p[1], p[2]), true) }, params: []float64{3, 0.3, 1.2}, x: 0.7},
	"Truncated Poisson":           {build: func(p []tensor.Value) Distribution { return Truncated(Poisson(p[0]), 1, nil) }, params: []float64{1.3}, x: 2, discrete: true},
	"Truncated NegativeBinomial2": {build: func(p []tensor.Value) Distribution { return Truncated(NegativeBinomial2(p[0], p[1]), 1, 5) }, params: []float64{1.3, 0.4}, x: 2, discrete: true},
	"Truncated below":             {build: func(p []tensor.Value) Distribution { return Truncated(Normal(p[0], p[1]), p[2], nil) }, params: []float64{0.3, 1.2, -1}, x: 0.7},
	"Truncated":                   {build: func(p []tensor.Value) Distribution { return Truncated(Logistic(p[0], p[1]), p[2], p[3]) }, params: []float64{0.3, 1.2, -1, 2}, x: 0.7},
	"Transformed":                 {build: func(p []tensor.Value) Distribution { return Transformed(Normal(p[0], p[1]), ExpTransform) }, params: []float64{0.3, 1.2}, x: 0.7},
	"Categorical": {build: func(p []tensor.Value) Distribution {
		return Categorical(tensor.Stack(-1, p[0], p[1], p[0].Neg().Add(1).Sub(p[1])))
	}, params: []float64{0.3, 0.5}, x: 1, discrete: true},
	"CategoricalLogits": {build: func(p []tensor.Value) Distribution { return CategoricalLogits(tensor.Stack(-1, p[0], p[1])) }, params: []float64{0.3, 0.5}, x: 1, discrete: true},
	"Mixture": {build: func(p []tensor.Value) Distribution {
		return MixtureSameFamily(Categorical(tensor.Stack(-1, p[0], p[0].Neg().Add(1))), Normal(tensor.Stack(-1, p[1], p[2]), 1))
	}, params: []float64{0.3, 0.5, 1.5}, x: 0.7},
}

// rowsWith returns, row by row, factors and offsets of each parameter and values: the first row is the ordinary point, and in
// each other row one of them all is special.
func (f rowed) rowsWith(specials []float64) (factor, offset [][]float64, x []float64) {
	n := len(f.params)
	ordinary := func() {
		for i := range n {
			factor[i], offset[i] = append(factor[i], 1), append(offset[i], 0)
		}
		x = append(x, f.x)
	}
	factor, offset = make([][]float64, n), make([][]float64, n)
	ordinary()
	for _, s := range specials {
		for i := range n + 1 {
			ordinary()
			row := len(x) - 1
			switch {
			case i < n && s == 0:
				factor[i][row] = 0
			case i < n:
				offset[i][row] = s
			case !f.discrete || !math.IsInf(s, 0):
				x[row] = s
			}
		}
	}
	return factor, offset, x
}

// TestRowsLeftOutHaveNoGradient: the gradient of a masked density is that of its first row alone, with anything in the others:
// zeros, infinities, sentinels, in parameters and values.
func TestRowsLeftOutHaveNoGradient(t *testing.T) {
	for name, f := range rowedFamilies {
		for _, c := range []struct {
			specials []float64
			finite   bool
		}{{[]float64{0, 1, -999}, true}, {[]float64{0, math.Inf(1), math.Inf(-1)}, false}} {
			t.Run(fmt.Sprintf("%s, finite %v", name, c.finite), func(t *testing.T) {
				factor, offset, x := f.rowsWith(c.specials)
				want := f.gradient(t, 1, factor, offset, x, c.finite)
				got := f.gradient(t, len(x), factor, offset, x, c.finite)
				for i, w := range want {
					if g := got[i]; !(math.Abs(g-w) <= 1e-14*math.Max(1, math.Abs(w))) { // terms of order 1 may cancel
						t.Errorf("derivative by parameter %d is %v, want %v", i, g, w)
					}
				}
			})
		}
	}
}

// gradient returns the derivatives of the density of the first rows rows, the first of which alone counts.
func (f rowed) gradient(t *testing.T, rows int, factor, offset [][]float64, x []float64, finite bool) []float64 {
	t.Helper()
	n := len(f.params)
	in := []tensor.Param{{Name: "theta", DType: tensor.F64, Shape: []int{n}, Finite: true}}
	args := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{n}, f.params)}
	for _, column := range slices.Concat(factor, offset, [][]float64{x}) {
		in = append(in, tensor.Param{DType: tensor.F64, Shape: []int{rows}, Finite: finite})
		args = append(args, tensor.ArrayOf(tensor.F64, []int{rows}, column[:rows]))
	}
	fn, err := tensor.Trace("rows", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		p := make([]tensor.Value, n)
		for i := range p {
			p[i] = v[0].At(i).Mul(v[1+i]).Add(v[1+n+i])
		}
		y := v[len(v)-1]
		if f.discrete {
			y = y.Convert(tensor.I32)
		}
		first := tensor.Iota(tensor.I32, 0, rows).Eq(0)
		return []tensor.Value{Mask(f.build(p), first).LogProb(y).Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	g, err := grad.ValueAndGrad(fn, 0)
	if err != nil {
		t.Fatal(err)
	}
	return evaluate(t, g, args)[1].Float64s()
}

// TestBoundsAtInfinity: a row whose bound is infinite in the data has the density, and the gradient, of a distribution without
// that bound.
func TestBoundsAtInfinity(t *testing.T) {
	inf := math.Inf(1)
	for _, name := range []string{"Normal", "HalfNormal", "Cauchy", "HalfCauchy", "Laplace", "Logistic", "Exponential", "Gumbel", "Weibull", "LogNormal", "Uniform"} {
		t.Run(name, func(t *testing.T) {
			f := rowedFamilies[name]
			for _, c := range []struct{ low, high float64 }{{-inf, inf}, {-inf, 0.9}, {0.5, inf}} {
				bound := func(x float64) any {
					if math.IsInf(x, 0) {
						return nil
					}
					return x
				}
				want := f.truncated(t, c.low, c.high, func(d Distribution, _, _ tensor.Value) Distribution {
					return Truncated(d, bound(c.low), bound(c.high))
				})
				got := f.truncated(t, c.low, c.high, func(d Distribution, low, high tensor.Value) Distribution { return Truncated(d, low, high) })
				for i, w := range want {
					if g := got[i]; !(math.Abs(g-w) <= 1e-13*math.Max(1, math.Abs(w))) {
						t.Errorf("within [%v, %v]: result %d is %v, want %v", c.low, c.high, i, g, w)
					}
				}
			}
		})
	}
}

// truncated returns the log density of the family's value under what bounded makes of it, and its derivatives.
func (f rowed) truncated(t *testing.T, low, high float64, bounded func(d Distribution, low, high tensor.Value) Distribution) []float64 {
	t.Helper()
	n := len(f.params)
	in := []tensor.Param{{Name: "theta", DType: tensor.F64, Shape: []int{n}, Finite: true}, {Name: "low", DType: tensor.F64}, {Name: "high", DType: tensor.F64}}
	fn, err := tensor.Trace("bounds", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		p := make([]tensor.Value, n)
		for i := range p {
			p[i] = v[0].At(i)
		}
		return []tensor.Value{bounded(f.build(p), v[1], v[2]).LogProb(tensor.In(v[0], f.x))}
	})
	if err != nil {
		t.Fatal(err)
	}
	g, err := grad.ValueAndGrad(fn, 0)
	if err != nil {
		t.Fatal(err)
	}
	number := func(x float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, nil, []float64{x}) }
	out := evaluate(t, g, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{n}, f.params), number(low), number(high)})
	return append(out[0].Float64s(), out[1].Float64s()...)
}
