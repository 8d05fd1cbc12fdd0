package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

const (
	one = "each -> each"
	two = "each, each -> each"
)

// constant is a function without arguments.
func constant(x float64) compute {
	return func(*lanes.Space, []*lanes.Value) *lanes.Value { return lanes.Number(x) }
}

// elementwise are functions of numbers, which take containers of them, too.
var elementwise = []function{
	{"pi", "-> real", constant(math.Pi)},
	{"e", "-> real", constant(math.E)},
	{"sqrt2", "-> real", constant(math.Sqrt2)},
	{"not_a_number", "-> real", constant(math.NaN())},
	{"positive_infinity", "-> real", constant(math.Inf(1))},
	{"negative_infinity", "-> real", constant(math.Inf(-1))},
	{"machine_precision", "-> real", constant(0x1p-52)},
	{"log2", "-> real; " + one, logarithm(2, math.Ln2)},
	{"log10", "-> real; " + one, logarithm(10, math.Ln10)},

	{"abs", "each -> same", each(tensor.Value.Abs)},
	{"fabs", one, each(tensor.Value.Abs)},
	{"exp", one, each(tensor.Value.Exp)},
	{"exp2", one, func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return s.Power(lanes.Number(2), a[0]) }},
	{"log", one, each(tensor.Value.Log)},
	{"expm1", one, each(tensor.Value.Expm1)},
	{"log1p", one, each(tensor.Value.Log1p)},
	{"log1m", one, each(log1m)},
	{"sqrt", one, each(tensor.Value.Sqrt)},
	{"cbrt", one, wholeWhere(each(func(x tensor.Value) tensor.Value { return x.Sign().Mul(x.Abs().Pow(1.0 / 3)) }), func(x, root float64) bool { return root*root*root == x })},
	{"square", one, each(tensor.Value.Square)},
	{"inv", one, each(tensor.Value.Reciprocal)},
	{"inv_sqrt", one, each(tensor.Value.Rsqrt)},
	{"inv_square", one, each(func(x tensor.Value) tensor.Value { return x.Square().Reciprocal() })},
	{"floor", one, each(tensor.Value.Floor)},
	{"ceil", one, each(tensor.Value.Ceil)},
	{"round", one, each(func(x tensor.Value) tensor.Value { return x.Abs().Add(0.5).Floor().Mul(x.Sign()) })},
	{"trunc", one, each(tensor.Value.Trunc)},
	{"step", "real -> real", each(func(x tensor.Value) tensor.Value { return x.Ge(0.0).Float() })},
	{"int_step", "real -> int", each(func(x tensor.Value) tensor.Value { return x.Gt(0.0).Float() })},
	{"is_nan", "real -> int", each(func(x tensor.Value) tensor.Value { return x.IsNaN().Float() })},
	{"is_inf", "real -> int", each(func(x tensor.Value) tensor.Value { return x.Abs().Eq(math.Inf(1)).Float() })},
	{"to_int", "each -> whole", each(tensor.Value.Trunc)},
	{"logical_negation", "real -> int", each(func(x tensor.Value) tensor.Value { return x.Eq(0.0).Float() })},

	{"sin", one, each(tensor.Value.Sin)},
	{"cos", one, each(tensor.Value.Cos)},
	{"tan", one, each(tensor.Value.Tan)},
	{"asin", one, each(func(x tensor.Value) tensor.Value { return x.Atan2(cosOfAsin(x)) })},
	{"acos", one, each(func(x tensor.Value) tensor.Value { return cosOfAsin(x).Atan2(x) })},
	{"atan", one, each(func(x tensor.Value) tensor.Value { return x.Atan2(1.0) })},
	{"atan2", two, both(func(y, x tensor.Value) tensor.Value { return y.Atan2(x) })},
	{"sinh", one, each(func(x tensor.Value) tensor.Value { e := x.Expm1(); return e.Add(e.Div(e.Add(1.0))).Mul(0.5) })},
	{"cosh", one, each(func(x tensor.Value) tensor.Value { return x.Exp().Add(x.Neg().Exp()).Mul(0.5) })},
	{"tanh", one, each(tensor.Value.Tanh)},
	{"asinh", one, each(func(x tensor.Value) tensor.Value {
		sign := tensor.Select(x.Lt(0.0), -1.0, 1.0)
		a := x.Mul(sign) // log(a + √(a²+1)), without the cancellation near 0
		return sign.Mul(a.Add(a.Square().Div(a.Square().Add(1.0).Sqrt().Add(1.0))).Log1p())
	})},
	{"acosh", one, each(func(x tensor.Value) tensor.Value { return x.Add(x.Sub(1.0).Sqrt().Mul(x.Add(1.0).Sqrt())).Log() })},
	{"atanh", one, each(func(x tensor.Value) tensor.Value { return x.Log1p().Sub(log1m(x)).Mul(0.5) })},
	{"hypot", two, both(func(x, y tensor.Value) tensor.Value { return x.Square().Add(y.Square()).Sqrt() })},

	{"logit", one, each(func(x tensor.Value) tensor.Value { return x.Log().Sub(log1m(x)) })},
	{"inv_logit", one, each(tensor.Value.Sigmoid)},
	{"inv_cloglog", one, each(func(x tensor.Value) tensor.Value { return x.Exp().Neg().Expm1().Neg() })},
	{"log_inv_logit", one, each(func(x tensor.Value) tensor.Value { return x.Neg().Softplus().Neg() })},
	{"log1m_inv_logit", one, each(func(x tensor.Value) tensor.Value { return x.Softplus().Neg() })},
	{"log1p_exp", one, each(tensor.Value.Softplus)},
	{"log1m_exp", one, each(func(x tensor.Value) tensor.Value { return special.Log1mExp(x.Neg()) })},
	{"log_diff_exp", two, both(logDiffExp)},
	{"log_inv_logit_diff", two, both(func(x, y tensor.Value) tensor.Value {
		return logDiffExp(x.Neg().Softplus().Neg(), y.Neg().Softplus().Neg())
	})},
	{"log_mix", "real, real, real -> real; list, list -> real; list, []vector -> real; list, []row_vector -> real", logMix},
	{"erf", one, each(tensor.Value.Erf)},
	{"erfc", one, each(tensor.Value.Erfc)},
	{"inv_erfc", one, each(func(x tensor.Value) tensor.Value { return standard.ICDF(x.Mul(0.5)).Div(-math.Sqrt2) })},
	{"Phi", one, each(standard.CDF)},
	{"inv_Phi", one, each(standard.ICDF)},
	{"std_normal_qf", one, each(standard.ICDF)},
	{"Phi_approx", one, each(func(x tensor.Value) tensor.Value {
		return x.Mul(x.Square()).Mul(0.07056).Add(x.Mul(1.5976)).Sigmoid() // Bowling et al. (2009), as Stan has it
	})},

	{"lgamma", one, each(tensor.Value.Lgamma)},
	{"tgamma", one, wholeWhere(each(gamma), func(x, _ float64) bool { return x == math.Trunc(x) })},
	{"digamma", one, each(tensor.Value.Digamma)},
	{"beta", two, both(func(x, y tensor.Value) tensor.Value { return lbeta(x, y).Exp() })},
	{"lbeta", two, both(lbeta)},
	{"lchoose", two, both(lchoose)},
	{"choose", "each, each -> whole", both(func(n, k tensor.Value) tensor.Value {
		return tensor.Select(k.Gt(n).Or(k.Lt(0.0)), 0.0, lchoose(n, k.Min(n).Max(0.0)).Exp().Round())
	})},
	{"falling_factorial", "each, each -> same", factorial(-1)},
	{"log_falling_factorial", two, both(func(x, n tensor.Value) tensor.Value { return x.Add(1.0).Lgamma().Sub(x.Sub(n).Add(1.0).Lgamma()) })},
	{"rising_factorial", "each, each -> same", factorial(1)},
	{"log_rising_factorial", two, both(func(x, n tensor.Value) tensor.Value { return x.Add(n).Lgamma().Sub(x.Lgamma()) })},
	{"gamma_p", two, both(func(a, x tensor.Value) tensor.Value { return dist.Gamma(a, 1.0).CDF(x) })},
	{"gamma_q", two, both(func(a, x tensor.Value) tensor.Value { return dist.Gamma(a, 1.0).LogSF(x).Exp() })},
	{"inc_beta", "real, real, real -> real", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return dist.Beta(x[0], x[1]).CDF(x[2]) })
	}},
	{"owens_t", two, both(special.OwensT)},

	{"pow", two, func(s *lanes.Space, a []*lanes.Value) *lanes.Value { return s.Power(a[0], a[1]) }},
	{"fmax", two, both(func(x, y tensor.Value) tensor.Value { return tensor.Select(y.IsNaN().Or(x.Ge(y)), x, y) })},
	{"fmin", two, both(func(x, y tensor.Value) tensor.Value { return tensor.Select(y.IsNaN().Or(x.Le(y)), x, y) })},
	{"fdim", two, both(func(x, y tensor.Value) tensor.Value { return x.Sub(y).Max(0.0) })},
	{"fmod", two, both(func(x, y tensor.Value) tensor.Value { return x.Rem(y) })},
	{"ldexp", two, func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Binary(".*", a[0], s.Power(lanes.Number(2), a[1]))
	}},
	{"lmultiply", two, both(xlogy)},
	{"multiply_log", two, both(xlogy)},
	{"fma", "each, each, each -> each", func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return x[0].Mul(x[1]).Add(x[2]) })
	}},
	{"binary_log_loss", two, both(func(y, p tensor.Value) tensor.Value { return tensor.Select(y.Ne(0.0), p.Log(), log1m(p)).Neg() })},
}

var standard = dist.Normal(0.0, 1.0)

// logarithm is that to a base, whose natural logarithm it returns without an argument.
func logarithm(base, log float64) compute {
	f := wholeWhere(each(func(x tensor.Value) tensor.Value { return x.Log().Div(log) }), func(x, p float64) bool { return lanes.WholePower(base, p) == x })
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		if len(a) == 0 {
			return lanes.Number(log)
		}
		return f(s, a)
	}
}

// wholeWhere is f with known results rounded where exact says that this is their value: programs make ints of log2(8).
func wholeWhere(f compute, exact func(x, rounded float64) bool) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		out, x := f(s, a), s.Here(a[0])
		for i, y := range out.Numbers {
			if r := math.Round(y); math.Abs(r) < 1<<40 && exact(x.Numbers[i], r) {
				out.Numbers[i] = r
			}
		}
		return out
	}
}

// factorial is x·(x + step)·(x + 2·step)… with n factors.
func factorial(step float64) compute {
	return func(s *lanes.Space, a []*lanes.Value) *lanes.Value {
		if !a[1].Known() || slices.ContainsFunc(a[1].Numbers, func(n float64) bool { return !(n >= 0) }) {
			lanes.Fail("the number of factors is a known int, 0 or more")
		}
		most := int(slices.Max(append([]float64{1}, a[1].Numbers...)))
		return both(func(x, n tensor.Value) tensor.Value {
			i := tensor.Iota(tensor.I32, 0, most).Float()
			return tensor.Select(i.Lt(n.ExpandDims(n.Rank())), x.ExpandDims(x.Rank()).Add(i.Mul(step)), 1.0).Prod(-1)
		})(s, a)
	}
}

func log1m(x tensor.Value) tensor.Value { return x.Neg().Log1p() }

// cosOfAsin returns √(1-x²).
func cosOfAsin(x tensor.Value) tensor.Value { return tensor.Sub(1.0, x).Mul(x.Add(1.0)).Sqrt() }

// logDiffExp returns log(exp x - exp y).
func logDiffExp(x, y tensor.Value) tensor.Value {
	return tensor.Select(y.Eq(math.Inf(-1)), x, x.Add(special.Log1mExp(x.Sub(y))))
}

// xlogy returns x·log y, 0 where x is.
func xlogy(x, y tensor.Value) tensor.Value {
	zero := x.Eq(0.0)
	return tensor.Select(zero, 0.0, x.Mul(tensor.Select(zero, 1.0, y).Log()))
}

func lbeta(x, y tensor.Value) tensor.Value {
	return x.Lgamma().Add(y.Lgamma()).Sub(x.Add(y).Lgamma())
}

func lchoose(n, k tensor.Value) tensor.Value {
	return n.Add(1.0).Lgamma().Sub(k.Add(1.0).Lgamma()).Sub(n.Sub(k).Add(1.0).Lgamma())
}

// gamma returns Γ(x), whose sign below 0 changes at each integer.
func gamma(x tensor.Value) tensor.Value {
	odd := x.Floor().Rem(2.0).Ne(0.0)
	return tensor.Select(x.Lt(0.0).And(odd), -1.0, 1.0).Mul(x.Lgamma().Exp())
}

// logMix returns the log density of a mixture: of two components with their share, or of many with a list of them.
func logMix(s *lanes.Space, a []*lanes.Value) *lanes.Value {
	if len(a) == 3 {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value {
			return x[0].Log().Add(x[1]).LogAddExp(log1m(x[0]).Add(x[2]))
		})
	}
	fits(a[0].Size(), a[1].Shape[len(a[1].Shape)-1])
	return s.Together(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value {
		p := x[0].Log()
		if len(a[1].Shape) == 1 {
			return p.Add(x[1]).LogSumExp(-1)
		}
		return p.ExpandDims(-2).Add(x[1]).LogSumExp(-1).Sum(-1)
	})
}
