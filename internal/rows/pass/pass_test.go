package pass_test

import (
	"context"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// regression returns the program of y ~ Normal(x·b, 1), up to a constant, for shards of the given height.
func regression(t *testing.T, height int) *pass.Program {
	t.Helper()
	f, err := tensor.Trace("rows", tensor.F64, []tensor.Param{
		{Name: "values", DType: tensor.F64, Shape: []int{2}}, {Name: "rows", DType: tensor.I32},
		{Name: "x", DType: tensor.F64, Shape: []int{height, 2}}, {Name: "y", DType: tensor.F64, Shape: []int{height}},
	}, func(v []tensor.Value) []tensor.Value {
		lp := v[3].Sub(v[2].Dot(v[0])).Square().Mul(-0.5)
		return []tensor.Value{tensor.Select(tensor.Iota(tensor.I32, 0, height).Lt(v[1]), lp, 0.0).Sum()}
	})
	if err != nil {
		t.Fatal(err)
	}
	return &pass.Program{Density: f, Columns: []string{"x", "y"}}
}

// data returns a table and its exact value and gradient at b.
func data(rows int, b []float64) ([]dataset.Column, pass.Sum) {
	x, y := make([]float64, 2*rows), make([]float64, rows)
	want := pass.Sum{Gradient: make([]float64, 2)}
	for i := range rows {
		x[2*i], x[2*i+1], y[i] = 1, math.Sin(float64(i)), math.Cos(3*float64(i))
		r := y[i] - b[0] - b[1]*x[2*i+1]
		want.Value -= r * r / 2
		for j := range 2 {
			want.Gradient[j] += r * x[2*i+j]
		}
	}
	return []dataset.Column{dataset.ColumnOf("y", tensor.ArrayOf(tensor.F64, []int{rows}, y)), dataset.ColumnOf("x", tensor.ArrayOf(tensor.F64, []int{rows, 2}, x))}, want
}

func table(t *testing.T, columns []dataset.Column) shards.Table {
	t.Helper()
	out, err := shards.Of(columns)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func near(x, y []float64) bool {
	return slices.EqualFunc(x, y, func(a, b float64) bool { return math.Abs(a-b) <= 1e-9*(1+math.Abs(b)) })
}

// TestLocal checks the sums for various numbers of shards, including a short last shard.
func TestLocal(t *testing.T) {
	b := []float64{0.3, -0.7}
	for _, eng := range []engine.Engine{wasm.Engine{}, reference.New()} {
		for _, rows := range []int{1, 2, 100, shards.Size, shards.Size + 1, 2*shards.Size + 3} {
			columns, want := data(rows, b)
			p, err := pass.Local(eng, regression(t, min(rows, shards.Size)), table(t, columns), 0)
			if err != nil {
				t.Fatal(err)
			}
			for order := pass.Value; order <= pass.Gradient; order++ {
				all, err := p.Sums(context.Background(), order, [][]float64{{1, 2}, b})
				if err != nil {
					t.Fatal(err)
				}
				got := all[1]
				if !near([]float64{got.Value}, []float64{want.Value}) || order >= pass.Gradient && !near(got.Gradient, want.Gradient) {
					t.Errorf("%s, %d rows, order %d: %+v, want %+v", eng.Name(), rows, order, got, want)
				}
			}
			force := must(p.Sums(t.Context(), pass.Force, [][]float64{{1, 2}, b}))[1]
			for j, g := range want.Gradient {
				if math.Abs(force.Gradient[j]-g) > 1e-4*(1+math.Abs(g)) || force.Value != 0 {
					t.Errorf("%s, %d rows: the force is %+v, want %v", eng.Name(), rows, force, want.Gradient)
				}
			}
			if err := p.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// TestSameBits checks that a sum depends neither on the thread count nor on the other positions.
func TestSameBits(t *testing.T) {
	b := []float64{0.3, -0.7}
	columns, _ := data(4*shards.Size+5, b)
	var first float64
	for threads := range 5 {
		p, err := pass.Local(wasm.Engine{}, regression(t, shards.Size), table(t, columns), threads)
		if err != nil {
			t.Fatal(err)
		}
		for n := range 3 {
			at := append(slices.Repeat([][]float64{{1, 1}}, n), b)
			sums, err := p.Sums(context.Background(), pass.Value, at)
			if err != nil {
				t.Fatal(err)
			}
			if first == 0 {
				first = sums[n].Value
			}
			if sums[n].Value != first {
				t.Errorf("%d threads, position %d: %v, before %v", threads, n, sums[n].Value, first)
			}
		}
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	}
}

// TestMismatchedInputs checks that inputs that do not match the program are rejected.
func TestMismatchedInputs(t *testing.T) {
	columns, _ := data(10, []float64{0, 0})
	program := regression(t, 10)
	if _, err := pass.Local(wasm.Engine{}, program, table(t, columns[:1]), 1); err == nil {
		t.Error("a missing column: got no error")
	}
	longer, _ := data(11, []float64{0, 0})
	if _, err := pass.Local(wasm.Engine{}, program, table(t, longer), 1); err == nil {
		t.Error("shards of more rows than the program takes: got no error")
	}
	p, err := pass.Local(wasm.Engine{}, program, table(t, columns), 1)
	if err != nil {
		t.Fatal(err)
	}
	defer p.Close()
	if _, err := p.Sums(context.Background(), pass.Value, [][]float64{{1}}); err == nil {
		t.Error("a position of one number for two: got no error")
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := p.Sums(ctx, pass.Value, [][]float64{{1, 2}}); err == nil {
		t.Error("a pass that was cancelled has sums")
	}
}
