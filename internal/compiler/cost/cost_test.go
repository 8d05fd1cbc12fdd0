package cost_test

import (
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestOfTurn: a product counts each multiplication, a factor each column, and a loop one turn.
func TestOfTurn(t *testing.T) {
	matrix := tensor.Param{Name: "a", DType: tensor.F64, Shape: []int{4, 4}}
	for _, c := range []struct {
		name string
		f    func(a tensor.Value) tensor.Value
		want float64
	}{
		{"elements", func(a tensor.Value) tensor.Value { return a.Exp() }, 16},
		{"sum", func(a tensor.Value) tensor.Value { return a.Sum() }, 16},
		{"product", func(a tensor.Value) tensor.Value { return a.MatMul(a) }, 64},
		{"factor", func(a tensor.Value) tensor.Value { return a.Cholesky() }, 64},
		{"loop", func(a tensor.Value) tensor.Value {
			return tensor.WhileN([]tensor.Value{a},
				func(c []tensor.Value) tensor.Value { return c[0].Lt(9).All() },
				func(c []tensor.Value) []tensor.Value { return []tensor.Value{c[0].MatMul(c[0])} })[0]
		}, 4*16 + 64},
	} {
		f, err := tensor.Trace(c.name, tensor.F64, []tensor.Param{matrix}, func(v []tensor.Value) []tensor.Value { return []tensor.Value{c.f(v[0])} })
		if err != nil {
			t.Fatal(err)
		}
		if got := cost.OfTurn(f.Body); got != c.want {
			t.Errorf("%s: %g operations, want %g:\n%s", c.name, got, c.want, f)
		}
	}
}
