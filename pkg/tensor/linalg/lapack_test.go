package linalg_test

import (
	"math"
	"slices"
	"testing"

	"gonum.org/v1/gonum/mat"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

// backwardError is that of a stable algorithm for n rows, relative to the norm.
func backwardError(n int) float64 { return 8 * float64(n) * 0x1p-52 }

func TestLUAgainstLAPACK(t *testing.T) {
	onEngines(t, []int{1, 2, 3, 24, 61, 25}, func(t *testing.T, e engine.Engine, n int) {
		one := elements(identity(n))
		run := compile(t, e, trace(tensor.F64, func(a tensor.Value) values {
			f := linalg.FactorLU(a)
			log, sign := linalg.LogDeterminant(a)
			return values{f.Factors, f.Rows, log, sign, linalg.Inverse(a), f.SolveTransposed(tensor.In(a, one).Reshape(n, n))}
		}, n, n))
		for name, a := range hardMatrices(random(), n) {
			out := run(elements(a))
			l := matrixOf(n, func(i, j int) float64 { return indicator(i > j)*out[0][i*n+j] + indicator(i == j) })
			u := matrixOf(n, func(i, j int) float64 { return indicator(i <= j) * out[0][i*n+j] })
			permuted := matrixOf(n, func(i, j int) float64 { return a.At(int(out[1][i]), j) })
			near(t, name+": L·U", elements(times(l, u)), elements(permuted), backwardError(n)*a.Norm(1))
			near(t, name+": multipliers", elements(l), make([]float64, n*n), 1+backwardError(1))

			var want mat.LU
			want.Factorize(a)
			log, sign := want.LogDet()
			if name == "zero" || (name == "ones" && n > 1) {
				near(t, name+": determinant", slices.Concat(out[2], out[3]), []float64{math.Inf(-1), 0}, 0)
				if largest(out[4]) < math.Inf(1) {
					t.Errorf("%s has a finite inverse", name)
				}
			}
			var inverse mat.Dense
			bound := backwardError(n) * want.Cond()
			if bound > 0.1 || inverse.Inverse(a) != nil {
				continue
			}
			near(t, name+": determinant", slices.Concat(out[2], out[3]), []float64{log, sign}, bound+backwardError(n)*math.Abs(log))
			near(t, name+": inverse", out[4], elements(&inverse), bound*inverse.Norm(1))
			near(t, name+": transposed", out[5], elements(inverse.T()), bound*inverse.Norm(1))
		}
	})
}

func eigen(a tensor.Value) values {
	lambda, vectors := linalg.SymmetricEigen(a)
	return values{lambda, vectors}
}

func symmetricPart(a *mat.Dense, n int) []float64 {
	return elements(matrixOf(n, func(i, j int) float64 { return (a.At(i, j) + a.At(j, i)) / 2 }))
}

func checkEigen(t *testing.T, name string, a *mat.Dense, out [][]float64, relative float64) {
	t.Helper()
	n := len(out[0])
	v := mat.NewDense(n, n, out[1])
	near(t, name+": VᵀV", elements(times(v.T(), v)), elements(identity(n)), relative)
	near(t, name+": VΛVᵀ", elements(times(v, mat.NewDiagDense(n, out[0]), v.T())), symmetricPart(a, n), relative*a.Norm(1))
}

func TestEigenAgainstLAPACK(t *testing.T) {
	onEngines(t, []int{1, 2, 3, 50, 21}, func(t *testing.T, e engine.Engine, n int) {
		run := compile(t, e, trace(tensor.F64, eigen, n, n))
		for name, a := range hardMatrices(random(), n) {
			out := run(elements(a))
			checkEigen(t, name, a, out, backwardError(n))
			var want mat.EigenSym
			want.Factorize(mat.NewSymDense(n, symmetricPart(a, n)), true)
			near(t, name+": eigenvalues", out[0], want.Values(nil), backwardError(n)*a.Norm(1))
		}
	})
}

// TestEigenOfWildScales has sparse matrices with elements of any size, on which QR sweeps may underflow and stall.
func TestEigenOfWildScales(t *testing.T) {
	const n = 7
	for d, c := range map[tensor.DType]struct{ decades, relative float64 }{
		tensor.F64: {decades: 250, relative: backwardError(n)},
		tensor.F32: {decades: 30, relative: backwardError(n) * 0x1p29},
	} {
		r := random()
		run := compile(t, wasm.Engine{}, trace(d, eigen, n, n))
		for trial := 0; trial < 500 && !t.Failed(); trial++ {
			density, decades := r.Float64(), c.decades*r.Float64()
			a := matrixOf(n, func(i, j int) float64 {
				present := j == i+1 || r.Float64() < density*density
				return indicator(present) * r.NormFloat64() * math.Pow(10, -decades*r.Float64())
			})
			checkEigen(t, d.String(), a, run(elements(a)), c.relative)
		}
	}
}

// TestEigenOfGradedCovariance checks that variables in small units keep their correlations.
func TestEigenOfGradedCovariance(t *testing.T) {
	const n = 6
	bound := backwardError(n) * 0x1p27 // half the digits
	r := random()
	run := compile(t, wasm.Engine{}, trace(tensor.F64, eigen, n, n))
	for trial := 0; trial < 300 && !t.Failed(); trial++ {
		c := withSpectrum(r, n, func(i int) float64 { return float64(1 + i) })
		c.Apply(func(i, j int, x float64) float64 { return x * indicator(i%2 == j%2) }, c) // two independent groups
		decades := normals(r, n)
		unit := func(i, j int) float64 { return math.Pow(10, 5*(decades[i]+decades[j])) }
		out := run(elements(matrixOf(n, func(i, j int) float64 { return c.At(i, j) * unit(i, j) })))
		v := mat.NewDense(n, n, out[1])
		again := times(v, mat.NewDiagDense(n, out[0]), v.T())
		near(t, "VΛVᵀ", elements(matrixOf(n, func(i, j int) float64 { return again.At(i, j) / unit(i, j) })), elements(c), bound)
	}
}

func exp(a tensor.Value) values { return values{linalg.Exp(a)} }

func TestExpAgainstGonum(t *testing.T) {
	onEngines(t, []int{1, 2, 6, 7, 3}, func(t *testing.T, e engine.Engine, n int) {
		run := compile(t, e, trace(tensor.F64, exp, n, n))
		for name, a := range hardMatrices(random(), n) {
			for _, norm := range []float64{1e-9, 0.74, 0.76, 1.49, 5, 40} {
				var want mat.Dense
				a.Scale(norm/max(a.Norm(math.Inf(1)), 1e-300), a)
				want.Exp(a)
				near(t, name, run(elements(a))[0], elements(&want), 4*backwardError(n)*(1+norm)*want.Norm(1))
			}
		}
	})
}

// TestExpOfStiffAbsorption has the closed form of a compartment model, up to the largest norm.
func TestExpOfStiffAbsorption(t *testing.T) {
	run := compile(t, wasm.Engine{}, trace(tensor.F64, exp, 2, 2))
	for _, k := range []float64{2, 1e4, 0x1p29 - 1} {
		want := []float64{math.Exp(-k), 0, k / (k - 1) * (math.Exp(-1) - math.Exp(-k)), math.Exp(-1)}
		near(t, "exponential", run([]float64{-k, 0, k, -1})[0], want, backwardError(1)*k)
	}
	if got := run([]float64{-0x1p30, 0, 0, -1})[0]; !math.IsNaN(got[3]) {
		t.Errorf("beyond the largest norm: %v, want NaN", got)
	}
}
