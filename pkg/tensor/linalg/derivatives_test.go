package linalg_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"gonum.org/v1/gonum/floats"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/compiler/vmap"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/reference"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// weighted sums each matrix with unequal weights.
func weighted(a tensor.Value) tensor.Value {
	places := tensor.Iota(a.DType(), 0, a.Dim(-2)*a.Dim(-1)).Reshape(a.Dim(-2), a.Dim(-1))
	return a.Mul(places.Add(1.0).Sqrt().Mul(7.3).Rem(2.0).Sub(1.0)).Sum(-2, -1)
}

// scalars are smooth functions with one number for each matrix.
var scalars = map[string]func(a tensor.Value) tensor.Value{
	"lu":    func(a tensor.Value) tensor.Value { return weighted(linalg.FactorLU(a).Factors) },
	"solve": func(a tensor.Value) tensor.Value { return weighted(linalg.Solve(a, a.Square())) },
	"exp":   func(a tensor.Value) tensor.Value { return weighted(linalg.Exp(a)) },
	"determinant": func(a tensor.Value) tensor.Value {
		log, _ := linalg.LogDeterminant(a)
		return log
	},
	"eigen": func(a tensor.Value) tensor.Value {
		lambda, v := linalg.SymmetricEigen(a)
		return weighted(v.Mul(lambda.Sin().ExpandDims(-2)).MatMul(v.SwapAxes(-1, -2)))
	},
	"svd": func(a tensor.Value) tensor.Value {
		u, sigma, v := linalg.SVD(a)
		return weighted(u.Mul(sigma.Sin().ExpandDims(-2)).MatMul(v.SwapAxes(-1, -2)))
	},
}

func total(d tensor.DType, name string, shape ...int) *tensor.Func {
	return trace(d, func(a tensor.Value) values { return values{scalars[name](a).Sum()} }, shape...)
}

func gradientOf(f *tensor.Func) *tensor.Func { return must(grad.ValueAndGrad(f, 0)) }

// wellConditioned returns unsymmetric matrices that need row interchanges.
func wellConditioned(count, n int) (out []float64) {
	r := random()
	for k := range count {
		a := elements(withSpectrum(r, n, func(i int) float64 { return float64((1-i%2*2)*(n+2*i+k)) / float64(n) }))
		out = append(out, floats.AddScaledTo(a, a, 0.1/float64(n), normals(r, n*n))...)
	}
	return out
}

// differences returns the central differences of all results of run.
func differences(run func(...[]float64) [][]float64, a, direction []float64, step float64) [][]float64 {
	up := run(floats.AddScaledTo(slices.Clone(a), a, step, direction))
	down := run(floats.AddScaledTo(slices.Clone(a), a, -step, direction))
	for i := range up {
		floats.Sub(up[i], down[i])
		floats.Scale(0.5/step, up[i])
	}
	return up
}

func nearRelative(t *testing.T, name string, got, want []float64, tolerance float64) {
	t.Helper()
	near(t, name, got, want, tolerance*(1+largest(want)))
}

func TestModesOfDifferentiation(t *testing.T) {
	e := wasm.Engine{}
	for name := range scalars {
		for _, n := range []int{1, 3, 26} {
			t.Run(fmt.Sprint(name, n), func(t *testing.T) {
				a, direction := wellConditioned(1, n), normals(random(), n*n)
				f := total(tensor.F64, name, n, n)
				g := gradientOf(f)
				run := compile(t, e, g)
				gradient, want := run(a)[1], differences(run, a, direction, 1e-7)
				nearRelative(t, "reverse", []float64{floats.Dot(gradient, direction)}, want[0], 1e-5)
				forward := compile(t, e, must(grad.JVP(g, 0)))(a, direction)
				nearRelative(t, "forward", forward[2], want[0], 1e-5)
				nearRelative(t, "forward over reverse", forward[3], want[1], 1e-5)
				twice := compile(t, e, must(grad.VJP(g, 0)))(a, []float64{0}, direction)
				nearRelative(t, "reverse over reverse", twice[len(twice)-1], want[1], 1e-5)
				nearRelative(t, "f32", compile(t, e, gradientOf(total(tensor.F32, name, n, n)))(a)[1], gradient, 1e-3)
				if name != "eigen" && name != "svd" {
					nearRelative(t, "inlined", compile(t, e, gradientOf(simplify.Run(f)))(a)[1], gradient, 1e-11)
				}
			})
		}
	}
}

// TestGradientsOfHardMatrices moves along S·A + A·Sᵀ + A with antisymmetric S, which keeps eigenvalues small or repeated.
func TestGradientsOfHardMatrices(t *testing.T) {
	onEngines(t, []int{2, 4}, func(t *testing.T, e engine.Engine, n int) {
		matrices := hardMatrices(random(), n)
		s := matrixOf(n, func(i, j int) float64 { return math.Sin(float64(i*i - j*j)) })
		for name, cases := range map[string][]string{
			"solve":       {"Hilbert", "repeated", "Jordan", "cycle"},
			"determinant": {"Hilbert", "repeated", "Jordan", "cycle"},
			"eigen":       {"Hilbert", "repeated", "geometric", "ones", "identity"},
			"exp":         {"Hilbert", "repeated", "geometric", "ones", "Jordan"},
		} {
			run := compile(t, e, gradientOf(total(tensor.F64, name, n, n)))
			for _, kind := range cases {
				a, direction := elements(matrices[kind]), elements(matrices[kind])
				floats.Add(direction, elements(times(s, matrices[kind])))
				floats.Add(direction, elements(times(matrices[kind], s.T())))
				got := []float64{floats.Dot(run(a)[1], direction)}
				nearRelative(t, name+" of "+kind, got, differences(run, a, direction, 1e-5)[0], 1e-4)
			}
			for _, bad := range []float64{math.NaN(), math.Inf(1)} {
				a := wellConditioned(1, n)
				a[1] = bad
				if got := run(a)[0]; largest(got) < math.Inf(1) {
					t.Errorf("%s of a matrix with %v is %v", name, bad, got)
				}
			}
		}
	})
}

// TestBatches compares short and long batches, vmap and the reference engine with single matrices.
func TestBatches(t *testing.T) {
	const n, count = 3, 6
	e, all := wasm.Engine{}, wellConditioned(count, n)
	for name := range scalars {
		g := gradientOf(total(tensor.F64, name, n, n))
		single := compile(t, e, g)
		var want []float64
		for a := range slices.Chunk(all, n*n) {
			want = append(want, single(a)[1]...)
		}
		near(t, name+", reference", compile(t, reference.Engine{}, g)(all[:n*n])[1], want[:n*n], 0)
		for _, shape := range [][]int{{2, n, n}, {2, count / 2, n, n}, {0, n, n}, {0, 0}} {
			size := tensor.NumElements(shape)
			got := compile(t, e, gradientOf(total(tensor.F64, name, shape...)))(all[:size])[1]
			nearRelative(t, fmt.Sprint(name, shape), got, want[:size], 1e-13)
		}
		lanes := trace(tensor.F64, func(a tensor.Value) values {
			return values{must(vmap.Of(g, count, []bool{true})).Apply(a.Transpose(1, 2, 0))[1].Transpose(2, 0, 1)}
		}, count, n, n)
		nearRelative(t, name+", vmap", compile(t, e, lanes)(all)[0], want, 1e-13)
	}
}

// TestDiscardedMatrix has a singular matrix, with too large a norm, in the untaken branch of a selection.
func TestDiscardedMatrix(t *testing.T) {
	for _, name := range []string{"solve", "determinant", "exp"} {
		f := trace(tensor.F64, func(a tensor.Value) values {
			return values{tensor.Select(a.At(0, 0).Lt(0.0), scalars[name](a), a.Sum())}
		}, 2, 2)
		near(t, name, compile(t, wasm.Engine{}, gradientOf(f))([]float64{1e12, 0, 0, 0})[1], []float64{1, 1, 1, 1}, 0)
	}
}

func BenchmarkGradient(b *testing.B) {
	for _, name := range []string{"determinant", "eigen", "exp"} {
		for _, shape := range [][]int{{3, 3}, {20, 3, 3}, {6, 6}, {20, 6, 6}, {7, 7}, {20, 7, 7}, {30, 30}, {150, 150}} {
			b.Run(fmt.Sprint(name, shape), func(b *testing.B) {
				run := compile(b, wasm.Engine{}, gradientOf(total(tensor.F64, name, shape...)))
				run(normals(random(), tensor.NumElements(shape)))
				for b.Loop() {
					run()
				}
			})
		}
	}
}
