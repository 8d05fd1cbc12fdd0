package formula

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// coxphCase is a data set of testdata/coxph.R with the estimates of R's coxph.
type coxphCase struct {
	Name, Formula string
	Data          map[string]json.RawMessage
	Sites         []string
	Coef, SE      []float64
}

func coxphCases(t *testing.T) (all []coxphCase) {
	t.Helper()
	text, err := os.ReadFile("testdata/coxph.json")
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func (c coxphCase) data(t *testing.T) model.Data {
	t.Helper()
	data := model.Data{}
	for name, raw := range c.Data {
		var numbers []float64
		var levels []string
		if json.Unmarshal(raw, &numbers) == nil {
			data[name] = numbers
		} else if err := json.Unmarshal(raw, &levels); err == nil {
			data[name] = levels
		} else {
			t.Fatal(err)
		}
	}
	return data
}

// TestCoxph: with wide priors the posterior mode is coxph's estimate, and its curvature nearly coxph's.
func TestCoxph(t *testing.T) {
	const bias, width = 0.1, 0.1 // in standard errors
	for _, c := range coxphCases(t) {
		t.Run(c.Name, func(t *testing.T) {
			fit := laplaceOf(t, c.Formula+"; prior b ~ Normal(0, 100)", c.data(t))
			var mode, sd []float64
			for _, site := range c.Sites {
				mode, sd = append(mode, fit.mode[site]...), append(sd, fit.sd[site]...)
			}
			if len(mode) != len(c.Coef) {
				t.Fatalf("the coefficients are %v, want %v", mode, c.Coef)
			}
			for i, want := range c.Coef {
				if !(math.Abs(mode[i]-want) < bias*c.SE[i] && math.Abs(sd[i]/c.SE[i]-1) < width) {
					t.Errorf("coefficient %d is %.4f ± %.4f, want %.4f ± %.4f", i, mode[i], sd[i], want, c.SE[i])
				}
			}
		})
	}
}

// TestIntervalCensoredPeak: M-splines follow an early peak in the hazard, too. Times are known to a tenth of their size.
func TestIntervalCensoredPeak(t *testing.T) {
	const rows, end = 400, 3000
	r := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	x, lower, upper, how := make([]float64, rows), make([]float64, rows), make([]float64, rows), make([]float64, rows)
	for i := range x {
		x[i] = r.NormFloat64()
		e := r.ExpFloat64() / math.Exp(x[i])
		time := min(e, 0.3)/0.01 + max(0, e-0.3)/1e-4
		lower[i] = math.Pow(1.1, math.Floor(math.Log(time)/math.Log(1.1)))
		if upper[i], how[i] = 1.1*lower[i], intervalCensored; upper[i] > end {
			how[i], lower[i] = 1, math.Pow(1.1, math.Floor(math.Log(end)/math.Log(1.1)))
		}
	}
	fit := laplaceOf(t, "lower | cens(how, upper) ~ x; family cox", model.Data{"x": x, "lower": lower, "upper": upper, "how": how})
	if got, sd := fit.mode["x"][0], fit.sd["x"][0]; !(math.Abs(got-1) < 2*sd) {
		t.Errorf("the coefficient is %.3f ± %.3f, want 1", got, sd)
	}
}

// TestStoredBaseline: a stored run keeps the baseline hazard that it was fitted with. The digests are of the generated Go,
// without the comments in its function. Stored runs depend on these programs: never change one.
func TestStoredBaseline(t *testing.T) {
	cases := coxphCases(t)
	for _, c := range []struct {
		of          coxphCase
		lines, want string
	}{
		{cases[8], "\nprior autoscale", "face6072aeae328f"}, // as release 6c5d99cf stored it
		{cases[8], "\nprior autoscale\n" + breslowLine, "fb19e387e4315e8b"},
		{cases[10], "\nprior autoscale\n" + breslowLine, "c2037c8b43b8c2d0"},
	} {
		stored := c.of.Formula + c.lines
		f, err := ReadStored(stored)
		if err != nil {
			t.Fatal(err)
		}
		b, err := f.build(c.of.data(t), tensor.F64)
		if err != nil {
			t.Fatal(err)
		}
		var code strings.Builder
		for _, s := range b.body {
			s.comment = ""
			code.WriteString(s.String())
		}
		for _, declaration := range b.globals {
			_, value, _ := strings.Cut(declaration, "\nvar ")
			code.WriteString(value)
		}
		if got := fmt.Sprintf("%.8x", sha256.Sum256([]byte(code.String()))); got != c.want {
			t.Errorf("%q has the digest %s, want %s:\n%s", stored, got, c.want, b.source())
		}
		if f.Stored() != stored || AsWritten(stored) != c.of.Formula {
			t.Errorf("%q is stored again as %q", stored, f.Stored())
		}
	}
}

// TestBaselineIsRecorded: every way to ask for family cox stores the kind of its baseline.
func TestBaselineIsRecorded(t *testing.T) {
	for text, want := range map[string]bool{
		"Surv(y) ~ x": true, "Surv(y) | weights(x) ~ 1": true, "y ~ x; family Cox()": true, "bf(y ~ x) + cox()": true,
		"bf(Surv(y) ~ x)": true, "x ~ 1; y ~ x; family gaussian, cox": true, "Surv(y) ~ x; family weibull": false, "y ~ x": false,
	} {
		f, b := built(t, text, few())
		if strings.Contains(f.Stored(), breslowLine) != want || strings.Contains(b.source(), "Breslow(") != want {
			t.Errorf("%s is stored as %q, and compiles to\n%s", text, f.Stored(), b.source())
		}
	}
}

// TestSmallestBaselines: one or two events, and a stratum without any. With a linear predictor of 0 the
// steps are Nelson and Aalen's, and the hazard of an event is its step over the time since the one before.
func TestSmallestBaselines(t *testing.T) {
	for text, want := range map[string]float64{
		"Surv(y, y == 2) ~ 1":              math.Log(1.0/3/2) - 1,
		"Surv(y, y == 2) ~ strata(g)":      math.Log(1.0/2/2) - 1,
		"Surv(x / 2, y, y == 2) ~ 1":       math.Log(1.0/3/2) - 1,
		"Surv(y - 1, y, y == 3) ~ 1":       math.Log(1.0/3) - 1,
		"Surv(y, g == 'a') ~ strata(g)":    math.Log(1.0/2/1) + math.Log(1.0/2) - 2,
		"y | cens(y != 5) ~ 1; family cox": math.Log(1.0/5) - 1,
	} {
		if got := densities(t, text, few(), at{"Intercept": {0}, "bhaz": {0, 0}})["y"]; !(math.Abs(got-want) < 1e-4) { // steps have five digits
			t.Errorf("%s: the log likelihood is %v, want %v", text, got, want)
		}
	}
}

func TestBaselineErrors(t *testing.T) {
	for text, want := range map[string]string{
		"y ~ x + strata(g)":                          "only family cox",
		"Surv(y) ~ g + strata(g)":                    "g is constant within each stratum",
		"Surv(y, y > 9) ~ x":                         "at least one event",
		"Surv(y, y, y == 2) ~ x":                     "row 2 has an event at 2, but enters at 2",
		"y | cens(side) ~ x + strata(g); family cox": "exact or right-censored",
	} {
		f, err := Read(text)
		if err == nil {
			_, err = f.build(few(), tensor.F64)
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}
