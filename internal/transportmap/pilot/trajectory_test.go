package pilot

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric"
)

func TestElementaryFunctions(t *testing.T) {
	check := func(name string, x, got, want float64) {
		t.Helper()
		if got != want && !(math.Abs(got-want) <= 1e-15*math.Abs(want)) && !(math.IsNaN(got) && math.IsNaN(want)) {
			t.Errorf("%s(%v) = %v, want %v", name, x, got, want)
		}
	}
	random := rand.New(rand.NewPCG(1, 2))
	xs := []float64{0, 1, -1, 1 + 1e-12, 1e-300, 1e300, -1e300, 699, -699, math.Inf(1), math.Inf(-1), math.NaN()}
	for range 10_000 {
		xs = append(xs, random.NormFloat64()*math.Exp(4*random.Float64()))
	}
	for _, x := range xs {
		check("exp", x, numeric.Exp(x), math.Exp(x))
		check("log", x, numeric.Log(x), math.Log(x))
	}
	for epsilon := 0.01; epsilon < 2; epsilon += 0.01 {
		tangent, sine := rotation(epsilon)
		check("tan", epsilon/2, tangent, math.Tan(epsilon/2))
		check("sin", epsilon, sine, math.Sin(epsilon))
	}
}
