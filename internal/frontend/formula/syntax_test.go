package formula

import (
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestSmoothsOfMgcv compares the prior covariances of smooths with mgcv's, also beyond the range of the data:
// testdata/mgcv.R wrote them.
func TestSmoothsOfMgcv(t *testing.T) {
	var r struct {
		Data, Other map[string]any
		SDs         []float64
		Rows        []int
		Smooths     []struct {
			Term        string
			Covariance  [][]float64
			Unpenalised int
		}
	}
	readJSON(t, "mgcv.json", &r)
	for _, want := range r.Smooths {
		_, b := built(t, "y ~ "+want.Term, r.Data)
		if n := strings.Count(strings.Join(b.describe().Lines(), "\n"), "\nline_"); n != want.Unpenalised {
			t.Errorf("%s has %d unpenalised terms, want %d", want.Term, n, want.Unpenalised)
		}
		product := asCall(b.body[len(b.body)-2].value, "Add").args[0].(*callExpr) // eta = eta.Add(basis.Dot(weights))
		weights := slices.IndexFunc(b.body, func(s stmt) bool { return s.target == product.args[0].String() })
		scales := asCall(b.body[weights].value, "regress.SmoothWeights").args[2].(*callExpr)
		n := b.rows + len(r.Other["x"].([]any))
		root, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value {
			s := scope{variables: map[string]any{}, column: func(c *column) any { return continued(c, r.Other, n, trace) }}
			s.run(slices.DeleteFunc(slices.Clone(b.body), func(s stmt) bool { return asCall(s.value, "regress.TensorSmooth") == nil }))
			for i, sd := range scales.args {
				s.variables[sd.String()] = tensor.In(trace, r.SDs[i])
			}
			return method(product.receiver, "Mul", scales).eval(&s).(tensor.Value)
		}))
		width := len(root) / n
		for i, first := range r.Rows {
			for j, second := range r.Rows {
				got := 0.0
				for k := range width {
					got += root[first*width+k] * root[second*width+k]
				}
				if scale := math.Sqrt(want.Covariance[i][i] * want.Covariance[j][j]); !(math.Abs(got-want.Covariance[i][j]) < 1e-8*scale) {
					t.Fatalf("%s: rows %d and %d have the covariance %v, want %v", want.Term, first, second, got, want.Covariance[i][j])
				}
			}
		}
	}
}

// TestLikelihoodsOfBrms compares log likelihoods with those of brms's log_lik: testdata/brms.R wrote them.
func TestLikelihoodsOfBrms(t *testing.T) {
	var r struct {
		Data  model.Data
		Cases []struct {
			Formula       string
			Sites         []string
			At            at
			LogLikelihood float64 `json:"log_likelihood"`
		}
	}
	readJSON(t, "brms.json", &r)
	for _, c := range r.Cases {
		t.Run(c.Formula, func(t *testing.T) {
			all, got := densities(t, c.Formula, r.Data, c.At), 0.0
			for _, site := range c.Sites {
				got += all[site]
			}
			if !(math.Abs(got-c.LogLikelihood) < 1e-9*math.Abs(c.LogLikelihood)) {
				t.Errorf("log likelihood %v, want %v: %v", got, c.LogLikelihood, all)
			}
		})
	}
}

func modelOf(t *testing.T, text string, p model.Precision, data model.Data) *model.Model {
	t.Helper()
	f, err := Read(text)
	if err != nil {
		t.Fatal(err)
	}
	m, err := f.New(p, "m", data)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestSpellings checks that other packages' ways to write a model give the program of drey's own.
func TestSpellings(t *testing.T) {
	const curve = "; prior a ~ Normal(1, 2); prior k ~ Normal(0, 1)"
	for _, c := range [][2]string{
		{"y ~ (1 | factor(x))", "y ~ (1 | x)"}, {"y ~ s(g, bs = 're')", "y ~ (1 | g)"}, {"y ~ (1 | gr(g))", "y ~ (1 | g)"},
		{"y ~ (1 | interaction(g, as.factor(three)))", "y ~ (1 | g:three)"}, {"y ~ (x | gr(g, cor = FALSE))", "y ~ (x || g)"},
		{"y ~ (x | gr(g, id = 'p')); sigma ~ (1 | gr(g, id = 'p'))", "y ~ (x | p | g); sigma ~ (1 | p | g)"},
		{"y ~ 0 + Intercept + three", "y ~ three"}, {"d$y ~ +d$x + splines::ns(price, 2L) # it's; a comment", "y ~ x + ns(price, 2)"},
		{"y ~\n  x * # the slope\n  g + (1 |\n three)\nfamily = student", "y ~ x * g + (1 | three); family student"},
		{"y ~ scale(x, scale = FALSE)", "y ~ center(x)"}, {"y ~ s(x, bs = 'tp', k = 4, m = 2)", "y ~ s(x, k = 4)"},
		{"y ~ x; prior x ~ normal(log(1), 1 / 4)", "y ~ x; prior x ~ Normal(0, 0.25)"},
		{"y | trunc(lb = 0, ub = Inf) ~ x", "y | trunc(lb = 0) ~ x"},
		{"brms::bf(y ~ x,\n  sigma ~ g, family = student(link_sigma = 'log'))", "y ~ x; sigma ~ g; family student"},
		{"bf(y ~ x, quantile = 0.25) + asym_laplace()", "y ~ x; family asym_laplace; prior quantile ~ constant(0.25)"},
		{"bf(y ~ x, autocor = ~ ar(y))", "y ~ x + ar(y)"},
		{"bf(y ~ a * exp(-k * x), a + k ~ 1, nl = TRUE)" + curve, "y ~ a * exp(-k * x); a + k ~ 1" + curve},
		{"bf(y ~ a * f, nl = TRUE) + nlf(f ~ exp(-k * x)) + lf(a + k ~ 1)" + curve, "y ~ a * exp(-k * x); a + k ~ 1" + curve},
		{"bf(y ~ x) + bf(price ~ x)", "mvbind(y, price) ~ x"}, {"bf(mvbind(y, price) ~ x) + set_rescor(FALSE)", "y ~ x; price ~ x"},
		{"bf(y ~ g, family = brmsfamily('poisson')) + bf(price ~ x)", "y ~ g; price ~ x; family poisson, gaussian"},
		{"bf(y ~ x, center = FALSE)" + unshifted, "y ~ 0 + Intercept + x" + unshifted},
		{"x / (x + y) | weights(x + y) ~ price; family binomial", "x | trials(x + y) ~ price"},
	} {
		if digest(t, modelOf(t, c[0], model.F64, few())) != digest(t, modelOf(t, c[1], model.F64, few())) {
			t.Errorf("%q is another model than %q", c[0], c[1])
		}
	}
}

// TestRunCopies checks that a run's copy of its data gives the same model, as resuming needs, although it has derived
// columns and lacks the unused ones.
func TestRunCopies(t *testing.T) {
	data := model.Data{
		"Y": y, "x": x, "Price": []float64{0.1, 0.3, 0.7, 0.2}, "g": few()["g"], "id": []string{"p", "q", "r", "s"},
		"from": []string{"2024-01-01", "2024-01-05", "2024-01-02", "2024-01-03"}, "to": []string{"2024-02-01", "2024-01-09", "2024-01-30", "2024-03-03"},
	}
	for _, text := range []string{
		"sqrt(y) ~ . - id - from - to + price:g + (1 | x) + (1 | g:id)", "price | weights(y * 10) ~ . - id - from - to; family binomial",
		"y ~ cut(price, c(0, 0.1, 0.3, 1)) + relevel(factor(x), ref = '2') + x", "cut(y, c(0, 1, 2, Inf)) ~ x", "Surv(to - from, x > 0) ~ g",
		"ifelse(x > 1, 'high', 'low') ~ . - id - from - to", "y ~ (1 | gr(id, by = g))",
	} {
		for _, p := range []model.Precision{model.F64, model.F32} {
			m, kept := modelOf(t, text, p, data), model.Data{}
			for _, c := range m.Columns {
				kept[c.Name] = c
			}
			if digest(t, m) != digest(t, modelOf(t, text, p, kept)) {
				t.Errorf("%s: in %s the copy has another program", text, p)
			}
		}
	}
	_, b := built(t, "I(to - from) ~ . - id", data)
	if got := b.current.column.numbers; !slices.Equal(got, []float64{31, 4, 28, 60}) {
		t.Errorf("the differences of the dates are %v", got)
	}
	if want := "the dot stands for Price, Y, g, x"; !slices.Contains(b.notes, want) {
		t.Errorf("notes %q, want %q", b.notes, want)
	}
}

// TestNewRowsOfComputedFactors checks that new rows are refused where R would give NA or an error.
func TestNewRowsOfComputedFactors(t *testing.T) {
	for _, c := range []struct {
		formula string
		x       float64
		want    string
	}{
		{"y ~ cut(x, c(-1, 1, 3))", 3, ""}, {"y ~ cut(x, c(-1, 1, 3))", 3.5, "row 2 of the rows to predict, x is 3.5, outside"},
		{"y ~ cut(x, c(-1, 1, 1.5, 3))", 1.2, `is "(1,1.5]", a level that no fitted row has`}, {"y ~ factor(floor(x / 2))", 4, `is "2", a level`},
		{"y ~ ifelse(x > 5, 'far', g)", 6, `is "far"`},
	} {
		_, b := built(t, c.formula, few())
		_, err := b.complete(model.Data{"x": []float64{0, c.x}, "g": []string{"b", "b"}})
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s at %v: %v, want …%s…", c.formula, c.x, err, c.want)
		}
	}
}

// TestLabels compares the names of coefficients with R's.
func TestLabels(t *testing.T) {
	for term, want := range map[string]string{
		"0 + cut(x, 2)": "(-0.003,1.5] (1.5,3]", "0 + cut(x, c(0, 1, Inf), include.lowest = TRUE)": "[0,1] (1,Inf]",
		"0 + cut(x, c(0, 1, 3), right = FALSE, include.lowest = TRUE)": "[0,1) [1,3]", "cut(x, 2, labels = c('low', 'high'))": "high",
		"factor(x > 1)": "TRUE", "C(factor(x), contr.poly)": "L Q C", "0 + interaction(g, three)": "a.a b.b a.c b.c",
		"factor(x, levels = 3:0, labels = c('d', 'c', 'b', 'a'))": "c b a", "0 + cut(1000 + x, c(999, 1001, 1003))": "(999,1001] (1001,1003]",
	} {
		_, b := built(t, "y ~ "+term, few())
		if got := strings.Join(b.current.mean.fixedEffects[0].axes()[0], " "); got != want {
			t.Errorf("%s has the coefficients %s, want %s", term, got, want)
		}
	}
}

// TestUnsupported checks that each unsupported function is named as such, even if its arguments are no columns.
func TestUnsupported(t *testing.T) {
	for _, a := range unsupportedFunctions {
		for name := range strings.FieldsSeq(a.names) {
			f, err := Read("y ~ " + name + "(W)")
			if err == nil {
				_, err = f.New(model.F64, "m", few())
			}
			if err == nil || !strings.Contains(err.Error(), name+"() is not supported: "+a.instead) {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}
