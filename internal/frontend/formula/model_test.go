package formula

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// at holds parameter values in row-major order. Intercepts and non-centred effects are given as the chains sample them.
type at map[string][]float64

// densities returns the log density of each site of a formula by name, and their sum under "".
func densities(t *testing.T, text string, data model.Data, values at) map[string]float64 {
	t.Helper()
	_, b := built(t, text, data)
	bound := b.bound()
	compiled := func(f func(*model.Context, model.Inputs)) (*model.Model, *model.Bundle) {
		m, err := model.FunctionOn(bound.Fields, f).New(model.F64, "m", bound.Data)
		if err != nil {
			t.Fatal(err)
		}
		programs, err := model.Compile(m, model.Options{})
		if err != nil {
			t.Fatalf("%v in\n%s", err, b.source())
		}
		return m, programs
	}
	_, free := compiled(bound.Function)
	given := map[string]any{}
	for _, s := range free.Manifest.Sites {
		if x := values[strings.TrimSuffix(s.Name, "_base")]; s.IsLatent() && len(x) != tensor.NumElements(s.Shape) {
			t.Fatalf("%s has the shape %v, and the values %v", s.Name, s.Shape, x)
		} else if s.IsLatent() {
			given[s.Name] = tensor.Lift(x).Reshape(s.Shape...)
		}
	}
	m, fixed := compiled(model.With(func(c *model.Context, in model.Inputs) {
		c.Sample("free", dist.ImproperUniform(dist.Real, nil, nil)) // a model has a parameter
		bound.Function(c, in)
	}, model.Condition(given)))
	in := []*tensor.Array{tensor.NewArray(tensor.F64, []int{1})}
	for _, c := range m.Columns {
		in = append(in, c.Array())
	}
	results, err := eval.Run(fixed.SiteLogDensity, in)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]float64{}
	for i, r := range results {
		for _, x := range r.Float64s() {
			out[fixed.SiteLogDensity.Out[i].Name] += x
			out[""] += x
		}
	}
	return out
}

// TestBambi: with Bambi's rule for default priors, drey and Bambi have the same density, and so the same posterior. testdata/bambi_numbers.py wrote Bambi's.
func TestBambi(t *testing.T) {
	var r struct {
		Data  model.Data
		Cases []struct {
			Formula string
			Points  []struct {
				At         at
				LogDensity float64 `json:"log_density"`
			}
		}
	}
	readJSON(t, "bambi.json", &r)
	for _, c := range r.Cases {
		t.Run(c.Formula, func(t *testing.T) {
			for _, p := range c.Points {
				if got := densities(t, c.Formula+"; centred; prior bambi", r.Data, p.At); math.Abs(got[""]-p.LogDensity) > 1e-8*math.Abs(p.LogDensity) {
					t.Errorf("log density %v, want %v: %v", got[""], p.LogDensity, got)
				}
			}
		})
	}
}

func normal(x, mean, sd float64) float64 {
	return -(x-mean)*(x-mean)/(2*sd*sd) - math.Log(sd*math.Sqrt(2*math.Pi))
}
func below(z float64) float64    { return math.Erfc(-z/math.Sqrt2) / 2 }
func logistic(x float64) float64 { return 1 / (1 + math.Exp(-x)) }
func lgamma(x float64) float64   { y, _ := math.Lgamma(x); return y }

func cloglog(x float64) float64 { return -math.Expm1(-math.Exp(x)) }

// dirichletOf returns the Dirichlet log density of proportions, given a precision and their unnormalised log means.
func dirichletOf(shares []float64, precision float64, odds ...float64) float64 {
	all, sum := 0.0, lgamma(precision)
	for _, x := range odds {
		all += math.Exp(x)
	}
	for k, share := range shares {
		a := precision * math.Exp(odds[k]) / all
		sum += (a-1)*math.Log(share) - lgamma(a)
	}
	return sum
}

// The columns of few, and three as 0, 1 and 2. The mean of x is 1.5.
var y, x, price, three = []float64{1, 2, 3, 5}, []float64{1, 3, 0, 2}, []float64{0.5, 1, 2, -1}, []int{0, 1, 2, 2}

const ordered = "; levels three = a|b|c"

// unshifted centres an intercept's prior at 0, so that chains sample the intercept itself.
const unshifted = "; prior Intercept ~ Normal(0, 1)"

// features lists what Bambi lacks or does differently, with each row's log density from the literature.
var features = []struct {
	formula string
	at      at
	sites   string
	row     func(i int) float64
}{
	{"three | weights(y) ~ x" + ordered, at{"x": {0.3}, "threshold": {-0.5, 1}}, "three", func(i int) float64 {
		cuts := []float64{math.Inf(-1), -0.5, 1, math.Inf(1)}
		return y[i] * math.Log(logistic(cuts[three[i]+1]-0.3*(x[i]-1.5))-logistic(cuts[three[i]]-0.3*(x[i]-1.5)))
	}},
	{"three ~ x; family cumulative(probit); levels three = c|b|a", at{"x": {0.3}, "threshold": {-0.5, 1}}, "three", func(i int) float64 {
		cuts := []float64{math.Inf(-1), -0.5, 1, math.Inf(1)}
		return math.Log(below(cuts[3-three[i]]-0.3*(x[i]-1.5)) - below(cuts[2-three[i]]-0.3*(x[i]-1.5)))
	}},
	{"three ~ x; family sratio" + ordered, at{"x": {0.3}, "threshold": {1, -0.5}}, "three", func(i int) float64 {
		first, second := logistic(1-0.3*(x[i]-1.5)), logistic(-0.5-0.3*(x[i]-1.5))
		return math.Log([]float64{first, (1 - first) * second, (1 - first) * (1 - second)}[three[i]])
	}},
	{"three ~ x; family acat" + ordered, at{"x": {0.3}, "threshold": {1, -0.5}}, "three", func(i int) float64 {
		first, second := math.Exp(0.3*(x[i]-1.5)-1), math.Exp(0.3*(x[i]-1.5)+0.5)
		return math.Log([]float64{1, first, first * second}[three[i]] / (1 + first + first*second))
	}},
	{"y ~ 0 + mo(three)" + ordered, at{"mo(three)": {2}, "steps_mo(three)": {0.3, 0.7}, "sigma": {2}}, "y", func(i int) float64 {
		return normal(y[i], 2*2*[]float64{0, 0.3, 1}[three[i]], 2)
	}},
	{"y | se(y / 2) ~ 0 + x", at{"x": {2}}, "y", func(i int) float64 { return normal(y[i], 2*x[i], y[i]/2) }},
	{"y | se(y, sigma = TRUE) ~ 0 + x", at{"x": {2}, "sigma": {2}}, "y", func(i int) float64 { return normal(y[i], 2*x[i], math.Hypot(y[i], 2)) }},
	{"y | trunc(lb = 0.5, ub = x + 4) ~ 0 + x; prior sigma ~ constant(2)", at{"x": {1}}, "y", func(i int) float64 {
		return normal(y[i], x[i], 2) - math.Log(below(2)-below((0.5-x[i])/2))
	}},
	{"y | cens(-(price > 0.7)) ~ 0 + x", at{"x": {1}, "sigma": {2}}, "y", func(i int) float64 {
		if price[i] > 0.7 {
			return math.Log(below((y[i] - x[i]) / 2))
		}
		return normal(y[i], x[i], 2)
	}},
	{"x | rate(y) ~ 1; family negbinomial" + unshifted, at{"Intercept": {0.2}, "shape": {3}}, "x", func(i int) float64 {
		mean, shape := math.Exp(0.2)*y[i], 3*y[i]
		return lgamma(x[i]+shape) - lgamma(shape) - lgamma(x[i]+1) + shape*math.Log(shape/(shape+mean)) + x[i]*math.Log(mean/(shape+mean))
	}},
	{"cbind(x, y) ~ 1" + unshifted, at{"Intercept": {0.2}}, "x", func(i int) float64 {
		return lgamma(x[i]+y[i]+1) - lgamma(x[i]+1) - lgamma(y[i]+1) + x[i]*math.Log(logistic(0.2)) + y[i]*math.Log(logistic(-0.2))
	}},
	{"x ~ 1; zi ~ 0 + price; family zero_inflated_poisson" + unshifted, at{"Intercept": {0}, "zi_price": {0.4}}, "x", func(i int) float64 {
		return math.Log(logistic(0.4*price[i])*max(0, 1-x[i]) + logistic(-0.4*price[i])*math.Exp(-1-lgamma(x[i]+1)))
	}},
	{"y ~ 0 + x; family skew_normal", at{"x": {1}, "sigma": {2}, "alpha": {3}}, "y", func(i int) float64 {
		scale := 2 / math.Sqrt(1-1.8/math.Pi)
		loc := x[i] - scale*math.Sqrt(1.8/math.Pi)
		return math.Ln2 + normal(y[i], loc, scale) + math.Log(below(3*(y[i]-loc)/scale))
	}},
	{"y ~ 0 + x; family exgaussian", at{"x": {1}, "sigma": {2}, "beta": {4}}, "y", func(i int) float64 {
		return -math.Log(4) + (x[i]-4-y[i])/4 + 0.125 + math.Log(below((y[i]-x[i]+4)/2-0.5))
	}},
	{"y ~ 0 + x; family asym_laplace; prior quantile ~ constant(0.9)", at{"x": {1}, "sigma": {2}}, "y", func(i int) float64 {
		return math.Log(0.09/2) - max(0.9*(y[i]-x[i]), 0.1*(x[i]-y[i]))/2
	}},
	{"y ~ 0 + x; family frechet", at{"x": {0.3}, "nu": {3}}, "y", func(i int) float64 {
		z := y[i] * math.Gamma(2.0/3) / math.Exp(0.3*x[i])
		return math.Log(3*z/y[i]) - 4*math.Log(z) - math.Pow(z, -3)
	}},
	{"y ~ 0 + x; family gen_extreme_value", at{"x": {1}, "sigma": {2}, "xi": {0.2}}, "y", func(i int) float64 {
		t := math.Pow(1+0.2*(y[i]-x[i])/2, -5)
		return 1.2*math.Log(t) - t - math.Ln2
	}},
	{"y ~ 0 + x; family shifted_lognormal", at{"x": {0.3}, "sigma": {2}, "ndt": {0.4}}, "y", func(i int) float64 {
		return normal(math.Log(y[i]-0.4), 0.3*x[i], 2) - math.Log(y[i]-0.4)
	}},
	{"y | dec(x > 1) ~ 0 + price", at{"price": {0.5}, "bs": {2}, "ndt": {0.4}, "bias": {0.3}}, "y", func(i int) float64 {
		drift, w, t, sum := 0.5*price[i], 0.3, y[i]-0.4, 0.0 // Feller's series for the lower boundary
		if x[i] > 1 {
			drift, w = -drift, 0.7
		}
		for k := 1.0; k < 100; k++ {
			sum += k * math.Exp(-k*k*math.Pi*math.Pi*t/8) * math.Sin(k*math.Pi*w)
		}
		return math.Log(math.Pi/4*sum) - 2*drift*w - drift*drift*t/2
	}},
	// Shares as wide as their splines, which reach from 0.92 over 2.5 to 5.08, make the hazard constant.
	{"y | cens(x > 2) ~ 0 + price; family cox; prior sbhaz ~ Dirichlet(1)", at{"price": {0.5}, "sbhaz": {1.58 / 16.64, 0.25, 0.25, 0.25, 2.58 / 16.64}}, "y", func(i int) float64 {
		hazard := math.Exp(0.5*price[i]) / 4.16
		if x[i] > 2 {
			return -hazard * (y[i] - 0.92)
		}
		return math.Log(hazard) - hazard*(y[i]-0.92)
	}},
	{"I(x / 4) ~ 0 + price; family zero_inflated_beta", at{"price": {0.5}, "phi": {3}, "zi": {0.2}}, "I(x / 4)", func(i int) float64 {
		if x[i] == 0 {
			return math.Log(0.2)
		}
		return math.Log(0.8) + dirichletOf([]float64{x[i] / 4, 1 - x[i]/4}, 3, 0.5*price[i], 0)
	}},
	{"I(x / 3) ~ 0 + price; coi ~ 0 + y; family zero_one_inflated_beta", at{"price": {0.5}, "phi": {3}, "zoi": {0.2}, "coi_y": {0.3}}, "I(x / 3)", func(i int) float64 {
		if x[i] == 0 || x[i] == 3 {
			return math.Log(0.2 * logistic(0.3*y[i]*(x[i]-1.5)/1.5))
		}
		return math.Log(0.8) + dirichletOf([]float64{x[i] / 3, 1 - x[i]/3}, 3, 0.5*price[i], 0)
	}},
	{"x | trials(3) ~ 0 + price; family zero_inflated_beta_binomial", at{"price": {0.5}, "phi": {3}, "zi": {0.2}}, "x", func(i int) float64 {
		a, b := 3*logistic(0.5*price[i]), 3*logistic(-0.5*price[i])
		ways := math.Exp(lgamma(4) - lgamma(x[i]+1) - lgamma(4-x[i]) + lgamma(a+x[i]) + lgamma(b+3-x[i]) - lgamma(6) + lgamma(3) - lgamma(a) - lgamma(b))
		return math.Log(0.2*max(0, 1-x[i]) + 0.8*ways)
	}},
	{"three ~ x; family cumulative(cloglog)" + ordered, at{"x": {0.3}, "threshold": {-0.5, 1}}, "three", func(i int) float64 {
		cuts := []float64{math.Inf(-1), -0.5, 1, math.Inf(1)}
		return math.Log(cloglog(cuts[three[i]+1]-0.3*(x[i]-1.5)) - cloglog(cuts[three[i]]-0.3*(x[i]-1.5)))
	}},
	{"three ~ x; family cratio(cloglog)" + ordered, at{"x": {0.3}, "threshold": {1, -0.5}}, "three", func(i int) float64 {
		first, second := cloglog(0.3*(x[i]-1.5)-1), cloglog(0.3*(x[i]-1.5)+0.5)
		return math.Log([]float64{1 - first, first * (1 - second), first * second}[three[i]])
	}},
	{"three ~ x; family hurdle_cumulative" + ordered, at{"x": {0.3}, "threshold": {0.4}, "hu": {0.2}}, "three", func(i int) float64 {
		second := logistic(0.4 - 0.3*(x[i]-1.5))
		return math.Log([]float64{0.2, 0.8 * second, 0.8 * (1 - second)}[three[i]])
	}},
	{"cbind(x, y, same) | trials(x + y + 3) ~ 0 + price; family multinomial", at{"y_price": {0.5}, "same_price": {-0.2}}, "x y same", func(i int) float64 {
		all := math.Log(1 + math.Exp(0.5*price[i]) + math.Exp(-0.2*price[i]))
		return lgamma(x[i]+y[i]+4) - lgamma(x[i]+1) - lgamma(y[i]+1) - lgamma(4) + (0.5*y[i]-0.6)*price[i] - (x[i]+y[i]+3)*all
	}},
	{"cbind(little, some, most) ~ 0 + x; family dirichlet", at{"some_x": {0.5}, "most_x": {-0.2}, "phi": {3}}, "little some most", func(i int) float64 {
		return dirichletOf([]float64{y[i] / 20, 0.3, 0.7 - y[i]/20}, 3, 0, 0.5*x[i], -0.2*x[i])
	}},
	{"cbind(some, little) ~ 0 + x; family logistic_normal", at{"x": {0.5}, "sigma": {2}}, "log(little / some)", func(i int) float64 { return normal(math.Log(y[i]/6), 0.5*x[i], 2) }},
	{"price ~ 0 + x; family von_mises", at{"x": {0.5}, "kappa": {1}}, "price", func(i int) float64 {
		return math.Cos(price[i]-2*math.Atan(0.5*x[i])) - math.Log(2*math.Pi*1.2660658777520082) // I₀(1)
	}},
	{"x ~ 0 + price; family poisson(squareplus)", at{"price": {0.5}}, "x", func(i int) float64 {
		rate := (0.5*price[i] + math.Sqrt(0.25*price[i]*price[i]+4)) / 2
		return x[i]*math.Log(rate) - rate - lgamma(x[i]+1)
	}},
	{"g ~ 0 + price; family bernoulli(softit)", at{"price": {0.5}}, "g", func(i int) float64 {
		odds := math.Log1p(math.Exp(0.5 * price[i]))
		return math.Log([]float64{1, odds}[i%2] / (1 + odds))
	}},
	{"g ~ 0 + x; family bernoulli(probit_approx)", at{"x": {0.5}}, "g", func(i int) float64 {
		return math.Log(logistic(float64(2*(i%2)-1) * (0.07056*math.Pow(0.5*x[i], 3) + 1.5976*0.5*x[i])))
	}},
	{"log(y) ~ 0 + x", at{"x": {1}, "sigma": {2}}, "y", func(i int) float64 { return normal(math.Log(y[i]), x[i], 2) }},
	{"sqrt(y) ~ 0 + x", at{"x": {1}, "sigma": {2}}, "sqrt(y)", func(i int) float64 { return normal(math.Sqrt(y[i]), x[i], 2) }},
	{"y ~ a * exp(-k * x); a ~ 1 + price; k ~ 1; prior a ~ Normal(1, 2); prior k ~ HalfNormal(1)", at{"a_Intercept": {2}, "a_price": {0.5}, "k_Intercept": {0.3}, "sigma": {2}}, "y",
		func(i int) float64 { return normal(y[i], (3+0.5*price[i])*math.Exp(-0.3*x[i]), 2) }},
	{"y ~ 0 + x + ar(y)", at{"x": {1}, "ar": {0.6}, "sigma": {2}}, "y", func(i int) float64 {
		return normal(y[i], x[i]+0.6*min(1, float64(i))*(y[max(0, i-1)]-x[max(0, i-1)]), 2)
	}},
	{"y ~ 0 + x + ar(y, g)", at{"x": {1}, "ar": {0.6}, "sigma": {2}}, "y", func(i int) float64 { return normal(y[i], x[i]+0.6*[]float64{0, 0, 0, -1}[i], 2) }},
	{"price ~ 0 + x + ar(y, gr = one, p = 2)", at{"x": {1}, "ar": {0.6, 0.1}, "sigma": {2}}, "price", func(i int) float64 {
		before := []float64{0, 0, -0.5, -2, 2}
		return normal(price[i], x[i]+0.6*before[i+1]+0.1*before[i], 2)
	}},
	{"y | cens(x - 1, upper) ~ 0 + price", at{"price": {1}, "sigma": {2}}, "y", func(i int) float64 {
		z := (y[i] - price[i]) / 2
		return []float64{normal(y[i], price[i], 2), math.Log(below(3) - below(z)), math.Log(below(z)), math.Log(below(-z))}[i]
	}},
	{"y | cens(side) ~ 0 + price", at{"price": {1}, "sigma": {2}}, "y", func(i int) float64 {
		z := (y[i] - price[i]) / 2
		return []float64{math.Log(below(-z)), normal(y[i], price[i], 2), math.Log(below(z)), math.Log(below(-z))}[i]
	}},
	{"y ~ 0 + x; family mixture(gaussian, exponential)", at{"mu1_x": {1}, "mu2_x": {0.5}, "sigma1": {2}, "theta": {0.3, 0.7}}, "y", func(i int) float64 {
		return math.Log(0.3*math.Exp(normal(y[i], x[i], 2)) + 0.7*math.Exp(-0.5*x[i]-y[i]*math.Exp(-0.5*x[i])))
	}},
	{"x ~ price; mu2 ~ 1; theta1 ~ 0 + y; family mixture(poisson, nmix = 2)" + unshifted, at{"Intercept": {-1, 0.5}, "mu1_price": {0.3}, "theta1_y": {0.2}}, "x", func(i int) float64 {
		poisson := func(eta float64) float64 { return math.Exp(x[i]*eta - math.Exp(eta) - lgamma(x[i]+1)) }
		return math.Log(logistic(0.2*y[i])*poisson(-1+0.3*(price[i]-0.625)) + logistic(-0.2*y[i])*poisson(0.5))
	}},
	{"I(x / 3) ~ 0; family xbeta", at{"phi": {4}, "kappa": {0.25}}, "I(x / 3)", func(i int) float64 { // Beta(2, 2) has 3u² - 2u³ below u
		if u := (x[i]/3 + 0.25) / 1.5; x[i] != 0 && x[i] != 3 {
			return math.Log(6 * u * (1 - u) / 1.5)
		}
		return math.Log(3.0/36 - 2.0/216)
	}},
	{"cbind(x, y, same) | trials(x + y + 3) ~ 0 + price; family dirichlet_multinomial", at{"y_price": {0.5}, "same_price": {-0.2}, "phi": {3}}, "x y same", func(i int) float64 {
		n, odds := x[i]+y[i]+3, []float64{1, math.Exp(0.5 * price[i]), math.Exp(-0.2 * price[i])}
		sum := lgamma(3) + lgamma(n+1) - lgamma(n+3)
		for k, count := range []float64{x[i], y[i], 3} {
			a := 3 * odds[k] / (odds[0] + odds[1] + odds[2])
			sum += lgamma(count+a) - lgamma(a) - lgamma(count+1)
		}
		return sum
	}},
	{"mvbind(y, price) ~ 0 + x", at{"y_x": {1}, "price_x": {0.5}, "y_sigma": {2}, "price_sigma": {3}, "cor_y_price": {0.6}}, "y price", func(i int) float64 {
		a, b := (y[i]-x[i])/2, (price[i]-0.5*x[i])/3
		return -math.Log(2*math.Pi*2*3*0.8) - (a*a-1.2*a*b+b*b)/(2*0.64)
	}},
	{"y ~ 0 + mi(gap); gap | mi() ~ 0 + x", at{"mi(gap)": {2}, "sigma": {2}, "gap_x": {1}, "gap_sigma": {3}, "gap_missing": {7}}, "y gap gap_missing", func(i int) float64 {
		gap := []float64{7, 1, 2, 4}[i]
		return normal(y[i], 2*gap, 2) + normal(gap, x[i], 3)
	}},
	{"y ~ 0 + me(x, 4)", at{"me(x)": {2}, "sigma": {2}, "mean_me(x)": {-1.5}, "sd_me(x)": {3}, "true_x": {0.5, 0.5, 0.5, 0.5}}, "y true_x_measured true_x_base", func(i int) float64 {
		truth := 0.36*x[i] + 2.4*0.5 // given x, it has this mean and the standard deviation 2.4
		return normal(y[i], 2*truth, 2) + normal(x[i], truth, 4) + normal(truth, 0, 3) + math.Log(2.4)
	}},
	{"y ~ 0 + (1 + x | g)", at{"sigma": {2}, "sd_g": {2, 3}, "cor_g": {0.6}, "r_g": {1, 2, -1, 0.5}}, "y", func(i int) float64 {
		z := [][]float64{{1, 2}, {-1, 0.5}}[i%2]
		return normal(y[i], 2*z[0]+3*(0.6*z[0]+0.8*z[1])*x[i], 2)
	}},
	{"y ~ 0 + (1 | g) + (0 + x | g)", at{"sigma": {2}, "sd_g": {2}, "sd_g_x": {3}, "r_g": {1, -1}, "r_g_x": {2, 0.5}}, "y", func(i int) float64 {
		return normal(y[i], []float64{2 + 6*x[i], -2 + 1.5*x[i]}[i%2], 2)
	}},
	{"y ~ 0 + (1 | g / three)", at{"sigma": {2}, "sd_g": {2}, "sd_g:three": {3}, "r_g": {1, -1}, "r_g:three": {1, 2, 3, 4}}, "y", func(i int) float64 {
		return normal(y[i], []float64{2 + 3, -2 + 9, 2 + 6, -2 + 12}[i], 2) // a:a, a:c, b:b and b:c occur
	}},
	{"y ~ 0 + x + (1 | x)", at{"sigma": {2}, "x": {1}, "sd_factor(x)": {2}, "r_factor(x)": {1, 2, 3, 4}}, "y", func(i int) float64 { return normal(y[i], x[i]+2*(x[i]+1), 2) }},
	{"y ~ 0 + Intercept + x; prior b ~ Normal(0, 1)", at{"Intercept": {0.5}, "x": {2}, "sigma": {2}}, "y Intercept_base", func(i int) float64 {
		return normal(y[i], 0.5+2*x[i], 2) + normal(0.5, 0, 1)/4
	}},
	{"y ~ 0 + (1 | p | g); sigma ~ 0 + (0 + poly(x, 1, raw = TRUE) | p | g)", at{"sd_g": {2, 0.3}, "cor_g": {0.6}, "r_g": {1, 2, -1, 0.5}}, "y", func(i int) float64 {
		z := [][]float64{{1, 2}, {-1, 0.5}}[i%2]
		return normal(y[i], 2*z[0], math.Exp(0.3*(0.6*z[0]+0.8*z[1])*x[i]))
	}},
	{"y ~ 0 + (1 | gr(three, by = x == 1))", at{"sigma": {2}, "sd_three_x == 1_FALSE": {2}, "sd_three_x == 1_TRUE": {3}, "r_three_x == 1_FALSE": {7, 1, -1}, "r_three_x == 1_TRUE": {0.5, 7, 7}}, "y",
		func(i int) float64 { return normal(y[i], []float64{1.5, 2, -2}[three[i]], 2) }},
	{"three ~ cs(x); family sratio; prior threshold ~ Normal(0, 1)" + ordered, at{"x": {0.3, -0.2}, "threshold": {1, -0.5}}, "three", func(i int) float64 {
		first, second := logistic(1-0.3*x[i]), logistic(-0.5+0.2*x[i])
		return math.Log([]float64{first, (1 - first) * second, (1 - first) * (1 - second)}[three[i]])
	}},
	{"three ~ x + cs(g); family acat" + ordered, at{"x": {0.3}, "g": {0.4, -0.2}, "threshold": {1, -0.5}}, "three", func(i int) float64 {
		eta, g := 0.3*(x[i]-1.5), float64(i%2)-0.5
		first, second := math.Exp(eta+0.4*g-1), math.Exp(eta-0.2*g+0.5)
		return math.Log([]float64{1, first, first * second}[three[i]] / (1 + first + first*second))
	}},
	// The residuals y - x are 0, -1, 3 and 3, and those of price are -0.5, -2, 2 and -3. Innovations follow Box and Jenkins.
	{"y ~ 0 + x + ma(y)", at{"x": {1}, "ma": {0.5}, "sigma": {2}}, "y", func(i int) float64 { return normal([]float64{0, -1, 3.5, 1.25}[i], 0, 2) }},
	{"price ~ 0 + x + arma(y, p = 2, q = 1)", at{"x": {1}, "ar": {0.6, 0.1}, "ma": {0.5}, "sigma": {2}}, "price", func(i int) float64 {
		return normal([]float64{-0.5, -1.45, 3.975, -5.9875}[i], 0, 2)
	}},
	{"price ~ 0 + x + arma(y, g)", at{"x": {1}, "ar": {0.6}, "ma": {0.5}, "sigma": {2}}, "price", func(i int) float64 {
		return normal([]float64{-0.5, -2, 2.55, -0.8}[i], 0, 2)
	}},
	{"Surv(y, 1 + (x > 1)) ~ 0 + price; family exponential", at{"price": {0.5}}, "y", func(i int) float64 {
		return -y[i]*math.Exp(-0.5*price[i]) - float64(i%2)*0.5*price[i]
	}},
	{"Surv(little, y, g == 'b') ~ 0 + price; family exponential", at{"price": {0.5}}, "y", func(i int) float64 {
		return -0.95*y[i]*math.Exp(-0.5*price[i]) - float64(i%2)*0.5*price[i]
	}},
	{"little | weights(20) ~ 0 + price; family binomial", at{"price": {0.5}}, "round(little * 20)", func(i int) float64 {
		return lgamma(21) - lgamma(y[i]+1) - lgamma(21-y[i]) + y[i]*math.Log(logistic(0.5*price[i])) + (20-y[i])*math.Log(logistic(-0.5*price[i]))
	}},
	{"y ~ 0 + cut(x, c(-1, 0, 2, 2.5, 3)) + I(x > 2 | !price); prior b ~ Normal(0, 1)", at{"cut(x)": {1, 2, 3}, "I(x > 2 | !price)": {0.5}, "sigma": {2}}, "y", func(i int) float64 {
		return normal(y[i], []float64{2, 3.5, 1, 2}[i], 2)
	}},
	{"y ~ 0 + (1 | mm(g, three, weights = cbind(y, x)))", at{"sigma": {2}, "sd_mm_g_three": {2}, "r_mm_g_three": {1, -1, 3}}, "y", func(i int) float64 {
		r := []float64{2, -2, 6}
		return normal(y[i], (y[i]*r[i%2]+x[i]*r[three[i]])/(x[i]+y[i]), 2)
	}},
}

func TestFeatures(t *testing.T) {
	for _, c := range features {
		t.Run(c.formula, func(t *testing.T) {
			all, got, want := densities(t, c.formula+"; noncentred", few(), c.at), 0.0, 0.0
			sites := strings.Fields(c.sites)
			if _, one := all[c.sites]; one { // whose name has blanks
				sites = []string{c.sites}
			}
			for _, site := range sites {
				got += all[site]
			}
			for i := range y {
				want += c.row(i)
			}
			if !(math.Abs(got-want) < 1e-10) {
				t.Errorf("log density %v, want %v: %v", got, want, all)
			}
		})
	}
}

// TestBounds checks that the prior of a positive parameter is truncated to its support.
func TestBounds(t *testing.T) {
	for prior, want := range map[string]float64{"normal(0, 3)": normal(2, 0, 3) + math.Ln2, "Normal(1, 3)": normal(2, 1, 3) - math.Log(below(1.0/3)), "exponential(2)": math.Ln2 - 4} {
		if got := densities(t, "y ~ 0 + x; prior sigma ~ "+prior, few(), at{"x": {1}, "sigma": {2}})["sigma"]; math.Abs(got-want) > 1e-12 {
			t.Errorf("%s has the log density %v at 2, want %v", prior, got, want)
		}
	}
}

// TestRows checks that rows with missing values are dropped, also from a file, and that the run's copy of the data
// gives the same model.
func TestRows(t *testing.T) {
	data := few()
	data["gap"] = &dataset.MissingError{Known: dataset.Array{Shape: []int{4}, F64: data["gap"].([]float64)}}
	data["day"] = []string{"2024-03-01", "2024-03-03", "2024-03-04", "2024-03-09"}
	data["Is Open"] = dataset.Array{Shape: []int{4}, Bool: []bool{true, false, true, true}, Words: [2]string{"no", "yes"}}
	f, err := Read("log(y) ~ gap + day + I(is_open * x) + (1 | g:three)")
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range []model.Precision{model.F64, model.F32, model.Mixed} {
		m, err := f.New(p, "m", data)
		if err != nil {
			t.Fatal(err)
		}
		if want := "dropped 1 row with missing values in gap"; !slices.Contains(m.Notes, want) {
			t.Errorf("notes %q, want %q", m.Notes, want)
		}
		kept := model.Data{}
		for _, c := range m.Columns {
			kept[c.Name] = c
		}
		again, err := f.New(p, "m", kept)
		if err != nil {
			t.Fatal(err)
		}
		if a, b := digest(t, m), digest(t, again); a != b {
			t.Errorf("in %s the copy has another program", p)
		}
	}
}

func digest(t *testing.T, m *model.Model) string {
	t.Helper()
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	return b.LogDensity.Digest()
}

// TestCentring checks that group effects are centred if the groups really differ, not merely because they have many
// rows.
func TestCentring(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	const n = 1200
	school, class, x, y := make([]int, n), make([]int, n), make([]float64, n), make([]float64, n)
	rich, slope := make([]float64, n), make([]float64, n)
	for i := range n {
		school[i], class[i], x[i] = i%12, i/12%5, r.NormFloat64()
		rich[i] = float64(school[i] % 4)
		y[i] = rich[i] + x[i] + r.NormFloat64()
		slope[i] = y[i] + rich[i]*x[i]
	}
	data := model.Data{"school": school, "class": class, "x": x, "y": y, "rich": rich, "slope": slope}
	for text, want := range map[string][]bool{
		"y ~ x + (1 | school)": {true}, "y ~ x + rich + (1 | school)": {false}, "y ~ x + (1 | school / class)": {true, false}, "y ~ x + (1 | class) + (1 | school)": {false, true},
		"y ~ x + (1 + x | school)": {false}, "slope ~ x + (1 + x | school)": {true}, "y ~ (1 | school); noncentred": {false}, "y ~ (1 | class); centred": {true},
	} {
		_, b := built(t, text, data)
		var got []bool
		for line := range strings.Lines(b.source()) {
			if strings.Contains(line, "c.Vary(") {
				got = append(got, strings.Contains(line, "Centred"))
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: centred %v, want %v", text, got, want)
		}
	}
}
