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

// TestSmoothAtKnots: uneven knots give the prior of TestSmooth, up to its scale, and a distant knot leaves that scale alone.
func TestSmoothAtKnots(t *testing.T) {
	const k = 60
	basisAt := func(x, knots, shares []float64) []float64 {
		return computed(x, func(x tensor.Value) tensor.Value { return regress.SmoothAtKnots(x, knots, shares) })
	}
	for _, bulge := range []float64{0, 0.5} {
		knots, shares := make([]float64, k), make([]float64, k)
		for i := range knots {
			u := float64(i) / (k - 1)
			knots[i] = 550 + 4*(u+bulge*u*(1-u))
		}
		for i := range shares { // of rows that are uniform on [550, 554]
			shares[i] = (knots[min(i+1, k-1)] - knots[max(i-1, 0)]) / 8
		}
		b, scale := basisAt(knots, knots, shares), 1.0
		for j, root := range []float64{4.730041, 7.853205, 10.995608} {
			var level, slope, square float64
			for i, at := range knots {
				v := b[i*(k-2)+j]
				level, slope, square = level+shares[i]*v, slope+shares[i]*v*(at-552), square+shares[i]*v*v
			}
			want := 420 / math.Pow(root, 4)
			if j == 0 && bulge != 0 {
				scale = square / want
			}
			// The trapezoidal rule errs by the order of (λh)², where the longest piece h is 1.5/59.
			if math.Abs(square/(scale*want)-1) > math.Pow(root*1.5/(k-1), 2) || math.Abs(level) > 1e-9 || math.Abs(slope) > 1e-9 {
				t.Errorf("bulge %v: column %d has the mean %v, the slope %v and the mean square %v, want 0, 0 and %v", bulge, j, level, slope, square, scale*want)
			}
		}
	}
	// A second difference ignores the straight line. Over the spacing h its variance is 420 · 2h³/3, and h is 1/4 here.
	for _, last := range []float64{4, 1e3, 1e9} {
		b := basisAt([]float64{0, 1, 2, -1, -2, -1e-4, 1e-4}, []float64{0, 1, 2, 3, last}, []float64{0.2, 0.3, 0.3, 0.199, 0.001})
		variance := 0.0
		for j := range 3 {
			variance += math.Pow(b[j]-2*b[3+j]+b[6+j], 2)
			beyond, at := b[j]-2*b[9+j]+b[12+j], b[15+j]-2*b[j]+b[18+j]
			if max(math.Abs(beyond), math.Abs(at)) > 1e-9*math.Abs(b[j]) {
				t.Errorf("last knot %v: column %d bends by %v before the first knot, and by %v at it", last, j, beyond, at)
			}
		}
		// The tangent at the last knot continues the spline.
		h := (last - 3) * 1e-4
		end := basisAt([]float64{last - h, last, last + h}, []float64{0, 1, 2, 3, last}, []float64{0.2, 0.3, 0.3, 0.199, 0.001})
		if before, after := end[3]-end[0], end[6]-end[3]; math.Abs(after/before-1) > 1e-6 {
			t.Errorf("last knot %v: the first column rises by %v before it, and by %v after", last, before, after)
		}
		if want := 420.0 * 2 / (3 * 64); math.Abs(variance/want-1) > 1e-6 {
			t.Errorf("last knot %v: a second difference has the variance %v, want %v", last, variance, want)
		}
	}
}
