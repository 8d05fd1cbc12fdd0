package simplify_test

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// TestRepeatedCalls has four calls of one name, of which only two have the same body and argument.
func TestRepeatedCalls(t *testing.T) {
	grow := func(x tensor.Value, factor float64) tensor.Value {
		return tensor.CallN("grow", &tensor.Custom{}, []tensor.Value{x}, func(in []tensor.Value) []tensor.Value {
			small := func(x tensor.Value) tensor.Value { return x.Lt(10.0) }
			return []tensor.Value{tensor.While(in[0], small, func(x tensor.Value) tensor.Value { return x.Mul(factor) })}
		})[0]
	}
	f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		x := in[0]
		return []tensor.Value{tensor.Stack(0, grow(x, 2), grow(x, 2), grow(x, 3), grow(x.Add(1.0), 3))}
	})
	if err != nil {
		t.Fatal(err)
	}
	f = simplify.Run(f)
	out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{1})})
	if err != nil {
		t.Fatal(err)
	}
	loops := slices.DeleteFunc(slices.Clone(f.Body.Nodes), func(n *tensor.Node) bool { return n.Op != tensor.OpWhile })
	if got, want := out[0].Float64s(), []float64{16, 16, 27, 18}; !slices.Equal(got, want) || len(loops) != 3 {
		t.Errorf("%v from %d loops, want %v from 3", got, len(loops), want)
	}
}
