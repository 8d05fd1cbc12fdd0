package reduce_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// sameArranged compares f with its arranged form, and reports whether there is one.
func sameArranged(t *testing.T, what string, f *tensor.Func, args []*tensor.Array) bool {
	t.Helper()
	f = simplify.Run(f)
	r, err := reduce.ArrangeSmall(f, func(param int) *tensor.Array { return args[param] })
	if err != nil {
		t.Fatalf("%s: %v\n%s", what, err, f)
	}
	if r == nil {
		return false
	}
	want := run(t, f, args...)
	for k, got := range run(t, simplify.Run(r.Func), slices.Concat(args, r.Data)...) {
		tolerance, scale := 1e-11, 1.0
		if f.Float == tensor.F32 || got.DType == tensor.F32 {
			tolerance = 1e-4
		}
		x, y := got.Float64s(), want[k].Float64s()
		for _, w := range y {
			if w-w == 0 {
				scale = math.Max(scale, math.Abs(w))
			}
		}
		for i, w := range y {
			if x[i] != w && !(math.Abs(x[i]-w) <= tolerance*scale) && (x[i] == x[i] || w == w) {
				t.Fatalf("%s: result %d[%d] is %v, want %v:\n%s", what, k, i, x[i], w, f)
			}
		}
	}
	return true
}

// groupedData returns a position, and columns: few values, many values, two factors, a narrow and a wide matrix.
func groupedData(rng *rand.Rand, rows, levels int) ([]tensor.Param, []*tensor.Array) {
	fill := func(d tensor.DType, value func() float64, shape ...int) *tensor.Array {
		x := make([]float64, tensor.NumElements(shape))
		for i := range x {
			x[i] = value()
		}
		return tensor.ArrayOf(d, shape, x)
	}
	level := func() float64 { return float64(rng.IntN(levels+2) - 1) } // some are out of range
	args := []*tensor.Array{
		fill(tensor.F64, rng.NormFloat64, 11+3*levels),
		fill(tensor.F64, func() float64 { return float64(rng.IntN(3)) }, rows), fill(tensor.F64, rng.NormFloat64, rows),
		fill(tensor.I32, level, rows), fill(tensor.I32, level, rows),
		fill(tensor.F64, rng.NormFloat64, rows, 3), fill(tensor.F64, rng.NormFloat64, rows, 11),
	}
	var params []tensor.Param
	for _, a := range args {
		params = append(params, tensor.Param{DType: a.DType, Shape: a.Shape})
	}
	return params, args
}

// groupedTerms returns the kinds of terms that multilevel models have, each with one element per row.
func groupedTerms(v []tensor.Value, levels int) []tensor.Value {
	q, user, item, narrow, wide := v[0], v[3], v[4], v[5], v[6]
	rows, effects := user.Dim(0), q.Slice(0, 11, 11+3*levels)
	table, first := effects.Reshape(levels, 3), effects.Slice(0, 0, levels)
	byItem := table.At(item)
	return []tensor.Value{
		v[1], v[2], q.At(0).BroadcastTo(rows), first.At(user), first.Exp().At(item),
		narrow.MatMul(q.Slice(0, 0, 3)), wide.MatMul(q.Slice(0, 0, 11)),
		table.At(user).Mul(narrow).Sum(1),               // random slopes
		byItem.Slice(1, 1, 2).Reshape(rows),             // one of them
		byItem.Add(q.Slice(0, 3, 6)).Exp().Sum(1).Log(), // categories
		tensor.Stack(1, first.At(user), first.At(item)).MaxOver(1),
		tensor.Concat(1, byItem, narrow).Square().Sum(1),
	}
}

// TestArrangeRandomModels compares random multilevel log densities and their gradients before and after Arrange.
func TestArrangeRandomModels(t *testing.T) {
	const trials = 200
	rng, arranged := rand.New(rand.NewPCG(53, 1)), 0
	for trial := range trials {
		levels := 2 + rng.IntN(25)
		params, args := groupedData(rng, 30+rng.IntN(70), levels)
		f, err := tensor.Trace("model", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
			terms := groupedTerms(v, levels)
			x := expression(rng, &terms, 1+trial%4).Add(terms[2+trial%10])
			return []tensor.Value{x.Softplus().Sum().Sub(v[0].Square().Sum())}
		})
		if err != nil {
			t.Fatal(err)
		}
		if sameArranged(t, fmt.Sprint("trial ", trial), withGradient(t, f), args) {
			arranged++
		}
	}
	if arranged < trials*9/10 {
		t.Errorf("%d of %d models were arranged", arranged, trials)
	}
}

// TestArrangeDropsRows checks that a scatter-add still drops the rows whose indices are out of range.
func TestArrangeDropsRows(t *testing.T) {
	params, args := groupedData(rand.New(rand.NewPCG(53, 2)), 90, 5)
	f, err := tensor.Trace("scatter", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		table := v[0].Slice(0, 0, 5)
		x := table.At(v[3]).Mul(v[2])
		return []tensor.Value{table.ScatterAdd(0, v[3], x), x.MaxOver(0), x.Gt(0.0).All()}
	})
	if err != nil {
		t.Fatal(err)
	}
	if !sameArranged(t, "scatter", f, args) {
		t.Error("the rows were not arranged")
	}
}

// TestArrangeLeavesAlone checks the programs that must keep their bits, or would compute their rows twice.
func TestArrangeLeavesAlone(t *testing.T) {
	eta := func(v []tensor.Value) tensor.Value { return v[0].Slice(0, 0, 5).At(v[3]).Mul(v[2]) }
	for _, c := range []struct {
		name     string
		rows     int
		result   func(v []tensor.Value) tensor.Value
		arranged bool
	}{
		{"enough rows", reduce.MinArrangedRows, func(v []tensor.Value) tensor.Value { return eta(v).Sum() }, true},
		{"few rows", reduce.MinArrangedRows - 1, func(v []tensor.Value) tensor.Value { return eta(v).Sum() }, false},
		{"no factor", reduce.MinArrangedRows, func(v []tensor.Value) tensor.Value { return v[2].Mul(v[0].At(0)).Exp().Sum() }, false},
		{"order matters", reduce.MinArrangedRows, func(v []tensor.Value) tensor.Value {
			x := eta(v)
			return x.Sum().Add(x.Cumsum(0).Square().Sum())
		}, false},
	} {
		params, args := groupedData(rand.New(rand.NewPCG(53, 3)), c.rows, 5)
		f, err := tensor.Trace("sum", tensor.F64, params, func(v []tensor.Value) []tensor.Value { return []tensor.Value{c.result(v)} })
		if err != nil {
			t.Fatal(err)
		}
		r, err := reduce.Arrange(f, func(param int) *tensor.Array { return args[param] })
		if err != nil || (r != nil) != c.arranged {
			t.Errorf("%s: arranged is %t, want %t; error %v", c.name, r != nil, c.arranged, err)
		}
	}
}
