package dist

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestSecondDerivatives compares them with differences of the first, by all pairs of arguments: where two branches of a function meet, and to
// both sides of that. Differences of step 1e-5 have errors of 1e-10 and 1e-11 over the step, some 1e-6 in all.
func TestSecondDerivatives(t *testing.T) {
	const step, limit = 1e-5, 2e-6
	pairs := [][]float64{{0.7, 0.7}, {3, 3}, {10, 10}, {40, 40}, {1e4, 1e4}, {0.3, 2}, {5, 4}, {3, 30}, {30, 3}, {12, 2000}}
	for name, c := range map[string]struct {
		fn func(a []tensor.Value) tensor.Value
		at [][]float64
	}{
		"lgammaRise": {func(a []tensor.Value) tensor.Value { return lgammaRise(a[0], a[1]) }, pairs},
		"lbeta":      {func(a []tensor.Value) tensor.Value { return lbeta(a[0], a[1]) }, pairs},
		"logChoose":  {func(a []tensor.Value) tensor.Value { return logChoose(a[0], a[1]) }, [][]float64{{4, 2}, {40, 20}, {7, 1}, {2000, 3}}},
		"lgammaSum":  {func(a []tensor.Value) tensor.Value { return lgammaSum(a[0], 3) }, [][]float64{{1.5}, {30}}},
		"logSech2":   {func(a []tensor.Value) tensor.Value { return logSech2(a[0]) }, [][]float64{{0}, {0.5}, {-2}}},
		"ProjectedNormal": {func(a []tensor.Value) tensor.Value {
			return ProjectedNormal(tensor.Stack(-1, a[0], a[1])).LogProb(tensor.Lift([]float64{0.6, 0.8}))
		}, [][]float64{{0, 0}, {0.8, -0.6}, {1, 2}, {-1, -2}}},
	} {
		n := len(c.at[0])
		f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{DType: tensor.F64, Shape: []int{n}}}, func(in []tensor.Value) []tensor.Value {
			var a []tensor.Value
			for i := range n {
				a = append(a, in[0].At(i))
			}
			return []tensor.Value{c.fn(a)}
		})
		if err != nil {
			t.Fatal(err)
		}
		first, err := grad.ValueAndGrad(f, 0)
		if err != nil {
			t.Fatal(err)
		}
		second, err := grad.Hessian(f, 0)
		if err != nil {
			t.Fatal(err)
		}
		last := func(f *tensor.Func, x []float64) []float64 {
			out := evaluate(t, f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{n}, x)})
			return out[len(out)-1].Float64s()
		}
		for _, at := range c.at {
			got := last(second, at)
			for j, x := range at {
				size := max(math.Abs(x), 0.1)
				moved := slices.Clone(at)
				moved[j] = x + step*size
				up := last(first, moved)
				moved[j] = x - step*size
				for i, down := range last(first, moved) {
					want := (up[i] - down) / (2 * step * size)
					if !(math.Abs(got[i*n+j]-want) <= limit*max(math.Abs(want), math.Abs(down)/size, 1e-3)) {
						t.Errorf("%s %v: second derivative by arguments %d and %d is %v, differences say %v", name, at, i, j, got[i*n+j], want)
					}
				}
			}
		}
	}
}

// TestQuantileAtMedian: the derivative of a quantile is the inverse of the density, also where both tails are as large.
func TestQuantileAtMedian(t *testing.T) {
	for name, d := range everyDistribution() {
		q, ok := d.(ICDF)
		_, atom := d.(HurdleDist)
		if !ok || atom || !hasCDF(d) || d.Support().Discrete() {
			continue
		}
		t.Run(name, func(t *testing.T) {
			_, slope := slopes(t, func(a []tensor.Value) tensor.Value { return q.ICDF(a[0]) }, [][]float64{{0.5}, {0.5}})
			density, _ := slopes(t, func(a []tensor.Value) tensor.Value { return d.LogProb(q.ICDF(a[0])) }, [][]float64{{0.5}, {0.5}})
			for i, got := range slope[0] {
				if want := math.Exp(-density[i]); !(math.Abs(got-want) <= 1e-9*want) {
					t.Errorf("derivative %v, want %v", got, want)
				}
			}
		})
	}
}
