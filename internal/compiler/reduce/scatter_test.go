package reduce_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// answers is an annotator model whose items' true classes are marginalized. Each row is one annotator's label for one
// item.
type answers struct {
	items, annotators, classes int
	item, who, said            []int
	never                      bool // the last label has probability 0 in the first class
	own                        bool // each item has its own parameter
}

func randomAnswers(rng *rand.Rand, rows int) *answers {
	a := &answers{items: 1 + rng.IntN(max(1, rows)), annotators: 1 + rng.IntN(4), classes: 1 + rng.IntN(4), own: rng.IntN(3) == 0}
	a.never = a.classes > 1 && rng.IntN(2) == 0
	for range rows {
		a.item = append(a.item, rng.IntN(a.items+2)-1) // some indices are out of range
		a.who, a.said = append(a.who, rng.IntN(a.annotators)), append(a.said, rng.IntN(a.classes))
	}
	return a
}

func (a *answers) String() string {
	return fmt.Sprintf("%d rows, %d items, %d annotators, %d classes, never %t, own %t", len(a.item), a.items, a.annotators, a.classes, a.never, a.own)
}

func (a *answers) program() (*tensor.Func, []*tensor.Array) {
	table := a.annotators * a.classes * a.classes
	in := []tensor.Param{{Name: "position", DType: tensor.F64, Shape: []int{table + a.items}}}
	var data []*tensor.Array
	for _, list := range [][]int{a.item, a.who, a.said} {
		x := tensor.NewArray(tensor.I32, []int{len(list)})
		for i, k := range list {
			x.Bits[i] = uint64(uint32(int32(k)))
		}
		in, data = append(in, tensor.Param{Name: fmt.Sprint("x", len(data)), DType: tensor.I32, Shape: x.Shape}), append(data, x)
	}
	f, err := tensor.Trace("answers", tensor.F64, in, func(v []tensor.Value) []tensor.Value {
		logits := v[0].Slice(0, 0, table).Reshape(a.classes, a.annotators, a.classes) // class, annotator, label
		if a.never {
			last := tensor.Iota(tensor.I32, 2, logits.Shape()...).Eq(a.classes - 1).And(tensor.Iota(tensor.I32, 0, logits.Shape()...).Eq(0))
			logits = tensor.Select(last, math.Inf(-1), logits)
		}
		each := logits.Take(v[2], 1) // class, row, label
		said := each.Sub(each.LogSumExp(2).ExpandDims(2)).Reshape(a.classes, len(a.item)*a.classes)
		each = said.Take(tensor.Iota(tensor.I32, 0, len(a.item)).Mul(a.classes).Add(v[3]), 1)
		items := tensor.In(v[0], tensor.Zeros(tensor.F64, a.classes, a.items)).ScatterAdd(1, v[1], each)
		if a.own {
			items = items.Add(v[0].Slice(0, table, table+a.items).Mul(tensor.Iota(tensor.I32, 0, a.classes, a.items).Float()))
		}
		return []tensor.Value{items.LogSumExp(0).Sum()}
	})
	if err != nil {
		panic(err)
	}
	return f, data
}

// TestDeduplicatedScatters compares densities with scatter-adds, and their gradients, before and after Run.
func TestDeduplicatedScatters(t *testing.T) {
	rng := rand.New(rand.NewPCG(5, 6))
	fewer, infinite := 0, 0
	for _, rows := range []int{1, 2, 3, 4, 5, 8, 13, 30, 80, 200, 200, 200} {
		for range 12 {
			a := randomAnswers(rng, rows)
			f, data := a.program()
			r, err := reduce.Run(f, func(param int) *tensor.Array { return data[param-1] })
			if err != nil {
				t.Fatalf("%v: %v", a, err)
			}
			if r == nil {
				continue
			}
			fewer++
			x := make([]float64, f.In[0].Shape[0])
			for i := range x {
				x[i] = 2 * rng.NormFloat64()
			}
			in := append([]*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(x)}, x)}, data...)
			want, got := valueAndGradient(t, f, in), valueAndGradient(t, r.Func, append(in[:len(in):len(in)], r.Data...))
			if a.never {
				infinite++
			}
			for i := range want {
				if got[i] != want[i] && !(math.Abs(got[i]-want[i]) <= 1e-12*math.Max(float64(rows), math.Abs(want[i]))) {
					t.Errorf("%v: result %d is %v, want %v", a, i, got[i], want[i])
					break
				}
			}
		}
	}
	if fewer < 60 || infinite < 20 {
		t.Errorf("%d programs read fewer rows, %d of them have rows that a class never has: too few to tell", fewer, infinite)
	}
}

func valueAndGradient(t *testing.T, f *tensor.Func, in []*tensor.Array) []float64 {
	t.Helper()
	g, err := grad.ValueAndGrad(f, 0)
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(g, in)
	if err != nil {
		t.Fatal(err)
	}
	return append(out[0].Float64s(), out[1].Float64s()...)
}
