package formula

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// row is a row of simulated data: x is standard normal, g is 0 or 1, and k is one of 10 groups.
type row struct {
	*rand.Rand
	x, g, k float64
}

func (r row) logistic() float64 { u := r.Float64(); return math.Log(u / (1 - u)) }

// firstPassage simulates a diffusion between 0 and separation. It returns the response time, negated if the lower
// boundary is hit first. Crossings within a step are drawn with the probability of a Brownian bridge.
func (r row) firstPassage(drift, separation, nonDecisionTime, bias float64) float64 {
	dt := separation * separation / 2000
	for x, t := bias*separation, nonDecisionTime+dt/2; ; t += dt {
		next := x + drift*dt + math.Sqrt(dt)*r.NormFloat64()
		switch u := r.Float64(); {
		case u < math.Exp(-2*x*next/dt):
			return -t
		case u < math.Exp(-2*(separation-x)*(separation-next)/dt):
			return t
		}
		x = next
	}
}

// ordinal returns how many of some thresholds are below a latent value.
func ordinal(latent float64, thresholds ...float64) float64 {
	n, _ := slices.BinarySearch(thresholds, latent)
	return float64(n)
}

// farFromOne are models whose parameters are far from 0 and 1, with their true values.
var farFromOne = []struct {
	formula string
	y       func(r row) float64
	truth   at
}{
	{"y ~ 0 + year", func(r row) float64 { return 3*(2000+r.x) + 1000*r.NormFloat64() }, at{"year": {3}, "sigma": {1000}}},
	{"y ~ 0 + g + I(1 - g)", func(r row) float64 { return 37 + r.g + 0.3*r.NormFloat64() }, at{"g": {38}, "I(1 - g)": {37}}},
	{"y ~ 0 + factor(g):factor(k)", func(r row) float64 { return 500 + r.NormFloat64() }, at{"g:k": slices.Repeat([]float64{500}, 20)}},
	{"y ~ 0 + (1 | k); centred", func(r row) float64 { return 500 + r.k + r.NormFloat64() }, at{"sigma": {1}, "sd_k": {505}}},
	{"y ~ poly(year, 2, raw = TRUE)", func(r row) float64 { return r.x*r.x + r.NormFloat64() }, at{"poly(year)": {-4000, 1}}},
	{"y ~ x; family gamma(inverse)", func(r row) float64 { return drawGamma(r.Rand, 1/(5000+800*r.x), 0) }, at{"Intercept": {5000}, "x": {800}, "shape": {10}}},
	{"y ~ x; family poisson(sqrt)", func(r row) float64 { return drawCount(r.Rand, square(40+5*r.x), 1) }, at{"Intercept": {40}, "x": {5}}},
	{"y | rate(1e9) ~ x", func(r row) float64 { return drawCount(r.Rand, math.Exp(-24+r.x), 1e9) }, at{"Intercept": {-24}, "x": {1}}},
	{"y | trials(1000) ~ g; family binomial(cauchit)", func(r row) float64 { return drawSuccesses(r.Rand, 0.5+math.Atan(-100+50*r.g)/math.Pi, 1000) },
		at{"Intercept": {-100}, "g": {50}}},
	{"y ~ x + offset(log(1e9)); family lognormal", func(r row) float64 { return math.Exp(r.x + 0.1*r.NormFloat64()) }, at{"Intercept": {-20.7233}, "sigma": {0.1}}},
	{"y ~ x; family shifted_lognormal; prior ndt ~ constant(1000)", func(r row) float64 { return 1000 + math.Exp(0.3*r.x+0.2*r.NormFloat64()) },
		at{"Intercept": {0}, "x": {0.3}, "sigma": {0.2}}},
	{"y ~ x; family von_mises(identity)", func(r row) float64 { return 1 + 0.01*r.x + 0.01*r.NormFloat64() }, at{"kappa": {1e4}}},
	{"y ~ 1; family frechet", func(r row) float64 { return math.Pow(r.ExpFloat64(), -1.0/3000) }, at{"nu": {3000}}},
	{"y ~ g; sigma ~ g", func(r row) float64 { return math.Exp(-9+9*r.g) * r.NormFloat64() }, at{"sigma_Intercept": {-9}, "sigma_g": {9}}},
	{"y ~ 1; sigma ~ 0 + factor(g) + offset(100)", func(r row) float64 { return r.NormFloat64() }, at{"sigma_g": {-100, -100}}},
	{"y ~ x + offset(60); family cumulative", func(r row) float64 { return ordinal(4*r.x+r.logistic(), -6, -4, -2, 0, 2, 4, 6) },
		at{"x": {4}, "threshold": {54, 56, 58, 60, 62, 64, 66}}},
	{"y ~ g + offset(30); family categorical", func(r row) float64 { return float64(r.IntN(3)) }, at{"1_Intercept": {-30}, "2_Intercept": {-30}}},
	{"y | cens(-(y == 0)) ~ x", func(r row) float64 { return max(0, -25+10*r.x+10*r.NormFloat64()) }, at{"Intercept": {-25}, "x": {10}, "sigma": {10}}},
	{"y ~ a * exp(b * x); a ~ 0 + factor(g); b ~ 1; prior a ~ Normal(500, 50); prior b ~ Normal(0, 1)",
		func(r row) float64 { return (480+40*r.g)*math.Exp(0.2*r.x) + 100*r.NormFloat64() }, at{"a_g": {480, 520}}},
	{"y | cens(y == 5000) ~ x + g; family cox",
		func(r row) float64 { return min(5000, r.ExpFloat64()/math.Exp(-3+r.x-6*r.g)) }, at{"x": {1}, "g": {-6}}},
	// M-splines integrate to 1 between the outer knots, 0 and 1.02 times the censoring time.
	{"y | cens(y == 5000) ~ x + g; family cox; prior sbhaz ~ Dirichlet(1)",
		func(r row) float64 { return min(5000, r.ExpFloat64()/math.Exp(-3+r.x-6*r.g)) },
		at{"Intercept": {math.Log(5100) - 3}, "x": {1}, "g": {-6}}},
	// Reaction times in milliseconds, then in hours.
	{"abs(y) | dec(y > 0) ~ g; family wiener", func(r row) float64 { return r.firstPassage(0.03-0.08*r.g, 50, 300, 0.4) },
		at{"Intercept": {0.03}, "g": {-0.08}, "bs": {50}, "ndt": {300}, "bias": {0.4}}},
	{"abs(y) | dec(y > 0) ~ x; family wiener", func(r row) float64 { return r.firstPassage(60+40*r.x, 0.025, 1e-4, 0.5) },
		at{"Intercept": {60}, "x": {40}, "bs": {0.025}, "ndt": {1e-4}, "bias": {0.5}}},
}

func simulated(rows int, y func(row) float64) model.Data {
	r, columns := rand.New(rand.NewPCG(testseed.Shift(1), 2)), map[string][]float64{}
	for i := range rows {
		one := row{r, r.NormFloat64(), float64(i % 2), float64(i / 2 % 10)}
		for name, x := range map[string]float64{"y": y(one), "x": one.x, "year": 2000 + one.x, "g": one.g, "k": one.k} {
			columns[name] = append(columns[name], x)
		}
	}
	data := model.Data{}
	for name, x := range columns {
		data[name] = x
	}
	return data
}

// TestRecovery: default priors let the data find parameters of any size.
func TestRecovery(t *testing.T) {
	const most = 4 // standard deviations: one of about 80 estimates is further off once in 200 seeds
	for _, c := range farFromOne {
		t.Run(c.formula, func(t *testing.T) {
			fit := laplaceOf(t, c.formula, simulated(400, c.y))
			for site, truth := range c.truth {
				if len(fit.mode[site]) != len(truth) {
					t.Fatalf("%s is %v, want %v", site, fit.mode[site], truth)
				}
				for i, want := range truth {
					if got, sd := fit.mode[site][i], fit.sd[site][i]; !(math.Abs(got-want) < most*sd) {
						t.Errorf("%s[%d] is %.5g ± %.2g, want %v", site, i, got, sd, want)
					}
				}
			}
		})
	}
}

// TestKnownErrors checks that two studies that happen to agree are no more informative than their standard errors
// allow. With a flat prior the mean is 0.305 ± 0.2/√2.
func TestKnownErrors(t *testing.T) {
	fit := laplaceOf(t, "y | se(e) ~ 1", model.Data{"y": []float64{0.30, 0.31}, "e": []float64{0.2, 0.2}})
	if sd := fit.sd["Intercept"][0] / (0.2 / math.Sqrt2); !(sd > 0.95) { // the prior is worth 1/6.25 of a study
		t.Errorf("the standard deviation is %.2f of that under a flat prior", sd)
	}
}

// priorsOf returns the default priors of a formula by their parameters, as drey check prints them.
func priorsOf(t *testing.T, text string, data model.Data) map[string]string {
	t.Helper()
	f, err := Read(text)
	if err != nil {
		t.Fatal(err)
	}
	b, err := f.build(data, tensor.F64)
	if err != nil {
		t.Fatal(err)
	}
	out := map[string]string{}
	for _, p := range b.summaries {
		out[p.name] = p.prior
	}
	return out
}

// TestWidths compares priors with widths that were worked out by hand. y has the mean 5 and the standard deviation 2; a and b have 0 and 1, and are orthogonal.
func TestWidths(t *testing.T) {
	repeated := func(x ...float64) []float64 { return slices.Repeat(x, 5000) } // enough rows that chance explains nothing, to four digits
	data := model.Data{"y": repeated(3, 7, 7, 3), "a": repeated(-1, -1, 1, 1), "b": repeated(-1, 1, -1, 1), "yes": repeated(0, 1, 1, 0)}
	for text, want := range map[string]map[string]string{
		"y ~ a + I(10 * b)":            {"Intercept": "Normal(5, 5)", "a": "Normal(0, 5)", "I(10 * b)": "Normal(0, 0.5)", "sigma": "HalfStudentT(4, 2)"},
		"y ~ a + I(a + b / 10)":        {"I(a + b / 10)": "Normal(0, 50)"},
		"y ~ a + I(2 * a)":             {"a": "Normal(0, 5)", "I(2 * a)": "Normal(0, 2.5)"},
		"y ~ offset(1.5 * a + 20)":     {"Intercept": "Normal(-15, 6.25)"},
		"y ~ 0 + factor(a)":            {"a": "Normal(5, 7.071)"},
		"y ~ 0 + a":                    {"a": "Normal(0, 13.46)"},
		"y ~ (1 + I(a + 3) | b)":       {"sd_b": "HalfNormal([15.81, 5])"},
		"yes ~ factor(a) + b":          {"Intercept": "Normal(0, 2.5)", "a": "Normal(0, 5)", "b": "Normal(0, 2.5)"},
		"yes ~ factor(a); prior bambi": {"Intercept": "Normal(0, 1.5)", "a": "Normal(0, 1)"},
	} {
		got := priorsOf(t, text, data)
		for name, prior := range want {
			if got[name] != prior {
				t.Errorf("%s: %s ~ %s, want %s", text, name, got[name], prior)
			}
		}
	}
}

// TestEveryLink: each family has finite priors with each of its links, for two rows and for outcomes that never vary.
func TestEveryLink(t *testing.T) {
	outcomes := map[support][][]float64{
		realLine: {{-1, 2}, {-2, -1}}, positive: {{1, 2}}, nonNegative: {{0, 2, 3}}, proportion: {{0.1, 0.7}}, rightOpenUnit: {{0, 0.5}}, closedUnit: {{0, 1}},
		counts: {{0, 3}, {0, 0}, {3, 3}}, binary: {{0, 1}, {0, 0}, {1, 1}}, angles: {{-3, 3}, {1, 1}}, categories: {{0, 1, 2}},
	}
	for _, f := range families {
		left := "y"
		if f.isCompositional() {
			continue
		} else if f.has("trials") {
			left = "y | trials(3)"
		} else if f.has("dec") {
			left = "y | dec(1)"
		}
		for link := range strings.FieldsSeq(f.links) {
			for _, y := range outcomes[f.support] {
				if link == "identity" && y[0] == y[1] {
					continue // which is refused
				}
				text := fmt.Sprintf("%s ~ x; family %s('%s')", left, f.name(), link)
				for name, prior := range priorsOf(t, text, model.Data{"y": y, "x": []float64{1, 2, 4}[:len(y)]}) {
					if strings.Contains(prior, "NaN") || strings.Contains(prior, "Inf") || strings.HasSuffix(prior, " 0)") || strings.HasSuffix(prior, "(0)") {
						t.Errorf("%s of %v: %s ~ %s", text, y, name, prior)
					}
				}
			}
		}
	}
}

// releasedNames maps functions of package regress to their names in the releases that wrote the digests.
var releasedNames = strings.NewReplacer(
	"StoppingRatio(", "Stopping(", "AdjacentCategory(", "Adjacent(", "MeasurementError(", "Measured(",
	"MultinomialLogit(", "Categories(", "ConditionalMultinomial(", "Count(", "ConditionalDirichlet(", "Share(",
	"ConditionalDirichletMultinomial(", "DispersedCount(", "Remainder(", "Rest(", "TensorProduct(", "Cross(",
	"OrderedIntercepts(", "Intercepts(", "SampleRescaled(", "InUnits(",
)

// TestUnversioned checks that a stored formula that names no rule for priors gives the same model as in the released
// versions, which wrote the digests of its Go source.
func TestUnversioned(t *testing.T) {
	golden, err := os.ReadFile("testdata/unversioned.txt")
	if err != nil {
		t.Fatal(err)
	}
	data := few()
	data["pi"] = data["price"]
	for line := range strings.Lines(string(golden)) {
		want, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		if want == "#" {
			continue
		}
		f, err := ReadStored(text)
		if err != nil {
			t.Fatal(err)
		}
		b, err := f.build(data, tensor.F64)
		if err != nil {
			t.Fatal(err)
		}
		code := releasedNames.Replace(regexp.MustCompile(`(?m)(^| )// .*$`).ReplaceAllString(b.source(), ""))
		if got := fmt.Sprintf("%.8x", sha256.Sum256([]byte(code))); got != want || f.Stored() != text {
			t.Errorf("%s has become\n%s", text, code)
		}
	}
}

// TestStored: a new run names its rule, and is read again with it.
func TestStored(t *testing.T) {
	for text, want := range map[string]string{"y ~ x": autoscaledPriors, "y ~ x\n# a comment +": autoscaledPriors, "y ~ x; prior Bambi": bambiPriors} {
		f, err := Read(text)
		if err != nil {
			t.Fatal(err)
		}
		again, err := ReadStored(f.Stored())
		if err != nil || again.defaults != want || again.unversioned || again.Stored() != f.Stored() {
			t.Errorf("%q is read again as %+v, %v", text, again, err)
		}
	}
}

// TestSmoothByNumber: s(x, by = k) is one curve times k, with its level.
func TestSmoothByNumber(t *testing.T) {
	curve := func(r row) float64 { return 3 + r.k*(2+math.Sin(r.x)) }
	truth := simulated(400, curve)["y"].([]float64)
	noise := rand.New(rand.NewPCG(testseed.Shift(3), 4))
	data := simulated(400, func(r row) float64 { return curve(r) + noise.NormFloat64() })
	fit := laplaceOf(t, "y ~ s(x, by = k); prior sds ~ constant(2)", data)
	if n := len(fit.mode["s(x):k"]); n < 8 || n >= 16 {
		t.Fatalf("the weights are %v, want those of one curve", fit.mode["s(x):k"])
	}
	for i, want := range truth {
		if got, sd := fit.mode["eta"][i], fit.sd["eta"][i]; !(math.Abs(got-want) < 4*sd) {
			t.Fatalf("row %d is %.3g ± %.2g, want %.3g", i, got, sd, want)
		}
	}
	if got := priorsOf(t, "y ~ s(x, by = factor(k))", data); got["line_x:k"] == "" || got["k"] != "" {
		t.Errorf("a factor has the parameters %v", got)
	}
}

// TestColumnNames: a column is the same whether or not it is called like a constant, a function or a keyword.
func TestColumnNames(t *testing.T) {
	density := func(name, written string) float64 {
		data := model.Data{"y": y, name: x, "w": price}
		values := at{"Intercept": {1}, "sigma": {2}, written + ":w": {0.5}, "I(2 * " + written + ")": {0.3}}
		return densities(t, fmt.Sprintf("y ~ %s:w + I(2 * %[1]s)", written), data, values)[""]
	}
	want := density("x", "x")
	for _, name := range strings.Fields("pi e T F TRUE NA Inf NaN nan log exp I s c offset scale sum beta family prior levels tensor d") {
		if got := density(name, name); got != want {
			t.Errorf("with a column %s the log density is %v, want %v", name, got, want)
		}
	}
	if got := density("PI", "pi"); got != want {
		t.Errorf("with a column PI the log density is %v, want %v", got, want)
	}
	if _, b := built(t, "y ~ sin(pi * x / 4)", model.Data{"y": y, "x": x, "PI": price}); b.column("pi") != nil {
		t.Error("a column PI hides the constant in arithmetic")
	}
}

// TestCoding: events, reference levels and empty cells are named, in the order that the data give their levels.
func TestCoding(t *testing.T) {
	data := few()
	data["died"] = dataset.Array{Shape: []int{4}, I64: []int64{0, 1, 1, 0}, Groups: []string{"Survived", "Died"}}
	data["dose"] = dataset.Array{Shape: []int{4}, I64: []int64{0, 1, 2, 2}, Groups: []string{"none", "low", "high"}}
	type names = map[string]string
	for _, c := range []struct {
		formula            string
		events, references names
		note               string
	}{
		{"died ~ dose", names{"died": "Died"}, names{"dose": "none"}, ""},
		{"I(x > 1) ~ 0 + g + C(dose, sum)", names{"I(x > 1)": "1"}, nil, ""},
		{"dose ~ relevel(g, 'b'); family categorical", nil, names{"dose": "none", "g": "b"}, ""},
		{"y ~ g; sigma ~ relevel(g, 'b')", nil, names{"g": "a", "g in sigma_g": "b"}, ""},
		{"cbind(x, y) | trials(x + y) ~ 1; family multinomial", nil, names{"cbind(x, y)": "x"}, ""},
		{"y ~ g * dose", nil, names{"g": "a", "dose": "none"}, `g:dose has an empty cell: no row has g = "a" and dose = "low" (1 more cell empty too)`},
		{"y ~ g; levels g = c|b|a", nil, names{"g": "c"}, `g has an empty cell: no row has g = "c".`},
	} {
		f, err := Read(c.formula)
		if err != nil {
			t.Fatal(err)
		}
		m, err := f.New(model.F64, "m", data)
		if err != nil {
			t.Fatal(err)
		}
		notes := strings.Join(m.Notes, "\n")
		if !maps.Equal(m.Events, c.events) || !maps.Equal(m.References, c.references) || !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
			t.Errorf("%s: events %v, reference levels %v, notes %q", c.formula, m.Events, m.References, notes)
		}
	}
}
