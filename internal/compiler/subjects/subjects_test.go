package subjects

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

type (
	value  = tensor.Value
	values = []tensor.Value
)

// eager divides whatever can be divided.
var eager = limits{parts: 4, work: 1e-9, repeated: 1e9}

func must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// check compares a program with its divided form, and reports whether all its loops run in parts.
func check(t *testing.T, f *tensor.Func, args []*tensor.Array, tolerance float64) bool {
	t.Helper()
	data := func(param int) *tensor.Array { return args[param] }
	f = simplify.Run(f)
	d := must(divide(f, data, eager))
	if d == nil {
		return false
	}
	got := must(eval.Run(d.Func, slices.Concat(args, d.Data)))
	for k, want := range must(eval.Run(f, args)) {
		near := func(x, y float64) bool {
			return x == y || (math.IsNaN(x) && math.IsNaN(y)) || math.Abs(x-y) <= tolerance*(1+math.Abs(y))
		}
		if !slices.EqualFunc(got[k].Float64s(), want.Float64s(), near) {
			t.Fatalf("result %d is %v, want %v\n%s", k, got[k].Float64s(), want.Float64s(), f)
		}
	}
	p := newProgram(f, data, eager)
	p.findBatches()
	return !slices.ContainsFunc(f.Body.Nodes, func(n *tensor.Node) bool {
		return carries(n) > 0 && p.batchOf[n] == nil && p.divideLoop(n) == nil
	})
}

// ofVector traces a function of n numbers, and returns it with random arguments between 0.1 and 1.1.
func ofVector(n int, seed uint64, body func(x value) value) (*tensor.Func, []*tensor.Array) {
	r, x := rand.New(rand.NewPCG(seed, 1)), make([]float64, n)
	for i := range x {
		x[i] = 0.1 + r.Float64()
	}
	params := []tensor.Param{{DType: tensor.F64, Shape: []int{n}}}
	f := must(tensor.Trace("f", tensor.F64, params, func(in values) values { return values{body(in[0])} }))
	return f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{n}, x)}
}

func thrice(x value, step func(value) value) value {
	return scan(values{x}, 1, 3, false, func(c values) values { return values{step(c[0])} })[0]
}

func lanes(x value) value { return tensor.In(x, tensor.Iota(tensor.I32, 0, x.Size())) }

// lookUp reads a table with two rows and a column for each element of x, at a row up to last and the given columns.
func lookUp(x value, last int, columns value) value {
	row := x.Mul(1000).Convert(tensor.I32).Rem(3).Clamp(0, last)
	return tensor.Stack(0, x.Sin(), x.Cos()).Reshape(-1).At(row.Mul(x.Size()).Add(columns))
}

// whileSmall applies step while any element of the first carry is below 5, and returns the sum of both carries.
func whileSmall(x value, step func(small value, c values) values) value {
	more := func(c values) value { return c[0].Lt(5).Any() }
	out := tensor.WhileN(values{x, x}, more, func(c values) values { return step(c[0].Lt(5), c) })
	return out[0].Add(out[1])
}

// records runs a recursion over x, with a second state that is reset like the first only if both is set.
func records(x value, both bool) value {
	in := values{x.Sum(), x.Sum(), x, lanes(x).Rem(3).Eq(0)}
	out := scan(in, 2, x.Size(), false, func(c values) values {
		if both {
			c[1] = tensor.Select(c[3], 0.5, c[1])
		}
		next := tensor.Select(c[3], 1.0, c[0]).Mul(c[2]).Add(c[1].Mul(in[0])).Sin()
		return values{next, c[1].Mul(next).Cos(), next}
	})
	return out[2].Add(out[0])
}

var loops = []struct {
	name                  string
	independent, gradient bool
	body                  func(x value) value
}{
	{"a shared coefficient", true, true, func(x value) value {
		return thrice(x, func(c value) value { return c.Mul(x.Sum()).Sin() })
	}},
	{"a shared state", true, true, func(x value) value {
		return scan(values{x, x.Sum()}, 2, 3, false, func(c values) values {
			return values{c[0].Mul(c[1]).Sin(), c[1].Add(2).Log()}
		})[0]
	}},
	{"two stages", true, true, func(x value) value { return thrice(thrice(x, value.Sin).Cumsum(0), value.Cos) }},
	{"a mean field", false, true, func(x value) value {
		return thrice(x, func(c value) value { return c.Add(c.Sum()).Sin() })
	}},
	{"a nonlinear total", false, true, func(x value) value {
		return scan(values{x, x.Sum()}, 2, 3, false, func(c values) values {
			return values{c[0].Sin(), c[1].Mul(c[0].Sum())}
		})[1]
	}},
	{"own elements", true, true, func(x value) value {
		return thrice(x, func(c value) value { return lookUp(c, 1, lanes(c)) })
	}},
	{"the elements of others", false, true, func(x value) value {
		return thrice(x, func(c value) value { return lookUp(c, 1, lanes(c).Reverse(0)) })
	}},
	{"indices that clamp to the last subject", false, true, func(x value) value {
		return thrice(x, func(c value) value { return lookUp(c, 2, lanes(c)) })
	}},
	{"a masked loop", true, false, func(x value) value {
		return whileSmall(x, func(small value, c values) values {
			return values{tensor.Select(small, c[0].Mul(1.1), c[0]), tensor.Select(small, c[1].Add(1), c[1])}
		})
	}},
	{"a carry without a mask", false, false, func(x value) value {
		return whileSmall(x, func(small value, c values) values {
			return values{tensor.Select(small, c[0].Mul(1.1), c[0]), c[1].Add(1)}
		})
	}},
	{"subjects that wake up", false, false, func(x value) value {
		awake := func(c values) value { return c[0].Sin().Gt(0).And(c[0].Lt(50)) }
		return tensor.WhileN(values{x.Mul(20), x}, func(c values) value { return awake(c).Any() }, func(c values) values {
			return values{c[0].Add(1), tensor.Select(awake(c), c[1].Add(1), c[1])}
		})[1]
	}},
	{"a branch for all if any", false, true, func(x value) value {
		return thrice(x, func(c value) value { return tensor.Cond(c.Gt(0.9).Any(), c.Sin, c.Cos) })
	}},
	{"a scan over subjects", true, true, func(x value) value {
		return scan(values{x.Sum(), tensor.In(x, int32(3)), x}, 2, x.Size(), true, func(c values) values {
			return values{c[0].Add(thrice(c[2].Add(c[1].Float()), value.Sin)), c[1].Add(2)}
		})[0]
	}},
	{"a counted loop over subjects", true, false, func(x value) value {
		more := func(c values) value { return c[0].Lt(x.Size()) }
		return tensor.WhileN(values{tensor.In(x, int32(0)), x}, more, func(c values) values {
			return values{c[0].Add(1), c[1].SetRow(c[0], thrice(x.Row(c[0]), value.Sin))}
		})[1]
	}},
	{"records with resets", true, true, func(x value) value { return records(x, true) }},
	{"records with a state that is not reset", false, true, func(x value) value { return records(x, false) }},
}

func TestLoops(t *testing.T) {
	for _, c := range loops {
		for _, n := range []int{1, 2, 7, 8, 23} {
			t.Run(fmt.Sprint(c.name, "/", n), func(t *testing.T) {
				f, args := ofVector(n, 1, c.body)
				if divided := check(t, f, args, 1e-11); divided != c.independent && n > 2 {
					t.Errorf("divided: %t", divided)
				}
				if !c.gradient {
					return
				}
				f, args = ofVector(n, 2, func(x value) value { return c.body(x).Square().Sum() })
				if divided := check(t, must(grad.ValueAndGrad(f, 0)), args, 1e-11); divided != c.independent && n > 2 {
					t.Errorf("gradient divided: %t", divided)
				}
			})
		}
	}
}

func TestNoSubjects(t *testing.T) {
	f, args := ofVector(1, 1, func(x value) value { return thrice(x.Slice(0, 0, 0), value.Sin).Sum().Add(x.Exp()) })
	if check(t, f, args, 0) {
		t.Error("no subjects were divided")
	}
}

var programs = flag.Int("programs", 150, "the number of random programs of each kind")

// TestRandomRecursions composes steps on a square state, of which some mix rows, some columns and some both.
func TestRandomRecursions(t *testing.T) {
	steps := []func(c, x value) value{
		func(c, x value) value { return c.Mul(x) },
		func(c, x value) value { return c.Add(x.Transpose()) },
		func(c, x value) value { return c.MatMul(x) },
		func(c, x value) value { return x.MatMul(c) },
		func(c, x value) value { return c.Div(x.At(0)) },
		func(c, x value) value { return c.Add(x.Diagonal().Take(c.Gt(0).Convert(tensor.I32), 0)) },
		func(c, x value) value { return c.SetRow(1, x.At(0)) },
		func(c, _ value) value { return c.Transpose() },
		func(c, _ value) value { return c.Cumsum(0) },
		func(c, _ value) value { return c.Reverse(1) },
		func(c, _ value) value { return c.Softmax(0) },
		func(c, _ value) value { return c.Add(c.TakeAlong(c.ArgMax(1)).ExpandDims(1)) },
		func(c, _ value) value { return c.Reshape(-1).Cos().Reshape(c.Shape()...) },
	}
	divided := 0
	for seed := range uint64(*programs) {
		r := rand.New(rand.NewPCG(seed, 2))
		n := []int{2, 3, 5, 6, 7}[r.IntN(5)]
		f, args := ofVector(n*n, seed, func(x value) value {
			x = x.Reshape(n, n)
			step := func(c value) value { return steps[r.IntN(len(steps))](c, x).Sin() }
			c := step(thrice(step(x), func(c value) value { return step(step(c)) }))
			return thrice(c, step).Mul(x).Sum()
		})
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if check(t, must(grad.ValueAndGrad(f, 0)), args, 1e-8) { // 11 steps amplify rounding
				divided++
			}
		})
	}
	if divided < *programs/4 {
		t.Errorf("only %d programs were divided", divided)
	}
}

// TestRandomUnits composes steps without a loop on a matrix of units, with a gather within each unit, and a sum that mixes them.
func TestRandomUnits(t *testing.T) {
	steps := []func(c value) value{
		func(c value) value { return c.Mul(c.At(0)) },
		func(c value) value { return c.MatMul(c.Slice(0, 0, c.Dim(1))) },
		func(c value) value { return c.Sub(c.Sum(0).Cos()) },
		func(c value) value { return c.Softmax(1) },
		func(c value) value { return c.Cumsum(1) },
		func(c value) value { return c.Cumsum(0) },
		func(c value) value { return c.Add(c.TakeAlong(c.ArgMax(1)).ExpandDims(1)) },
		func(c value) value { return c.Reshape(-1).Cos().Reshape(c.Shape()...) },
	}
	for seed := range uint64(*programs) {
		r := rand.New(rand.NewPCG(seed, 4))
		units, each := 9+r.IntN(20), 2+r.IntN(4)
		f, args := ofVector(units*each, seed, func(x value) value {
			c := x.Reshape(units, each)
			for range 4 {
				c = steps[r.IntN(len(steps))](c).Sin()
			}
			return c.Square().Sum()
		})
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if !check(t, must(grad.ValueAndGrad(f, 0)), args, 1e-9) {
				t.Error("it was not divided")
			}
		})
	}
}

// TestRandomBatches divides random programs with all operations and control flow, which vmap has batched.
func TestRandomBatches(t *testing.T) {
	divided := 0
	for seed := range uint64(*programs) {
		c := must(enginetest.RandomProgram(seed, 3+int(seed%20), true))
		if len(c.Args) == 0 {
			continue
		}
		r, width := rand.New(rand.NewPCG(seed, 3)), []int{101, 103, 104}[seed%3]
		batched := must(vmap.Of(c.Func, width, slices.Repeat([]bool{true}, len(c.Args))))
		params, args := []tensor.Param{{DType: tensor.Bool}}, []*tensor.Array{tensor.NewArray(tensor.Bool, nil)}
		for k, p := range batched.In {
			a, bits := tensor.NewArray(p.DType, p.Shape), c.Args[k].Bits
			for i := range a.Bits {
				a.Bits[i] = bits[r.IntN(len(bits))]
			}
			params, args = append(params, p), append(args, a)
		}
		f := must(tensor.Trace("f", c.Func.Float, params, func(in values) values {
			for k := 1; k < len(in); k++ {
				if r.IntN(4) > 0 { // it no longer counts as data, and differs between the halves of the batch
					later := tensor.Iota(tensor.I32, 0, width).Gt(width / 2).Or(in[0])
					in[k] = tensor.Select(later.BroadcastTo(in[k].Shape()...), tensor.ZerosLike(in[k]), in[k])
				}
			}
			return batched.ApplyWith(nil, in[1:]...)
		}))
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if check(t, f, args, 1e-5) { // some are in f32
				divided++
			}
		})
	}
	if t.Logf("%d programs were divided", divided); divided < *programs/20 {
		t.Error("those are too few")
	}
}
