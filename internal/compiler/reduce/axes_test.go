package reduce

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestOperandAxes follows each axis of a result back to x, of shape [4, 3], and the other operands. nil means that the
// operation mixes the slices along that axis.
func TestOperandAxes(t *testing.T) {
	type value = tensor.Value
	in := []tensor.Param{
		{Name: "x", DType: tensor.F64, Shape: []int{4, 3}},
		{Name: "y", DType: tensor.F64, Shape: []int{3, 2}},
		{Name: "i", DType: tensor.I32, Shape: []int{5}},
	}
	for name, c := range map[string]struct {
		fn   func(x, y, i value) value
		want [][]int
	}{
		"elementwise": {func(x, _, _ value) value { return x.Add(x.Exp()) }, [][]int{{0, 0}, {1, 1}}},
		"sum":         {func(x, _, _ value) value { return x.Sum(0) }, [][]int{{1}}},
		"transpose":   {func(x, _, _ value) value { return x.Transpose(1, 0) }, [][]int{{1}, {0}}},
		"broadcast":   {func(x, _, _ value) value { return x.BroadcastTo(2, 4, 3) }, [][]int{{Shared}, {0}, {1}}},
		"reshape":     {func(x, _, _ value) value { return x.Reshape(2, 2, 3) }, [][]int{nil, nil, {1}}},
		"slice":       {func(x, _, _ value) value { return x.Slice(0, 1, 3) }, [][]int{nil, {1}}},
		"cumsum":      {func(x, _, _ value) value { return x.Cumsum(1) }, [][]int{{0}, nil}},
		"take":        {func(x, _, i value) value { return x.Take(i, 0) }, [][]int{{Shared, 0}, {1, Shared}}},
		"dot":         {func(x, y, _ value) value { return x.MatMul(y) }, [][]int{{0, Shared}, {Shared, 1}}},
	} {
		f, err := tensor.Trace(name, tensor.F64, in, func(v []value) []value { return []value{c.fn(v[0], v[1], v[2])} })
		if err != nil {
			t.Fatal(err)
		}
		for axis, want := range c.want {
			got, ok := OperandAxes(f.Body.Results[0].Node(), axis)
			if ok != (want != nil) || ok && !slices.Equal(got, want) {
				t.Errorf("%s, axis %d: got %v, %t, want %v", name, axis, got, ok, want)
			}
		}
	}
}
