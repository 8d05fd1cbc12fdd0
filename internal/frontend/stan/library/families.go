package library

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Family is a distribution of Stan's library.
type Family struct {
	Name     string
	Discrete bool // its values are ints, its density a _lpmf
	event    int  // dimensions of a value
	takes    []signature
	draws    []signature // of its _rng: parameters alone
	density  func(s *lanes.Space, a []*lanes.Value) Density
	axes     func(i int, v *lanes.Value) int // how many of an argument's dimensions belong to one value of the distribution
	linear   *glm                            // where it is one
}

// Density is a distribution of drey, and the values whose density is wanted.
type Density struct {
	Dist dist.Distribution
	Y    tensor.Value
	// Like has the shape and the lanes of the log densities: one for each value.
	Like *lanes.Value
}

// scalar is a family of single numbers, whose parameters may all be lists.
type scalar struct {
	name, y, params string
	make            func(p []tensor.Value) dist.Distribution
}

var scalars = []scalar{
	{"normal", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Normal(p[0], p[1]) }},
	{"std_normal", "some", "", func([]tensor.Value) dist.Distribution { return dist.Normal(0.0, 1.0) }},
	{"student_t", "some", "some, some, some", func(p []tensor.Value) dist.Distribution { return dist.StudentT(p[0], p[1], p[2]) }},
	{"cauchy", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Cauchy(p[0], p[1]) }},
	{"double_exponential", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Laplace(p[0], p[1]) }},
	{"logistic", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Logistic(p[0], p[1]) }},
	{"gumbel", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Gumbel(p[0], p[1]) }},
	{"skew_normal", "some", "some, some, some", func(p []tensor.Value) dist.Distribution { return dist.SkewNormal(p[0], p[1], p[2]) }},
	{"exp_mod_normal", "some", "some, some, some", func(p []tensor.Value) dist.Distribution { return dist.ExGaussian(p[0], p[1], p[2]) }},
	{"skew_double_exponential", "some", "some, some, some", func(p []tensor.Value) dist.Distribution {
		return dist.AsymmetricLaplaceQuantile(p[0], p[1].Mul(0.5), p[2]) // Stan's has 2τ/σ where drey's has τ/σ
	}},
	{"lognormal", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.LogNormal(p[0], p[1]) }},
	{"chi_square", "some", "some", func(p []tensor.Value) dist.Distribution { return dist.Chi2(p[0]) }},
	{"inv_chi_square", "some", "some", func(p []tensor.Value) dist.Distribution { return dist.InverseGamma(p[0].Mul(0.5), 0.5) }},
	{"scaled_inv_chi_square", "some", "some, some", func(p []tensor.Value) dist.Distribution {
		half := p[0].Mul(0.5)
		return dist.InverseGamma(half, half.Mul(p[1].Square()))
	}},
	{"exponential", "some", "some", func(p []tensor.Value) dist.Distribution { return dist.Exponential(p[0]) }},
	{"gamma", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Gamma(p[0], p[1]) }},
	{"inv_gamma", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.InverseGamma(p[0], p[1]) }},
	{"weibull", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Weibull(p[1], p[0]) }},
	{"frechet", "some", "some, some", func(p []tensor.Value) dist.Distribution {
		return dist.GeneralizedExtremeValue(p[1], p[1].Div(p[0]), p[0].Reciprocal()) // σ·E^(-1/α)
	}},
	{"rayleigh", "some", "some", func(p []tensor.Value) dist.Distribution { return dist.Weibull(p[0].Mul(math.Sqrt2), 2.0) }},
	{"loglogistic", "some", "some, some", func(p []tensor.Value) dist.Distribution {
		return dist.Transformed(dist.Logistic(p[0].Log(), p[1].Reciprocal()), dist.ExpTransform)
	}},
	{"pareto", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Pareto(p[0], p[1]) }},
	{"pareto_type_2", "some", "some, some, some", func(p []tensor.Value) dist.Distribution {
		return dist.GeneralizedPareto(p[0], p[1].Div(p[2]), p[2].Reciprocal())
	}},
	{"beta", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Beta(p[0], p[1]) }},
	{"beta_proportion", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.BetaProportion(p[0], p[1]) }},
	{"von_mises", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.VonMises(p[0], p[1]) }},
	{"uniform", "some", "some, some", func(p []tensor.Value) dist.Distribution { return dist.Uniform(p[0], p[1]) }},

	{"bernoulli", "ints", "some", func(p []tensor.Value) dist.Distribution { return dist.Bernoulli(p[0]) }},
	{"bernoulli_logit", "ints", "some", func(p []tensor.Value) dist.Distribution { return dist.BernoulliLogits(p[0]) }},
	{"binomial", "ints", "ints, some", func(p []tensor.Value) dist.Distribution { return dist.Binomial(p[0], p[1]) }},
	{"binomial_logit", "ints", "ints, some", func(p []tensor.Value) dist.Distribution { return dist.BinomialLogits(p[0], p[1]) }},
	{"beta_binomial", "ints", "ints, some, some", func(p []tensor.Value) dist.Distribution { return dist.BetaBinomial(p[1], p[2], p[0]) }},
	{"hypergeometric", "ints", "ints, ints, ints", func(p []tensor.Value) dist.Distribution { return dist.HyperGeometric(p[1].Add(p[2]), p[1], p[0]) }},
	{"discrete_range", "ints", "ints, ints", func(p []tensor.Value) dist.Distribution { return dist.DiscreteUniform(p[0], p[1]) }},
	{"poisson", "ints", "some", func(p []tensor.Value) dist.Distribution { return dist.Poisson(p[0]) }},
	{"poisson_log", "ints", "some", func(p []tensor.Value) dist.Distribution { return dist.Poisson(p[0].Exp()) }},
	{"neg_binomial", "ints", "some, some", func(p []tensor.Value) dist.Distribution { return dist.GammaPoisson(p[0], p[1]) }},
	{"neg_binomial_2", "ints", "some, some", func(p []tensor.Value) dist.Distribution { return dist.NegativeBinomial2(p[0], p[1]) }},
	{"neg_binomial_2_log", "ints", "some, some", func(p []tensor.Value) dist.Distribution { return dist.NegativeBinomial2(p[0].Exp(), p[1]) }},
	{"yule_simon", "ints", "some", newYuleSimon},
	{"wiener", "some", wienerTakes, wiener},
	{"beta_neg_binomial", "ints", "some, some, some", func(p []tensor.Value) dist.Distribution { return dist.BetaNegativeBinomial(p[2], p[1], p[0]) }},
}

var allFamilies struct {
	once   sync.Once
	byName map[string]*Family
}

// families returns all by their names.
func families() map[string]*Family {
	allFamilies.once.Do(func() { allFamilies.byName = makeFamilies() })
	return allFamilies.byName
}

func makeFamilies() map[string]*Family {
	out := map[string]*Family{}
	for _, f := range scalars {
		family := &Family{Name: f.name, Discrete: f.y == "ints", density: f.density, axes: func(int, *lanes.Value) int { return 0 }}
		for params := range strings.SplitSeq(f.params, "; ") {
			family.takes, family.draws = append(family.takes, signatures(f.y+", "+params+" -> real")...), append(family.draws, signatures(params+" -> real")...)
		}
		out[f.name] = family
	}
	for _, f := range ofMatrices() {
		out[f.Name] = f
	}
	for _, f := range vectors {
		out[f.name] = &Family{Name: f.name, Discrete: f.discrete, event: f.event, takes: signatures(f.takes), density: f.density, axes: f.axes}
		if f.draws != "" {
			out[f.name].draws = signatures(f.draws)
		}
	}
	for _, f := range linear {
		out[f.name] = &Family{Name: f.name, Discrete: f.name != "normal_id_glm", takes: signatures(f.takes), density: f.density, linear: &f}
	}
	return out
}

func (f scalar) density(s *lanes.Space, a []*lanes.Value) Density {
	x, like := s.Aligned(listed(a))
	d := Density{Dist: f.make(x[1:]), Y: x[0], Like: like}
	return d
}

// listed returns lists as vectors: what a row vector, an array and a vector have together is their order.
func listed(a []*lanes.Value) []*lanes.Value {
	out := slices.Clone(a)
	for i, v := range a {
		if len(v.Shape) == 1 {
			out[i] = v.As(syntax.Of(syntax.Vector))
		}
	}
	return out
}

// suffixes are what the names of a family's functions end in, the longer ones first.
var suffixes = []string{"_lupdf", "_lupmf", "_lccdf", "_lpdf", "_lpmf", "_lcdf", "_cdf", "_rng"}

// Split returns the name of a distribution and the ending that says which of its functions is meant, "" for none.
func Split(name string) (family, suffix string) {
	for _, s := range suffixes {
		if f, ok := strings.CutSuffix(name, s); ok {
			return f, s
		}
	}
	return name, ""
}

// FindFamily returns a distribution, nil where there is none of that name.
func FindFamily(name string) *Family { return families()[name] }

// Result returns the type of a call of one of the family's functions, if it has that function and the arguments fit.
func (f *Family) Result(suffix string, args []syntax.Type) (syntax.Type, bool) {
	list := f.takes
	switch suffix {
	case "_rng":
		list = f.draws
	case "_lpdf", "_lupdf":
		if f.Discrete {
			return syntax.Type{}, false
		}
	case "_lpmf", "_lupmf":
		if !f.Discrete {
			return syntax.Type{}, false
		}
	}
	for _, s := range list {
		t, ok := s.call(args)
		if !ok {
			continue
		}
		if suffix == "_rng" && t.Scalar() { // lists of parameters give an array of draws
			if f.Discrete {
				t.Kind = syntax.Int
			}
			if slices.ContainsFunc(args, func(a syntax.Type) bool { return !a.Scalar() }) && f.vectorised() {
				t.Depth = 1
			}
		}
		return t, true
	}
	return syntax.Type{}, false
}

func (f *Family) vectorised() bool {
	return slices.ContainsFunc(scalars, func(s scalar) bool { return s.name == f.Name })
}

// Takes says what arguments a function of the family takes; "" stands for what follows ~.
func (f *Family) Takes(suffix string) string {
	list := f.takes
	if suffix == "_rng" {
		list = f.draws
	}
	var out []string
	for _, s := range list {
		if suffix == "" {
			s.args = s.args[1:]
		}
		out = append(out, s.readable())
	}
	return strings.Join(slices.Compact(out), " or ")
}

// Density returns the distribution for a value and parameters, some of which are traced. They are in the present lanes.
func (f *Family) Density(s *lanes.Space, a []*lanes.Value) Density { return f.density(s, a) }

// Draws reports whether values can be drawn from the family's distributions, as predictions do.
func (f *Family) Draws() bool { return !slices.Contains(formulas, f.Name) }

// Empty reports whether there is no value whose density is wanted, or no more than a correlation of 1.
func (f *Family) Empty(a []*lanes.Value) bool {
	if f.linear != nil {
		return a[f.linear.matrix()].Type.Kind == syntax.Matrix && a[f.linear.matrix()].Shape[0] == 0 && (a[0].Size() == 0 || len(a[0].Shape) == 0)
	}
	return tensor.NumElements(f.batch(a)) == 0 || a[0].Size() == 0 || strings.HasPrefix(f.Name, "lkj_corr") && a[0].Size() == 1
}

// batch returns the shape of the log densities, for arguments of which some may be nil.
func (f *Family) batch(a []*lanes.Value) []int {
	var out []int
	for i, v := range a {
		if v == nil {
			continue
		}
		own := v.Shape[:len(v.Shape)-f.axes(i, v)]
		if len(own) > 0 && out != nil && own[0] != out[0] {
			lanes.Fail("sizes differ: %d and %d", out[0], own[0])
		}
		if len(own) > 0 {
			out = own
		}
	}
	return out
}

// align sets x to arguments as tensors that broadcast: they have the axes of lanes, of arrays and of one value. It returns what has the shape and the lanes
// of the log densities.
func (f *Family) align(s *lanes.Space, a []*lanes.Value, x []tensor.Value) *lanes.Value {
	like := &lanes.Value{Type: syntax.Of(syntax.Vector), Shape: f.batch(a)}
	for i, v := range a {
		if v == nil {
			continue
		}
		like.Lanes = cmp.Or(v.Lanes, like.Lanes)
		if x[i] = s.Tensor(v); v.Lanes.Axis() && len(v.Shape)-f.axes(i, v) < len(like.Shape) {
			x[i] = x[i].ExpandDims(1)
		}
	}
	return like
}

// Sets returns for each argument the set that it has to be in, "" for none and where a density is wanted that sees to it itself.
func (f *Family) Sets(a []*lanes.Value, density bool) []string {
	out := make([]string, len(a))
	copy(out, demands[f.Name])
	if density && slices.Contains(watchful, f.Name) {
		return out
	}
	for i, c := range domains[f.Name] {
		out[i+1] = cmp.Or(map[rune]string{'+': Positive, 'p': Probability}[c], out[i+1])
	}
	return out
}

// domains have a sign for each parameter: + is positive, p a probability.
var domains = map[string]string{
	"normal": ".+", "student_t": "+.+", "cauchy": ".+", "double_exponential": ".+", "logistic": ".+", "gumbel": ".+", "skew_normal": ".+", "exp_mod_normal": ".++",
	"skew_double_exponential": ".+p", "lognormal": ".+", "chi_square": "+", "inv_chi_square": "+", "scaled_inv_chi_square": "++", "exponential": "+", "gamma": "++",
	"inv_gamma": "++", "weibull": "++", "frechet": "++", "rayleigh": "+", "loglogistic": "++", "pareto": "++", "pareto_type_2": ".++", "beta": "++",
	"beta_proportion": "p+", "von_mises": ".+", "wiener": "++p", "bernoulli": "p", "binomial": ".p", "beta_binomial": ".++", "poisson": "+", "neg_binomial": "++",
	"neg_binomial_2": "++", "neg_binomial_2_log": ".+", "beta_neg_binomial": "+++", "yule_simon": "+", "neg_binomial_2_log_glm": "...+", "dirichlet": "+",
	"dirichlet_multinomial": "+", "lkj_corr": "+", "lkj_corr_cholesky": "+", "multi_student_t": "+", "multi_student_t_cholesky": "+",
}

// watchful are families whose densities have the logarithm of their positive parameter: a look at each row's would cost them their sums over rows.
var watchful = []string{"normal", "lognormal", "cauchy", "logistic", "exponential", "poisson"}

var demands = map[string][]string{
	"categorical": {"", "simplex"}, "multinomial": {"", "simplex"}, "dirichlet": {"simplex"},
	"ordered_logistic": {"", "", "ordered"}, "ordered_probit": {"", "", "ordered"}, "ordered_logistic_glm": {"", "", "", "ordered"},
	"multi_normal": {"", "", symmetric}, "multi_normal_prec": {"", "", symmetric}, "multi_student_t": {"", "", "", symmetric}, "multi_gp": {"", symmetric},
	"wishart": {symmetric, "", symmetric}, "inv_wishart": {symmetric, "", symmetric}, "lkj_corr": {"corr_matrix"},
	"multi_normal_cholesky": {"", "", triangular}, "multi_student_t_cholesky": {"", "", "", triangular}, "lkj_corr_cholesky": {triangular},
}

// Truncate limits a distribution; nil is no bound.
func (d Density) Truncate(s *lanes.Space, low, high *lanes.Value) Density {
	bound := func(v *lanes.Value) any {
		if v == nil {
			return nil
		}
		x := s.Tensor(v)
		if v.Lanes.Axis() && len(v.Shape) < len(d.Like.Shape) {
			x = x.ExpandDims(-1)
		}
		return x
	}
	d.Dist = dist.Truncated(d.Dist, bound(low), bound(high))
	return d
}

// Sum returns the sum of f over the values: one for each lane.
func (d Density) Sum(s *lanes.Space, f func(d dist.Distribution, y tensor.Value) tensor.Value) *lanes.Value {
	return s.Sum(s.Made(syntax.Of(syntax.Vector), d.Like.Shape, d.Like.Lanes, f(d.Dist, d.Y)))
}

// Call returns the value of one of the family's functions but _rng.
func (f *Family) Call(s *lanes.Space, suffix string, a []*lanes.Value) *lanes.Value {
	if f.Empty(a) {
		return lanes.Truth(suffix == "_cdf").As(syntax.Of(syntax.Real))
	}
	return s.Apply(a, func(s *lanes.Space, traced []*lanes.Value) *lanes.Value {
		d := f.density(s, traced)
		switch suffix {
		case "_lcdf":
			return d.Sum(s, func(c dist.Distribution, y tensor.Value) tensor.Value { return withCDF(s, f, c, a).LogCDF(y) })
		case "_lccdf":
			return d.Sum(s, func(c dist.Distribution, y tensor.Value) tensor.Value { return withCDF(s, f, c, a).LogSF(y) })
		case "_cdf":
			log := d.Sum(s, func(c dist.Distribution, y tensor.Value) tensor.Value { return withCDF(s, f, c, a).LogCDF(y) })
			return s.Map(syntax.Real, []*lanes.Value{log}, func(x []tensor.Value) tensor.Value { return x[0].Exp() })
		}
		return d.Sum(s, func(c dist.Distribution, y tensor.Value) tensor.Value { return c.LogProb(y) })
	})
}

// Draw returns random values, which are traced. t is the type that Result returns.
func (f *Family) Draw(s *lanes.Space, t syntax.Type, a []*lanes.Value, k rng.Key) *lanes.Value {
	here := []*lanes.Value{f.standIn(&a)}
	for _, v := range a {
		here = append(here, s.Here(v))
	}
	if batch := f.batch(here); tensor.NumElements(batch) == 0 && f.event == 0 {
		return lanes.Numbers(t, batch, nil)
	}
	d := f.density(s, here)
	shape := slices.Concat(d.Like.Shape, d.Dist.Event())
	sample := []int{}
	if l := s.Lanes; l.Axis() && d.Like.Lanes == nil { // each iteration draws its own
		sample = []int{l.Len()}
	}
	x := d.Dist.Sample(k, sample...).Float()
	if i, ok := d.Dist.(dist.Integral); ok {
		x = tensor.Select(i.Defined(), x, math.NaN())
	}

	return s.Made(t, shape, s.Lanes, x)
}

// standIn returns what stands for the value of a distribution that is drawn from: only its dimensions count. Where the first parameter is a size, it goes.
func (f *Family) standIn(a *[]*lanes.Value) *lanes.Value {
	n := 1
	if strings.HasPrefix(f.Name, "lkj") {
		n = size((*a)[0])
		*a = (*a)[1:]
	}
	shape := slices.Repeat([]int{n}, f.event)
	x := slices.Repeat([]float64{1}, tensor.NumElements(shape))
	return lanes.Numbers(syntax.Of(syntax.Unknown), shape, x)
}
