package linalg

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// at returns f of a number, and its first two derivatives.
func at(t *testing.T, x float64, f func(x tensor.Value) tensor.Value) []float64 {
	t.Helper()
	program, err := tensor.Trace("f", tensor.F64, []tensor.Param{{DType: tensor.F64}}, func(in []tensor.Value) []tensor.Value {
		return []tensor.Value{f(in[0])}
	})
	if err == nil {
		program, err = grad.Hessian(program, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(program, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{x})})
	if err != nil {
		t.Fatal(err)
	}
	return slices.Concat(out[0].Float64s(), out[1].Float64s(), out[2].Float64s())
}

func expect(t *testing.T, name string, got []float64, want ...float64) {
	t.Helper()
	if !slices.EqualFunc(got[:len(want)], want, func(a, b float64) bool { return math.Abs(a-b) <= 1e-11*(1+math.Abs(b)) || a != a && b != b }) {
		t.Errorf("%s: value and derivatives are %v, want %v", name, got, want)
	}
}

// TestByHand has matrices for which there are formulas. internal/frontend/stan compares others with CmdStan.
func TestByHand(t *testing.T) {
	const x = 0.7
	matrix := func(a, b, c, d any) tensor.Value { return tensor.Stack(0, a, b, c, d).Reshape(2, 2) }
	for name, c := range map[string]struct {
		f    func(x tensor.Value) tensor.Value
		want []float64
	}{
		"inverse with 0 on the diagonal": {func(x tensor.Value) tensor.Value { return Inverse(matrix(0.0, x, 2.0, 1.0)).At(1, 0) }, []float64{1 / x, -1 / (x * x), 2 / (x * x * x)}},
		"determinant": {func(x tensor.Value) tensor.Value {
			log, sign := LogDeterminant(matrix(x, 3.0, 1.0, x))
			return sign.Mul(log.Exp())
		}, []float64{x*x - 3, 2 * x, 2}},
		"rotation": {func(x tensor.Value) tensor.Value { return Exp(matrix(0.0, x.Mul(-20.0), x.Mul(20.0), 0.0)).At(0, 0) },
			[]float64{math.Cos(20 * x), -20 * math.Sin(20*x), -400 * math.Cos(20*x)}},
		"eigenvalue": {func(x tensor.Value) tensor.Value {
			values, _ := SymmetricEigen(matrix(x, 1.0, 1.0, x.Neg()))
			return values.At(1)
		},
			[]float64{math.Hypot(x, 1), x / math.Hypot(x, 1), math.Pow(x*x+1, -1.5)}},
		"length of a column": {func(x tensor.Value) tensor.Value { _, r := QR(matrix(x, 5.0, -1.0, 2.0), false); return r.At(0, 0) },
			[]float64{math.Hypot(x, 1), x / math.Hypot(x, 1), math.Pow(x*x+1, -1.5)}},
	} {
		expect(t, name, at(t, x, c.f), c.want...)
	}
}

// TestEigenvaluesOfAPath has those of the Laplacian of n places in a row, 2 - 2 cos(kπ/n), and vectors that make the matrix again.
func TestEigenvaluesOfAPath(t *testing.T) {
	for _, n := range []int{1, 2, 3, 8, 21} {
		a, want := make([]float64, n*n), make([]float64, n)
		for i := range n - 1 {
			a[i*n+i]++
			a[(i+1)*n+i+1]++
			a[i*n+i+1], a[(i+1)*n+i], want[i+1] = -1, -1, 2-2*math.Cos(float64(i+1)*math.Pi/float64(n))
		}
		expect(t, fmt.Sprint(n, " places"), at(t, 1, func(x tensor.Value) tensor.Value {
			m := x.Mul(a).Reshape(n, n)
			values, v := SymmetricEigen(m)
			return values.Sub(want).Abs().Sum().Add(v.Mul(values).MatMul(transposed(v)).Sub(m).Abs().MaxOver())
		}), 0)
	}
}
