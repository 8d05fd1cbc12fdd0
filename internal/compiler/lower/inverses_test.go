package lower

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// loops counts the loops of a program that are in no other.
func loops(f *tensor.Func) (count int) {
	for _, n := range simplify.Exact(f).Body.Nodes {
		if n.Op == tensor.OpWhile {
			count++
		}
	}
	return count
}

// TestViewsOfAFactor checks that a solve shares the factor's inverse exactly if it reads a block on its diagonal.
func TestViewsOfAFactor(t *testing.T) {
	const n, size = 24, 10
	whole := func(l tensor.Value) tensor.Value { return part(l, 0, size, 0, size) }
	for name, c := range map[string]struct {
		view   func(l tensor.Value) tensor.Value
		shares bool
	}{
		"a block on the diagonal": {func(l tensor.Value) tensor.Value { return part(l, 5, 5+size, 5, 5+size) }, true},
		"a lower triangle":        {func(l tensor.Value) tensor.Value { return whole(l.Tril(0)) }, true},
		"with the batch last": {func(l tensor.Value) tensor.Value {
			return l.Transpose(1, 2, 0).Slice(0, 3, 3+size).Slice(1, 3, 3+size).Transpose(2, 0, 1)
		}, true},
		"a block below the diagonal": {func(l tensor.Value) tensor.Value { return part(l, 1, 1+size, 0, size) }, false},
		"the other triangle":         {func(l tensor.Value) tensor.Value { return whole(transposed(l)) }, false},
		"every second row": {func(l tensor.Value) tensor.Value {
			return l.SliceStep([]int{0, 0, 0}, []int{2, 2 * size, 2 * size}, []int{1, 2, 2})
		}, false},
		"another mask": {func(l tensor.Value) tensor.Value {
			return whole(tensor.Select(indices(l, -2).Le(indices(l, -1)), l, 1.0))
		}, false},
	} {
		in := []tensor.Param{{Name: "a", DType: tensor.F64, Shape: []int{2, n, n}}, {Name: "b", DType: tensor.F64, Shape: []int{2, size, 3}}}
		f := simplify.Exact(mustTrace(t, in, func(v []tensor.Value) []tensor.Value {
			return []tensor.Value{c.view(v[0].Cholesky()).TriangularSolve(v[1], true, false)}
		}))
		g := mustLower(t, CUDA, f)
		if shares := loops(g) == 1; shares != c.shares {
			t.Errorf("%s: the inverse is shared: %v, want %v", name, shares, c.shares)
		}
		r := rand.New(rand.NewPCG(6, 0))
		a, b := matrices(r, tensor.F64, 2, n), random(r, tensor.F64, 0, 2, size, 3)
		if problem := apart(mustRun(t, g, a, b)[0], mustRun(t, f, a, b)[0], tensor.F64, n*n); problem != "" {
			t.Errorf("%s: %s", name, problem)
		}
	}
}

// TestGaussianProcess compares the log likelihood of a smooth process with little noise, and its gradient, with those of the
// instructions. Rounding the covariance alone moves them by ε times its condition number, which is below n / noise.
func TestGaussianProcess(t *testing.T) {
	const n = 270 // so that the adjoint is divided into blocks, which are not the factor's
	in := []tensor.Param{{Name: "theta", DType: tensor.F64, Shape: []int{2}}, {Name: "error", DType: tensor.F64, Shape: []int{n}}}
	f := simplify.Run(mustTrace(t, in, func(v []tensor.Value) []tensor.Value {
		x := tensor.In(v[0], tensor.Iota(tensor.I32, 0, n)).Convert(tensor.F64).Div(n)
		y := x.Mul(5.0).Sin().Add(v[1].Mul(v[0].At(1).Mul(0.5).Exp()))
		value, gradient := grad.Of(func(theta tensor.Value) tensor.Value {
			distance := x.ExpandDims(0).Sub(x.ExpandDims(1)).Div(theta.At(0))
			l := distance.Mul(distance).Mul(-0.5).Exp().Add(identity(distance).Mul(theta.At(1).Exp())).Cholesky()
			z := l.TriangularSolve(y, true, false)
			return z.Dot(z).Mul(-0.5).Sub(l.Diagonal().Log().Sum())
		}, v[0])
		return []tensor.Value{tensor.Concat(0, value.Reshape(1), gradient)}
	}))
	if count := loops(mustLower(t, CUDA, f)); count != 1 {
		t.Errorf("%d loops, want only that of the factor", count)
	}
	const noise = 1e-10 // a variance
	theta := tensor.ArrayOf(tensor.F64, []int{2}, []float64{0.3, math.Log(noise)})
	errors := random(rand.New(rand.NewPCG(7, 0)), tensor.F64, 0, n)
	want := mustRun(t, f, theta, errors)[0]
	forEachForm(t, func(t *testing.T, platform string) {
		got := mustRun(t, mustLower(t, platform, f), theta, errors)[0]
		for i := range want {
			if tolerance := 0x1p-53 * n / noise * (n + math.Abs(want[i])); !(math.Abs(got[i]-want[i]) <= tolerance) {
				t.Errorf("result %d is %v, want %v ± %.2g", i, got[i], want[i], tolerance)
			}
		}
	})
}

// TestStaticIndex checks that the adjoint of a diagonal stays one scatter, and that a repeated index does not.
func TestStaticIndex(t *testing.T) {
	const n = 1100 // too many for a product with ones
	for _, repeats := range []int{1, 2} {
		in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{3 * n}}, {Name: "rows", DType: tensor.F64, Shape: []int{n}}}
		f := mustTrace(t, in, func(v []tensor.Value) []tensor.Value {
			index := tensor.In(v[0], tensor.Iota(tensor.I32, 0, n)).Div(repeats).Mul(3)
			return []tensor.Value{v[0].ScatterAdd(0, index, v[1])}
		})
		g := mustLower(t, CUDA, f)
		if stays := g.Body.Results[0].Node().Op == tensor.OpScatterAdd; stays != (repeats == 1) {
			t.Errorf("each index %d times: the scatter stays: %v", repeats, stays)
		}
		r := rand.New(rand.NewPCG(8, 0))
		x, rows := random(r, tensor.F64, 0, 3*n), random(r, tensor.F64, 0, n)
		if problem := apart(mustRun(t, g, x, rows)[0], mustRun(t, f, x, rows)[0], tensor.F64, repeats); problem != "" {
			t.Errorf("each index %d times: %s", repeats, problem)
		}
	}
}
