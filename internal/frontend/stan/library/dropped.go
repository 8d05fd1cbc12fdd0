package library

import (
	"math"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

const (
	logPi      = 1.1447298858494001741434273513531
	logRoot2Pi = 0.91893853320467274178032973640562
)

// summand is a part of a log density that Stan leaves out after ~, unless one of the arguments that it names varies. "0" names the value, "1" the first
// parameter.
type summand struct {
	of string
	f  func(p args) tensor.Value
}

// args are the arguments of a density: a summand has those that it names.
type args struct {
	x     []tensor.Value
	shape []int // of a value
}

// k returns the dimension of a value.
func (p args) k() float64 { return float64(p.shape[len(p.shape)-1]) }

func (p args) log(i int) tensor.Value  { return p.x[i].Log() }
func (p args) half(i int) tensor.Value { return p.x[i].Mul(0.5) }

func just(x float64) summand { return summand{"", func(args) tensor.Value { return tensor.Lift(x) }} }

// logs is the logarithm of an argument, so many times.
func logs(i int, times float64) summand {
	return summand{strconv.Itoa(i), func(p args) tensor.Value { return p.log(i).Mul(times) }}
}

// power is (argument i + shift)·log(argument j), with a sign.
func power(sign float64, i int, shift float64, j int) summand {
	return summand{strconv.Itoa(i) + strconv.Itoa(j), func(p args) tensor.Value { return p.x[i].Add(shift).Mul(p.log(j)).Mul(sign) }}
}

func overGamma(i int) summand {
	return summand{strconv.Itoa(i), func(p args) tensor.Value { return p.x[i].Lgamma().Neg() }}
}

func logDiagonal(l tensor.Value) tensor.Value { return l.Diagonal().Log().Sum(-1) }

// rootDeterminant is half the log determinant of an argument, or with factor set that of the matrix whose Cholesky factor it is, so many times.
func rootDeterminant(i int, factor bool, times func(p args) float64) summand {
	return summand{strconv.Itoa(i), func(p args) tensor.Value {
		if factor {
			return logDiagonal(p.x[i]).Mul(times(p))
		}
		return logRoot(p.x[i]).Mul(times(p))
	}}
}

func times(x float64) func(args) float64 { return func(args) float64 { return x } }

func rowsNegated(p args) float64 { return -float64(p.shape[0]) }

var (
	gaussian   = just(-logRoot2Pi)
	gaussians  = summand{"", func(p args) tensor.Value { return tensor.Lift(-logRoot2Pi * float64(tensor.NumElements(p.shape))) }}
	factorials = summand{"0", func(p args) tensor.Value { return p.x[0].Add(1.0).Lgamma().Neg() }}
	binomials  = summand{"01", func(p args) tensor.Value { return lchoose(p.x[1], p.x[0]) }}
	freedom    = summand{"1", func(p args) tensor.Value { return p.half(1).Mul(math.Ln2).Add(p.half(1).Lgamma()).Neg() }}
	waiting    = func(i int) summand { // the binomial coefficient of negative binomials
		return summand{"0" + strconv.Itoa(i), func(p args) tensor.Value { return lchoose(p.x[0].Add(p.x[i]).Sub(1.0), p.x[0]) }}
	}
	multinomials = summand{"0", func(p args) tensor.Value {
		return p.x[0].Sum(-1).Add(1.0).Lgamma().Sub(p.x[0].Add(1.0).Lgamma().Sum(-1))
	}}
	students = []summand{
		{"", func(p args) tensor.Value { return tensor.Lift(-logPi / 2 * p.k()) }},
		{"1", func(p args) tensor.Value {
			return p.half(1).Add(p.k() / 2).Lgamma().Sub(p.half(1).Lgamma()).Sub(p.log(1).Mul(p.k() / 2))
		}},
	}
	weights  = summand{"2", func(p args) tensor.Value { return p.log(2).Sum(-1).Mul(p.k() / 2) }}
	wisharts = summand{"1", func(p args) tensor.Value {
		return p.half(1).Mul(p.k() * math.Ln2).Add(lmgamma(int(p.k()), p.half(1))).Neg()
	}}
	factored = summand{"1", func(p args) tensor.Value { return wisharts.f(p).Add(p.k() * math.Ln2) }}
	lkjs     = summand{"1", func(p args) tensor.Value { return dist.LKJCholesky(int(p.k()), p.x[1]).LogProb(tensor.Eye(int(p.k()))) }}
)

// traceOver returns -tr(a⁻¹·b)/2.
func traceOver(a, b tensor.Value) tensor.Value {
	shape, _ := tensor.BroadcastShapes(a.Shape(), b.Shape())
	return lanes.Solved(a.BroadcastTo(shape...), b.BroadcastTo(shape...), lanes.Definite).Diagonal().Sum(-1).Mul(-0.5)
}

// summands are those of each family, as the sources of Stan's library divide them; testdata/cmdstan of package stan has CmdStan's numbers. What is in
// none is left out only where nothing varies.
var summands = map[string][]summand{
	"normal":     {gaussian, logs(2, -1)},
	"std_normal": {gaussian},
	"student_t": {just(-logPi / 2), logs(3, -1), {"1", func(p args) tensor.Value {
		return p.half(1).Add(0.5).Lgamma().Sub(p.half(1).Lgamma()).Sub(p.log(1).Mul(0.5))
	}}},
	"cauchy":                  {just(-logPi), logs(2, -1)},
	"double_exponential":      {just(-math.Ln2), logs(2, -1)},
	"logistic":                {logs(2, -1)},
	"gumbel":                  {logs(2, -1)},
	"skew_normal":             {gaussian, logs(2, -1), {"012", func(p args) tensor.Value { return p.x[0].Sub(p.x[1]).Div(p.x[2]).Square().Mul(-0.5) }}},
	"exp_mod_normal":          {just(-math.Ln2), logs(3, 1)},
	"skew_double_exponential": {just(math.Ln2), logs(2, -1), {"3", func(p args) tensor.Value { return p.log(3).Add(log1m(p.x[3])) }}},
	"lognormal":               {logs(2, -1), logs(0, -1)}, // Stan keeps its √2π
	"chi_square":              {freedom, {"0", func(p args) tensor.Value { return p.half(0).Neg() }}},
	"inv_chi_square":          {freedom, {"0", func(p args) tensor.Value { return tensor.Div(-0.5, p.x[0]) }}},
	"scaled_inv_chi_square": {
		{"1", func(p args) tensor.Value { return p.half(1).Mul(p.half(1).Log()).Sub(p.half(1).Lgamma()) }}, power(1, 1, 0, 2), power(-0.5, 1, 2, 0),
	},
	"exponential":   {logs(1, 1)},
	"gamma":         {overGamma(1), power(1, 1, 0, 2), power(1, 1, -1, 0), {"02", func(p args) tensor.Value { return p.x[0].Mul(p.x[2]).Neg() }}},
	"inv_gamma":     {overGamma(1), power(1, 1, 0, 2), power(-1, 1, 1, 0), {"02", func(p args) tensor.Value { return p.x[2].Div(p.x[0]).Neg() }}},
	"weibull":       {logs(1, 1), power(1, 1, -1, 0), power(-1, 1, 0, 2)},
	"frechet":       {logs(1, 1), power(-1, 1, 1, 0), power(1, 1, 0, 2)},
	"rayleigh":      {logs(1, -2), logs(0, 1)},
	"loglogistic":   {{"12", func(p args) tensor.Value { return p.log(2).Sub(p.x[2].Mul(p.log(1))) }}},
	"pareto":        {logs(2, 1), power(-1, 2, 1, 0), power(1, 2, 0, 1)},
	"pareto_type_2": {logs(3, 1), logs(2, -1)},
	"beta": {
		overGamma(1), overGamma(2), power(1, 1, -1, 0), {"02", func(p args) tensor.Value { return p.x[2].Sub(1.0).Mul(log1m(p.x[0])) }},
		{"12", func(p args) tensor.Value { return p.x[1].Add(p.x[2]).Lgamma() }},
	},
	"beta_proportion": {
		{"2", func(p args) tensor.Value { return p.x[2].Lgamma() }},
		{"12", func(p args) tensor.Value {
			return p.x[1].Mul(p.x[2]).Lgamma().Add(tensor.Sub(1.0, p.x[1]).Mul(p.x[2]).Lgamma()).Neg()
		}},
	},
	"von_mises":          {just(-2 * logRoot2Pi), {"2", func(p args) tensor.Value { return special.BesselI0e(p.x[2]).Log().Add(p.x[2]).Neg() }}},
	"uniform":            {{"12", func(p args) tensor.Value { return p.x[2].Sub(p.x[1]).Log().Neg() }}},
	"binomial":           {binomials},
	"binomial_logit":     {binomials},
	"beta_binomial":      {binomials},
	"poisson":            {factorials},
	"poisson_log":        {factorials},
	"neg_binomial":       {waiting(1)},
	"neg_binomial_2":     {waiting(2), power(1, 0, 0, 1)},
	"neg_binomial_2_log": {waiting(2), {"01", func(p args) tensor.Value { return p.x[0].Mul(p.x[1]) }}},
	"beta_neg_binomial":  {factorials},
	"yule_simon":         {{"0", func(p args) tensor.Value { return p.x[0].Lgamma() }}},

	"multi_normal":             {gaussians, rootDeterminant(2, false, times(-1))},
	"multi_normal_cholesky":    {gaussians, rootDeterminant(2, true, times(-1))},
	"multi_normal_prec":        {gaussians, rootDeterminant(2, false, times(1))},
	"multi_student_t":          {students[0], students[1], rootDeterminant(3, false, times(-1))},
	"multi_student_t_cholesky": {students[0], students[1], rootDeterminant(3, true, times(-1))},
	"multi_gp":                 {gaussians, rootDeterminant(1, false, rowsNegated), weights},
	"multi_gp_cholesky":        {gaussians, rootDeterminant(1, true, rowsNegated), weights},
	"gaussian_dlm_obs":         {gaussians},
	"dirichlet":                {{"1", func(p args) tensor.Value { return p.x[1].Sum(-1).Lgamma().Sub(p.x[1].Lgamma().Sum(-1)) }}},
	"lkj_corr":                 {lkjs},
	"lkj_corr_cholesky":        {lkjs},
	"wishart": {
		wisharts, {"12", func(p args) tensor.Value { return p.x[1].Mul(logRoot(p.x[2])).Neg() }},
		{"01", func(p args) tensor.Value { return p.x[1].Sub(p.k() + 1).Mul(logRoot(p.x[0])) }}, {"02", func(p args) tensor.Value { return traceOver(p.x[2], p.x[0]) }},
	},
	"inv_wishart": {
		{"1", func(p args) tensor.Value { return lmgamma(int(p.k()), p.half(1)).Neg() }},
		{"12", func(p args) tensor.Value { return p.x[1].Mul(logRoot(p.x[2])).Sub(p.half(1).Mul(p.k() * math.Ln2)) }},
		{"012", func(p args) tensor.Value { return p.x[1].Add(p.k() + 1).Mul(logRoot(p.x[0])).Neg() }}, {"02", func(p args) tensor.Value { return traceOver(p.x[0], p.x[2]) }},
	},
	"wishart_cholesky":      {factored},
	"inv_wishart_cholesky":  {factored},
	"multinomial":           {multinomials},
	"multinomial_logit":     {multinomials},
	"dirichlet_multinomial": {{"0", func(p args) tensor.Value { return p.x[0].Sum(-1).Max(1.0).Log().Sub(p.x[0].Max(1.0).Log().Sum(-1)) }}},
	"neg_binomial_2_log_glm": {
		factorials, {"01", func(p args) tensor.Value { return p.x[0].Mul(p.x[1]) }},
		{"02", func(p args) tensor.Value {
			return p.x[2].Mul(p.log(2)).Sub(p.x[2].Lgamma()).Add(p.x[0].Add(p.x[2]).Lgamma())
		}},
	},
}

// Dropped returns the sum of what Stan leaves out of a log density after ~, given which arguments vary.
func (f *Family) Dropped(s *lanes.Space, a []*lanes.Value, varies []bool) *lanes.Value {
	if !slices.Contains(varies, true) || f.Empty(a) {
		return f.Call(s, "_lpdf", a)
	}
	list := summands[f.Name]
	if f.linear != nil {
		if f.linear.of == "categorical_logit" || f.linear.of == "ordered_logistic" {
			return lanes.Number(0)
		}
		a, varies = f.linear.arguments(s, a, varies)
		if f = FindFamily(f.linear.of); list == nil {
			list = summands[f.Name]
		}
	}
	values, sum := tensor.NumElements(f.batch(a)), lanes.Number(0)
	shape := a[0].Shape[len(a[0].Shape)-f.axes(0, a[0]):]
	for _, part := range list {
		var places []int
		var some []*lanes.Value
		for _, c := range part.of {
			places, some = append(places, int(c-'0')), append(some, a[c-'0'])
		}
		if slices.ContainsFunc(places, func(i int) bool { return varies[i] }) {
			continue
		}
		x := s.Apply(some, func(s *lanes.Space, some []*lanes.Value) *lanes.Value {
			p, all := args{make([]tensor.Value, len(a)), shape}, make([]*lanes.Value, len(a))
			for k, i := range places {
				all[i] = some[k]
			}
			like := f.align(s, all, p.x)
			return s.Binary("*", s.Sum(s.Made(like.Type, like.Shape, like.Lanes, part.f(p))), lanes.Whole(values/like.Size()))
		})
		sum = s.Binary("+", sum, x)
	}
	return sum
}
