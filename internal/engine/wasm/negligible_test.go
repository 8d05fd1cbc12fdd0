package wasm_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestCholeskyOfDistantPoints factorises a kernel matrix that decays through the subnormal numbers. Its factor must
// have none, and must not depend on the variables' units.
func TestCholeskyOfDistantPoints(t *testing.T) {
	const n = 41
	for d, minExponent := range map[tensor.DType]int{tensor.F64: -1022, tensor.F32: -126} {
		exponent := func(i int) int { return minExponent / 8 * (1 - 2*(i%3/2)) }
		both := make([]float64, 2*n*n) // the matrix, and the same in other units
		for k := range n * n {
			i, j := k/n, k%n
			both[k] = math.Exp(-float64((i-j)*(i-j)) / 2)
			both[n*n+k] = math.Ldexp(both[k], exponent(i)+exponent(j))
		}
		shape := []int{2, n, n}
		f, err := tensor.Trace("cholesky", d, []tensor.Param{{DType: d, Shape: shape}}, func(a []tensor.Value) []tensor.Value {
			return []tensor.Value{a[0].Cholesky()}
		})
		if err != nil {
			t.Fatal(err)
		}
		args := []*tensor.Array{tensor.ArrayOf(d, shape, both)}
		got := enginetest.Evaluate(t, wasm.Engine{}, f, args)[0]
		if !slices.Equal(got.Bits, enginetest.Evaluate(t, reference.Engine{}, f, args)[0].Bits) {
			t.Errorf("%s: the engines differ", d)
		}
		l := got.Float64s()
		for k, x := range l[:n*n] {
			if x != 0 && math.Abs(x) < math.Ldexp(1, minExponent/2) {
				t.Fatalf("%s: element %d is %g, and its square underflows", d, k, x)
			}
			if scaled := math.Ldexp(l[n*n+k], -exponent(k/n)); scaled != x {
				t.Fatalf("%s: element %d is %g, but %g in other units", d, k, x, scaled)
			}
		}
	}
}
