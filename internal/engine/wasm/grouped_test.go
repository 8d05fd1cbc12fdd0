package wasm_test

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

func traceOf(t testing.TB, args []*tensor.Array, fn func(v []tensor.Value) []tensor.Value) *tensor.Func {
	t.Helper()
	var in []tensor.Param
	for i, a := range args {
		in = append(in, tensor.Param{Name: fmt.Sprint("p", i), DType: a.DType, Shape: a.Shape})
	}
	f, err := tensor.Trace("grouped", tensor.F64, in, fn)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// TestIndicesOutOfRange checks indices that are clamped when they are put, and those that have other uses too.
func TestIndicesOutOfRange(t *testing.T) {
	defer wasm.LowerLimits()()
	r := rand.New(rand.NewPCG(1, 2))
	index := indices(r, 75, 12)
	for i := range index.Bits {
		index.Bits[i] = uint64(uint32(index.Bits[i]) - 3)
	}
	args := []*tensor.Array{index, random(r, 7), random(r, 75), random(r, 4)}
	for name, other := range map[string]func(v []tensor.Value) tensor.Value{
		"clamped":       func(v []tensor.Value) tensor.Value { return v[2] },
		"shorter table": func(v []tensor.Value) tensor.Value { return v[3].At(v[0]) },
		"dropped":       func(v []tensor.Value) tensor.Value { return v[1].ScatterAdd(0, v[0], v[2]) },
		"returned":      func(v []tensor.Value) tensor.Value { return v[0] },
		"short target":  func(v []tensor.Value) tensor.Value { return v[3].ScatterAdd(0, v[0].Clamp(0, 6), v[2]) },
	} {
		sameBits(t, name, traceOf(t, args, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{v[1].ScatterAdd(0, v[0].Clamp(0, 6), v[1].At(v[0]).Mul(v[2])), other(v)}
		}), args)
	}
}

// TestQuadsKeepBits checks indices of which some or all come in aligned fours, in either of two factors.
func TestQuadsKeepBits(t *testing.T) {
	defer wasm.LowerLimits()()
	r := rand.New(rand.NewPCG(2, 3))
	const rows = 150
	for _, quads := range []int{28, 32, 60, 64, 100, 148} {
		for factor := range 2 {
			args := []*tensor.Array{indices(r, rows, 9), indices(r, rows, 9), random(r, 7, 2), random(r, rows)}
			for i := range quads {
				args[factor].Bits[i] = args[factor].Bits[i&^3]
			}
			sameBits(t, fmt.Sprintf("%d rows of factor %d", quads, factor), traceOf(t, args, func(v []tensor.Value) []tensor.Value {
				table := v[2].Take(0, 1)
				x := table.At(v[0]).Mul(v[3]).Add(v[2].Take(1, 1).At(v[1])).Softplus()
				return []tensor.Value{x.Sum(), tensor.ZerosLike(table).ScatterAdd(0, v[0].Clamp(0, 6), x), table.ScatterAdd(0, v[1].Clamp(0, 6), x)}
			}), args)
		}
	}
}

// TestPartsKeepBits runs independent regressions in a loop on several threads. An integer sum has no machine code, so
// that the parts of machine code then run in turn, and pause.
func TestPartsKeepBits(t *testing.T) {
	defer wasm.LowerLimits()()
	withAndWithoutMachineCode(t, partsKeepBits)
}

// withAndWithoutMachineCode runs a test as on this machine, and as on arm64.
func withAndWithoutMachineCode(t *testing.T, test func(*testing.T)) {
	t.Run("default", test)
	defer wasm.WithoutMachineCode()()
	t.Run("webassembly", test)
}

func partsKeepBits(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 5))
	args := []*tensor.Array{random(r, 5), random(r, 7)}
	for _, rows := range []int{40, 64, 75} {
		args = append(args, random(r, rows, 5), random(r, rows), indices(r, rows, 7))
	}
	for _, counts := range []bool{false, true} {
		f := traceOf(t, args, func(v []tensor.Value) []tensor.Value {
			start := []tensor.Value{tensor.In(v[0], 0), v[0].At(0), v[0], v[1]}
			return tensor.WhileN(start, func(s []tensor.Value) tensor.Value { return s[0].Lt(3) }, func(s []tensor.Value) []tensor.Value {
				next := []tensor.Value{s[0].Add(1), s[1], s[2], s[3]}
				for data := range slices.Chunk(v[2:], 3) {
					for i, x := range regression(data[0], data[1], data[2], s[2], s[3]) {
						next[1+i] = next[1+i].Add(x.Mul(1e-2))
					}
					if counts {
						next[1] = next[1].Add(data[2].Mul(s[0]).Sum().Convert(tensor.F64))
					}
				}
				return next
			})
		})
		if parts, err := wasm.Parts(f); err != nil || !slices.Contains(parts, 3) {
			t.Errorf("parts %v, want 3; error %v", parts, err)
		}
		want, err := eval.Run(f, args)
		if err != nil {
			t.Fatal(err)
		}
		for _, threads := range []int{1, 2, 5} {
			sameBitsOn(t, wasm.Engine{Threads: threads}, fmt.Sprintf("%d threads", threads), f, args, want)
		}
	}
}

// TestDifferentialOnThreads is TestDifferential where any independent loops run concurrently.
func TestDifferentialOnThreads(t *testing.T) {
	defer wasm.LowerLimits()()
	withAndWithoutMachineCode(t, func(t *testing.T) { enginetest.Differential(t, wasm.Engine{Threads: 3}, 5, 15) })
}

var likelihoods = map[string]func(y, eta tensor.Value) tensor.Value{
	"gaussian":  func(y, eta tensor.Value) tensor.Value { return y.Sub(eta).Square().Mul(-0.5) },
	"bernoulli": func(y, eta tensor.Value) tensor.Value { return y.Mul(eta).Sub(eta.Softplus()) },
	"poisson":   func(y, eta tensor.Value) tensor.Value { return y.Mul(eta).Sub(eta.Exp()) },
}

// crossed returns the log likelihood and gradient of y ~ x + (1|user) + (1|item), and their arguments.
func crossed(t testing.TB, family string, rows, levels int, arranged bool) (*tensor.Func, []*tensor.Array) {
	t.Helper()
	r := rand.New(rand.NewPCG(6, 7))
	args := []*tensor.Array{random(r, 2+2*levels), random(r, rows), random(r, rows), indices(r, rows, levels), indices(r, rows, levels)}
	f, err := grad.ValueAndGrad(traceOf(t, args, func(v []tensor.Value) []tensor.Value {
		q := v[0]
		user, item := q.Slice(0, 2, 2+levels).At(v[3]), q.Slice(0, 2+levels, 2+2*levels).At(v[4])
		return []tensor.Value{likelihoods[family](v[1], v[2].Mul(q.At(1)).Add(q.At(0)).Add(user).Add(item)).Sum()}
	}), 0)
	if err != nil {
		t.Fatal(err)
	}
	if f = simplify.Run(f); !arranged {
		return f, args
	}
	a, err := reduce.Arrange(f, func(param int) *tensor.Array { return args[param] })
	if a == nil {
		t.Fatalf("the rows were not arranged; error %v", err)
	}
	return simplify.Run(a.Func), append(args, a.Data...)
}

// TestArrangedRows checks that the parts of arranged rows run concurrently, and that a session holds their data once
// and no temporary of their size.
func TestArrangedRows(t *testing.T) {
	const rows = 120_000
	f, args := crossed(t, "bernoulli", rows, 500, true)
	var want []byte
	withAndWithoutMachineCode(t, func(t *testing.T) {
		if parts, err := wasm.Parts(f); err != nil || !slices.Equal(parts, []int{4}) {
			t.Errorf("parts %v, want 4; error %v", parts, err)
		}
		if got, err := wasm.Memory(f); err != nil || got > 25*rows {
			t.Errorf("%d bytes for %d of data; error %v", got, 24*rows, err)
		}
		for _, threads := range []int{1, 4} {
			s := sessionWith(t, wasm.Engine{Threads: threads}, f, args)
			if got := wasm.Concurrent(s); got != (threads > 1) {
				t.Errorf("%d threads: the program is concurrent: %v", threads, got)
			}
			gradient := make([]byte, 8*len(args[0].Bits))
			if err := errors.Join(s.Run(), s.Get(1, gradient)); err != nil {
				t.Fatal(err)
			}
			if want == nil {
				want = gradient
			} else if !bytes.Equal(gradient, want) {
				t.Errorf("%d threads: the gradient differs from that of one thread", threads)
			}
		}
	})
}

// BenchmarkGroupedRows measures the gradient over a million rows with two crossed factors, and over ten million.
func BenchmarkGroupedRows(b *testing.B) {
	for _, family := range []string{"gaussian", "bernoulli", "poisson"} {
		for _, c := range []struct {
			name          string
			rows, threads int
			webassembly   bool
		}{
			{"plain", 1e6, 0, false}, {"arranged", 1e6, 1, false}, {"threads", 1e6, 8, false}, {"tenfold", 1e7, 1, false},
			{"webassembly", 1e6, 1, true}, {"webassembly-threads", 1e6, 8, true},
		} {
			b.Run(family+"/"+c.name, func(b *testing.B) {
				f, args := crossed(b, family, c.rows, 10_000, c.threads > 0)
				if c.webassembly {
					defer wasm.WithoutMachineCode()()
				}
				s := sessionWith(b, wasm.Engine{Threads: c.threads}, f, args)
				for b.Loop() {
					if err := s.Run(); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}

// sessionWith is sessionOf with the arguments put.
func sessionWith(t testing.TB, e wasm.Engine, f *tensor.Func, args []*tensor.Array) engine.Session {
	t.Helper()
	s := sessionOf(t, e, f)
	for i, a := range args {
		if err := s.Put(i, engine.Bytes(a)); err != nil {
			t.Fatal(err)
		}
	}
	return s
}

// sessionOf returns a session of f that is closed when the test ends.
func sessionOf(t testing.TB, e wasm.Engine, f *tensor.Func) engine.Session {
	t.Helper()
	x, err := e.Compile(f, engine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { x.Close() })
	s, err := x.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	return s
}
