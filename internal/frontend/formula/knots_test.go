package formula

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestSmoothErrors compares the error of a fitted curve with mgcv's on the same rows. With -v it prints the table of
// docs/benchmarks.md.
func TestSmoothErrors(t *testing.T) {
	var r struct {
		Cases []struct {
			Name, Formula string
			Data          model.Data
			Truth         []float64
			Error         float64
		}
	}
	readJSON(t, "smooth-errors.json", &r)
	for _, c := range r.Cases {
		t.Run(c.Name, func(t *testing.T) {
			fit, rows := laplaceOf(t, c.Formula, c.Data), float64(len(c.Truth))
			var square, covered float64
			for i, truth := range c.Truth {
				miss := fit.mode["eta"][i] - truth
				square += miss * miss / rows
				if math.Abs(miss) < 1.645*fit.sd["eta"][i] {
					covered += 1 / rows
				}
			}
			got := math.Sqrt(square)
			t.Logf("error %.3f, mgcv's %.3f, ratio %.2f; the 90 %% intervals cover %.2f", got, c.Error, got/c.Error, covered)
			if !(got <= 1.5*c.Error) {
				t.Errorf("the error is %.3f, want at most 1.5 times mgcv's %.3f", got, c.Error)
			}
		})
	}
}

// knotsIn returns the knots of a model's first default smooth, and their shares of the rows.
func knotsIn(b *builder) (knots, shares []float64) {
	for _, s := range b.body {
		if c := asCall(s.value, "regress.SmoothAtKnots"); c != nil {
			return c.args[1].eval(nil).([]float64), c.args[2].eval(nil).([]float64)
		}
	}
	return nil, nil
}

func evenlySpaced(from, step float64, n int) (x []float64) {
	for i := range n {
		x = append(x, from+step*float64(i))
	}
	return x
}

// TestKnots has covariates whose best knots are evident, in several units.
func TestKnots(t *testing.T) {
	for name, c := range map[string]struct{ x, want []float64 }{
		"grid":            {evenlySpaced(0, 1, 91), evenlySpaced(0, 10, 10)},
		"outlier":         {append(evenlySpaced(0, 1, 81), 1e9), append(evenlySpaced(0, 10, 9), 1e9)},
		"clusters":        {append(evenlySpaced(0, 1, 41), evenlySpaced(5000, 1, 41)...), append(evenlySpaced(0, 10, 5), evenlySpaced(5000, 10, 5)...)},
		"ties":            {slices.Repeat(evenlySpaced(0, 1, 21), 3), evenlySpaced(0, 2, 11)},
		"few values":      {[]float64{1, 2, 2, 5, 5, 9}, []float64{1, 2, 5, 9}},
		"rounding errors": {[]float64{1, 2, 2 + 1e-15, 5, 5 + 1e-15, 9}, []float64{1, 2, 5, 9}},
	} {
		for _, unit := range []float64{1, 0x1p-60, 0x1p60} {
			inUnit := func(x []float64) (out []float64) {
				for _, v := range x {
					out = append(out, v*unit)
				}
				return out
			}
			_, b := built(t, "y ~ s(x)", model.Data{"x": inUnit(c.x), "y": evenlySpaced(0, 1, len(c.x))})
			if got, _ := knotsIn(b); !slices.Equal(got, inUnit(c.want)) {
				t.Errorf("%s in the unit %v: the knots are %v, want %v", name, unit, got, inUnit(c.want))
			}
		}
	}
}

// TestKnotsAmongOutliers: a dozen outliers, which would take all functions of a thin plate spline, leave the other rows their knots.
func TestKnotsAmongOutliers(t *testing.T) {
	x := append(evenlySpaced(0, 1, 500), evenlySpaced(1e4, 1e4, 12)...)
	_, b := built(t, "y ~ s(x)", model.Data{"x": x, "y": evenlySpaced(0, 1, len(x))})
	if knots, _ := knotsIn(b); len(knots) < 10 || len(knots) > 10+12 || knots[9] > 499 {
		t.Errorf("the knots are %v, want 10 below 500 and at most one for each outlier", knots)
	}
}

// TestSurveyedKnots: an outlier is a knot whether or not the sample has it, and its share is that of one row of the table.
func TestSurveyedKnots(t *testing.T) {
	r := rand.New(rand.NewPCG(testseed.Shift(7), 101))
	for _, outlier := range []float64{100, 1e6} { // only the second is far enough out to be oversampled
		columns := tall(r)
		x := columns["x"].F64
		for i := range x {
			x[i] = 18 + 27*r.Float64()
		}
		x[r.IntN(len(x))] = outlier
		f := sampling("y ~ s(x)", tallSample)
		table := divided(columns, r)
		knots, shares := knotsIn(must(f.buildSurveyed(table, nil, model.F64)))
		if inMemory, _ := knotsIn(must(f.buildInMemory(table.whole(), model.F64))); !slices.Equal(knots, inMemory) {
			t.Errorf("the knots are %v if streamed, and %v in memory", knots, inMemory)
		}
		// The bulk may end a few rows beyond the sample, and by chance the sample may have the first outlier.
		last := len(knots) - 1
		if knots[0] != slices.Min(x) || knots[last] != outlier || knots[last-1] < 40 || knots[last-1] > 45 || shares[last] > 2.0/tallSample {
			t.Errorf("with the outlier %v the knots are %v, with the shares %v", outlier, knots, shares)
		}
	}
}

// TestStoredKnots: a run that was stored with even knots keeps them.
func TestStoredKnots(t *testing.T) {
	for _, text := range []string{"y ~ s(price)", "y ~ x; sigma ~ t2(x, price, k = 4)"} {
		current := must(Read(text)).Stored()
		earlier := strings.Replace(current, "\n"+knotsLine, "", 1)
		for stored, want := range map[string]string{current: "regress.SmoothAtKnots(", earlier: "regress.Smooth("} {
			f := must(ReadStored(stored))
			source := must(f.build(few(), tensor.F64)).source()
			if !strings.Contains(source, want) || f.Stored() != stored || AsWritten(stored) != text {
				t.Errorf("%q is stored again as %q, and compiles to\n%s", stored, f.Stored(), source)
			}
		}
	}
}
