package sparse

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

func TestSchedule(t *testing.T) {
	r := rand.New(rand.NewPCG(7, 8))
	for range 50 {
		size := 1 + r.IntN(80)
		l := random(r, size, r.IntN(size)).analyse()
		var row, col []int32
		for _, k := range r.Perm(len(l.Row))[:r.IntN(len(l.Row)+1)] {
			row, col = append(row, l.Row[k]), append(col, l.Col[k])
		}
		order, levels := Schedule(size, row, col)
		if !slices.Equal(slices.Sorted(slices.Values(order)), identity(len(row))) || levels[len(levels)-1] != len(row) {
			t.Fatalf("order %v and levels %v of %d entries", order, levels, len(row))
		}
		read := make([]bool, size)
		for k := range levels[1:] {
			level := order[levels[k]:levels[k+1]]
			for _, e := range level {
				read[col[e]] = true
			}
			if slices.ContainsFunc(level, func(e int32) bool { return read[row[e]] }) {
				t.Fatalf("level %d writes an element that has been read", k)
			}
		}
	}
	chain := grid(1, 101).analyse()
	if _, levels := Schedule(101, chain.Row, chain.Col); len(levels)-1 != 50 {
		t.Errorf("a chain of 101 has %d levels, want 50", len(levels)-1)
	}
}

// solve is a traced triangular solve, with its arguments and the result of the solve in Go.
type solve struct {
	f    *tensor.Func
	args []*tensor.Array
	want []float64
}

func newSolve(t testing.TB, d *design, upper bool) solve {
	l := d.analyse()
	n, _, _ := l.Factor(randomMatrix(d.graph(), 3).extract(t, l))
	order, levels := Schedule(l.Len(), l.Row, l.Col)
	x := make([]float64, l.Len())
	for i := range x {
		x[i] = math.Cos(float64(i))
	}
	scheduled := func(d tensor.DType, at func(k int32) float64) *tensor.Array {
		v := make([]float64, len(order))
		for i, k := range order {
			v[i] = at(k)
		}
		return tensor.ArrayOf(d, []int{len(v)}, v)
	}
	to, from, reference := l.Row, l.Col, l.SolveLower
	if upper {
		to, from, reference = l.Col, l.Row, l.SolveUpper
	}
	s := solve{want: slices.Clone(x), args: []*tensor.Array{
		tensor.ArrayOf(tensor.F64, []int{len(x)}, x),
		scheduled(tensor.F64, func(k int32) float64 { return n[k] }),
		scheduled(tensor.I32, func(k int32) float64 { return float64(to[k]) }),
		scheduled(tensor.I32, func(k int32) float64 { return float64(from[k]) }),
	}}
	reference(n, s.want)
	var params []tensor.Param
	for k, a := range s.args {
		params = append(params, tensor.Param{Name: fmt.Sprint("p", k), DType: a.DType, Shape: a.Shape})
	}
	var err error
	s.f, err = tensor.Trace("solve", tensor.F64, params, func(v []tensor.Value) []tensor.Value {
		return []tensor.Value{Substitute(v[0], v[1], v[2], v[3], levels, upper)}
	})
	check(t, err)
	return s
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// reparsed returns f as a worker receives it.
func reparsed(t testing.TB, f *tensor.Func) *tensor.Func {
	text, err := stablehlo.Print(f)
	check(t, err)
	f, err = stablehlo.Parse(text)
	check(t, err)
	return f
}

func checkSubstitute(t *testing.T, e engine.Engine) {
	for name, d := range map[string]*design{
		"one": clique(1), "two": clique(2), "nested": nested(2, 3), "chain": grid(1, 41), "grid": grid(8, 8),
	} {
		for _, upper := range []bool{false, true} {
			s := newSolve(t, d, upper)
			got := enginetest.Evaluate(t, e, s.f, s.args)[0].Float64s()
			if !slices.EqualFunc(got, s.want, near) {
				t.Errorf("%s, upper %v: got %v, want %v", name, upper, got, s.want)
			}
			if !slices.Equal(enginetest.Evaluate(t, e, reparsed(t, s.f), s.args)[0].Float64s(), got) {
				t.Errorf("%s, upper %v: the bits differ after printing and parsing", name, upper)
			}
			for _, ownFactor := range []bool{false, true} {
				f, args := s.batched(t, 3, ownFactor)
				for i, v := range enginetest.Evaluate(t, e, f, args)[0].Float64s() {
					if want := got[i/3] * float64(int(1)<<(i%3)); v != want {
						t.Fatalf("%s, upper %v: element %d of the batch is %v, want %v", name, upper, i, v, want)
					}
				}
			}
		}
	}
}

// batched returns the solve for several lanes. Lane k has 2ᵏ times x, and a copy of the factor if ownFactor is set.
func (s solve) batched(t testing.TB, width int, ownFactor bool) (*tensor.Func, []*tensor.Array) {
	f, err := vmap.Of(s.f, width, []bool{true, ownFactor, false, false})
	check(t, err)
	spread := func(a *tensor.Array, ratio float64) *tensor.Array {
		var lanes []float64
		for _, v := range a.Float64s() {
			for range width {
				lanes, v = append(lanes, v), v*ratio
			}
		}
		return tensor.ArrayOf(a.DType, []int{a.Shape[0], width}, lanes)
	}
	args := slices.Clone(s.args)
	if args[0] = spread(args[0], 2); ownFactor {
		args[1] = spread(args[1], 1)
	}
	return f, args
}

func TestSubstitute(t *testing.T) { checkSubstitute(t, wasm.Engine{}) }

func TestSubstituteOnXLA(t *testing.T) {
	if err := xla.Built(); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	if _, err := plugin.Find(require.Platform()); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	e, err := xla.Open(require.Platform(), xla.Config{Programs: t.TempDir()})
	check(t, err)
	checkSubstitute(t, e)
}

func BenchmarkSubstitute(b *testing.B) {
	for name, d := range map[string]*design{"grid": grid(50, 50), "chain": grid(1, 3000), "nested": nested(5, 40)} {
		for _, upper := range []bool{false, true} {
			s := newSolve(b, d, upper)
			run := func(form string, f *tensor.Func, args []*tensor.Array) {
				b.Run(fmt.Sprintf("%s/upper=%v/%s", name, upper, form), func(b *testing.B) { timeSolve(b, f, args) })
			}
			run("traced", s.f, s.args)
			run("parsed", reparsed(b, s.f), s.args)
			f, args := s.batched(b, 4, true)
			run("4 lanes", f, args)
		}
	}
}

func timeSolve(b *testing.B, f *tensor.Func, args []*tensor.Array) {
	x, err := wasm.Engine{}.Compile(simplify.Run(f), engine.Options{})
	check(b, err)
	defer x.Close()
	session, err := x.NewSession()
	check(b, err)
	defer session.Close()
	for k, a := range args {
		check(b, session.Put(k, engine.Bytes(a)))
	}
	// The fastest run is the least disturbed by other processes.
	fastest := math.Inf(1)
	for b.Loop() {
		begin := b.Elapsed()
		check(b, session.Run())
		fastest = min(fastest, float64(b.Elapsed()-begin))
	}
	b.ReportMetric(fastest/float64(args[1].Shape[0]), "ns/entry")
}
