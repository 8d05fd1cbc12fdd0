package formula

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/model"
)

// inflationOf returns the variance inflation factors of a formula's first effect.
func inflationOf(t *testing.T, text string, data model.Data) (factors []float64) {
	t.Helper()
	_, b := built(t, text, data)
	for _, x := range b.current.mean.fixedEffects[0].inflation {
		factors = append(factors, x*x)
	}
	return factors
}

// TestInflationOfLargeDesigns: columns with the correlation r have the factor 1/(1 - r²), also where only some rows are read, and beside a term that has
// too many columns to be compared.
func TestInflationOfLargeDesigns(t *testing.T) {
	const rows, r = 12_000, 0.99
	random := rand.New(rand.NewPCG(testseed.Shift(1), 2))
	var x, z, y []float64
	var some, many []int
	for i := range rows {
		x, y = append(x, random.NormFloat64()), append(y, random.NormFloat64())
		z, some, many = append(z, r*x[i]+math.Sqrt(1-r*r)*random.NormFloat64()), append(some, i%300), append(many, i%2000)
	}
	data := model.Data{"x": x, "z": z, "y": y, "some": some, "many": many}
	const tolerance = 4 * 2 / 80.0 // the logarithm of the factor has the standard error 2/√n, and 6,600 rows are read
	for _, text := range []string{"y ~ x + z", "y ~ x + z + C(some, helmert)", "y ~ x + factor(many) + z"} {
		if got := inflationOf(t, text, data)[0]; !(math.Abs(math.Log(got*(1-r*r))) < tolerance) {
			t.Errorf("%s: the factor is %v, want %v", text, got, 1/(1-r*r))
		}
	}
}

// TestInflationOfFewRows checks that priors are not widened if there are more coefficients than rows, since only the
// priors then identify them.
func TestInflationOfFewRows(t *testing.T) {
	if got := inflationOf(t, "y ~ x + I(x + price / 100) + three", few()); slices.Max(got) != 1 {
		t.Errorf("the factors of 5 coefficients in 4 rows are %v", got)
	}
	if got := inflationOf(t, "y ~ x + I(x + price / 100)", few()); !(got[0] > 1000) {
		t.Errorf("the factor of 3 coefficients in 4 rows is %v", got)
	}
}
