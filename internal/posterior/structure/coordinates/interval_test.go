package coordinates

import (
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// Values of random expressions must lie within their images. The points include those at which bounds are attained.
func TestImagesContainValues(t *testing.T) {
	ops := []tensor.Op{tensor.OpNeg, tensor.OpAbs, tensor.OpSqrt, tensor.OpRsqrt, tensor.OpExp, tensor.OpExpm1,
		tensor.OpLog, tensor.OpLog1p, tensor.OpSigmoid, tensor.OpSoftplus, tensor.OpTanh, tensor.OpErf, tensor.OpCos,
		tensor.OpAdd, tensor.OpSub, tensor.OpMul, tensor.OpMul, tensor.OpDiv, tensor.OpPow, tensor.OpMin, tensor.OpMax,
		tensor.OpLogAddExp}
	points, r := []float64{-1, -0.5, 0, 0.5, 1}, rand.New(rand.NewPCG(1, 2))
	nonZero := 0
	for range 1000 {
		g := newGraph(tensor.Param{DType: tensor.F64, Shape: []int{1}})
		c := []float64{-1, 0, 0.5, 1, 2}[r.IntN(5)]
		pool := []id{g.number(tensor.F64, c), g.position[0]}
		at := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{5}, []float64{c, c, c, c, c}),
			tensor.ArrayOf(tensor.F64, []int{5}, points)}
		for range 3 { // deeper expressions would round to their open bounds
			op, last, other := ops[r.IntN(len(ops))], len(pool)-1, r.IntN(len(pool))
			in, arrays := []id{pool[last]}, []*tensor.Array{at[last]}
			if op.IsBinary() {
				in, arrays = append(in, pool[other]), append(arrays, at[other])
			}
			got, err := eval.Fold(op, nil, arrays)
			if err != nil {
				t.Fatal(err)
			}
			pool, at = append(pool, g.apply(op, tensor.F64, 0, in...)), append(at, got)
			image := g.scalars[pool[last+1]].image
			if image.nonZero() {
				nonZero++
			}
			for _, x := range got.Float64s() {
				above := x > image.lo.at || image.lo.closed && x == image.lo.at
				below := x < image.hi.at || image.hi.closed && x == image.hi.at
				if !image.undefined && !(above && below) {
					t.Errorf("%s of %v is %v, outside %+v", op, arrays[0].Float64s(), x, image)
				}
			}
		}
	}
	if nonZero < 300 {
		t.Errorf("only %d expressions were proved non-zero", nonZero)
	}
}
