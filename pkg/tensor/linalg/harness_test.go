package linalg_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/mat"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type values = []tensor.Value

func must[T any](x T, err error) T {
	check(err)
	return x
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func trace(d tensor.DType, f func(a tensor.Value) values, shape ...int) *tensor.Func {
	return must(tensor.Trace("f", d, []tensor.Param{{DType: d, Shape: shape}}, func(in values) values { return f(in[0]) }))
}

// compile returns a function that runs f.
func compile(t testing.TB, e engine.Engine, f *tensor.Func) func(args ...[]float64) [][]float64 {
	x := must(e.Compile(simplify.Run(f), engine.Options{}))
	s := must(x.NewSession())
	t.Cleanup(func() {
		s.Close()
		x.Close()
	})
	return func(args ...[]float64) (out [][]float64) {
		for i, a := range args {
			check(s.Put(i, engine.Bytes(tensor.ArrayOf(f.In[i].DType, f.In[i].Shape, a))))
		}
		check(s.Run())
		for i, p := range f.Out {
			data := make([]byte, engine.SizeOf(p))
			check(s.Get(i, data))
			out = append(out, engine.ArrayOf(p.DType, p.Shape, data).Float64s())
		}
		return out
	}
}

// onEngines runs a test for all sizes on wasm, and for the last on XLA, which compiles slowly.
func onEngines(t *testing.T, sizes []int, test func(t *testing.T, e engine.Engine, n int)) {
	t.Run("wasm", func(t *testing.T) {
		for _, n := range sizes {
			test(t, wasm.Engine{}, n)
		}
	})
	t.Run("xla", func(t *testing.T) {
		require.SlowXLA(t)
		if err := xla.Built(); err != nil {
			require.Skip(t, "xla", err.Error())
		}
		if _, err := plugin.Find(require.Platform()); err != nil {
			require.Skip(t, "xla", err.Error())
		}
		test(t, must(xla.Open(require.Platform(), xla.Config{Programs: t.TempDir()})), sizes[len(sizes)-1])
	})
}

func random() *rand.Rand { return rand.New(rand.NewPCG(testseed.Shift(1), 2)) }

func normals(r *rand.Rand, n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = r.NormFloat64()
	}
	return out
}

func matrixOf(n int, f func(i, j int) float64) *mat.Dense {
	a := mat.NewDense(n, n, nil)
	a.Apply(func(i, j int, _ float64) float64 { return f(i, j) }, a)
	return a
}

func elements(a mat.Matrix) []float64 { return mat.DenseCopyOf(a).RawMatrix().Data }

func times(factors ...mat.Matrix) *mat.Dense {
	var out mat.Dense
	out.Product(factors...)
	return &out
}

func indicator(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

func identity(n int) *mat.Dense {
	return matrixOf(n, func(i, j int) float64 { return indicator(i == j) })
}

// withSpectrum returns a random symmetric matrix with the given eigenvalues.
func withSpectrum(r *rand.Rand, n int, value func(i int) float64) *mat.Dense {
	var qr mat.QR
	var q mat.Dense
	qr.Factorize(mat.NewDense(n, n, normals(r, n*n)))
	qr.QTo(&q)
	return times(&q, matrixOf(n, func(i, j int) float64 { return indicator(i == j) * value(i) }), q.T())
}

// hardMatrices returns ordinary, ill-conditioned, singular and badly scaled matrices, and ones with repeated eigenvalues.
func hardMatrices(r *rand.Rand, n int) map[string]*mat.Dense {
	distance := func(i, j int) float64 { return math.Abs(float64(i - j)) }
	return map[string]*mat.Dense{
		"random":    mat.NewDense(n, n, normals(r, n*n)),
		"tiny":      matrixOf(n, func(_, _ int) float64 { return 1e-200 * r.NormFloat64() }),
		"huge":      matrixOf(n, func(_, _ int) float64 { return 1e200 * r.NormFloat64() }),
		"sparse":    matrixOf(n, func(_, _ int) float64 { return indicator(r.IntN(n) == 0) * r.NormFloat64() }),
		"Hilbert":   matrixOf(n, func(i, j int) float64 { return 1 / float64(i+j+1) }),
		"kernel":    matrixOf(n, func(i, j int) float64 { return math.Exp(-distance(i, j) * distance(i, j)) }),
		"Wilkinson": matrixOf(n, func(i, j int) float64 { return indicator(i == j)*distance(i, n/2) + indicator(distance(i, j) == 1) }),
		"cycle":     matrixOf(n, func(i, j int) float64 { return indicator(j == (i+1)%n) }),
		"Jordan":    matrixOf(n, func(i, j int) float64 { return indicator(j == i+1) - indicator(j == i) }),
		"ones":      matrixOf(n, func(_, _ int) float64 { return 1 }),
		"zero":      mat.NewDense(n, n, nil),
		"identity":  identity(n),
		"repeated":  withSpectrum(r, n, func(i int) float64 { return float64(1 + i%2) }),
		"geometric": withSpectrum(r, n, func(i int) float64 { return math.Pow(1e-10, float64(i)/float64(n)) }),
	}
}

func largest(x []float64) (most float64) {
	for _, v := range x {
		most = max(most, math.Abs(v))
	}
	return most
}

// near requires an absolute error within the tolerance, which NaN is not.
func near(t *testing.T, name string, got, want []float64, tolerance float64) {
	t.Helper()
	for i := range max(len(got), len(want)) {
		if got[i] != want[i] && !(math.Abs(got[i]-want[i]) <= tolerance) {
			t.Errorf("%s: element %d of %d is %v, want %v ± %.2g", name, i, len(want), got[i], want[i], tolerance)
			return
		}
	}
}
