package block

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

func TestOuterOnDistinctRows(t *testing.T) {
	const rows, kinds = reduce.MinArrangedRows, 7
	x := make([]float64, rows)
	for i := range x {
		x[i] = float64(i % kinds)
	}
	columns := []dataset.Column{dataset.ColumnOf("x", vec.Vector(x))}
	in := []tensor.Param{{Name: "effects", DType: tensor.F64, Shape: []int{2}}, {Name: "position", DType: tensor.F64, Shape: []int{1}}}
	outer, err := tensor.Trace("outer", tensor.F64, slices.Concat(in, marginal.DataParams(columns)), func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{v[2].Mul(v[0].At(0)).Add(v[0].At(1).Mul(v[1].At(0))).Softplus().Sum()}
	})
	if err == nil {
		outer, err = bundle.WithGradient(outer, false)
	}
	if err != nil {
		t.Fatal(err)
	}
	merged, more, err := onDistinctRows(outer, &bundle.Reduced{Columns: columns, Sums: []reduce.Sum{{Rows: rows, Kinds: kinds}}})
	if err != nil {
		t.Fatal(err)
	}
	if slices.ContainsFunc(merged.Body.Nodes, func(n *tensor.Node) bool { return slices.Contains(n.Shape, rows) }) {
		t.Error("it still computes with all rows")
	}
	at := func(f *tensor.Func, columns []dataset.Column) []float64 {
		args := []*tensor.Array{vec.Vector([]float64{0.3, -0.5}), vec.Vector([]float64{2})}
		for _, c := range columns {
			args = append(args, c.Shared())
		}
		out, err := eval.Run(f, args)
		if err != nil {
			t.Fatal(err)
		}
		return slices.Concat(out[0].Float64s(), out[1].Float64s())
	}
	isNear := func(a, b float64) bool { return math.Abs(a-b) <= rows*0x1p-52*math.Abs(b) } // the rounding of a plain sum
	if got, want := at(merged, more), at(outer, columns); !slices.EqualFunc(got, want, isNear) {
		t.Errorf("the density and its gradient are %v, want %v", got, want)
	}
}
