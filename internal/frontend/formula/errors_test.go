package formula

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
)

func few() model.Data {
	return model.Data{
		"y": []float64{1, 2, 3, 5}, "x": []float64{1, 3, 0, 2}, "price": []float64{0.5, 1, 2, -1}, "same": []float64{3, 3, 3, 3}, "gap": []float64{math.NaN(), 1, 2, 4},
		"g": []string{"a", "b", "a", "b"}, "one": []string{"a", "a", "a", "a"}, "three": []string{"a", "b", "c", "c"}, "short": []float64{1, 2},
		"upper": []float64{math.NaN(), 7, math.NaN(), math.NaN()}, "side": []string{"right", "none", "left", "right"},
		"little": []float64{0.05, 0.1, 0.15, 0.25}, "some": []float64{0.3, 0.3, 0.3, 0.3}, "most": []float64{0.65, 0.6, 0.55, 0.45},
	}
}

// badFormulas pairs invalid formulas with a part of their error message.
var badFormulas = [][2]string{
	{"y ~ x; family dirichlet", "cbind(a, b, c)"}, {"cbind(little, some) ~ x; family dirichlet", "add up to 0.35 in row 1"}, {"y ~ x; family wiener", "y | dec(choice)"},
	{"cbind(x, y) | trials(4) ~ 1; family multinomial", "add up to 2 in row 1, not to 4"}, {"y | dec(x) ~ 1", "x is 3 in row 2"}, {"g ~ x; family hurdle_cumulative", "three categories"},
	{"y ~ x; family mixture", "mixture(gaussian, gaussian)"}, {"y ~ x; family mixture(gaussian)", "has 1 component"}, {"y ~ x; family mixture(gaussian, poisson)", "families: gaussian and poisson"},
	{"y ~ x; mu3 ~ 1; family mixture(gaussian, nmix = 2)", "there is no mu3"}, {"y ~ x; nu1 ~ 1; family mixture(gaussian, student)", "gaussian has no parameter nu1"},
	{"y ~ x; theta1 + theta2 ~ x; family mixture(gaussian, student)", "one theta out"}, {"three ~ x; family mixture(cumulative, nmix = 2)" + ordered, "can't be in a mixture"},
	{"y ~ x; family mixture(gaussian, student); prior theta ~ Dirichlet(1, 2, 3)", "1 or 2 numbers"}, {"y | cens(x - 1) ~ 1", "name the column of upper bounds"},
	{"y | cens(x - 1, price) ~ 1", "price is not above y in row 2"}, {"y ~ ar(x, g)", "before of its g"}, {"y ~ ar(y, 2)", "p = 2"},
	{"y ~ a*b*c*d*e*f*g*h*i*j*k*l*m*n*o*p*q*r*s*t", "the limit is 3000"},
	{"y = x", "has a ~ between"}, {"y ~ ", "ends where a term is expected"}, {"y ~ x +", "ends where a term"}, {"y ~ (x", "')' is missing"}, {"y ~ x) + 1", "unexpected"},
	{"y ~ prize", `no column "prize": did you mean "price"?`}, {"y ~ lgo(x)", "unknown function lgo"}, {"y ~ log(g)", `g is a factor, with levels such as "a"`}, {"y ~ 2", "put arithmetic in I(…)"},
	{"y ~ one", `one is "a" in all rows`}, {"y ~ same", "same is 3 in all rows"}, {"same ~ x", "same is 3 in all rows"}, {"y ~ (1 | one)", `one is "a" in all rows`},
	{"three ~ x", "three has 3 categories"}, {"y ~ (x | 1)", "a grouping column must follow"}, {"y ~ (1 | log(x))", "not log(x)"}, {"y ~ (0 | g)", "has no terms"},
	{"y ~ (1 + (1 | g) | g)", "only ordinary terms"}, {"y ~ x - (1 | g)", "cannot be removed"}, {"y ~ offset()", "offset takes one column"}, {"y | foo(x) ~ x", "not foo(x)"},
	{"y ~ x + 1 | g", "needs parentheses"}, {"y ~ x:(1 | g)", "a term of its own"}, {"y ~ x^2", "I(x^2) is the power"}, {"y ~ (x + g)^2.5", "I(x^2) is a square"},
	{"y ~ x; family poison", "unknown family poison: did you mean poisson?"}, {"y ~ x; family poisson(logit)", "has the link log or"}, {"y ~ x; prior x = 3", "NAME ~ DISTRIBUTION"},
	{"y ~ x; prior x ~ Norm(0, 1)", "unknown prior Norm(0, 1)"}, {"y ~ x; prior x ~ Normal(0)", "Normal takes 2 numbers"}, {"y ~ x; prior x ~ Normal(0, -1)", "prior Normal(0, -1): "},
	{"y ~ price; prior b_prize ~ Normal(0, 1)", "no parameter b_prize"}, {"y ~ x; prior sigma ~ constant(-1)", "sigma can't be fixed at -1"},
	{"y ~ (1 + x | g); prior cor ~ Normal(0, 1)", "cor_g must be LKJ(x)"}, {"y ~ exp(x, 2)", "exp takes one column"}, {"y ~ x\nfoo", "begin with family, prior or levels"},
	{"y ~ `x", "the closing ` is missing"}, {"y ~ x $ g", "unexpected"}, {"y ~ log(x:y)", "not allowed inside a function"}, {"y ~ . - prize", `did you mean "price"?`},
	{"y ~ 'x'", "in backticks"}, {"y ~ log(x)", "log(x) is -Inf in row 3"}, {"y ~ gap + log(x)", "log(x) is -Inf in row 3"}, {"y ~ short", `"short" has 2 rows`},
	{"price ~ x; family poisson", "price is 0.5 in row 1, but a response of family poisson must be a non-negative integer"}, {"x ~ y; family gamma", "x is 0 in row 3"},
	{"y ~ x; family binomial", "y | trials(n)"}, {"y | trials(x) ~ 1", "y is 3 in row 3, more than its 0 trials"}, {"y | weights(price) ~ 1", "price is -1 in row 4"},
	{"y | trials(x) ~ 1; family poisson", "trials() is not supported for y"}, {"y | trunc(lb = 2) ~ x", "y is 1 in row 1, beyond the bound 2"}, {"y | cens(x) ~ 1", "x is 3 in row 2"},
	{"three ~ x; family cumulative", "--levels 'three=a|b|c'"}, {"three ~ x; levels three = a|b", `no group is called "c"`}, {"y ~ x; levels g = a|b", "levels are given for g, but"},
	{"y ~ mo(three)", "mo(three) needs the order"}, {"y ~ x; zi ~ g", "family gaussian has no parameter zi"}, {"y ~ x; y ~ g", "y has two formulas"},
	{"y ~ poly(x, 4)", "poly(x, 4) needs 5 distinct values of x"}, {"y ~ bs(x, dof = 4)", "bs has no argument dof"}, {"y ~ ns(x, knots = 7)", "between 0 and 3, the range of x"},
	{"y ~ s(x, k = 2)", "k is 2: want an integer from 3"}, {"y ~ s(x):g", "s() must be a term of its own"}, {"y ~ relevel(g, 'c')", `g has no level "c"`},
	{"y ~ C(three, contr.poly)", "contr.poly needs the order"}, {"y ~ a * exp(x); a ~ 1", "--prior 'a ~ Normal(1, 1)'"}, {"y ~ ar(x)", "x in row 3 is not after the one before"},
	{"y ~ cut(x, c(0, 1, 3))", "in row 3, x is 0, outside the intervals"}, {"y ~ cut(x, c(1, 1))", "all different"}, {"y ~ cut(same, 2)", "all different"},
	{"y ~ cs(x)", "cs() is not supported with family gaussian"}, {"three ~ x + cs(x); family acat" + ordered, "both inside and outside"},
	{"y ~ s(x, g, bs = 'fs')", `bs = "fs" is not supported: s(x, by = g)`}, {"y ~ s(x, bs = 'cc')", "has 10 knots, but x has only 4"},
	{"y ~ s(x, bs = 'cc', k = 4, knots = c(1, 5))", "must enclose x"}, {"y ~ t2(x, y, bs = 'cc')", "use te("}, {"y ~ s(x, fx = TRUE)", "the argument fx of s() is not supported"},
	{"y ~ (1 | gr(g, pw = x))", "the argument pw of gr() is not supported"}, {"y ~ (1 | gr(three, by = g))", "occurs with several levels of g"},
	{"y ~ (1 | p | g) + (1 + x | p | g)", "have Intercept twice"}, {"y ~ ar(y) + ma(y)", "arma(time, p = 1, q = 1)"}, {"y ~ ma(y, cov = TRUE)", "cov = TRUE is not supported"},
	{"Surv(y, x) ~ 1", "name the event, as in x == 3"}, {"Surv(x, y, type = 'interval2') ~ 1", "cens(how, upper)"}, {"y | subset(g) ~ x", "subset() is not supported"},
	{"little | weights(y) ~ x; family binomial", "no whole number of successes"}, {"x | weights(y) ~ 1; family binomial", "a proportion with weights() must be in [0, 1]"},
	{"y ~ x; family quasipoisson", "family quasipoisson is not supported: negbinomial"}, {"bf(y ~ x) + bf(x ~ 1, family = poisson) + set_rescor(TRUE)", "add + set_rescor(FALSE)"},
	{"bf(y ~ x, disc ~ g)", "a formula for disc is not supported"}, {"bf(nl = TRUE)", "needs a formula"}, {"lmer(y ~ x, data = d)", "without lmer(…)"},
	{"y ~ x, data = d", "R's other arguments are flags"}, {"y ~ scale(x)[, 1]", "indexing with ["}, {"y ~ Intercept:x", "must be a term of its own"}, {"y ~ I(.)", "not allowed inside"},
	{"y ~ ifelse(x > 1, NA, x)", "NA is not supported"}, {"y ~ relevel(factor(x), 7)", "a level's name needs quotes"}, {"y ~ cut(x, 1:1e9)", "from 1 to 1000 elements"},
	{"y ~ " + strings.Repeat("(", 300), "more than 200 deep"}, {"1 ~ x", "must contain a column"},
}

// TestErrors checks that errors name the position, the term and the column.
func TestErrors(t *testing.T) {
	for _, c := range badFormulas {
		f, err := Read(c[0])
		if err == nil {
			_, err = f.New(model.F64, "m", few())
		}
		if err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%q: %v, want …%s…", c[0], err, c[1])
		}
	}
	_, err := Read("y ~ x\nprior x ~ Normal(0, 1) + 1)")
	if want := "\n  prior x ~ Normal(0, 1) + 1)\n" + strings.Repeat(" ", 28) + "^"; err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("%v, want it to end with%s", err, want)
	}
}

// FuzzFormula checks that any input gives a model or an error, never a panic.
func FuzzFormula(f *testing.F) {
	for _, c := range badFormulas {
		f.Add(c[0])
	}
	for _, c := range features {
		f.Add(c.formula)
	}
	f.Fuzz(func(t *testing.T, text string) {
		read, err := Read(text)
		if err != nil || len(text) > 200 {
			return
		}
		m, err := read.New(model.F64, "m", few())
		if err != nil {
			return
		}
		m.Priors()
		if _, err = model.Compile(m, model.Options{}); err != nil && strings.Contains(err.Error(), "panicked") {
			t.Errorf("%q: %v", text, err)
		}
	})
}
