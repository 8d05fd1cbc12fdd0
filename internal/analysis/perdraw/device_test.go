package perdraw

import (
	"errors"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// workOf returns 4,000 evaluations of a function of a draw and a matrix of data.
func workOf(t *testing.T, parameters, rows, columns int, f func(draw, data tensor.Value) tensor.Value) Work {
	t.Helper()
	in := []tensor.Param{
		{Name: "draw", DType: tensor.F64, Shape: []int{parameters}},
		{Name: "data", DType: tensor.F64, Shape: []int{rows, columns}},
	}
	program, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{f(v[0], v[1])} })
	if err != nil {
		t.Fatal(err)
	}
	return Work{Program: program, Varying: 1, Chains: 4, Draws: 1000, Passes: 1}
}

func logistic(draw, data tensor.Value) tensor.Value {
	return tensor.DotGeneral(data, draw, nil, []int{1}, nil, []int{0}).Softplus()
}

// TestChoice checks that a device is opened only for work that repays its compilation and transfers, and that a call's
// memory is bounded.
func TestChoice(t *testing.T) {
	kernel := func(draw, data tensor.Value) tensor.Value { return data.Mul(draw.At(0)).Exp().Sum() }
	for _, c := range []struct {
		name   string
		engine string
		work   Work
		width  int
		opens  bool
	}{
		{"few rows", "xla:cuda", workOf(t, 200, 1000, 200, logistic), 1000, false},
		{"many wide rows", "xla:cuda", workOf(t, 200, 1_000_000, 200, logistic), 8, true},
		{"many rows that cost less than their transfer", "xla:cuda", workOf(t, 2, 10_000_000, 2, logistic), 1, false},
		{"a large intermediate array", "xla:cuda", workOf(t, 1, 4000, 4000, kernel), 4, true},
		{"a run without a device", engines.Wasm, workOf(t, 200, 1_000_000, 200, logistic), 8, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			opened := false
			openEngine = func(string, float64) (engine.Engine, error) {
				opened = true
				return nil, errors.New("no plugin")
			}
			defer func() { openEngine = engines.Open }()
			if _, batches := OnDevice(c.engine, c.work); batches != nil || opened != c.opens {
				t.Errorf("%d batches; the engine was opened: %v, want %v", len(batches), opened, c.opens)
			}
			if width := c.work.width(); width != c.width {
				t.Errorf("%d draws in a call, want %d", width, c.width)
			}
		})
	}
}

// TestLanes checks that each lane of a vectorised program has the results of its own draw, also in a call that is not full.
func TestLanes(t *testing.T) {
	const width = 3
	w := workOf(t, 2, 3, 2, func(draw, data tensor.Value) tensor.Value { return data.Mul(draw) })
	b, err := w.compile(engines.Host(), width)
	if err != nil {
		t.Fatal(err)
	}
	defer b.Evaluator.Close()
	if err := b.Evaluator.PutFloats(1, []float64{1, 2, 3, 4, 5, 6}); err != nil {
		t.Fatal(err)
	}
	for _, n := range []int{width, 2} {
		for lane := range n {
			b.Lane(lane).PutFloats(0, []float64{float64(n), float64(lane)})
		}
		if err := b.Run(n); err != nil {
			t.Fatal(err)
		}
		for lane := range width {
			x, y := float64(n), float64(lane%n) // an unused lane repeats the first
			got := engine.ArrayOf(tensor.F64, []int{3, 2}, b.Lane(lane).Raw(0)).Float64s()
			if want := []float64{x, 2 * y, 3 * x, 4 * y, 5 * x, 6 * y}; !slices.Equal(got, want) {
				t.Errorf("lane %d of %d: %v, want %v", lane, n, got, want)
			}
		}
	}
}
