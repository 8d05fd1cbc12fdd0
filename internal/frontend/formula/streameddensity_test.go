package formula

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/totals"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// wantSameDensity compares the log density and its gradient from a pass over a streamed model's shards with those that the
// interpreter gives for the model in memory.
func wantSameDensity(t *testing.T, streamed *model.Model, parts model.Parts, inMemory *model.Model) {
	t.Helper()
	table := must(shards.OfParts(streamed.Columns, streamed.PartEncoding().Rows(parts), streamed.PartColumns))
	data := totals.Data{Columns: streamed.Columns, Table: table, Known: totals.Known{}}
	b, err := data.Specialise(t.Context(), must(model.Compile(streamed, model.Options{Chains: true})))
	if err != nil {
		t.Fatal(err)
	}
	cut, err := b.Whole(streamed.Columns).Cut("")
	if err != nil {
		t.Fatal(err)
	}
	r := must(b.Whole(streamed.Columns).Outside(cut, cut.Rows))
	holder := must(pass.Local(wasm.Engine{}, &pass.Program{Density: r.Surrogate.Sum, Columns: r.Surrogate.Columns}, table, 1))
	defer holder.Close()

	position := make([]float64, r.Manifest.Dimension)
	for i := range position {
		position[i] = math.Sin(float64(1+i)) / 1000 // some covariates are near 1000
	}
	at := func(f *tensor.Func, columns []model.Column, more ...*tensor.Array) (results []float64) {
		args := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(position)}, position)}, more...)
		for _, c := range columns {
			if c.Bytes == nil {
				c.Bytes = make([]byte, c.DType.Size()*tensor.NumElements(c.Shape))
			}
			args = append(args, c.Array())
		}
		for _, out := range must(eval.Run(f, args)) {
			results = append(results, out.Float64s()...)
		}
		return results
	}
	sum := must(holder.Sums(t.Context(), pass.Gradient, [][]float64{at(r.Surrogate.Values, r.Columns)}))[0]
	got := at(r.Surrogate.Whole, r.Columns,
		tensor.ArrayOf(tensor.F64, nil, []float64{sum.Value}), tensor.ArrayOf(tensor.F64, []int{len(sum.Gradient)}, sum.Gradient))
	want := at(must(model.Compile(inMemory, model.Options{Chains: true})).LogDensity, inMemory.Columns)
	isNear := func(a, b float64) bool { return math.Abs(a-b) <= 1e-8*(1+math.Abs(b)) } // only the order of sums differs
	if !slices.EqualFunc(got, want, isNear) {
		t.Errorf("the log density and its gradient are %v, want %v", got, want)
	}
}
