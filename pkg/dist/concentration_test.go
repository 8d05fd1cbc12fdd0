package dist

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// narrow has log densities and their derivatives by the first parameter, from the textbook formulas in mpmath 1.3 with 60
// digits at the doubles given.
var narrow = []struct {
	family         string
	a, b, x        float64
	logProb, slope float64
}{
	{"Gamma", 2.5, 2.5, 1.8221921916437787, -1.649376104153009, 0.813174368391558},
	{"InverseGamma", 2.5, 92.5, 67.4211110908198, -5.0769887534101328, -0.38690618593373419},
	{"Gamma", 30000000.0, 810810.8108108108, 37.00878181833866, 3.2333938842741705, 0.00023733494604153773},
	{"InverseGamma", 30000000.0, 30000000.0, 1.0002373464415855, 6.8444454544919308, -0.00023730161270808166},
	{"Beta", 30000000.0, 10000000.0, 0.7500890049155946, 7.8253483506401073, 0.0001186703463499008},
	{"Gamma", 870000000000000.0, 870000000000000.0, 1.0000000440741277, 15.435818613429417, 4.4074127284263729e-8},
	{"Gamma", 870000000000000.0, 23513513513513.51, 37.00000163074272, 11.824900704862556, 4.407412717792868e-8},
	{"InverseGamma", 870000000000000.0, 3.219e+16, 37.00000163074272, 11.824900726764182, -4.4074126104832416e-8},
	{"Beta", 870000000000000.0, 290000000000000.0, 0.750000016527798, 16.416647890742236, 2.2037063926306951e-8},
	{"Poisson", 3.5, 0, 6, -2.562673401037893, 0.71428571428571429},
	{"Poisson", 6000000000.0, 0, 6000100698.0, -13.021462117522726, 1.6783e-5},
	{"Poisson", 10000000000000.0, 0, 10000004110961.0, -16.730741744597989, 4.110961e-7},
	{"Poisson", 4000000000000000.0, 0, 4000000082219219.0, -19.726473912329005, 2.055480475e-8},
	{"Gamma", 1e+20, 2.7027027027027026e+18, 37.00000000481, 17.650995812871108, 1.2999989777833178e-10},
	{"InverseGamma", 1e+20, 1e+20, 1.00000000013, 21.261912256921018, -1.3000001074279823e-10},
	{"Beta", 1e+20, 3.333333333333333e+19, 0.75000000004875, 22.242741776213045, 6.4999995137261615e-11},
}

// TestLargeConcentrationsKeepDigits takes x as data and as a latent value, from its logarithm or logit. Rounding moves r = x/mean
// by a few epsilons of itself and of its logarithm, and a log density, whose slope by log r is about √a, by √a times that.
func TestLargeConcentrationsKeepDigits(t *testing.T) {
	scalars := make([]tensor.Param, 3)
	for i := range scalars {
		scalars[i].DType = tensor.F64
	}
	for _, c := range narrow {
		for _, form := range []string{"data", "latent"} {
			x := c.x
			if c.family == "Poisson" && form == "latent" {
				continue
			}
			if form == "latent" {
				if x = math.Log(x); c.family == "Beta" {
					x -= math.Log1p(-c.x)
				}
			}
			f, err := tensor.Trace(c.family, tensor.F64, scalars, func(v []tensor.Value) []tensor.Value {
				x := v[2]
				if form == "latent" && c.family == "Beta" {
					x = x.Sigmoid()
				} else if form == "latent" {
					x = x.Exp()
				}
				switch c.family {
				case "Poisson":
					return []tensor.Value{Poisson(v[0]).LogProb(x)}
				case "Gamma":
					return []tensor.Value{Gamma(v[0], v[1]).LogProb(x)}
				case "InverseGamma":
					return []tensor.Value{InverseGamma(v[0], v[1]).LogProb(x)}
				}
				both := Beta(v[0], v[1]).LogProb(x)
				simplex := tensor.Stack(0, x, x.Neg().Add(1.0))
				return []tensor.Value{both.Add(Dirichlet(tensor.Stack(0, v[0], v[1])).LogProb(simplex)).Mul(0.5)}
			})
			if err == nil {
				f, err = grad.ValueAndGrad(f, 0)
			}
			if err != nil {
				t.Fatal(err)
			}
			var in []*tensor.Array
			for _, v := range []float64{c.a, c.b, x} {
				in = append(in, tensor.ArrayOf(tensor.F64, nil, []float64{v}))
			}
			out, err := eval.Run(f, in)
			if err != nil {
				t.Fatal(err)
			}
			rounding := 16 * epsilon * (1 + math.Abs(math.Log(c.x)))
			if got := out[0].Float64s()[0]; !(math.Abs(got-c.logProb) <= rounding*(1+math.Sqrt(c.a))) {
				t.Errorf("%s %+v: log density %v", form, c, got)
			}
			if got := out[1].Float64s()[0]; !(math.Abs(got-c.slope) <= rounding) {
				t.Errorf("%s %+v: slope %v", form, c, got)
			}
		}
	}
}

// TestNarrowRows: many rows near each other, whose logarithms are taken from a centre, have the sum of their log densities.
func TestNarrowRows(t *testing.T) {
	c := narrow[6]
	x := []float64{c.x, c.x * (1 - 5e-8), c.x * (1 + 2e-8), c.x * (1 - 1e-8)}
	density := func(x ...float64) float64 {
		in := []tensor.Param{{DType: tensor.F64}, {DType: tensor.F64}, {DType: tensor.F64, Shape: []int{len(x)}}}
		f, err := tensor.Trace("rows", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{Gamma(v[0], v[1]).LogProb(v[2]).Sum()}
		})
		if err != nil {
			t.Fatal(err)
		}
		scalar := func(v float64) *tensor.Array { return tensor.ArrayOf(tensor.F64, nil, []float64{v}) }
		return evaluate(t, f, []*tensor.Array{scalar(c.a), scalar(c.b), tensor.ArrayOf(tensor.F64, []int{len(x)}, x)})[0].Float64s()[0]
	}
	want := 0.0
	for _, v := range x {
		want += density(v)
	}
	if got := density(x...); math.Abs(got-want) > 64*epsilon*math.Sqrt(c.a)*math.Log(c.x) {
		t.Errorf("sum over rows %v, want %v", got, want)
	}
	if first := density(x[0]); math.Abs(first-c.logProb) > 1e-5 {
		t.Errorf("first row %v, want %v", first, c.logProb)
	}
}

// TestFarTails: log P(X > x) of a Gumbel variable is -z in the end, and its mirror image holds for a Weibull variable's log.
func TestFarTails(t *testing.T) {
	f, err := tensor.Trace("tails", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(v []tensor.Value) []tensor.Value {
		z, sure := v[0], tensor.In(v[0], 0.0)
		g, w := Gumbel(1, 2), Weibull(2, 100)
		x := z.Mul(2.0).Add(1.0)
		return []tensor.Value{
			g.LogProb(x), g.LogSF(x), g.quantile(sure, z.Neg()).Sub(1.0).Mul(0.5),
			w.LogCDF(z.Mul(-0.01).Exp().Mul(2.0)).Neg(), w.quantile(z.Neg(), sure).Mul(0.5).Log().Mul(-100.0),
		}
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, z := range []float64{50, 700, 5000, 1e5} {
		out := evaluate(t, f, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{z})})
		for i, want := range []float64{-z - math.Ln2, -z, z, z, z} {
			if i > 2 && z > 7e4 { // exp(-700) is the least scale that a Weibull value has
				continue
			}
			if got := out[i].Float64s()[0]; math.Abs(got-want) > 1e-12*z {
				t.Errorf("z = %v: result %d is %v, want %v", z, i, got, want)
			}
		}
	}
}
