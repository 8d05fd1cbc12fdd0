package xla

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// onTPU evaluates the TPU's form of an elementwise function.
func onTPU(t *testing.T, d tensor.DType, bits []uint64, fn func(tensor.Value) tensor.Value) []uint64 {
	t.Helper()
	shape := []int{len(bits)}
	f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{Name: "x", DType: d, Shape: shape}},
		func(v []tensor.Value) []tensor.Value { return []tensor.Value{fn(v[0])} })
	if err == nil {
		f, err = Lower("tpu", simplify.Run(f))
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, []*tensor.Array{{DType: d, Shape: shape, Bits: bits}})
	if err != nil {
		t.Fatal(err)
	}
	return out[0].Bits
}

// TestTPUBitcasts checks that the arithmetic which replaces bit casts is exact within a TPU's range.
func TestTPUBitcasts(t *testing.T) {
	var bits []uint64
	for _, x := range []float64{0, math.Copysign(0, -1), 1, -2, math.Nextafter(2, 0), tpuSmallest, -tpuLargest, math.Inf(1), math.Inf(-1)} {
		bits = append(bits, math.Float64bits(x))
	}
	r := rand.New(rand.NewPCG(5, 6))
	for range 1000 {
		bits = append(bits, math.Float64bits(math.Ldexp(r.NormFloat64(), r.IntN(200)-100)))
	}
	to := onTPU(t, tensor.F64, bits, func(x tensor.Value) tensor.Value { return x.Bitcast(tensor.U64) })
	from := onTPU(t, tensor.U64, bits, func(x tensor.Value) tensor.Value { return x.Bitcast(tensor.F64) })
	for i, want := range bits {
		if to[i] != want || from[i] != want {
			t.Errorf("%#x becomes %#x and %#x", want, to[i], from[i])
		}
	}
}

// TestTPUUniform checks that the extreme uniform numbers stay inside (0, 1) with a TPU's precision.
func TestTPUUniform(t *testing.T) {
	got := onTPU(t, tensor.U32, []uint64{0, math.MaxUint32}, func(x tensor.Value) tensor.Value { return rng.Uniform53(x, x) })
	if low, high := math.Float64frombits(got[0]), math.Float64frombits(got[1]); low != 0x1p-45 || high != 1-0x1p-45 {
		t.Errorf("the extremes are %x and %x", low, high)
	}
}
