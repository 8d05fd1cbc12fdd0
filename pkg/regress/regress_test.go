package regress_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// The bases that R has, and the contrasts, are compared with its in internal/frontend/formula, as the sites are with their densities.

func computed(x []float64, f func(x tensor.Value) tensor.Value) []float64 {
	out, _ := tensor.Static(eval.Constant(func(trace tensor.Value) tensor.Value { return f(tensor.In(trace, x)) }))
	return out
}

// TestSmooth: its prior is that of an integrated random walk without its straight line, whose variances are 1/λ⁴ with cos λ · cosh λ = 1 (a free beam).
func TestSmooth(t *testing.T) {
	const n, k = 2000, 60
	x := make([]float64, n)
	for i := range x {
		x[i] = 3 + 4*(float64(i)+0.5)/n
	}
	b := computed(x, func(x tensor.Value) tensor.Value { return regress.Smooth(x, 3, 7, k) })
	for j, root := range []float64{4.730041, 7.853205, 10.995608} {
		var level, slope, square float64
		for i, at := range x {
			v := b[i*(k-2)+j]
			level, slope, square = level+v/n, slope+v*(at-5)/n, square+v*v/n
		}
		// All 1/λ⁴ add up to 1/420. Coefficients stand for the function to the order of the squared distance of knots: (λ/57)²/3.
		if want := 420 / math.Pow(root, 4); math.Abs(square/want-1) > root*root/(57*57) || math.Abs(level) > 1e-6 || math.Abs(slope) > 1e-3 {
			t.Errorf("column %d has the mean %v, the slope %v and the mean square %v, want 0, 0 and %v", j, level, slope, square, want)
		}
	}
	far := computed([]float64{7, 8, 10, 7 - 1e-6}, func(x tensor.Value) tensor.Value { return regress.Smooth(x, 3, 7, 4).Take(0, 1) })
	if slope := (far[0] - far[3]) / 1e-6; math.Abs(far[1]-far[0]-slope) > 1e-4 || math.Abs(far[2]-far[0]-3*slope) > 1e-4 {
		t.Errorf("beyond its end it is %v, and has the slope %v before", far[:3], slope)
	}
}

// TestLinks: log odds keep their digits where the probabilities have none.
func TestLinks(t *testing.T) {
	for name, c := range map[string]struct {
		link    func(tensor.Value) tensor.Value
		x, want []float64
	}{
		"probit":  {regress.Probit, []float64{0, 40, -40}, []float64{0, 804.6084420137538, -804.6084420137538}},
		"cloglog": {regress.Cloglog, []float64{0, -50, 5}, []float64{math.Log(math.E - 1), -50, math.Exp(5)}},
		"cauchit": {regress.Cauchit, []float64{0, 1}, []float64{0, math.Log(3)}},
		"logit":   {regress.Logit, []float64{0.25, 1e-300}, []float64{-math.Log(3), -300 * math.Ln10}},
	} {
		for i, got := range computed(c.x, c.link) {
			if !(math.Abs(got-c.want[i]) <= 1e-13*(1+math.Abs(c.want[i]))) {
				t.Errorf("%s of %v is %v, want %v", name, c.x[i], got, c.want[i])
			}
		}
	}
}
