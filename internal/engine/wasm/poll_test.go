package wasm_test

import (
	"errors"
	"runtime"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/cost"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type counting struct{ I, X tensor.Value }

// countTo repeats step n times.
func countTo(n int, x tensor.Value, step func(tensor.Value) tensor.Value) tensor.Value {
	return tensor.While(counting{tensor.In(x, int32(0)), x}, func(c counting) tensor.Value { return c.I.Lt(n) },
		func(c counting) counting { return counting{c.I.Add(1), step(c.X)} }).X
}

// TestPoll checks that programs that would take hours or never end let the garbage collector run, say which open loops
// they are in, and can be aborted, as machine code and as WebAssembly.
func TestPoll(t *testing.T) {
	creep := func(x tensor.Value) tensor.Value { return x.Add(x.Square().Add(1).Pow(-1)) }
	for name, c := range map[string]struct {
		program func(x tensor.Value) tensor.Value
		lines   []int // of the open loops; 0 for one without a place
	}{
		"endless": {func(x tensor.Value) tensor.Value {
			return tensor.While(x, func(x tensor.Value) tensor.Value { return x.Gt(-1) }, creep)
		}, []int{0}},
		"with a place": {func(x tensor.Value) tensor.Value {
			return tensor.While(counting{tensor.In(x, int32(0)), x},
				func(c counting) tensor.Value { return c.X.Gt(-1).And(c.I.Lt(cost.SourceLimit(0, 9))) },
				func(c counting) counting { return counting{c.I.Add(1), countTo(500, c.X, creep)} }).X
		}, []int{9}},
		"counted": {func(x tensor.Value) tensor.Value {
			return countTo(1<<30, x, func(x tensor.Value) tensor.Value { return countTo(1000, x, creep) })
		}, nil},
	} {
		f, err := tensor.Trace(name, tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64}}, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{c.program(v[0])}
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) {
			abort(t, f, c.lines)
			defer wasm.WithoutMachineCode()()
			abort(t, f, c.lines)
		})
	}
}

// abort ends a program at its third poll.
func abort(t *testing.T, f *tensor.Func, lines []int) {
	x, err := wasm.Engine{}.Compile(f, engine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	s, err := x.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	enough, polls, iterations := errors.New("enough"), 0, int64(0)
	s.(engine.Poller).SetPoll(func(p *engine.Progress) error {
		runtime.GC()
		if len(p.Loops) != len(lines) {
			t.Errorf("open loops %+v, want those at lines %v", p.Loops, lines)
			return enough
		}
		for i, l := range p.Loops {
			if _, line, _ := l.Source(); line != lines[i] || l.Iterations <= iterations || l.Elapsed != p.Elapsed {
				t.Errorf("loop %+v at line %d after %v, want line %d and more than %d iterations", l, line, p.Elapsed, lines[i], iterations)
			}
			iterations = l.Iterations
		}
		if polls++; polls == 3 {
			return enough
		}
		return nil
	})
	if err := s.Run(); !errors.Is(err, enough) {
		t.Errorf("Run returned %v", err)
	}
}
