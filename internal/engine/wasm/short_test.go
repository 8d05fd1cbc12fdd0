package wasm_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// mixture is the shape of a mixture's density and gradient: in each row a maximum, sums and a product over the components, which the rows
// then read again.
func mixture(y, mu tensor.Value) []tensor.Value {
	z := y.ExpandDims(1).Sub(mu)
	terms := z.Mul(z).Mul(-0.5)
	most := terms.MaxOver(1)
	parts := terms.Sub(most.ExpandDims(1)).Exp()
	total := parts.Sum(1)
	weights := parts.Div(total.ExpandDims(1))
	odd := weights.Add(1).Prod(1)
	return []tensor.Value{total.Log().Add(most).Sum(), weights.Mul(z).Mul(odd.ExpandDims(1)).Sum(0)}
}

func traceMixture(t *testing.T, rows, components int) *tensor.Func {
	t.Helper()
	in := []tensor.Param{{Name: "y", DType: tensor.F64, Shape: []int{rows}}, {Name: "mu", DType: tensor.F64, Shape: []int{components}}}
	f, err := tensor.Trace("mixture", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return mixture(v[0], v[1]) })
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestBlocksOfRowsKeepBits(t *testing.T) {
	defer wasm.LowerLimits()()
	r := rand.New(rand.NewPCG(5, 6))
	for _, rows := range []int{1, 2, 3, 8, 9, 15, 16, 17, 75} {
		for _, components := range []int{1, 2, 3, 5, rows} {
			f := traceMixture(t, rows, components)
			sameBits(t, fmt.Sprintf("%d×%d", rows, components), f, []*tensor.Array{random(r, rows), random(r, components)})
		}
	}
}

// TestTemporariesDontGrow compares the memory of a program with that of its data.
func TestTemporariesDontGrow(t *testing.T) {
	const rows = 10_000
	got, err := wasm.Memory(traceMixture(t, rows, 3))
	if err != nil {
		t.Fatal(err)
	}
	if data := 8 * rows; got > data+8192 {
		t.Errorf("%d bytes for %d of data", got, data)
	}
}

// TestIndicesStayOutOfPipelines: the loop that clamps them has no 256-bit code, and would deprive the other stages of theirs.
func TestIndicesStayOutOfPipelines(t *testing.T) {
	if !native.Assembles() {
		t.Skip("skipped: no machine code on this CPU")
	}
	const rows = 1000
	in := []tensor.Param{{DType: tensor.F64, Shape: []int{10}}, {DType: tensor.I32, Shape: []int{rows}}, {DType: tensor.F64, Shape: []int{rows, 8}}}
	f, err := tensor.Trace("grouped", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[0].Take(v[1], 0).Square().MatMul(v[2])}
	})
	if err != nil {
		t.Fatal(err)
	}
	if stages, err := wasm.Pipelines(f); err != nil || len(stages) != 1 || stages[0] != 2 {
		t.Errorf("the pipelines have %v stages, want the gather and the product: %v", stages, err)
	}
}

// TestLoneProductsKeepBits has matrix-vector products that are long enough for machine code, and share their rows with nothing.
func TestLoneProductsKeepBits(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for _, shape := range [][]int{{2, 3001}, {3001, 2}, {33, 203}, {240, 133}} {
		for axis, n := range shape {
			in := []tensor.Param{{DType: tensor.F64, Shape: shape}, {DType: tensor.F64, Shape: []int{n}}}
			f, err := tensor.Trace("product", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
				return []tensor.Value{v[1-axis].MatMul(v[axis])}
			})
			if err != nil {
				t.Fatal(err)
			}
			sameBits(t, fmt.Sprint(shape, axis), f, []*tensor.Array{random(r, shape...), random(r, n)})
		}
	}
}
