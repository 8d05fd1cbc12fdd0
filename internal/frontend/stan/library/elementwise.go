package library

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/internal/frontend/stan/values"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/special"
)

const (
	unarySignature  = "each -> each"
	binarySignature = "each, each -> each"
)

// constant returns a function without arguments.
func constant(x float64) evalFunc {
	return func(*values.State, []*values.Value) *values.Value { return values.Real(x) }
}

// elementwise are the scalar functions, which are vectorized over containers.
var elementwise = []builtin{
	{"pi", "-> real", constant(math.Pi)},
	{"e", "-> real", constant(math.E)},
	{"sqrt2", "-> real", constant(math.Sqrt2)},
	{"not_a_number", "-> real", constant(math.NaN())},
	{"positive_infinity", "-> real", constant(math.Inf(1))},
	{"negative_infinity", "-> real", constant(math.Inf(-1))},
	{"machine_precision", "-> real", constant(0x1p-52)},
	{"log2", "-> real; " + unarySignature, logarithm(2, math.Ln2)},
	{"log10", "-> real; " + unarySignature, logarithm(10, math.Ln10)},

	{"abs", "each -> same", unaryFunc(tensor.Value.Abs)},
	{"fabs", unarySignature, unaryFunc(tensor.Value.Abs)},
	{"exp", unarySignature, unaryFunc(tensor.Value.Exp)},
	{"exp2", unarySignature, func(s *values.State, a []*values.Value) *values.Value { return s.Power(values.Real(2), a[0]) }},
	{"log", unarySignature, unaryFunc(tensor.Value.Log)},
	{"expm1", unarySignature, unaryFunc(tensor.Value.Expm1)},
	{"log1p", unarySignature, unaryFunc(tensor.Value.Log1p)},
	{"log1m", unarySignature, unaryFunc(log1m)},
	{"sqrt", unarySignature, unaryFunc(values.Sqrt)},
	{"cbrt", unarySignature, roundedIfExact(unaryFunc(func(x tensor.Value) tensor.Value { return x.Sign().Mul(x.Abs().Pow(1.0 / 3)) }), func(x, root float64) bool { return root*root*root == x })},
	{"square", unarySignature, unaryFunc(tensor.Value.Square)},
	{"inv", unarySignature, unaryFunc(tensor.Value.Reciprocal)},
	{"inv_sqrt", unarySignature, unaryFunc(tensor.Value.Rsqrt)},
	{"inv_square", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Square().Reciprocal() })},
	{"floor", unarySignature, unaryFunc(tensor.Value.Floor)},
	{"ceil", unarySignature, unaryFunc(tensor.Value.Ceil)},
	{"round", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Abs().Add(0.5).Floor().Mul(x.Sign()) })},
	{"trunc", unarySignature, unaryFunc(tensor.Value.Trunc)},
	{"step", "real -> real", unaryFunc(func(x tensor.Value) tensor.Value { return x.Ge(0.0).Float() })},
	{"int_step", "real -> int", unaryFunc(func(x tensor.Value) tensor.Value { return x.Gt(0.0).Float() })},
	{"is_nan", "real -> int", unaryFunc(func(x tensor.Value) tensor.Value { return x.IsNaN().Float() })},
	{"is_inf", "real -> int", unaryFunc(func(x tensor.Value) tensor.Value { return x.Abs().Eq(math.Inf(1)).Float() })},
	{"to_int", "each -> whole", unaryFunc(tensor.Value.Trunc)},
	{"logical_negation", "real -> int", unaryFunc(func(x tensor.Value) tensor.Value { return x.Eq(0.0).Float() })},

	{"sin", unarySignature, unaryFunc(tensor.Value.Sin)},
	{"cos", unarySignature, unaryFunc(tensor.Value.Cos)},
	{"tan", unarySignature, unaryFunc(tensor.Value.Tan)},
	{"asin", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Atan2(cosOfAsin(x)) })},
	{"acos", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return cosOfAsin(x).Atan2(x) })},
	{"atan", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Atan2(1.0) })},
	{"atan2", binarySignature, binaryFunc(func(y, x tensor.Value) tensor.Value { return y.Atan2(x) })},
	{"sinh", unarySignature, unaryFunc(realSinh)},
	{"cosh", unarySignature, unaryFunc(realCosh)},
	{"tanh", unarySignature, unaryFunc(tensor.Value.Tanh)},
	{"asinh", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value {
		sign := tensor.Select(x.Lt(0.0), -1.0, 1.0)
		a := x.Mul(sign) // log(a + √(a²+1)), avoiding cancellation near 0
		return sign.Mul(a.Add(a.Square().Div(a.Square().Add(1.0).Sqrt().Add(1.0))).Log1p())
	})},
	{"acosh", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Add(x.Sub(1.0).Sqrt().Mul(x.Add(1.0).Sqrt())).Log() })},
	{"atanh", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Log1p().Sub(log1m(x)).Mul(0.5) })},
	{"hypot", binarySignature, binaryFunc(func(x, y tensor.Value) tensor.Value { return x.Square().Add(y.Square()).Sqrt() })},

	{"logit", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Log().Sub(log1m(x)) })},
	{"inv_logit", unarySignature, unaryFunc(tensor.Value.Sigmoid)},
	{"inv_cloglog", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Exp().Neg().Expm1().Neg() })},
	{"log_inv_logit", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Neg().Softplus().Neg() })},
	{"log1m_inv_logit", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return x.Softplus().Neg() })},
	{"log1p_exp", unarySignature, unaryFunc(tensor.Value.Softplus)},
	{"log1m_exp", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return special.Log1mExp(x.Neg()) })},
	{"log_diff_exp", binarySignature, binaryFunc(logDiffExp)},
	{"log_inv_logit_diff", binarySignature, binaryFunc(func(x, y tensor.Value) tensor.Value {
		return logDiffExp(x.Neg().Softplus().Neg(), y.Neg().Softplus().Neg())
	})},
	{"log_mix", "real, real, real -> real; list, list -> real; list, []vector -> real; list, []row_vector -> real", logMix},
	{"erf", unarySignature, unaryFunc(tensor.Value.Erf)},
	{"erfc", unarySignature, unaryFunc(tensor.Value.Erfc)},
	{"inv_erfc", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value { return stdNormal.ICDF(x.Mul(0.5)).Div(-math.Sqrt2) })},
	{"Phi", unarySignature, unaryFunc(stdNormal.CDF)},
	{"inv_Phi", unarySignature, unaryFunc(stdNormal.ICDF)},
	{"std_normal_qf", unarySignature, unaryFunc(stdNormal.ICDF)},
	{"Phi_approx", unarySignature, unaryFunc(func(x tensor.Value) tensor.Value {
		return x.Mul(x.Square()).Mul(0.07056).Add(x.Mul(1.5976)).Sigmoid() // Bowling et al. (2009), as in Stan
	})},

	{"lgamma", unarySignature, unaryFunc(tensor.Value.Lgamma)},
	{"tgamma", unarySignature, roundedIfExact(unaryFunc(gamma), func(x, _ float64) bool { return x == math.Trunc(x) })},
	{"digamma", unarySignature, unaryFunc(tensor.Value.Digamma)},
	{"beta", binarySignature, binaryFunc(func(x, y tensor.Value) tensor.Value { return lbeta(x, y).Exp() })},
	{"lbeta", binarySignature, binaryFunc(lbeta)},
	{"lchoose", binarySignature, binaryFunc(lchoose)},
	{"choose", "each, each -> whole", binaryFunc(func(n, k tensor.Value) tensor.Value {
		return tensor.Select(k.Gt(n).Or(k.Lt(0.0)), 0.0, lchoose(n, k.Min(n).Max(0.0)).Exp().Round())
	})},
	{"falling_factorial", "each, each -> same", factorial(-1)},
	{"log_falling_factorial", binarySignature, binaryFunc(func(x, n tensor.Value) tensor.Value { return x.Add(1.0).Lgamma().Sub(x.Sub(n).Add(1.0).Lgamma()) })},
	{"rising_factorial", "each, each -> same", factorial(1)},
	{"log_rising_factorial", binarySignature, binaryFunc(func(x, n tensor.Value) tensor.Value { return x.Add(n).Lgamma().Sub(x.Lgamma()) })},
	{"gamma_p", binarySignature, binaryFunc(func(a, x tensor.Value) tensor.Value { return dist.Gamma(a, 1.0).CDF(x) })},
	{"gamma_q", binarySignature, binaryFunc(func(a, x tensor.Value) tensor.Value { return dist.Gamma(a, 1.0).LogSF(x).Exp() })},
	{"inc_beta", "real, real, real -> real", func(s *values.State, a []*values.Value) *values.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return dist.Beta(x[0], x[1]).CDF(x[2]) })
	}},
	{"owens_t", binarySignature, binaryFunc(special.OwensT)},

	{"pow", binarySignature, func(s *values.State, a []*values.Value) *values.Value { return s.Power(a[0], a[1]) }},
	{"fmax", binarySignature, binaryFunc(func(x, y tensor.Value) tensor.Value { return tensor.Select(y.IsNaN().Or(x.Ge(y)), x, y) })},
	{"fmin", binarySignature, binaryFunc(func(x, y tensor.Value) tensor.Value { return tensor.Select(y.IsNaN().Or(x.Le(y)), x, y) })},
	{"fdim", binarySignature, binaryFunc(func(x, y tensor.Value) tensor.Value { return x.Sub(y).Max(0.0) })},
	{"fmod", binarySignature, binaryFunc(func(x, y tensor.Value) tensor.Value { return x.Rem(y) })},
	{"ldexp", binarySignature, func(s *values.State, a []*values.Value) *values.Value {
		return s.Binary(".*", a[0], s.Power(values.Real(2), a[1]))
	}},
	{"lmultiply", binarySignature, binaryFunc(xlogy)},
	{"multiply_log", binarySignature, binaryFunc(xlogy)},
	{"fma", "each, each, each -> each", func(s *values.State, a []*values.Value) *values.Value {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value { return x[0].Mul(x[1]).Add(x[2]) })
	}},
	{"binary_log_loss", binarySignature, binaryFunc(func(y, p tensor.Value) tensor.Value { return tensor.Select(y.Ne(0.0), p.Log(), log1m(p)).Neg() })},
}

var stdNormal = dist.Normal(0.0, 1.0)

// logarithm returns the logarithm to the given base. Called without an argument, it returns log, the natural logarithm
// of the base.
func logarithm(base, log float64) evalFunc {
	f := roundedIfExact(unaryFunc(func(x tensor.Value) tensor.Value { return x.Log().Div(log) }), func(x, p float64) bool { return values.IntPower(base, p) == x })
	return func(s *values.State, a []*values.Value) *values.Value {
		if len(a) == 0 {
			return values.Real(log)
		}
		return f(s, a)
	}
}

// roundedIfExact wraps f so that a known result is rounded if exact confirms that it is an integer. Programs convert
// values such as log2(8) to ints.
func roundedIfExact(f evalFunc, exact func(x, rounded float64) bool) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		out, x := f(s, a), s.InLanes(a[0])
		for i, y := range out.Numbers {
			if r := math.Round(y); math.Abs(r) < 1<<40 && exact(x.Numbers[i], r) {
				out.Numbers[i] = r
			}
		}
		return out
	}
}

// factorial returns the product x·(x + step)·(x + 2·step)… of n factors.
func factorial(step float64) evalFunc {
	return func(s *values.State, a []*values.Value) *values.Value {
		if !a[1].Known() || slices.ContainsFunc(a[1].Numbers, func(n float64) bool { return !(n >= 0) }) {
			values.Fail("the number of factors is a known int, 0 or more")
		}
		most := int(slices.Max(append([]float64{1}, a[1].Numbers...)))
		return binaryFunc(func(x, n tensor.Value) tensor.Value {
			i := tensor.Iota(tensor.I32, 0, most).Float()
			return tensor.Select(i.Lt(n.ExpandDims(n.Rank())), x.ExpandDims(x.Rank()).Add(i.Mul(step)), 1.0).Prod(-1)
		})(s, a)
	}
}

func log1m(x tensor.Value) tensor.Value { return x.Neg().Log1p() }

// realSinh works with |x|, because expm1(x) + 1 cancels for negative x.
func realSinh(x tensor.Value) tensor.Value {
	sign := tensor.Select(x.Lt(0.0), -1.0, 1.0)
	e := x.Mul(sign).Expm1()
	return e.Add(tensor.Select(e.IsFinite(), e.Div(e.Add(1.0)), 1.0)).Mul(0.5).Mul(sign)
}

func realCosh(x tensor.Value) tensor.Value { return x.Exp().Add(x.Neg().Exp()).Mul(0.5) }

// cosOfAsin returns √(1-x²).
func cosOfAsin(x tensor.Value) tensor.Value { return tensor.Sub(1.0, x).Mul(x.Add(1.0)).Sqrt() }

// logDiffExp returns log(exp x - exp y).
func logDiffExp(x, y tensor.Value) tensor.Value {
	return tensor.Select(y.Eq(math.Inf(-1)), x, x.Add(special.Log1mExp(x.Sub(y))))
}

// xlogy returns x·log y, or 0 if x is 0.
func xlogy(x, y tensor.Value) tensor.Value {
	zero := x.Eq(0.0)
	return tensor.Select(zero, 0.0, x.Mul(tensor.Select(zero, 1.0, y).Log()))
}

// lbeta returns log B(x, y). If an argument is large, its log Γ would cancel against that of the sum, so their
// difference comes from Stirling's series, as in Stan.
func lbeta(x, y tensor.Value) tensor.Value {
	ordered := x.Lt(y) // not x.Min(y), which has no second derivative where both are equal
	low, high := tensor.Select(ordered, x, y), tensor.Select(ordered, y, x)
	sum := x.Add(y)
	logX, logY := x.Lgamma(), y.Lgamma()
	rise := high.Sub(0.5).Mul(low.Div(high).Log1p()).Add(low.Mul(sum.Log().Sub(1.0)))
	rise = rise.Add(special.StirlingError(sum).Sub(special.StirlingError(high)))
	large := high.Ge(special.StirlingFrom).And(low.Gt(0.0))
	return tensor.Select(large, tensor.Select(ordered, logX, logY).Sub(rise), logX.Add(logY).Sub(sum.Lgamma()))
}

// lchoose returns the log binomial coefficient.
func lchoose(n, k tensor.Value) tensor.Value {
	log := lbeta(n.Sub(k).Add(1.0), k.Add(1.0)).Add(n.Log1p()).Neg()
	isZero := k.Eq(0.0).Or(k.Eq(n)) // exactly, but with the derivatives of log
	return log.Sub(tensor.Select(isZero, log.StopGradient(), 0.0))
}

// directLchoose is a cheaper lchoose, for the constants of densities. Its absolute error is that of log n!.
func directLchoose(n, k tensor.Value) tensor.Value {
	return n.Add(1.0).Lgamma().Sub(k.Add(1.0).Lgamma()).Sub(n.Sub(k).Add(1.0).Lgamma())
}

// gamma returns Γ(x), whose sign changes at each negative integer.
func gamma(x tensor.Value) tensor.Value {
	odd := x.Floor().Rem(2.0).Ne(0.0)
	return tensor.Select(x.Lt(0.0).And(odd), -1.0, 1.0).Mul(x.Lgamma().Exp())
}

// logMix returns the log density of a mixture: of two components given the mixing proportion, or of many given their
// weights.
func logMix(s *values.State, a []*values.Value) *values.Value {
	if len(a) == 3 {
		return s.Map(syntax.Real, a, func(x []tensor.Value) tensor.Value {
			return x[0].Log().Add(x[1]).LogAddExp(log1m(x[0]).Add(x[2]))
		})
	}
	checkSizes(a[0].Size(), a[1].Shape[len(a[1].Shape)-1])
	return s.Batched(a, syntax.Of(syntax.Real), nil, func(x []tensor.Value) tensor.Value {
		p := x[0].Log()
		if len(a[1].Shape) == 1 {
			return p.Add(x[1]).LogSumExp(-1)
		}
		return p.ExpandDims(-2).Add(x[1]).LogSumExp(-1).Sum(-1)
	})
}
