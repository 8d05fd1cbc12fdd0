package formula

import (
	"math"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestInformation: on an even grid the functions of a cyclic spline are orthogonal, with a mean square near 1. So the
// information about each weight is the number of rows times the Fisher information of one.
func TestInformation(t *testing.T) {
	const rows = 2000
	r := rand.New(rand.NewPCG(testseed.Shift(1), 1))
	for family, c := range map[string]struct {
		draw   func(wave float64) float64
		fisher float64
	}{
		"gaussian":  {func(wave float64) float64 { return 50*wave + 0.5*r.NormFloat64() }, 4},
		"lognormal": {func(wave float64) float64 { return math.Exp(0.2*wave + 0.1*r.NormFloat64()) }, 100},
		"bernoulli": {func(float64) float64 { return math.Floor(r.Float64() + 0.1) }, 0.1 * 0.9},
	} {
		x, y := make([]float64, rows), make([]float64, rows)
		for i := range x {
			x[i] = float64(i) / rows
			y[i] = c.draw(math.Sin(2 * math.Pi * x[i]))
		}
		_, b := built(t, `y ~ s(x, bs = "cc", k = 12, knots = c(0, 1)); family `+family, model.Data{"x": x, "y": y})
		for j, got := range b.current.mean.penalised[0].information.eval(nil).([]float64) {
			// The wiggliest functions have the mean square 0.5 between the knots.
			if ratio := got / (rows * c.fisher); ratio < 0.4 || ratio > 1.4 {
				t.Errorf("%s: weight %d has the information %v, want about %v", family, j, got, rows*c.fisher)
			}
		}
	}
}

// TestStoredSmooths: a stored run keeps the parameterisation that it was fitted with, whatever its rule for priors.
func TestStoredSmooths(t *testing.T) {
	for _, text := range []string{"y ~ s(price)", "y ~ price; sigma ~ te(price, k = 3); prior bambi"} {
		f, err := Read(text)
		if err != nil {
			t.Fatal(err)
		}
		earlier := strings.TrimSuffix(f.Stored(), "\n"+rescaledLine)
		for stored, want := range map[string]bool{f.Stored(): true, earlier: false} {
			again, err := ReadStored(stored)
			if err != nil {
				t.Fatal(err)
			}
			data := few()
			data["y"] = data["price"]
			b, err := again.build(data, tensor.F64)
			if err != nil {
				t.Fatal(err)
			}
			if strings.Contains(b.source(), "SmoothWeights") != want || again.Stored() != stored || AsWritten(stored) != text {
				t.Errorf("%q is stored again as %q, and compiles to\n%s", stored, again.Stored(), b.source())
			}
		}
	}
}
