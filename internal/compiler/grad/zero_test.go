package grad

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// specials are arguments at which some function has no finite value or slope.
var specials = []float64{0, math.Inf(1), math.Inf(-1), math.NaN(), -1, 1, -2, 800, -800}

// leavingOut are ways to use the first element of y alone.
var leavingOut = map[string]func(y tensor.Value) tensor.Value{
	"select": func(y tensor.Value) tensor.Value {
		return tensor.Select(tensor.Iota(tensor.I32, 0, y.Dim(0)).Eq(0), y, 0.0).Sum()
	},
	"slice": func(y tensor.Value) tensor.Value { return y.Slice(0, 0, 1).Sum() },
	"take":  func(y tensor.Value) tensor.Value { return y.Take([]int{0}, 0).Sum() },
	"repeated take": func(y tensor.Value) tensor.Value { // as many indices as a permutation has
		return y.Take(make([]int, y.Dim(0)), 0).Mean()
	},
	"scan": func(y tensor.Value) tensor.Value {
		c, _ := tensor.Scan(y.At(0).Mul(0), y, func(c, e tensor.Value) (tensor.Value, tensor.Value) {
			return tensor.Select(c.Eq(0), e, c), c
		})
		return c
	},
	"cond": func(y tensor.Value) tensor.Value {
		return tensor.Cond(y.At(0).IsFinite(), func() tensor.Value { return y.At(0) }, func() tensor.Value { return y.Sum() })
	},
}

// TestZeroBeatsAnySlope: elements that are left out pass no gradient on, whatever the function and its argument, in reverse
// and forward mode, and in the Hessian.
func TestZeroBeatsAnySlope(t *testing.T) {
	theta := []float64{0.4, 0.7}
	for op := range rules {
		for name, use := range leavingOut {
			switch {
			case op.IsUnary() && op != tensor.OpConvert:
				at := func(v tensor.Value) tensor.Value { return use(tensor.Emit(op, nil, v)) }
				sameAsFirst(t, op.String()+", "+name, theta, specials, func(p, x tensor.Value) tensor.Value { return at(p.At(0).Mul(x.At(0)).Add(x.At(1))) })
			case op.IsBinary():
				for side := range 3 { // the left operand special, the right one, or both
					sameAsFirst(t, op.String()+", "+name, theta, specials, func(p, x tensor.Value) tensor.Value {
						args := []tensor.Value{p.At(0).BroadcastTo(x.Dim(1)), p.At(1).BroadcastTo(x.Dim(1))}
						for i := range args {
							if side == i || side == 2 {
								args[i] = args[i].Mul(x.At(0)).Add(x.At(1))
							}
						}
						return use(tensor.Emit(op, nil, args...))
					})
				}
			}
		}
	}
}

// TestWeightOfZero: so do elements with a finite value and the weight 0, at the ends of a domain where slopes are infinite.
func TestWeightOfZero(t *testing.T) {
	for name, f := range map[string]func(a, b tensor.Value) tensor.Value{
		"sqrt":      func(a, _ tensor.Value) tensor.Value { return a.Sqrt() },
		"pow 0.3":   func(a, _ tensor.Value) tensor.Value { return a.Pow(0.3) },
		"pow":       func(a, b tensor.Value) tensor.Value { return a.Pow(b) },
		"pow 0":     func(a, b tensor.Value) tensor.Value { return a.Pow(b.Sub(b)) },
		"atan2":     func(a, _ tensor.Value) tensor.Value { return a.Atan2(a) },
		"root of 1": func(a, b tensor.Value) tensor.Value { return a.Square().Neg().Add(b).Sub(b).Abs().Sqrt() },
	} {
		sameAsFirst(t, name, []float64{0.4, 0.7}, []float64{0}, func(p, x tensor.Value) tensor.Value {
			weight := tensor.Select(tensor.Iota(tensor.I32, 0, x.Dim(1)).Eq(0), 1.0, 0.0)
			return f(p.At(0).Mul(x.At(0)).Add(x.At(1)), p.At(1).BroadcastTo(x.Dim(1))).Mul(weight).Sum()
		})
	}
}

// sameAsFirst compares the gradients and the Hessian of fn by p with those for its first row alone. Of x, the first row holds
// factors of p and the second one what is added: the first column leaves p as it is, the others make an element special.
func sameAsFirst(t *testing.T, name string, p, special []float64, fn func(p, x tensor.Value) tensor.Value) {
	t.Helper()
	factor, offset := []float64{1}, []float64{0}
	for _, s := range special {
		factor, offset = append(factor, 0, 1), append(offset, s, s)
	}
	at := func(n int) (out [][]float64) {
		in := []tensor.Param{{Name: "p", DType: tensor.F64, Shape: []int{len(p)}, Finite: true}, {Name: "x", DType: tensor.F64, Shape: []int{2, n}}}
		f := mustTrace(t, in, func(v values) values { return values{fn(v[0], v[1])} })
		args := []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{len(p)}, p), tensor.ArrayOf(tensor.F64, []int{2, n}, append(append([]float64(nil), factor[:n]...), offset[:n]...))}
		for _, mode := range []func(*tensor.Func, ...int) (*tensor.Func, error){ValueAndGrad, ForwardGradient} {
			g, err := mode(f, 0)
			out = append(out, mustRun(t, must(t, g, err), args)[1])
		}
		h, err := Hessian(f, 0)
		return append(out, mustRun(t, must(t, h, err), args)[2])
	}
	want, got := at(1), at(len(factor))
	for k, mode := range []string{"reverse mode", "forward mode", "Hessian"} {
		for i, w := range want[k] {
			if g := got[k][i]; !(math.Abs(g-w) <= 1e-12*math.Max(1, math.Abs(w))) {
				t.Errorf("%s, %s: element %d is %v, want %v", name, mode, i, g, w)
			}
		}
	}
}

// TestRowsOfMatricesLeftOut is TestZeroBeatsAnySlope for functions of whole rows.
func TestRowsOfMatricesLeftOut(t *testing.T) {
	matrix := func(a, b tensor.Value) tensor.Value {
		return tensor.Stack(-1, tensor.Stack(-1, a.Square().Add(1), a), tensor.Stack(-1, a, b.Add(1)))
	}
	for name, f := range map[string]func(a, b tensor.Value) tensor.Value{
		"prod":      func(a, b tensor.Value) tensor.Value { return tensor.Stack(-1, a, b, a).Prod(1) },
		"max":       func(a, b tensor.Value) tensor.Value { return tensor.Stack(-1, a, b).MaxOver(1) },
		"min":       func(a, b tensor.Value) tensor.Value { return tensor.Stack(-1, a, b).MinOver(1) },
		"sort":      func(a, b tensor.Value) tensor.Value { return tensor.Stack(-1, a, b).Sort(1).Take(0, 1) },
		"cumsum":    func(a, b tensor.Value) tensor.Value { return tensor.Stack(-1, a, b).Cumsum(1).Take(1, 1) },
		"logsumexp": func(a, b tensor.Value) tensor.Value { return tensor.Stack(-1, a.Log(), b.Log()).LogSumExp(1) },
		"deviation": func(a, b tensor.Value) tensor.Value {
			m := tensor.Stack(-1, a, b, a.Mul(b))
			return m.Sub(m.Mean(1).ExpandDims(1)).Square().Mean(1).Sqrt()
		},
		"dot": func(a, b tensor.Value) tensor.Value {
			return tensor.Stack(-1, a, b).MatMul(tensor.Stack(0, b.At(0), 2.0))
		},
		"cholesky": func(a, b tensor.Value) tensor.Value { return matrix(a, b).Cholesky().Diagonal().Log().Sum(1) },
		"solve": func(a, b tensor.Value) tensor.Value {
			return matrix(a, b).TriangularSolve(tensor.Stack(-1, b, a).ExpandDims(-1), true, false).Sum(1, 2)
		},
	} {
		sameAsFirst(t, name, []float64{0.4, 0.7}, specials, func(p, x tensor.Value) tensor.Value {
			return leavingOut["select"](f(p.At(0).Mul(x.At(0)).Add(x.At(1)), p.At(1).BroadcastTo(x.Dim(1))))
		})
	}
}

// TestMatrixWithoutFactorLeftOut: a matrix that isn't positive definite has no Cholesky factor, though all is finite.
func TestMatrixWithoutFactorLeftOut(t *testing.T) {
	f := mustTrace(t, []tensor.Param{{Name: "p", DType: tensor.F64, Finite: true}}, func(v values) values {
		matrices := tensor.Stack(0, v[0].BroadcastTo(2).Diag(), v[0].Neg().BroadcastTo(2).Diag())
		return values{leavingOut["select"](matrices.Cholesky().Diagonal().Log().Sum(1))}
	})
	g, err := ValueAndGrad(f, 0)
	agree(t, "gradient", mustRun(t, must(t, g, err), []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{4})})[1:], [][]float64{{0.25}}, 1e-15)
}

// TestEqualRowsHaveNoDeviation: the standard deviation of equal numbers and the distance of a point from itself have the slope
// 0, and the distances beside them theirs.
func TestEqualRowsHaveNoDeviation(t *testing.T) {
	f := mustTrace(t, []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{3, 2}}}, func(v values) values {
		distances := v[0].ExpandDims(0).Sub(v[0].ExpandDims(1)).Square().Sum(-1).Sqrt()
		first := v[0].At(0)
		return values{distances.Sum().Add(first.Sub(first.Mean()).Square().Mean().Sqrt())}
	})
	points := tensor.ArrayOf(tensor.F64, []int{3, 2}, []float64{3, 3, 0, 3, 0, 0})
	want := []float64{2 + math.Sqrt2, math.Sqrt2, -2, 2, -math.Sqrt2, -2 - math.Sqrt2}
	for _, mode := range []func(*tensor.Func, ...int) (*tensor.Func, error){ValueAndGrad, ForwardGradient} {
		g, err := mode(f, 0)
		agree(t, "gradient", mustRun(t, must(t, g, err), []*tensor.Array{points})[1:], [][]float64{want}, 1e-15)
	}
}

// TestHessianWhereACotangentIsZero: a product has the mixed derivative g'(y) where x is 0 too, where the gradient by y is 0 by chance.
func TestHessianWhereACotangentIsZero(t *testing.T) {
	for name, g := range map[string]func(y tensor.Value) tensor.Value{
		"sqrt": tensor.Value.Sqrt, "log": tensor.Value.Log, "reciprocal": tensor.Value.Reciprocal, "log1p": tensor.Value.Log1p, "lgamma": tensor.Value.Lgamma,
		"power": func(y tensor.Value) tensor.Value { return y.Pow(1.5) }, "softplus": tensor.Value.Softplus, "tan": tensor.Value.Tan,
		"factor": func(y tensor.Value) tensor.Value { return y.Mul(tensor.Lift([]float64{0.1, 0.3, 0.6})).Sqrt().Sum() },
	} {
		f, err := tensor.Trace(name, tensor.F64, []tensor.Param{{DType: tensor.F64, Shape: []int{2}}}, func(in []tensor.Value) []tensor.Value {
			return []tensor.Value{in[0].At(0).Mul(g(in[0].At(1)))}
		})
		h, err := Hessian(must(t, f, err), 0)
		at := func(x float64) []float64 {
			return mustRun(t, must(t, h, err), []*tensor.Array{tensor.ArrayOf(tensor.F64, []int{2}, []float64{x, 0.5})})[2]
		}
		got, near := at(0), at(1e-14)
		for i, want := range near {
			if !(math.Abs(got[i]-want) < 1e-12) {
				t.Errorf("x·%s(y) at x = 0 has the Hessian %v, next to it %v", name, got, near)
				break
			}
		}
	}
}
