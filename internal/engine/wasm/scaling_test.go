package wasm_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// longProgram is a log density of about 4 operations per step, as unrolling a loop makes them. q has one parameter per
// step, and y is a column of data.
type longProgram struct {
	name    string
	density func(q, y tensor.Value, steps int) tensor.Value
}

const longProgramRows = 100

var longPrograms = []longProgram{
	{"scalar-chain", func(q, _ tensor.Value, steps int) tensor.Value {
		x, a := q.At(0), q.At(1)
		for i := range steps {
			x = x.Mul(x).Mul(a).Add(1 / float64(i+2))
		}
		return x
	}},
	{"vector-chain", func(q, y tensor.Value, steps int) tensor.Value {
		x, a := y, q.At(1)
		for i := range steps {
			x = x.Mul(x).Mul(a).Add(1 / float64(i+2))
		}
		return x.Sum()
	}},
	{"short-vector-chain", func(q, _ tensor.Value, steps int) tensor.Value {
		x := q.Slice(0, 0, 4)
		for range steps {
			x = x.Div(x.Mul(x).Sum()).Reverse(0)
		}
		return x.Sum()
	}},
	{"normalised-chain", func(q, y tensor.Value, steps int) tensor.Value {
		x := y.Mul(q.At(0))
		for range steps {
			x = x.Div(x.Mul(x).Sum()).Add(y)
		}
		return x.Sum()
	}},
	{"scalar-sum", func(q, y tensor.Value, steps int) tensor.Value {
		sum := q.At(0)
		for i := range steps {
			sum = sum.Add(q.At(i).Mul(q.At(i * 7 % steps)).Mul(y.At(i % longProgramRows)))
		}
		return sum
	}},
	{"sum-of-sums", func(q, y tensor.Value, steps int) tensor.Value {
		sum := q.At(0)
		for i := range steps {
			sum = sum.Add(y.Sub(q.At(i)).Abs().Sum())
		}
		return sum
	}},
	{"stack", func(q, _ tensor.Value, steps int) tensor.Value {
		parts := []any{q.At(0)}
		for i := 1; i < steps; i++ {
			parts = append(parts, parts[i-1].(tensor.Value).Mul(q.At(0)).Add(q.At(i)))
		}
		return tensor.Stack(0, parts...).Mul(q).Sum()
	}},
	{"updates", func(q, _ tensor.Value, steps int) tensor.Value {
		x := q
		for i := 1; i < steps; i++ {
			x = x.SetRow(i, x.At(i-1).Mul(x.At(i)))
		}
		return x.Sum()
	}},
	{"indexed-updates", func(q, y tensor.Value, steps int) tensor.Value {
		x, at := y.Mul(q.At(0)), y.Convert(tensor.I32)
		for i := range steps {
			j := at.At(i % longProgramRows)
			x = x.SetRow(j, x.Row(j).Mul(q.At(1)))
		}
		return x.Sum()
	}},
	{"branches", func(q, _ tensor.Value, steps int) tensor.Value {
		x, a := q.At(0), q.At(1)
		for range steps {
			x = tensor.Cond(x.Gt(a), func() tensor.Value { return x.Mul(a) }, func() tensor.Value { return x.Add(a) })
		}
		return x
	}},
	{"scans", func(q, y tensor.Value, steps int) tensor.Value {
		x := q.At(0)
		for range steps / 4 {
			x, _ = tensor.Scan(x, y, func(x, y tensor.Value) (tensor.Value, tensor.Value) { return x.Mul(x).Add(y), x })
		}
		return x
	}},
}

// compileStages takes a program from its trace to machine code, and calls stage to run each step of that. It returns the
// program with its gradient.
func (p longProgram) compileStages(tb testing.TB, operations int, stage func(name string, run func())) *tensor.Func {
	steps := operations / 4
	y := random(rand.New(rand.NewPCG(1, 2)), longProgramRows)
	data := func(param int) *tensor.Array { return []*tensor.Array{nil, y}[param] }
	in := []tensor.Param{{Name: "q", DType: tensor.F64, Shape: []int{steps}}, {Name: "y", DType: tensor.F64, Shape: y.Shape}}
	var f *tensor.Func
	var err error
	step := func(name string, run func()) {
		if stage(name, run); err != nil {
			tb.Fatalf("%s: %v", name, err)
		}
	}
	step("trace", func() {
		f, err = tensor.Trace(p.name, tensor.F64, in, func(x []tensor.Value) []tensor.Value {
			return []tensor.Value{p.density(x[0], x[1], steps)}
		})
	})
	density := f
	step("grad", func() { f, err = grad.ValueAndGrad(f, 0) })
	step("simplify", func() { density, f = simplify.Run(density), simplify.Run(f) })
	step("reduce", func() { _, err = reduce.Run(density, data) })
	step("hoist-sums", func() { _, _, err = reduce.HoistSums(density) })
	step("hoist-data", func() { _, _, err = reduce.HoistData(f, data) })
	step("arrange", func() { _, err = reduce.Arrange(f, data) })
	step("engine", func() {
		var x engine.Executable
		if x, err = (wasm.Engine{Threads: 2}).Compile(f, engine.Options{}); err == nil {
			err = x.Close()
		}
	})
	return f
}

// TestCompileWorkIsLinear compares the work on programs of two sizes: the bytes that each stage allocates, and the steps
// that the engine counts. Four times the operations may take seven times the work, where a quadratic pass takes sixteen.
func TestCompileWorkIsLinear(t *testing.T) {
	defer wasm.LowerBudgets()()
	const small, bound = 400, 7
	for _, p := range longPrograms {
		work := func(operations int) map[string]int {
			counts := map[string]int{}
			f := p.compileStages(t, operations, func(name string, run func()) {
				if p.name == "normalised-chain" && (name == "reduce" || name == "hoist-sums") {
					return // a budget bounds these: see reduce's TestChainOfSums
				}
				counts["bytes of "+name] = allocated(run)
			})
			steps, err := wasm.Steps(f)
			if err != nil {
				t.Fatal(err)
			}
			counts["steps of the engine"] = steps
			return counts
		}
		few, many := work(small), work(4*small)
		for name, count := range many {
			if count > bound*few[name] {
				t.Errorf("%s: %s grow from %d to %d", p.name, name, few[name], count)
			}
		}
	}
}

// allocated returns the bytes that run allocates.
func allocated(run func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	run()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

// TestStraightCodeMemory bounds the memory for writing one very long basic block. Holding all of its statements or
// instructions at once exceeds the bound.
func TestStraightCodeMemory(t *testing.T) {
	defer wasm.SplitBlocks(1024)()
	const operations, bound = 6000, 20_000 // bytes per operation
	i := slices.IndexFunc(longPrograms, func(p longProgram) bool { return p.name == "short-vector-chain" })
	write, err := wasm.CodeWriter(longPrograms[i].compileStages(t, operations, func(name string, run func()) {
		if name != "engine" {
			run()
		}
	}))
	if err != nil {
		t.Fatal(err)
	}
	got := allocated(func() { write() }) / operations
	if t.Logf("%d bytes per operation", got); got > bound {
		t.Errorf("want at most %d", bound)
	}
}

// TestPackingKeepsCode: packed blocks give the same machine code as long as none is split.
func TestPackingKeepsCode(t *testing.T) {
	for _, p := range longPrograms {
		f := p.compileStages(t, 40, func(_ string, run func()) { run() })
		code := func(block int) []byte {
			defer wasm.SplitBlocks(block)()
			write, err := wasm.CodeWriter(f)
			if err != nil {
				t.Fatal(err)
			}
			return write()
		}
		if !slices.Equal(code(0), code(1<<30)) {
			t.Errorf("%s: packing changes the code", p.name)
		}
	}
}

// TestLongPrograms checks the results of programs that exceed the budgets of the engine's passes.
func TestLongPrograms(t *testing.T) {
	defer wasm.LowerBudgets()()
	const operations = 240
	r := rand.New(rand.NewPCG(3, 4))
	args := []*tensor.Array{random(r, operations/4), random(r, longProgramRows)}
	for _, p := range longPrograms {
		sameBits(t, p.name, p.compileStages(t, operations, func(_ string, run func()) { run() }), args)
	}
}

var longestProgram = flag.Int("operations", 100_000, "size of the longest programs of BenchmarkCompile")

// BenchmarkCompile reports the time per traced operation of each stage, which should not grow with the program.
func BenchmarkCompile(b *testing.B) {
	for _, p := range longPrograms {
		for operations := 1000; operations <= *longestProgram; operations *= 10 {
			b.Run(fmt.Sprintf("%s/%d", p.name, operations), func(b *testing.B) {
				spent := map[string]float64{}
				for b.Loop() {
					p.compileStages(b, operations, func(name string, run func()) {
						before := b.Elapsed()
						run()
						spent[name] += float64(b.Elapsed() - before)
					})
				}
				for name, ns := range spent {
					b.ReportMetric(ns/float64(b.N*operations), name+"-ns/operation")
				}
			})
		}
	}
}
