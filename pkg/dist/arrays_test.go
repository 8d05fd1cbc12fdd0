package dist

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// leaf is a numeric parameter of a reference row, by its path in the row.
type leaf struct {
	path  string
	shape []int
	data  []float64
}

// numeric reads a number or nested list of numbers.
func numeric(x any) (shape []int, data []float64, ok bool) {
	switch v := x.(type) {
	case float64:
		return nil, []float64{v}, true
	case []any:
		for i, e := range v {
			s, d, good := numeric(e)
			if !good {
				return nil, nil, false
			}
			if i == 0 {
				shape = append([]int{len(v)}, s...)
			}
			data = append(data, d...)
		}
		return shape, data, len(v) > 0
	}
	return nil, nil, false
}

// static are parameters that are not numbers of the density.
var static = []string{"dimension", "num_steps", "event_dim", "reinterpreted_batch_ndims", "batch_shape", "event_shape"}

func leavesOf(prefix string, x any) (out []leaf) {
	if shape, data, ok := numeric(x); ok {
		return []leaf{{prefix, shape, data}}
	}
	switch v := x.(type) {
	case map[string]any:
		for _, k := range sortedKeys(v) {
			if !slices.Contains(static, k) {
				out = append(out, leavesOf(prefix+"/"+k, v[k])...)
			}
		}
	case []any:
		for i, e := range v {
			out = append(out, leavesOf(fmt.Sprint(prefix, "/", i), e)...)
		}
	}
	return out
}

func sortedKeys(m map[string]any) []string {
	var keys []string
	for k := range m {
		keys = append(keys, k)
	}
	slices.Sort(keys)
	return keys
}

// row is a reference row whose numbers are Values of a trace.
type row struct {
	params map[string]any
	values map[string]tensor.Value
}

func (r row) get(path string) tensor.Value { return r.values["/"+path] }

// dist builds a scalar distribution named in the row.
func (r row) dist(path, name string) Distribution {
	p := func(n string) tensor.Value { return r.get(path + "/params/" + n) }
	return scalarByName(name, p)
}

func scalarByName(name string, p func(string) tensor.Value) Distribution {
	switch name {
	case "Normal":
		return Normal(p("loc"), p("scale"))
	case "Gamma":
		return Gamma(p("concentration"), p("rate"))
	case "Poisson":
		return Poisson(p("rate"))
	case "Logistic":
		return Logistic(p("loc"), p("scale"))
	case "Exponential":
		return Exponential(p("rate"))
	case "StudentT":
		return StudentT(p("df"), p("loc"), p("scale"))
	case "Cauchy":
		return Cauchy(p("loc"), p("scale"))
	case "HalfNormal":
		return HalfNormal(p("scale"))
	case "LogNormal":
		return LogNormal(p("loc"), p("scale"))
	case "Laplace":
		return Laplace(p("loc"), p("scale"))
	case "Weibull":
		return Weibull(p("scale"), p("concentration"))
	}
	panic("no distribution " + name)
}

func (r row) base() Distribution {
	return r.dist("base", r.params["base"].(map[string]any)["name"].(string))
}

// arrayReferences are the files whose rows hold vectors, matrices or distributions.
var arrayReferences = map[string]func(r row) Distribution{
	"CategoricalProbs":  func(r row) Distribution { return Categorical(r.get("probs")) },
	"CategoricalLogits": func(r row) Distribution { return CategoricalLogits(r.get("logits")) },
	"MultinomialProbs":  func(r row) Distribution { return Multinomial(r.get("total_count"), r.get("probs")) },
	"MultinomialLogits": func(r row) Distribution { return MultinomialLogits(r.get("total_count"), r.get("logits")) },
	"DirichletMultinomial": func(r row) Distribution {
		return DirichletMultinomial(r.get("concentration"), r.get("total_count"))
	},
	"OrderedLogistic": func(r row) Distribution { return OrderedLogistic(r.get("predictor"), r.get("cutpoints")) },
	"OrderedProbit":   func(r row) Distribution { return OrderedProbit(r.get("predictor"), r.get("cutpoints")) },
	"IntervalCensoredDistribution": func(r row) Distribution {
		return flagged{IntervalCensored(r.base()), r.params["left_censored"].(bool), r.params["right_censored"].(bool)}
	},
	"LowRankMultivariateNormal": func(r row) Distribution {
		return LowRankMultivariateNormal(r.get("loc"), r.get("cov_factor"), r.get("cov_diag"))
	},
	"MultivariateStudentT": func(r row) Distribution {
		return MultivariateStudentT(r.get("df"), r.get("loc"), r.get("scale_tril"))
	},
	"GaussianRandomWalk": func(r row) Distribution {
		return GaussianRandomWalk(r.get("scale"), int(r.params["num_steps"].(float64)))
	},
	"MixtureGeneral": func(r row) Distribution {
		var parts []Distribution
		for i, c := range r.params["components"].([]any) {
			parts = append(parts, r.dist(fmt.Sprint("components/", i), c.(map[string]any)["name"].(string)))
		}
		return MixtureGeneral(Categorical(r.get("probs")), parts...)
	},
	"Wishart":                wishartReference(Wishart, WishartRate, WishartTril),
	"WishartCholesky":        wishartReference(WishartCholesky, WishartCholeskyRate, WishartCholeskyTril),
	"InverseWishart":         wishartReference(InverseWishart, InverseWishartRate, InverseWishartTril),
	"InverseWishartCholesky": wishartReference(InverseWishartCholesky, InverseWishartCholeskyRate, InverseWishartCholeskyTril),
	"LKJ":                    func(r row) Distribution { return LKJ(int(r.params["dimension"].(float64)), r.get("concentration")) },
	"MatrixNormal": func(r row) Distribution {
		return MatrixNormal(r.get("loc"), r.get("scale_tril_row"), r.get("scale_tril_column"))
	},
	"ZeroSumNormal": func(r row) Distribution {
		_, event, _ := numeric(r.params["event_shape"])
		var sizes []int
		for _, n := range event {
			sizes = append(sizes, int(n))
		}
		return ZeroSumNormal(r.get("scale"), sizes...)
	},
	"CAR": func(r row) Distribution {
		return CAR(r.get("loc"), r.get("correlation"), r.get("conditional_precision"), r.get("adj_matrix"))
	},
	"OneHotCategorical": func(r row) Distribution { return OneHotCategoricalLogits(r.get("logits")) },
	"GaussianStateSpace": func(r row) Distribution {
		zero := make([]float64, r.get("transition_matrix").Dim(-1))
		var noise MultivariateNormalDist
		switch {
		case r.get("covariance_matrix").IsValid():
			noise = MultivariateNormal(zero, r.get("covariance_matrix"))
		case r.get("precision_matrix").IsValid():
			noise = MultivariateNormalPrecision(zero, r.get("precision_matrix"))
		default:
			noise = MultivariateNormalTril(zero, r.get("scale_tril"))
		}
		var initial any
		if v := r.get("initial_value"); v.IsValid() {
			initial = v
		}
		return GaussianStateSpace(int(r.params["num_steps"].(float64)), r.get("transition_matrix"), noise, initial)
	},
	"AR": func(r row) Distribution {
		var initial any
		if v := r.get("initial"); v.IsValid() {
			initial = v
		}
		return AR(int(r.params["num_steps"].(float64)), r.get("constant"), r.get("coefficients"), r.get("scale"), initial)
	},
	"HiddenMarkov": func(r row) Distribution {
		var emission Distribution
		if v := r.get("probs"); v.IsValid() {
			emission = Categorical(v)
		} else {
			emission = Normal(r.get("loc"), r.get("scale"))
		}
		return HiddenMarkov(int(r.params["num_steps"].(float64)), r.get("initial"), r.get("transition"), emission)
	},
	"Sorted": func(r row) Distribution {
		if v := r.get("rate"); v.IsValid() {
			return Sorted(Exponential(v), int(r.params["num_steps"].(float64)))
		}
		return Sorted(Normal(r.get("loc"), r.get("scale")), int(r.params["num_steps"].(float64)))
	},
	"EulerMaruyama": func(r row) Distribution {
		return EulerMaruyama(r.get("t"), func(x, _ tensor.Value) (drift, diffusion tensor.Value) {
			return r.get("mu").Sub(x).Mul(r.get("theta")), r.get("sigma")
		}, Normal(r.get("init_loc"), r.get("init_scale")))
	},
	"CirculantNormal": func(r row) Distribution {
		if v := r.get("covariance_rfft"); v.IsValid() {
			return CirculantNormalSpectrum(r.get("loc"), v)
		}
		return CirculantNormal(r.get("loc"), r.get("covariance_row"))
	},
	"SineSkewed": func(r row) Distribution {
		return SineSkewed(ToEvent(VonMises(r.get("loc"), r.get("concentration")), 1), r.get("skewness"))
	},
	"ProjectedNormal": func(r row) Distribution { return ProjectedNormal(r.get("concentration")) },
	"VonMisesFisher":  func(r row) Distribution { return VonMisesFisher(r.get("mean_direction"), r.get("concentration")) },
	"SineBivariateVonMises": func(r row) Distribution {
		return SineBivariateVonMises(r.get("phi_loc"), r.get("psi_loc"), r.get("phi_concentration"), r.get("psi_concentration"), r.get("correlation"))
	},
	"GaussianCopula": func(r row) Distribution {
		return GaussianCopula(Gamma(r.get("concentration"), r.get("rate")), r.get("correlation_matrix"))
	},
	"GaussianCopulaBeta": func(r row) Distribution {
		return GaussianCopula(Beta(r.get("concentration1"), r.get("concentration0")), r.get("correlation_matrix"))
	},
	"Dirichlet": func(r row) Distribution { return Dirichlet(r.get("concentration")) },
	"LKJCholesky": func(r row) Distribution {
		return LKJCholesky(int(r.params["dimension"].(float64)), r.get("concentration"))
	},
	"MultivariateNormal": func(r row) Distribution {
		switch loc := r.get("loc"); {
		case r.get("covariance_matrix").IsValid():
			return MultivariateNormal(loc, r.get("covariance_matrix"))
		case r.get("precision_matrix").IsValid():
			return MultivariateNormalPrecision(loc, r.get("precision_matrix"))
		default:
			return MultivariateNormalTril(loc, r.get("scale_tril"))
		}
	},
	"Delta": func(r row) Distribution {
		dim, _ := r.params["event_dim"].(float64)
		return DeltaWith(r.get("v"), r.get("log_density"), int(dim))
	},
	"MixtureSameFamily": func(r row) Distribution {
		parts := r.params["components"].([]any)
		name := parts[0].(map[string]any)["name"].(string)
		return MixtureSameFamily(Categorical(r.get("probs")), scalarByName(name, func(p string) tensor.Value {
			var all []any
			for i := range parts {
				v := r.get(fmt.Sprintf("components/%d/params/%s", i, p))
				if !v.IsValid() {
					return v
				}
				all = append(all, v)
			}
			return tensor.Stack(0, all...)
		}))
	},
	"ImproperUniform": func(r row) Distribution {
		var event []int
		for _, n := range r.params["event_shape"].([]any) {
			event = append(event, int(n.(float64)))
		}
		return ImproperUniform(map[string]Constraint{"real": Real, "positive": Positive}[r.params["support"].(string)], nil, event)
	},
	"Independent": func(r row) Distribution {
		return ToEvent(r.base(), int(r.params["reinterpreted_batch_ndims"].(float64)))
	},
	"MaskedDistribution": func(r row) Distribution {
		var mask []bool
		for _, m := range r.params["mask"].([]any) {
			mask = append(mask, m.(bool))
		}
		return Mask(r.base(), mask)
	},
	"ExpandedDistribution": func(r row) Distribution {
		return Expand(r.base(), int(r.params["batch_shape"].([]any)[0].(float64)))
	},
	"TransformedDistribution": func(r row) Distribution {
		var ts []Bijector
		for i, t := range r.params["transforms"].([]any) {
			at := fmt.Sprintf("transforms/%d/", i)
			ts = append(ts, map[string]func() Bijector{
				"affine": func() Bijector {
					// The sign of the scale has to be known for the image of a half-line.
					return AffineTransform(r.get(at+"loc"), t.(map[string]any)["scale"].(float64))
				},
				"exp":      func() Bijector { return ExpTransform },
				"sigmoid":  func() Bijector { return SigmoidTransform },
				"softplus": func() Bijector { return SoftplusTransform },
				"power":    func() Bijector { return PowerTransform(r.get(at + "exponent")) },
			}[t.(map[string]any)["name"].(string)]())
		}
		return Transformed(r.base(), ts...)
	},
}

func wishartReference(scale, rate, tril func(concentration, m any) WishartDist) func(row) Distribution {
	return func(r row) Distribution {
		switch v := r.get("concentration"); {
		case r.get("scale_matrix").IsValid():
			return scale(v, r.get("scale_matrix"))
		case r.get("rate_matrix").IsValid():
			return rate(v, r.get("rate_matrix"))
		default:
			return tril(v, r.get("scale_tril"))
		}
	}
}

// flagged has flags for limits that do not count, as NumPyro's rows do.
type flagged struct {
	IntervalCensoredDist
	left, right bool
}

func (d flagged) LogProb(x tensor.Value) tensor.Value {
	low, high := x.At(0), x.At(1)
	if d.left {
		low = tensor.In(x, math.Inf(-1))
	}
	if d.right {
		high = tensor.In(x, math.Inf(1))
	}
	return d.IntervalCensoredDist.LogProb(tensor.Stack(-1, low, high))
}

func TestArrayReference(t *testing.T) {
	for _, name := range sortedNames(arrayReferences) {
		t.Run(name, func(t *testing.T) {
			ref := readReference(t, name)
			for _, c := range ref.Cases {
				if c.Params["left_censored"] == true && c.Params["right_censored"] == true {
					continue // outside of an interval: drey has no such thing
				}
				checkArrayCase(t, c, arrayReferences[name], strings.HasPrefix(name, "Categorical") || strings.HasPrefix(name, "Ordered"))
			}
			for _, m := range ref.Moments {
				checkArrayMoments(t, m.Params, arrayReferences[name], map[string]json.RawMessage{"mean": m.Mean, "variance": m.Variance, "entropy": m.Entropy, "mode": m.Mode})
			}
		})
	}
}

func sortedNames(m map[string]func(row) Distribution) []string {
	var names []string
	for k := range m {
		names = append(names, k)
	}
	slices.Sort(names)
	return names
}

func decode(t *testing.T, raw json.RawMessage) (shape []int, data []float64) {
	t.Helper()
	var x any
	if n := parseNumber(raw); n.present {
		return nil, []float64{n.v}
	}
	if err := json.Unmarshal(raw, &x); err != nil {
		t.Fatal(err)
	}
	shape, data, ok := numeric(x)
	if !ok {
		t.Fatalf("not numeric: %s", raw)
	}
	return shape, data
}

func checkArrayCase(t *testing.T, c referenceCase, build func(row) Distribution, discrete bool) {
	t.Helper()
	leaves := leavesOf("", c.Params)
	shape, value := decode(t, c.Value)
	d := tensor.F64
	if discrete {
		d = tensor.I32
	}
	in := []tensor.Param{{Name: "x", DType: d, Shape: shape}}
	args := []*tensor.Array{tensor.ArrayOf(d, shape, value)}
	for _, l := range leaves {
		in = append(in, tensor.Param{Name: l.path, DType: tensor.F64, Shape: l.shape})
		args = append(args, tensor.ArrayOf(tensor.F64, l.shape, l.data))
	}
	f, err := tensor.Trace("array", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		values := map[string]tensor.Value{}
		for i, l := range leaves {
			values[l.path] = v[i+1]
		}
		lp := build(row{c.Params, values}).LogProb(v[0])
		return []tensor.Value{lp.Sum(), lp}
	})
	if err != nil {
		t.Fatalf("%v: %v", c.Params, err)
	}
	_, want := decode(t, c.LogProb)
	got := evaluate(t, f, args)[1].Float64s()
	_, slope := []int(nil), []float64(nil)
	if len(c.ByValue) > 0 {
		_, slope = decode(t, c.ByValue)
	}
	allow := 0.0
	for i, s := range slope {
		allow += 4 * epsilon * math.Abs(value[i]*s)
	}
	for i, w := range want {
		if !agree(got[i], w, allow) {
			t.Errorf("%v x=%s: log_prob %v, want %v", c.Params, c.Value, got[i], w)
		}
	}
	checkGradients(t, f, args, slope)
}

// checkArrayMoments compares mean, variance, entropy and mode where the reference has them.
func checkArrayMoments(t *testing.T, params map[string]any, build func(row) Distribution, want map[string]json.RawMessage) {
	t.Helper()
	leaves := leavesOf("", params)
	var in []tensor.Param
	var args []*tensor.Array
	for _, l := range leaves {
		in = append(in, tensor.Param{Name: l.path, DType: tensor.F64, Shape: l.shape})
		args = append(args, tensor.ArrayOf(tensor.F64, l.shape, l.data))
	}
	for name, of := range map[string]func(Distribution) tensor.Value{"mean": Mean, "variance": Variance, "entropy": Entropy, "mode": Mode} {
		w := want[name]
		if string(w) == "null" || len(w) == 0 {
			continue
		}
		f, err := tensor.Trace("moments", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
			values := map[string]tensor.Value{}
			for i, l := range leaves {
				values[l.path] = v[i]
			}
			return []tensor.Value{of(build(row{params, values}))}
		})
		if err != nil {
			t.Errorf("%v: %s: %v", params, name, err)
			continue
		}
		_, numbers := decode(t, w)
		got := evaluate(t, f, args)[0].Float64s()
		for j, x := range numbers {
			if !agree(got[j], x, 0) {
				t.Errorf("%v: %s: %v, want %v", params, name, got, numbers)
				break
			}
		}
	}
}

func evaluate(t *testing.T, f *tensor.Func, args []*tensor.Array) []*tensor.Array {
	t.Helper()
	out, err := eval.Run(f, args)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// checkGradients compares the derivatives of result 0 with reference values for argument 0 where there are some, and
// elsewhere, where they are finite, with central differences after one Richardson step, of relative step 1e-5, else 1e-6: good to
// 1e-6 even where a density varies on a few ten-thousandths of its argument, and to 64 epsilons of the log density over the
// step.
func checkGradients(t *testing.T, f *tensor.Func, args []*tensor.Array, slope []float64) {
	t.Helper()
	var wrt []int
	for i, p := range f.In {
		if p.DType.IsFloat() {
			wrt = append(wrt, i)
		}
	}
	g, err := grad.ValueAndGrad(f, wrt...)
	if err != nil {
		t.Fatal(err)
	}
	got := evaluate(t, g, args)[len(f.Out):]
	p, err := eval.Compile(f)
	if err != nil {
		t.Fatal(err)
	}
	density := func(i, j int, x float64) float64 {
		out, err := p.Run(moved(args, i, j, x))
		if err != nil {
			t.Fatal(err)
		}
		return out[0].Float64s()[0]
	}
	lp := evaluate(t, f, args)[0].Float64s()[0]
	for k, i := range wrt {
		grads := got[k].Float64s()
		if i == 0 && slope != nil {
			for j := range slope {
				largest := math.Abs(slices.MaxFunc(slope, func(a, b float64) int { return int(math.Copysign(1, math.Abs(a)-math.Abs(b))) }))
				if math.Abs(grads[j]-slope[j]) > tolerance*math.Max(1, largest) {
					t.Errorf("%v: derivative by the value %v, want %v", args[0].Float64s(), grads[j], slope[j])
				}
			}
			continue
		}
		scale := math.Max(1, math.Abs(lp))
		for _, x := range grads {
			scale = math.Max(scale, math.Abs(x))
		}
		for j, x := range args[i].Float64s() {
			differences := func(step float64) (diff, h float64) {
				h = step * math.Abs(x)
				if x == 0 {
					h = step
				}
				central := func(h float64) float64 { return (density(i, j, x+h) - density(i, j, x-h)) / (2 * h) }
				return (4*central(h/2) - central(h)) / 3, h
			}
			off := func(step float64) (diff float64, wrong bool) {
				diff, h := differences(step)
				return diff, isFinite(diff) && math.Abs(grads[j]-diff) > 1e-6*scale+64*epsilon*math.Abs(lp)/h
			}
			diff, wrong := off(1e-5)
			if wrong { // a density may vary on less than that: one of an interval does on its width
				diff, wrong = off(1e-6)
			}
			if wrong {
				t.Errorf("%s[%d] = %v: derivative %v, by differences %v", f.In[i].Name, j, x, grads[j], diff)
			}
		}
	}
}

func moved(args []*tensor.Array, i, j int, x float64) []*tensor.Array {
	out := slices.Clone(args)
	data := args[i].Float64s()
	data[j] = x
	out[i] = tensor.ArrayOf(args[i].DType, args[i].Shape, data)
	return out
}
