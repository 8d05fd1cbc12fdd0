package dist

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// slopes returns fn at each row of arguments, and its derivatives by all of them there.
func slopes(t *testing.T, fn func(a []tensor.Value) tensor.Value, at [][]float64) (values []float64, by [][]float64) {
	t.Helper()
	var params []tensor.Param
	var in []*tensor.Array
	var wrt []int
	for i := range at[0] {
		x := make([]float64, len(at))
		for k, row := range at {
			x[k] = row[i]
		}
		params, in, wrt = append(params, tensor.Param{DType: tensor.F64, Shape: []int{len(at)}}), append(in, tensor.ArrayOf(tensor.F64, []int{len(at)}, x)), append(wrt, i)
	}
	f, err := tensor.Trace("f", tensor.F64, params, func(a []tensor.Value) []tensor.Value {
		r := fn(a)
		return []tensor.Value{r.Sum(), r}
	})
	if err == nil {
		f, err = grad.ValueAndGrad(f, wrt...)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, in)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range out[2:] {
		by = append(by, o.Float64s())
	}
	return out[1].Float64s(), by
}

// TestDerivativesOfDistributionFunctions compares those of log P(X ≤ x), log P(X > x) and of quantiles, by the value and each parameter,
// with differences: those of relative step 1e-5 have errors of 1e-10 and 1e-11 over the step, some 1e-6 in all.
func TestDerivativesOfDistributionFunctions(t *testing.T) {
	const step, limit = 1e-5, 2e-6
	for name, c := range map[string]struct {
		build func(a []tensor.Value) Distribution
		at    [][]float64 // value, parameters
	}{
		"Gamma":          {func(a []tensor.Value) Distribution { return Gamma(a[0], a[1]) }, [][]float64{{2, 3, 0.7}, {0.1, 0.4, 2}, {900, 1000, 1}}},
		"InverseGamma":   {func(a []tensor.Value) Distribution { return InverseGamma(a[0], a[1]) }, [][]float64{{2, 3, 0.7}, {9, 0.4, 2}}},
		"Beta":           {func(a []tensor.Value) Distribution { return Beta(a[0], a[1]) }, [][]float64{{0.3, 3, 0.7}, {0.01, 0.4, 2}, {0.9, 30, 0.1}}},
		"BetaProportion": {func(a []tensor.Value) Distribution { return BetaProportion(a[0], a[1]) }, [][]float64{{0.3, 0.2, 7}}},
		"StudentT": {func(a []tensor.Value) Distribution { return StudentT(a[0], a[1], a[2]) },
			[][]float64{{2, 3, 0.7, 1.5}, {-4, 1, 0.5, 2}, {0.7, 3, 0.7, 1.5}, {1e-9, 4, 1e-7, 2}, {3, 1e9, 0.1, 1}}},
		"SkewNormal": {func(a []tensor.Value) Distribution { return SkewNormal(a[0], a[1], a[2]) },
			[][]float64{{2, 0.5, 1.5, 2}, {-2, 0.5, 1.5, 2}, {2, 0.5, 1.5, -0.3}, {0.6, 0.5, 1.5, 30}, {0.4, 0.5, 1.5, 3}}},
		"ExGaussian": {func(a []tensor.Value) Distribution { return ExGaussian(a[0], a[1], a[2]) },
			[][]float64{{2, 0.5, 1.5, 0.7}, {-2, 0.5, 1.5, 2}, {5, 0.5, 1.5, 0.01}, {9, 0.5, 1.5, 3}}},
		"Wald":   {func(a []tensor.Value) Distribution { return Wald(a[0], a[1]) }, [][]float64{{2, 3, 0.7}, {0.3, 2, 5}, {3, 1, 40}}},
		"Folded": {func(a []tensor.Value) Distribution { return Folded(Normal(a[0], a[1])) }, [][]float64{{2, 3, 0.7}, {0.01, 0.5, 2}}},
		"Transformed": {func(a []tensor.Value) Distribution {
			return Transformed(Normal(a[0], a[1]), AffineTransform(0, -1), ExpTransform)
		}, [][]float64{{2, 0.3, 0.7}}},
		"MixtureSameFamily": {func(a []tensor.Value) Distribution {
			return MixtureSameFamily(Categorical([]float64{0.3, 0.7}), Normal(tensor.Stack(-1, a[0], a[0].Add(3)), a[1].ExpandDims(-1)))
		}, [][]float64{{2, 0.3, 0.7}}},
		"MixtureGeneral": {func(a []tensor.Value) Distribution {
			return MixtureGeneral(Categorical([]float64{0.3, 0.7}), Normal(a[0], 1), Laplace(3, a[1]))
		}, [][]float64{{2, 0.3, 0.7}}},
		"Skellam":          {func(a []tensor.Value) Distribution { return Skellam(a[0], a[1]) }, [][]float64{{2, 3, 0.4}, {-1, 0.4, 3}, {0, 20, 22}}},
		"ZeroInflated":     {func(a []tensor.Value) Distribution { return ZeroInflated(Poisson(a[0]), a[1]) }, [][]float64{{2, 3, 0.4}, {0, 0.4, 0.3}}},
		"BetaBinomial":     {func(a []tensor.Value) Distribution { return BetaBinomial(a[0], a[1], 9) }, [][]float64{{2, 3, 0.4}, {8, 0.4, 3}}},
		"Poisson":          {func(a []tensor.Value) Distribution { return Poisson(a[0]) }, [][]float64{{2, 3}, {0, 0.1}, {1e5, 1.003e5}}},
		"Binomial":         {func(a []tensor.Value) Distribution { return Binomial(12, a[0]) }, [][]float64{{2, 0.3}, {0, 0.1}, {11, 0.5}}},
		"BinomialLogits":   {func(a []tensor.Value) Distribution { return BinomialLogits(12, a[0]) }, [][]float64{{2, 0.3}, {0, -2}}},
		"NegativeBinomial": {func(a []tensor.Value) Distribution { return NegativeBinomial(a[0], a[1]) }, [][]float64{{2, 3, 0.4}, {40, 0.1, 0.9}}},
		"NegativeBinomial2": {func(a []tensor.Value) Distribution { return NegativeBinomial2(a[0], a[1]) },
			[][]float64{{2, 3, 0.4}, {400, 450, 1e4}}},
		"GammaPoisson": {func(a []tensor.Value) Distribution { return GammaPoisson(a[0], a[1]) }, [][]float64{{2, 3, 0.4}}},
	} {
		for what, fn := range map[string]func(a []tensor.Value) tensor.Value{
			"log_cdf": func(a []tensor.Value) tensor.Value { return c.build(a[1:]).(CDF).LogCDF(a[0]) },
			"log_sf":  func(a []tensor.Value) tensor.Value { return c.build(a[1:]).(CDF).LogSF(a[0]) },
			"icdf":    func(a []tensor.Value) tensor.Value { return c.build(a[1:]).(ICDF).ICDF(tensor.Lift(0.2)) },
		} {
			first := c.build([]tensor.Value{tensor.Lift(0.5), tensor.Lift(0.5), tensor.Lift(1.0)}[:len(c.at[0])-1])
			discrete := first.Support().Discrete()
			if _, ok := first.(ICDF); what == "icdf" && (discrete || !ok) {
				continue
			}
			rows := append([][]float64(nil), c.at...)
			size := func(x float64) float64 { return math.Max(math.Abs(x), 1e-3) }
			for _, at := range c.at {
				for i, x := range at {
					up, down := append([]float64(nil), at...), append([]float64(nil), at...)
					up[i], down[i] = x+step*size(x), x-step*size(x)
					rows = append(rows, up, down)
				}
			}
			values, got := slopes(t, fn, rows)
			pair := len(c.at)
			for k, at := range c.at {
				for i, x := range at {
					hi, lo := values[pair], values[pair+1]
					pair += 2
					if i == 0 && (discrete || what == "icdf") {
						continue
					}
					want := (hi - lo) / (2 * step * size(x))
					if !(math.Abs(got[i][k]-want) <= limit*math.Max(math.Abs(want), math.Abs(hi)/size(x))) {
						t.Errorf("%s %v: derivative of %s by argument %d is %v, differences say %v", name, at, what, i, got[i][k], want)
					}
				}
			}
		}
	}
}

// TestTruncatedCounts compares what truncated counts say with sums over their probabilities, of numbers alone, in a trace, with bounds
// that are no integers, and at the ends.
func TestTruncatedCounts(t *testing.T) {
	for name, d := range map[string]TruncatedDist{
		"Poisson from 1":              Truncated(Poisson(1.5), 1, nil),
		"Poisson to 3":                Truncated(Poisson(4), nil, 3),
		"Poisson between":             Truncated(Poisson(30), 20.5, 33.2),
		"Poisson of two":              Truncated(Poisson(3), 0, 1),
		"Poisson far out":             Truncated(Poisson(2), 30, nil),
		"Binomial":                    Truncated(Binomial(12, 0.3), 2, nil),
		"Binomial of one":             Truncated(BinomialLogits(1, 0.3), 0, nil),
		"NegativeBinomial":            Truncated(NegativeBinomial(2, 0.4), 1, nil),
		"NegativeBinomialLogits":      Truncated(NegativeBinomialLogits(2, -0.4), 1, 40),
		"NegativeBinomial2 from 1 on": Truncated(NegativeBinomial2(3, 0.8), 1, nil),
		"GammaPoisson":                Truncated(GammaPoisson(2, 0.9), 1, 7),
		"Geometric":                   Truncated(Geometric(0.3), 2, nil),
	} {
		t.Run(name, func(t *testing.T) {
			const n = 400
			ks := make([]float64, n)
			for i := range ks {
				ks[i] = float64(i)
			}
			out := program(t, tensor.F64, func(k rng.Key) []tensor.Value {
				x := tensor.In(k.Seed, ks)
				p := d.CDF(x)
				draws := d.Sample(k, 200)
				return []tensor.Value{d.LogProb(x), p, d.LogSF(x), d.quantile(d.LogCDF(x), d.LogSF(x)), d.Support().Check(draws), tensor.In(k.Seed, d.Mean()), tensor.In(k.Seed, d.Variance()), d.ICDF(tensor.In(k.Seed, []float64{0, 1}))}
			})
			lp, cdf, sf, back, mean, variance, ends := out[0].Float64s(), out[1].Float64s(), out[2].Float64s(), out[3].Float64s(), out[5].Float64s()[0], out[6].Float64s()[0], out[7].Float64s()
			total, first, second := 0.0, 0.0, 0.0
			least, most := -1, -1
			for i, l := range lp {
				p := math.Exp(l)
				total, first, second = total+p, first+ks[i]*p, second+ks[i]*ks[i]*p
				if p > 0 {
					most = i
				}
				if p > 0 && least < 0 {
					least = i
				}
				if !(math.Abs(cdf[i]-total) < 1e-12) || !(math.Abs(math.Exp(sf[i])-(1-total)) < 1e-12) {
					t.Fatalf("P(X ≤ %d) is %v and P(X > %d) %v; the sum is %v", i, cdf[i], i, math.Exp(sf[i]), total)
				}
				if p > 1e-9 && back[i] != ks[i] {
					t.Errorf("the quantile of P(X ≤ %d) is %v", i, back[i])
				}
			}
			if math.Abs(total-1) > 1e-12 {
				t.Errorf("probabilities sum to %v", total)
			}
			if math.Abs(mean-first) > 1e-10*first || math.Abs(variance-(second-first*first)) > 1e-9*second {
				t.Errorf("mean %v and variance %v, sums say %v and %v", mean, variance, first, second-first*first)
			}
			if ends[0] != float64(least) || d.High.IsValid() && ends[1] != float64(most) {
				t.Errorf("quantiles of 0 and 1 are %v; counts are from %d to %d", ends, least, most)
			}
			for i, in := range out[4].Float64s() {
				if in != 1 {
					t.Fatalf("draw %d is outside of the support", i)
				}
			}
		})
	}
}
