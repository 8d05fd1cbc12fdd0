package effects

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/pkg/model"
)

func leftSide(t *testing.T, left string, data model.Data) (r response) {
	t.Helper()
	left, family, _ := strings.Cut(left, " as ")
	text := left + " ~ 1"
	if family != "" {
		text += "; family " + family
	}
	f, err := formula.Read(text)
	if err != nil {
		t.Fatal(err)
	}
	m, err := f.New(model.F64, "test", data)
	if err != nil {
		t.Fatal(err)
	}
	for site := range m.Responses {
		r = responseOf(m, site)
	}
	return r
}

// TestLeftSides checks what each left side is taken for, and that back-transforming its values gives the data.
func TestLeftSides(t *testing.T) {
	random, columns := rand.New(rand.NewPCG(testseed.Shift(1), 2)), map[string][]float64{}
	for i := range 200 {
		z := random.NormFloat64()
		y, p := math.Exp(z), random.Float64()
		for name, x := range map[string]float64{
			"z": z, "y": y, "p": p, "n": float64(i % 9), "tiny": 1e-9 * y, "wide": math.Exp(8 * z), "narrow": 1e6 + z,
		} {
			columns[name] = append(columns[name], x)
		}
	}
	columns["wide"][0], columns["wide"][1], columns["wide"][2] = 1e-12, 2e-12, 1e12 // far inside the table's first interval
	data := model.Data{}
	for name, x := range columns {
		data[name] = x
	}
	for want, all := range map[string]string{
		"geometric mean(y)": "log(y); log2(y); log(y, 3); I(5 - log10(y / 7)); scale(log(y)); log(sqrt(y)); log(1 / y); " +
			"log10(y) as mixture(gaussian, gaussian)",
		"back-transformed mean(y)": "sqrt(y); log1p(y); log10(y + 1e-6); I(1 / y); I(y^2); I((y^-0.5 - 1) / -0.5); exp(-y); " +
			"log(max(y) + 1 - y); atan(y); I(y / (1 + y))",
		"back-transformed mean(z)": "asinh(z); I(z^3); pnorm(z); tanh(z); I(sign(z) * log1p(abs(z))); ifelse(z < 0, z, 2 * z)",
		"back-transformed mean(p)": "logit(p); log(p / (1 - p)); asin(sqrt(p)); log(-log(1 - p)); cos(p); sqrt(p) as beta",

		"back-transformed mean(n)":      "I(sqrt(n) + sqrt(n + 1)); log(n + 0.5); I(n^(1 / 3))",
		"back-transformed mean(tiny)":   "sqrt(tiny); I(1 / tiny)",
		"back-transformed mean(wide)":   "I(wide^0.1); I(-1 / wide)",
		"back-transformed mean(narrow)": "sqrt(narrow)",
		"back-transformed mean(abs(z))": "sqrt(abs(z))",
		"geometric mean(wide)":          "log10(wide)",
		"geometric mean(narrow)":        "log10(narrow)",
		"geometric mean(y / p)":         "log(y / p)",
		"geometric mean(pmax(y, 0.2))":  "log10(pmax(y, 0.2))",

		"y": "scale(y); center(y); I(100 - y); I(-y); I(y + 1)",
		"untransformed": "y; I(y / 1000); I(y - p); I(y / p^2); abs(z); round(y); round(n); pmin(y, 2); I(y > 1); " +
			"I(log(y) > 1) as gaussian; I((n + 1) / 10) as beta",
		"no inverse": "I(z^2); I(1 / z); sin(y); round(log(y)); pmax(log(y), 0); I(log(y) - log(p))",
	} {
		for left := range strings.SplitSeq(all, "; ") {
			r := leftSide(t, left, data)
			g, values := r.transformation(), slices.Clone(r.column.Array().Float64s())
			o := Outcome{Label: "untransformed", Draws: [][][]float64{{values}}}
			if g.invertible() {
				if _, err := g.backTransform(&o); err != nil {
					t.Errorf("%s: %v", left, err)
				}
				for i, x := range columns[g.of] {
					if !(math.Abs(values[i]-x) <= 1e-9*math.Abs(x)) {
						t.Errorf("%s: row %d is %v, want %v", left, i, values[i], x)
						break
					}
				}
			} else if g != nil {
				o.Label = "no inverse"
			}
			if o.Label != want {
				t.Errorf("%s: got %s, want %s", left, o.Label, want)
			}
		}
	}
}

// TestBeyondTheData inverts values outside the range of two rows, and outside that of the function.
func TestBeyondTheData(t *testing.T) {
	for _, c := range []struct {
		left        string
		value, want float64
	}{
		{"sqrt(y)", 1e5, 1e10}, {"sqrt(y)", -1, 0}, {"I(y^2)", -1, 0}, {"I(y^2)", 1e-4, 0.01}, {"asin(sqrt(y))", 2, 1},
		{"log1p(y)", -3, math.Expm1(-3)}, {"I(1 / y)", 1e9, 1e-9}, {"I(1 / y)", -1, math.NaN()}, {"tanh(y)", 2, math.NaN()},
		{"sin(y)", -0.5, -math.Pi / 6}, {"sqrt(y + 0.5)", -1, -0.5},
	} {
		got := []float64{c.value}
		leftSide(t, c.left, model.Data{"y": []float64{0.3, 0.4}}).transformation().function.invert(got)
		if math.IsNaN(got[0]) != math.IsNaN(c.want) || math.Abs(got[0]-c.want) > 1e-9*math.Abs(c.want) {
			t.Errorf("%s = %v: got %v, want %v", c.left, c.value, got[0], c.want)
		}
	}
}
