package gp

import (
	"encoding/json"
	"math"
	"os"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// reference has what testdata/reference.py got from scikit-learn.
type reference struct {
	X, New  [][]float64
	Y       []float64
	Noise   float64
	Kernels map[string]struct {
		Matrix, Between, Covariance [][]float64
		Mean                        []float64
		LogLikelihood               float64 `json:"log_likelihood"`
	}
	Harmonics map[string][]float64
}

func read(t *testing.T) (out reference) {
	t.Helper()
	text, err := os.ReadFile("testdata/reference.json")
	if err == nil {
		err = json.Unmarshal(text, &out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// numbers evaluates what fn makes of x.
func numbers(t *testing.T, x float64, fn func(x tensor.Value) []tensor.Value) [][]float64 {
	t.Helper()
	f, err := tensor.Trace("test", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64}}, func(a []tensor.Value) []tensor.Value {
		out := fn(a[0])
		for i := range out {
			out[i] = tensor.In(a[0], out[i])
		}
		return out
	})
	if err != nil {
		t.Fatal(err)
	}
	arrays, err := eval.Run(f, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{x})})
	if err != nil {
		t.Fatal(err)
	}
	var out [][]float64
	for _, a := range arrays {
		out = append(out, a.Float64s())
	}
	return out
}

func compare(t *testing.T, what string, got, want []float64, tolerance float64) {
	t.Helper()
	if len(got) != len(want) {
		t.Fatalf("%s: %d numbers, want %d", what, len(got), len(want))
	}
	for i := range got {
		if !(math.Abs(got[i]-want[i]) <= tolerance*max(1, math.Abs(want[i]))) {
			t.Errorf("%s: element %d is %v, want %v", what, i, got[i], want[i])
		}
	}
}

// kernels are those of testdata/reference.py. one is 1, traced, so that nothing is a constant.
func kernels(one tensor.Value) map[string]Kernel {
	short, both := one.Mul(0.8), tensor.Stack(0, one.Mul(0.8), one.Mul(2.5))
	return map[string]Kernel{
		"squared exponential": SquaredExponential(short),
		"lengths":             SquaredExponential(both),
		"matern 1/2":          Matern12(short),
		"matern 3/2":          Matern32(short),
		"matern 5/2":          Matern52(both),
		"rational quadratic":  RationalQuadratic(short, 1.7),
		"periodic":            Periodic(short, 2.2).On(0),
		"linear":              Linear(0).Add(Constant().Scale(0.5)),
		"white":               SquaredExponential(0.8).Add(White().Scale(0.5)),
		"sum and product":     SquaredExponential(short).Scale(1.5).Mul(Periodic(1.3, 2.2)).Add(Matern52(3).Scale(0.7)).On(0),
	}
}

// TestKernels compares covariances, marginal likelihoods and predictions with scikit-learn's. What is added to the diagonal, 1.5e-8 of it,
// is at most 1e-6 of the noise's variance here, and so are the changes in what follows.
func TestKernels(t *testing.T) {
	r := read(t)
	if len(r.Kernels) != len(kernels(tensor.Lift(1.0))) {
		t.Errorf("%d kernels in the reference", len(r.Kernels))
	}
	for name, want := range r.Kernels {
		t.Run(name, func(t *testing.T) {
			got := numbers(t, 1, func(one tensor.Value) []tensor.Value {
				k := kernels(one)[name]
				d := Marginal(k, r.X, r.Noise)
				mean, covariance := Marginal(k, r.New, r.Noise).given(d.x, tensor.Lift(r.Y), d.factor)
				return []tensor.Value{k.Matrix(r.X), k.Between(r.X, r.New), d.LogProb(tensor.Lift(r.Y)), mean, covariance}
			})
			compare(t, "matrix", got[0], slices.Concat(want.Matrix...), 1e-13)
			compare(t, "between", got[1], slices.Concat(want.Between...), 1e-13)
			compare(t, "log likelihood", got[2], []float64{want.LogLikelihood}, 3e-6)
			compare(t, "mean", got[3], want.Mean, 3e-6)
			compare(t, "covariance", got[4], slices.Concat(want.Covariance...), 3e-6)
		})
	}
}

// TestGradients compares derivatives by a length with finite differences: the distance of a place from itself must not make them NaN.
func TestGradients(t *testing.T) {
	r := read(t)
	for name := range r.Kernels {
		f, err := tensor.Trace("density", tensor.F64, []tensor.Param{{Name: "x", DType: tensor.F64}}, func(a []tensor.Value) []tensor.Value {
			return []tensor.Value{Marginal(kernels(a[0])[name], r.X, r.Noise).WithMean(a[0]).LogProb(tensor.Lift(r.Y))}
		})
		if err != nil {
			t.Fatal(err)
		}
		g, err := grad.ValueAndGrad(f, 0)
		if err != nil {
			t.Fatal(err)
		}
		at := func(x float64) (float64, float64) {
			out, err := eval.Run(g, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{x})})
			if err != nil {
				t.Fatal(err)
			}
			return out[0].Float64s()[0], out[1].Float64s()[0]
		}
		const h = 1e-5
		up, _ := at(1 + h)
		down, _ := at(1 - h)
		if _, got := at(1); !(math.Abs(got-(up-down)/(2*h)) < 1e-6*max(1, math.Abs(got))) {
			t.Errorf("%s: derivative %v, want %v", name, got, (up-down)/(2*h))
		}
	}
}

// TestSpectralDensities: the covariances of the approximation come close to the kernel's inside the domain: to what the frequencies that are
// left out would add.
func TestSpectralDensities(t *testing.T) {
	line, plane := []float64{-1, -0.3, 0, 0.9}, [][]float64{{-1, 0.2}, {-0.3, 0.4}, {0, 0}, {0.9, -0.7}}
	for name, c := range map[string]struct {
		kernel    Kernel
		x         any
		domain    Domain
		tolerance float64
	}{
		"squared exponential": {SquaredExponential(0.5), line, Within(-4, 4, 60), 1e-10},
		"matern 5/2":          {Matern52(0.5), line, Within(-5, 5, 400), 1e-6},
		"matern 3/2":          {Matern32(0.5), line, Within(-5, 5, 400), 1e-4},
		"matern 1/2":          {Matern12(0.5), line, Within(-5, 5, 2000), 3e-3},
		"rational quadratic":  {RationalQuadratic(0.5, 4.5), line, Within(-14, 14, 400), 1e-4},
		"of many lengths":     {RationalQuadratic([]float64{0.5, 0.8}, 5), plane, Within([]float64{-7, -9}, []float64{7, 9}, 70), 1e-3},
		"sum":                 {SquaredExponential(0.5).Add(Matern52(0.7).Scale(2)), line, Within(-7, 7, 500), 1e-5},
		"plane":               {SquaredExponential([]float64{0.5, 0.8}), plane, Within([]float64{-4, -5}, []float64{4, 5}, 40, 30), 1e-8},
		"matern in the plane": {Matern52([]float64{0.5, 0.8}), plane, Within([]float64{-4, -5}, []float64{4, 5}, 60), 3e-4},
	} {
		t.Run(name, func(t *testing.T) {
			got := numbers(t, 1, func(tensor.Value) []tensor.Value {
				basis, w := c.domain.basis(places(c.x))
				return []tensor.Value{basis.Mul(c.kernel.density(w)).MatMul(basis.Transpose()), c.kernel.Matrix(c.x)}
			})
			compare(t, "covariance", got[0], got[1], c.tolerance)
		})
	}
}

// TestManyLengths compares the spectral density of the rational quadratic kernel with its Bessel functions, 2 (2π)^(d/2) α^α/Γ(α) (w²/2α)^(ν/2)
// K_ν(√(2α) w) with ν = α − d/2 by scipy.special.kv, and its derivative by α with finite differences.
func TestManyLengths(t *testing.T) {
	for _, c := range []struct {
		alpha     float64
		d         int
		w2, value float64
	}{
		{0.3, 1, 3, 0.26471955356688615}, {1.7, 1, 0.5, 1.8073740981723545}, {1.7, 1, 40, 0.00019819057188152832}, {1, 2, 3, 0.8318901400660969},
		{30, 1, 0.5, 1.9535809104310966}, {0.5, 3, 0.5, 18.395017138458808}, {0.5, 1, 1, 2 * 0.4210244382407083},
	} {
		f, err := tensor.Trace("density", tensor.F64, []tensor.Param{{Name: "alpha", DType: tensor.F64}}, func(a []tensor.Value) []tensor.Value {
			return []tensor.Value{manyLengths(a[0], c.d, tensor.Full(c.w2, 1)).Sum()}
		})
		if err != nil {
			t.Fatal(err)
		}
		g, err := grad.ValueAndGrad(f, 0)
		if err != nil {
			t.Fatal(err)
		}
		at := func(alpha float64) (float64, float64) {
			out, err := eval.Run(g, []*tensor.Array{tensor.ArrayOf(tensor.F64, nil, []float64{alpha})})
			if err != nil {
				t.Fatal(err)
			}
			return out[0].Float64s()[0], out[1].Float64s()[0]
		}
		const h = 1e-4
		up, _ := at(c.alpha + h)
		down, _ := at(c.alpha - h)
		value, derivative := at(c.alpha)
		if math.Abs(value/c.value-1) > 1e-6 {
			t.Errorf("α = %v, %d dimensions, w² = %v: %v, want %v", c.alpha, c.d, c.w2, value, c.value)
		}
		if want := (up - down) / (2 * h); math.Abs(derivative-want) > 1e-4*c.value {
			t.Errorf("α = %v, %d dimensions, w² = %v: derivative %v, want %v", c.alpha, c.d, c.w2, derivative, want)
		}
	}
}

func TestHarmonics(t *testing.T) {
	r := read(t)
	for length, want := range r.Harmonics {
		var l float64
		if err := json.Unmarshal([]byte(length), &l); err != nil {
			t.Fatal(err)
		}
		got := numbers(t, l, func(l tensor.Value) []tensor.Value { return []tensor.Value{harmonics(l, len(want))} })
		compare(t, length, got[0], want, 1e-14)
	}
}

// TestSizes: no place, one, and one twice.
func TestSizes(t *testing.T) {
	for n := range 3 {
		got := numbers(t, 1, func(one tensor.Value) []tensor.Value {
			k, x := SquaredExponential(one), tensor.Zeros(tensor.F64, n)
			f, w := Within(-2, 2, 3).basis(places(x))
			return []tensor.Value{Marginal(k, x, 0).LogProb(x), f.Sum(), w}
		})
		if math.IsNaN(got[0][0]) || math.IsNaN(got[1][0]) {
			t.Errorf("%d places: %v", n, got)
		}
	}
}

func TestMistakes(t *testing.T) {
	for want, fn := range map[string]func(){
		"lengths":  func() { SquaredExponential([]float64{1, 2, 3}).Matrix([][]float64{{1, 2}}) },
		"places":   func() { Matern12(1).Matrix(1.0) },
		"column":   func() { Matern12(1).On(2).Matrix([][]float64{{1, 2}}) },
		"bounds":   func() { Within(1, 0, 3) },
		"counts":   func() { Within([]float64{0, 0}, []float64{1, 1}, 3, 4, 5) },
		"no count": func() { Within(0, 1) },
		"density":  func() { HilbertSpace(nil, "f", Linear(0), []float64{0}, Within(-1, 1, 3)) },
	} {
		func() {
			defer func() {
				if _, ok := recover().(*tensor.Error); !ok {
					t.Errorf("%s: no error", want)
				}
			}()
			fn()
		}()
	}
}

var _ dist.Continued = MarginalDist{}

// TestUnderflowingSpectrum has the scales (2π)^¼·√ℓ at frequency 0, and 0 at frequency 100.
func TestUnderflowingSpectrum(t *testing.T) {
	slope := numbers(t, 4, func(x tensor.Value) []tensor.Value {
		_, gradient := grad.Of(func(length tensor.Value) tensor.Value {
			return SquaredExponential(length).weightScales(tensor.In(x, [][]float64{{0}, {100}})).Sum()
		}, x)
		return []tensor.Value{gradient}
	})[0]
	compare(t, "the slope", slope, []float64{math.Pow(2*math.Pi, 0.25) / 4}, 1e-14)
}
