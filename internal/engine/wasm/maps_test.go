package wasm_test

import (
	"errors"
	"math"
	"runtime"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// eachRow maps f over the rows of some arrays.
func eachRow(f func(rows []tensor.Value) []tensor.Value, arrays ...tensor.Value) []tensor.Value {
	_, out := tensor.ScanN(nil, arrays, arrays[0].Dim(0), false, func(_, rows []tensor.Value) (_, _ []tensor.Value) {
		return nil, f(rows)
	})
	return out
}

func ofMatrix(t *testing.T, rows int, body func(x tensor.Value) tensor.Value) *tensor.Func {
	params := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{rows, 9}}}
	f, err := tensor.Trace("maps", tensor.F64, params, func(v []tensor.Value) []tensor.Value { return []tensor.Value{body(v[0])} })
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// TestMaps runs two maps in a loop. The first hands arrays to the second, so they are a pair unless they are long.
func TestMaps(t *testing.T) {
	defer wasm.LowerLimits()()
	step := func(x tensor.Value) tensor.Value {
		first := eachRow(func(r []tensor.Value) []tensor.Value {
			y := countTo(3, r[0].Mul(x.Sum()), tensor.Value.Sin)
			return []tensor.Value{y.Sum(), y, y.Gt(0), y.Cos()}
		}, x.Reverse(1))
		return eachRow(func(r []tensor.Value) []tensor.Value {
			return []tensor.Value{tensor.Select(r[2], r[1].SetRow(2, r[0]), r[3].Add(x.Sum(0)))}
		}, first[0].Cumsum(0), first[1], first[2], first[3])[0].Add(first[3])
	}
	check := func(rows, bodies int) {
		f := ofMatrix(t, rows, func(x tensor.Value) tensor.Value { return countTo(3, x, step) })
		args := []*tensor.Array{tensor.NewArray(tensor.F64, f.In[0].Shape)}
		for i := range args[0].Bits {
			args[0].Bits[i] = math.Float64bits(math.Sin(float64(i)))
		}
		want, err := eval.Run(f, args)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := wasm.MapBodies(f); err != nil || got != bodies {
			t.Errorf("%d rows: %d bodies, want %d; error %v", rows, got, bodies, err)
		}
		for _, threads := range []int{1, 2, 5} {
			if got := enginetest.Evaluate(t, wasm.Engine{Threads: threads}, f, args); !slices.Equal(got[0].Bits, want[0].Bits) {
				t.Errorf("%d rows on %d threads: %v, want %v", rows, threads, got[0].Float64s(), want[0].Float64s())
			}
		}
	}
	for rows, bodies := range map[int]int{0: 0, 1: 0, 2: 1, 7: 1, 131: 2} {
		check(rows, bodies)
		restore := wasm.WithoutMachineCode()
		check(rows, bodies)
		restore()
	}
}

// TestPollInMaps checks that endless iterations report their loop, let the garbage collector run, and all end when one poll
// fails.
func TestPollInMaps(t *testing.T) {
	defer wasm.LowerLimits()()
	f := ofMatrix(t, 5, func(x tensor.Value) tensor.Value {
		return eachRow(func(r []tensor.Value) []tensor.Value {
			return []tensor.Value{tensor.While(r[0].Sum(), func(x tensor.Value) tensor.Value { return x.Gt(-2) }, tensor.Value.Cos)}
		}, x)[0]
	})
	check := func() {
		x, err := wasm.Engine{Threads: 3}.Compile(f, engine.Options{})
		if err != nil {
			t.Fatal(err)
		}
		defer x.Close()
		s, err := x.NewSession()
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		enough, polls := errors.New("enough"), 0
		s.(engine.Poller).SetPoll(func(p *engine.Progress) error {
			runtime.GC()
			if polls++; len(p.Loops) == 1 && p.Loops[0].Iterations > 0 && p.Loops[0].Elapsed > 0 {
				return enough
			}
			if polls > 100 {
				return errors.New("no poll has reported the loop")
			}
			return nil
		})
		if err := s.Run(); !errors.Is(err, enough) || !wasm.Concurrent(s) {
			t.Errorf("Run returned %v; concurrent: %t", err, wasm.Concurrent(s))
		}
	}
	check()
	defer wasm.WithoutMachineCode()()
	check()
}
