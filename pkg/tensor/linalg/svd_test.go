package linalg_test

import (
	"fmt"
	"math"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/mat"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/linalg"
)

func svd(a tensor.Value) values {
	u, s, v := linalg.SVD(a)
	return values{u, s, v}
}

func TestSVDAgainstLAPACK(t *testing.T) {
	onEngines(t, []int{1, 2, 40, 7}, func(t *testing.T, e engine.Engine, n int) {
		k := (n + 1) / 2
		for _, shape := range [][2]int{{n, n}, {n, k}} {
			run := compile(t, e, trace(tensor.F64, svd, shape[:]...))
			for name, whole := range hardMatrices(random(), n) {
				a, k := whole.Slice(0, n, 0, shape[1]), shape[1]
				name = fmt.Sprint(name, shape)
				out := run(elements(a))
				var want mat.SVD
				want.Factorize(a, mat.SVDNone)
				bound := backwardError(n) * want.Values(nil)[0]
				u, v := mat.NewDense(n, k, out[0]), mat.NewDense(k, k, out[2])
				near(t, name+": values", out[1], want.Values(nil), bound)
				near(t, name+": UΣVᵀ", elements(times(u, mat.NewDiagDense(k, out[1]), v.T())), elements(a), bound)
				near(t, name+": UᵀU", elements(times(u.T(), u)), elements(identity(k)), backwardError(n))
				near(t, name+": VᵀV", elements(times(v.T(), v)), elements(identity(k)), backwardError(n))
			}
		}
	})
}

// TestSVDGradients has tall and wide matrices, and the polar factor, which is smooth where singular values are repeated.
func TestSVDGradients(t *testing.T) {
	polar := func(a tensor.Value) values {
		u, s, v := linalg.SVD(a)
		return values{weighted(u.MatMul(v.SwapAxes(-1, -2))).Add(s.Sin().Sum())}
	}
	r := random()
	for name, matrix := range map[string]func() *mat.Dense{
		"tall":       func() *mat.Dense { return mat.NewDense(5, 3, normals(r, 15)) },
		"wide":       func() *mat.Dense { return mat.NewDense(2, 4, normals(r, 8)) },
		"identity":   func() *mat.Dense { return identity(3) },
		"repeated":   func() *mat.Dense { return withSpectrum(r, 3, func(i int) float64 { return math.Exp(float64(i % 2)) }) },
		"orthogonal": func() *mat.Dense { return withSpectrum(r, 20, func(i int) float64 { return float64(1 - i%2*2) }) },
	} {
		m, n := matrix().Dims()
		run := compile(t, wasm.Engine{}, gradientOf(trace(tensor.F64, polar, m, n)))
		for range 20 {
			a, direction := elements(matrix()), normals(r, m*n)
			got := []float64{floats.Dot(run(a)[1], direction)}
			nearRelative(t, name, got, differences(run, a, direction, 1e-6)[0], 1e-6)
		}
	}
}
