package structure_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/posterior/structure/structuretest"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// length is that of all vectors in a random program. It exceeds the size up to which arrays get special treatment.
const length = 36

// generator makes random programs from operations on two vectors.
type generator struct{ *rand.Rand }

func (g generator) indices(n, below int) []int32 {
	return tabulate(n, func(int) int32 { return g.Int32N(int32(below)) })
}

func (g generator) matrix(x value) value {
	rows := []int{2, 3, 6, 12, 18}[g.IntN(5)]
	return x.Reshape(rows, length/rows)
}

// fit pads or cuts an array to a vector of the common length.
func fit(x value) value {
	x = x.Reshape(-1)
	return x.Pad(0.0, []int{0}, []int{length}).Slice(0, 0, length)
}

var operations = []func(g generator, a, b value) value{
	func(g generator, a, b value) value { return a.Add(b) },
	func(g generator, a, b value) value { return a.Mul(b) },
	func(g generator, a, b value) value { return a.Div(b.Exp()) },
	func(g generator, a, b value) value { return a.Sin() },
	func(g generator, a, b value) value { return a.Mul(b.At(g.IntN(length))) },
	func(g generator, a, b value) value { return a.Sub(b.Mean()) },
	func(g generator, a, b value) value { return tensor.Select(a.Gt(0), a, b) },
	func(g generator, a, b value) value {
		return tensor.Select(tabulate(length, func(int) bool { return g.IntN(2) == 0 }), a, b)
	},
	func(g generator, a, b value) value { return a.At(g.indices(length, length)) },
	func(g generator, a, b value) value { return g.matrix(a).Take(g.indices(4, 2), g.IntN(2)) },
	func(g generator, a, b value) value { return g.matrix(a).Take(b.Slice(0, 0, 2).ArgMax(0), 0) },
	func(g generator, a, b value) value { return g.matrix(a).Transpose() },
	func(g generator, a, b value) value { return g.matrix(a).Reverse(g.IntN(2)) },
	func(g generator, a, b value) value {
		return a.Reshape(6, 6).SliceStep([]int{1, 0}, []int{6, 5}, []int{2, 1})
	},
	func(g generator, a, b value) value { return a.Slice(0, 0, 12).Reshape(3, 1, 4).BroadcastTo(3, 3, 4) },
	func(g generator, a, b value) value { return tensor.Concat(1, a.Reshape(6, 6), b.Reshape(6, 6)) },
	func(g generator, a, b value) value { return g.matrix(a).Pad(b.At(3), []int{0, 1}, []int{1, 0}) },
	func(g generator, a, b value) value { return a.Reshape(6, 6).DynamicSlice([]any{g.IntN(6), 1}, 3, 4) },
	func(g generator, a, b value) value {
		rows := 1 + g.IntN(3)
		return a.Reshape(6, 6).DynamicUpdate(b.Slice(0, 0, rows*rows).Reshape(rows, rows), g.IntN(6), 2)
	},
	func(g generator, a, b value) value { return a.ScatterAdd(0, g.indices(length, length), b) },
	func(g generator, a, b value) value {
		return a.Reshape(6, 6).ScatterAdd(1, g.indices(6, 6), b.Reshape(6, 6))
	},
	func(g generator, a, b value) value {
		return a.Reshape(6, 6).Scatter(0, tensor.Lift(g.indices(36, 6)).Reshape(6, 6), b.Reshape(6, 6))
	},
	func(g generator, a, b value) value { return g.matrix(a).Sum(g.IntN(2)) },
	func(g generator, a, b value) value { return g.matrix(a).LogSumExp(g.IntN(2)) },
	func(g generator, a, b value) value { return a.Reshape(12, 3).Prod(1) },
	func(g generator, a, b value) value { return a.Sin().Reshape(3, 3, 4).Cumsum(g.IntN(3)) },
	func(g generator, a, b value) value { return a.Sin().Reshape(3, 3, 4).ReverseCumsum(g.IntN(3)) },
	func(g generator, a, b value) value { return a.Reshape(3, 12).Sort(0) },
	func(g generator, a, b value) value {
		return tensor.Einsum("kbi,jbk->bij", a.Reshape(2, 9, 2), b.Reshape(2, 9, 2))
	},
	func(g generator, a, b value) value { return a.Slice(0, 0, 4).Reshape(2, 2).MatMul(b.Reshape(2, 18)) },
	func(g generator, a, b value) value {
		z := matrix(12, 12, func(int, int) float64 { return indicator(g.IntN(8) == 0) })
		if g.IntN(2) == 0 {
			return z.MatMul(a.Reshape(12, 3))
		}
		return a.Reshape(3, 12).MatMul(z)
	},
	func(g generator, a, b value) value {
		factor := a.Sin().Reshape(9, 2, 2).Add(tensor.Eye(2).Mul(3)).Cholesky()
		return factor.TriangularSolve(b.Reshape(9, 2, 2), true, g.IntN(2) == 0)
	},
	func(g generator, a, b value) value {
		from, to := tensor.In(a, g.indices(8, length)), tensor.In(a, g.indices(8, length))
		tensor.For(0, 7, func(i value) {
			old := a
			a = a.SetRow(to.At(i), a.At(from.At(i)).Mul(b.At(i)))
			b = b.SetRow(i, old.At(to.At(i)))
		}, &a, &b)
		return a.Add(b)
	},
	func(g generator, a, b value) value {
		step := func(c, x []value) (_, _ []value) { return x, []value{c[0].Mul(x[0])} }
		_, y := tensor.ScanN([]value{b.Slice(0, 0, 3)}, []value{a.Reshape(12, 3)}, 12, g.IntN(2) == 0, step)
		return y[0]
	},
	func(g generator, a, b value) value {
		return tensor.Cond(a.At(0).Gt(9), func() value { return a }, func() value { return b.Sin() })
	},
}

// TestRandomPrograms checks that the pattern contains every nonzero second derivative, and usually no other.
func TestRandomPrograms(t *testing.T) {
	const programs = 150
	exact := 0
	for seed := range uint64(programs) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			g := generator{rand.New(rand.NewPCG(seed, 1))}
			got := structuretest.Check(t, compile(t, shapes{{length}, {length}}, nil, func(x []value) value {
				for range 1 + g.IntN(5) {
					operation := operations[g.IntN(len(operations))]
					x = append(x, fit(operation(g, x[len(x)-1], x[g.IntN(len(x))])))
				}
				y := x[len(x)-1]
				if g.IntN(2) == 0 {
					y = y.Sin()
				}
				return y.Dot(tabulate(length, func(int) float64 { return 1 + g.Float64() }))
			}), nil)
			if got.Spurious == 0 && got.Global <= 4 {
				exact++
			}
		})
	}
	if exact < programs/2 {
		t.Errorf("only %d of %d patterns are exact", exact, programs)
	}
}
