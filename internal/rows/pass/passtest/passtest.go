// Package passtest checks the passes of a program against its plain evaluation, for the tests of front ends and engines.
package passtest

import (
	"errors"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// tolerances bound errors relative to the largest element of a sum. They allow for about 10⁵ roundings in 64 bits, and for
// 10³ in 32, since errors of both signs cancel.
var tolerances = map[pass.Order]float64{pass.Value: 1e-10, pass.Gradient: 1e-10, pass.Force: 1e-4}

// Check compares the sums of each order at some positions with the interpreter's at the last. On the embedded engine that
// position must get the same bits alone. Check reports whether the program has a force.
func Check(t testing.TB, eng engine.Engine, p *pass.Program, table shards.Table, positions [][]float64) (hasForce bool) {
	t.Helper()
	last := len(positions) - 1
	exact, err := interpret(t, p, table, positions[last])
	if err != nil {
		t.Fatal(err)
	}
	if p.AnyRows != nil && shards.Count(table) == 1 {
		checkAnyRows(t, p, table, positions[last], exact)
	}
	h, err := pass.Local(eng, p, table, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer h.Close()
	for _, order := range []pass.Order{pass.Value, pass.Gradient, pass.Force} {
		together, err := h.Sums(t.Context(), order, positions)
		if order == pass.Force && errors.Is(err, pass.ErrNoForce) {
			return false
		}
		if err != nil {
			t.Fatal(err)
		}
		got, want := together[last], exact
		switch order {
		case pass.Value:
			want.Gradient = nil
		case pass.Force:
			want.Value = 0
		}
		off := max(distance([]float64{got.Value}, []float64{want.Value}), distance(got.Gradient, want.Gradient))
		if !(off <= tolerances[order]) {
			t.Errorf("order %d: the sum is off by %g of its size", order, off)
		}
		if !engines.Of(eng).Host {
			continue
		}
		alone, err := h.Sums(t.Context(), order, positions[last:])
		if err != nil || !reflect.DeepEqual(alone[0], got) {
			t.Errorf("order %d: a position gets other bits alone than among %d; error %v", order, len(positions), err)
		}
	}
	return true
}

// checkAnyRows compares the program of a device with the exact sum of a table of one shard.
func checkAnyRows(t testing.TB, p *pass.Program, table shards.Table, at []float64, exact pass.Sum) {
	t.Helper()
	f, err := reduce.AtHeight(p.AnyRows, len(p.Columns), shards.Rows(table))
	if err != nil {
		t.Fatal(err)
	}
	whole := *p
	in := slices.Insert(slices.Clone(f.In), 1, p.Density.In[1]) // the number of rows, which f doesn't need
	whole.Density, err = tensor.Trace(f.Name, f.Float, in, func(args []tensor.Value) []tensor.Value {
		return f.ApplyWith(nil, slices.Concat(args[:1], args[2:])...)
	})
	if err != nil {
		t.Fatal(err)
	}
	got, err := interpret(t, &whole, table, at)
	off := max(distance([]float64{got.Value}, []float64{exact.Value}), distance(got.Gradient, exact.Gradient))
	if err != nil || !(off <= tolerances[pass.Gradient]) {
		t.Errorf("the program for any number of rows is off by %g of its size; error %v", off, err)
	}
}

// distance returns the largest difference, relative to 1 more than the largest wanted element.
func distance(got, want []float64) float64 {
	if len(got) != len(want) {
		return math.Inf(1)
	}
	off, size := 0.0, 0.0
	for i, x := range want {
		off, size = max(off, math.Abs(got[i]-x)), max(size, math.Abs(x))
	}
	return off / (1 + size)
}

// interpret returns the value and the gradient, summed over the shards by package eval.
func interpret(t testing.TB, p *pass.Program, table shards.Table, at []float64) (pass.Sum, error) {
	sum := pass.Sum{Gradient: make([]float64, len(at))}
	f, err := grad.ValueAndGrad(p.Density, 0)
	if err != nil {
		return sum, err
	}
	for i := range shards.Count(table) {
		x, err := table.Read(t.Context(), i)
		if err != nil {
			return sum, err
		}
		args := []*tensor.Array{tensor.ArrayOf(f.Float, []int{len(at)}, at), tensor.ArrayOf(tensor.I32, nil, []float64{float64(x.Rows)})}
		for _, c := range p.Shared {
			args = append(args, c.Array())
		}
		for _, name := range p.Columns {
			c := x.Columns[slices.IndexFunc(x.Columns, func(c dataset.Column) bool { return c.Name == name })]
			param := f.In[len(args)]
			padded := slices.Repeat(c.Bytes, (p.Height()+x.Rows-1)/x.Rows)[:engine.SizeOf(param)]
			args = append(args, engine.ArrayOf(param.DType, param.Shape, padded))
		}
		x.Release()
		out, err := eval.Run(f, args)
		if err != nil {
			return sum, err
		}
		sum.Value += out[0].Float64s()[0]
		for j, g := range out[1].Float64s() {
			sum.Gradient[j] += g
		}
	}
	return sum, nil
}
