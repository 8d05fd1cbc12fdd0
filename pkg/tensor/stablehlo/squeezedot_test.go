package stablehlo

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestSqueezedDot compares it with the dot-general as written, on whole numbers, whose sums are exact in any order.
func TestSqueezedDot(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	length := func() int { return []int{0, 1, 1, 1, 1, 2, 2, 3, 3}[r.IntN(9)] }
	for range 500 {
		batch, shared := r.IntN(3), r.IntN(3)
		common := []int{length(), length(), length(), length()}[:batch+shared]
		var args [2]*tensor.Array
		var in [2]tensor.Param
		var roles [2][]int
		for k := range args {
			dims := append(slices.Clone(common), []int{length(), length()}[:r.IntN(3)]...)
			shape := make([]int, len(dims))
			roles[k] = r.Perm(len(dims))
			for role, axis := range roles[k] {
				shape[axis] = dims[role]
			}
			values := make([]float64, tensor.NumElements(shape))
			for i := range values {
				values[i] = float64(r.IntN(19) - 9)
			}
			args[k], in[k] = tensor.ArrayOf(tensor.F64, shape, values), tensor.Param{Name: "x", DType: tensor.F64, Shape: shape}
		}
		d := &tensor.DotDims{BatchA: roles[0][:batch], ContractA: roles[0][batch:len(common)], BatchB: roles[1][:batch], ContractB: roles[1][batch:len(common)]}
		f, err := tensor.Trace("f", tensor.F64, in[:], func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{squeezedDot(v[0], v[1], d), tensor.DotGeneral(v[0], v[1], d.BatchA, d.ContractA, d.BatchB, d.ContractB)}
		})
		if err != nil {
			t.Fatal(in, d, err)
		}
		out, err := eval.Run(f, args[:])
		if err != nil || !slices.Equal(out[0].Shape, out[1].Shape) || !slices.Equal(out[0].Float64s(), out[1].Float64s()) {
			t.Fatalf("%v, %+v: got %v, %v", in, d, out, err)
		}
	}
}
