package xla_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/enginetest"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type operation = func(x tensor.Value) []tensor.Value

func one(f func(x tensor.Value) tensor.Value) operation {
	return func(x tensor.Value) []tensor.Value { return []tensor.Value{f(x)} }
}

// operations returns what is applied to a 2 × 2 matrix of each type: all that a program can hold but parameters.
func operations() map[tensor.Op]operation {
	dot := &tensor.DotDims{ContractA: []int{1}, ContractB: []int{0}, Order: tensor.SumIndex}
	at := tensor.ArrayOf(tensor.I32, []int{2}, []float64{1, 1})
	out := map[tensor.Op]operation{
		tensor.OpConst: one(func(x tensor.Value) tensor.Value { return tensor.In(x, tensor.Zeros(x.DType(), 3)) }),
		tensor.OpIota:  one(func(x tensor.Value) tensor.Value { return tensor.In(x, tensor.Iota(x.DType(), 0, 2)) }),
		tensor.OpConvert: func(x tensor.Value) (out []tensor.Value) {
			for _, d := range types {
				out = append(out, x.Convert(d))
			}
			return out
		},
		tensor.OpBitcast: one(func(x tensor.Value) tensor.Value {
			return tensor.Emit(tensor.OpBitcast, &tensor.Attr{DType: map[int]tensor.DType{1: tensor.Bool, 4: tensor.U32, 8: tensor.I64}[x.DType().Size()]}, x)
		}),
		tensor.OpSelect:        one(func(x tensor.Value) tensor.Value { return tensor.Select(x.Eq(x.Transpose(1, 0)), x, x.Reverse(0)) }),
		tensor.OpReshape:       one(func(x tensor.Value) tensor.Value { return x.Reshape(4) }),
		tensor.OpTranspose:     one(func(x tensor.Value) tensor.Value { return x.Transpose(1, 0) }),
		tensor.OpBroadcast:     one(func(x tensor.Value) tensor.Value { return x.BroadcastTo(3, 2, 2) }),
		tensor.OpSlice:         one(func(x tensor.Value) tensor.Value { return x.Slice(1, 1, 2) }),
		tensor.OpDynamicSlice:  one(func(x tensor.Value) tensor.Value { return x.Row(1) }),
		tensor.OpDynamicUpdate: one(func(x tensor.Value) tensor.Value { return x.SetRow(1, x.At(0)) }),
		tensor.OpConcat:        one(func(x tensor.Value) tensor.Value { return tensor.Concat(0, x, x) }),
		tensor.OpPad:           one(func(x tensor.Value) tensor.Value { return x.Pad(x.At(0).At(1), []int{1, 0}, []int{0, 1}) }),
		tensor.OpReverse:       one(func(x tensor.Value) tensor.Value { return x.Reverse(0) }),
		tensor.OpTake:          one(func(x tensor.Value) tensor.Value { return x.Take(at, 0) }),
		tensor.OpScatter:       one(func(x tensor.Value) tensor.Value { return x.Scatter(0, at, x) }),
		tensor.OpScatterAdd:    one(func(x tensor.Value) tensor.Value { return x.ScatterAdd(0, at, x) }),
		tensor.OpCumsum:        one(func(x tensor.Value) tensor.Value { return x.Cumsum(0) }),
		tensor.OpSort:          one(func(x tensor.Value) tensor.Value { return x.Sort(0) }),
		tensor.OpArgsort:       one(func(x tensor.Value) tensor.Value { return x.Argsort(0) }),
		tensor.OpDot:           one(func(x tensor.Value) tensor.Value { return tensor.Emit(tensor.OpDot, &tensor.Attr{Dot: dot}, x, x) }),
		tensor.OpCholesky:      one(tensor.Value.Cholesky),
		tensor.OpCholeskyVJP:   one(func(x tensor.Value) tensor.Value { return x.CholeskyVJP(x) }),
		tensor.OpTriangularSolve: one(func(x tensor.Value) tensor.Value {
			return x.TriangularSolve(x, true, false)
		}),
		tensor.OpWhile: func(x tensor.Value) []tensor.Value {
			return tensor.WhileN([]tensor.Value{tensor.In(x, 0), x}, func(c []tensor.Value) tensor.Value { return c[0].Lt(1) },
				func(c []tensor.Value) []tensor.Value { return []tensor.Value{c[0].Add(1), c[1].Reverse(0)} })
		},
		tensor.OpCond: func(x tensor.Value) []tensor.Value {
			return tensor.CondN(x.At(0).At(0).Eq(x.At(0).At(1)), func() []tensor.Value { return []tensor.Value{x} }, func() []tensor.Value { return []tensor.Value{x.Reverse(0)} })
		},
		tensor.OpScan: func(x tensor.Value) []tensor.Value { return steps(x, 2) },
		tensor.OpCall: func(x tensor.Value) []tensor.Value {
			return tensor.CallN("call", nil, []tensor.Value{x}, func(v []tensor.Value) []tensor.Value { return []tensor.Value{v[0].Reverse(1)} })
		},
	}
	for op := tensor.OpNeg; op <= tensor.OpGe; op++ {
		if out[op] == nil && op.IsUnary() {
			out[op] = one(func(x tensor.Value) tensor.Value { return tensor.Emit(op, nil, x) })
		} else if op.IsBinary() {
			out[op] = one(func(x tensor.Value) tensor.Value { return tensor.Emit(op, nil, x, x.Reverse(0)) })
		}
	}
	for op := tensor.OpReduceSum; op.IsReduction(); op++ {
		out[op] = one(func(x tensor.Value) tensor.Value { return tensor.Emit(op, &tensor.Attr{Axis: 0, Axis2: 1}, x) })
	}
	return out
}

// steps carries the last row over so many of x's and keeps the ones before.
func steps(x tensor.Value, count int) []tensor.Value {
	c, y := tensor.ScanN([]tensor.Value{x.At(0)}, []tensor.Value{x.Slice(0, 0, count)}, count, false, func(c, x []tensor.Value) ([]tensor.Value, []tensor.Value) { return x, c })
	return append(c, y...)
}

var types = []tensor.DType{tensor.Bool, tensor.I32, tensor.I64, tensor.U32, tensor.U64, tensor.F32, tensor.F64}

// TestTypes: an operation on elements of a type is refused while it is traced, with a message that names it, or runs on all
// engines.
func TestTypes(t *testing.T) {
	ops := operations()
	for _, op := range enginetest.Ops() {
		if ops[op] == nil {
			t.Errorf("%s is not tried", op)
		}
	}
	for _, d := range types {
		x := tensor.ArrayOf(d, []int{2, 2}, []float64{4, 1, 1, 3})
		if d == tensor.Bool {
			x = tensor.ArrayOf(d, x.Shape, []float64{1, 0, 0, 1})
		}
		trace := func(these []tensor.Op) (*tensor.Func, []string, error) {
			var names []string
			f, err := tensor.Trace("types", tensor.F64, []tensor.Param{{DType: d, Shape: x.Shape}}, func(v []tensor.Value) (out []tensor.Value) {
				for _, op := range these {
					for _, y := range ops[op](v[0]) {
						out, names = append(out, y), append(names, op.String())
					}
				}
				return out
			})
			return f, names, err
		}
		var runs []tensor.Op
		for _, op := range enginetest.Ops() {
			var refused *tensor.Error
			if _, _, err := trace([]tensor.Op{op}); err == nil {
				runs = append(runs, op)
			} else if !errors.As(err, &refused) || refused.Op != op.String() {
				t.Errorf("%s of %s: the error is %q, want one of that operation", op, d, err)
			}
		}
		f, names, err := trace(runs)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(d.String(), func(t *testing.T) { onEngines(t, f, x, names) })
	}
}

// onEngines compares the results of f, which have names, on the other engines with those on the reference.
func onEngines(t *testing.T, f *tensor.Func, x *tensor.Array, names []string) {
	args := []*tensor.Array{x}
	want := enginetest.Evaluate(t, reference.New(), f, args)
	near := func(x, y float64) bool { return x == y || x != x && y != y || math.Abs(x-y) <= 1e-5*(1+math.Abs(y)) }
	for name, open := range map[string]func(t testing.TB) engine.Engine{"wasm": func(testing.TB) engine.Engine { return wasm.Engine{} }, "xla": open} {
		t.Run(name, func(t *testing.T) {
			if name == "xla" {
				require.SlowXLA(t)
			}
			for i, got := range enginetest.Evaluate(t, open(t), f, args) {
				if w := want[i]; !slices.EqualFunc(got.Float64s(), w.Float64s(), near) {
					t.Errorf("%s is %v, want %v", names[i], got.Float64s(), w.Float64s())
				}
			}
		})
	}
}

// TestNoSteps: a scan of no steps returns what it began with, and no rows.
func TestNoSteps(t *testing.T) {
	x := tensor.ArrayOf(tensor.F64, []int{2, 2}, []float64{4, 1, 1, 3})
	f, err := tensor.Trace("no_steps", tensor.F64, []tensor.Param{{DType: x.DType, Shape: x.Shape}}, func(v []tensor.Value) []tensor.Value { return steps(v[0], 0) })
	if err != nil {
		t.Fatal(err)
	}
	if problem := enginetest.CloseTo(open(t), enginetest.Case{Func: f, Args: []*tensor.Array{x}}, 1); problem != "" {
		t.Error(problem)
	}
}
