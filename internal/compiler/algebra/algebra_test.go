package algebra

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// traced returns a program of one vector x.
func traced(t *testing.T, n int, fn func(x tensor.Value) []tensor.Value) *tensor.Func {
	t.Helper()
	f, err := tensor.Trace("f", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{n}}}, func(in []tensor.Value) []tensor.Value { return fn(in[0]) })
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func at(t *testing.T, f *tensor.Func, x ...float64) []*tensor.Array {
	t.Helper()
	out, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(x)}, x)})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// TestSum: guards, factors and terms that are the same for all elements come apart, and the sum is that of the elements.
func TestSum(t *testing.T) {
	f := traced(t, 3, func(x tensor.Value) []tensor.Value {
		a := NewSum(x)
		a.Add(x.Mul(2).Sub(x.Sum().BroadcastTo(3)).Add([]float64{1, 2, 3}), 0.5)
		a.AddWithin(tensor.Select(x.Gt(0), x.Log(), math.Inf(-1)), 1, true)
		a.Add(tensor.Select(tensor.Lift([]bool{true, true, true}), x.Neg(), math.Inf(-1)), 3)
		return []tensor.Value{a.Total()}
	})
	// Σ (2x - 7 + k)/2 + Σ log x - 3 Σ x, of x = 1, 2, 4
	if got, want := at(t, f, 1, 2, 4)[0].Float64s()[0], (14-21+6)/2.0+math.Log(8)-21; math.Abs(got-want) > 1e-14 {
		t.Errorf("%v, want %v", got, want)
	}
}

// TestExactLogs: the logarithm of a probability is finite where the probability is 0 as a float.
func TestExactLogs(t *testing.T) {
	f := traced(t, 2, func(x tensor.Value) []tensor.Value {
		return []tensor.Value{x.Sigmoid().Log(), tensor.Sub(1, x.Sigmoid()).Log()}
	})
	exact, err := ExactLogs(f)
	if err != nil {
		t.Fatal(err)
	}
	if got := at(t, exact, -800, 800); !slices.Equal(got[0].Float64s(), []float64{-800, 0}) || !slices.Equal(got[1].Float64s(), []float64{0, -800}) {
		t.Errorf("log p %v, log(1-p) %v", got[0].Float64s(), got[1].Float64s())
	}
}

// TestExactLogsOfAnySign: of random products and quotients with numbers of both signs the logarithm is the plain one, and NaN just where that is.
func TestExactLogsOfAnySign(t *testing.T) {
	const n = 8
	r := rand.New(rand.NewPCG(1, 2))
	numbers := func() []float64 {
		out := make([]float64, n)
		for i := range out {
			out[i] = r.NormFloat64()
		}
		return out
	}
	for range 600 {
		f := traced(t, n, func(x tensor.Value) []tensor.Value {
			v := []tensor.Value{x.Exp(), x.Sigmoid()}[r.IntN(2)]
			for range r.IntN(5) {
				factor := []any{numbers(), r.NormFloat64(), x}[r.IntN(3)]
				v = []tensor.Value{
					v.Mul(factor), tensor.Mul(factor, v), tensor.Div(factor, v), v.Reverse(0), tensor.Sub(1, v), tensor.Select(x.Gt(0), v, r.NormFloat64()),
				}[r.IntN(6)]
			}
			return []tensor.Value{v.Log()}
		})
		exact, err := ExactLogs(f)
		if err != nil {
			t.Fatal(err)
		}
		x := numbers()
		got, want := at(t, exact, x...)[0].Float64s(), at(t, f, x...)[0].Float64s()
		if !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a-b) < 1e-9 || math.IsNaN(a) && math.IsNaN(b) }) {
			t.Fatalf("%v, want %v, of\n%v", got, want, f)
		}
	}
}

// TestAffine takes a formula apart, and puts it together again; a product of two elements is none.
func TestAffine(t *testing.T) {
	traced(t, 3, func(x tensor.Value) []tensor.Value {
		if _, ok := AffineIn(x.Mul(x), x); ok {
			t.Error("x·x is affine in x")
		}
		return []tensor.Value{x}
	})
	f := traced(t, 3, func(x tensor.Value) []tensor.Value {
		v := tensor.Sub(5, x.At(tensor.Lift([]int{0, 2, 2, 1}))).Mul([]float64{1, 2, 3, 4})
		a, ok := AffineIn(v, x)
		if !ok {
			t.Fatal("not affine")
		}
		return []tensor.Value{v, a.Pick(x).Mul(a.Slope).Add(a.Rest), a.Sums(tensor.Lift([]float64{1, 10, 100, 1000}), []int{3})}
	})
	out := at(t, f, 1, 2, 4)
	if got, want := out[1].Float64s(), out[0].Float64s(); !slices.Equal(got, want) {
		t.Errorf("slope·x[k] + rest is %v, want %v", got, want)
	}
	if got := out[2].Float64s(); !slices.Equal(got, []float64{1, 1000, 110}) {
		t.Errorf("sums %v by element of x", got)
	}
}
