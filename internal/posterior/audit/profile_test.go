package audit_test

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file tests the modes that lie beyond the range of dispersed starts.

// checkOnlyOther checks that there is one other mode, with the given log mass ratio, and returns where a site differs.
func checkOnlyOther(t *testing.T, modes *store.ModeSearch, site string, logRatio, tolerance float64) (main, other float64) {
	t.Helper()
	if len(modes.Others) != 1 || modes.NotMade != "" || !(math.Abs(float64(modes.Others[0].LogMassRatio)-logRatio) < tolerance) {
		t.Fatalf("got %+v, want one other mode with the log mass ratio %.2f", modes, logRatio)
	}
	parameters := modes.Others[0].Parameters
	i := slices.IndexFunc(parameters, func(p store.ModeParameter) bool { return p.Site == site })
	if i < 0 {
		t.Fatalf("%s is not among %+v", site, parameters)
	}
	return float64(parameters[i].Main), float64(parameters[i].Value)
}

// TestProfileFreesCoefficients has both modes of a scale on a narrow, curved ridge. With the coefficient fixed, or moved along
// the tangent, the log density falls by thousands on the way. The coefficient integrates to 1, so the weights are the masses.
func TestProfileFreesCoefficients(t *testing.T) {
	for _, far := range []float64{-8, 8} {
		run := testmodels.RunOf(func(c *model.Context) {
			u := c.Sample("scale", dist.LogNormal(0, 100)).Log()
			c.Factor("prior", dist.Normal(0, 1).LogProb(u).LogAddExp(dist.Normal(far, 0.5).LogProb(u).Add(4.0)))
			c.Sample("b", dist.Normal(u.Mul(3.0).Add(u.Square().Mul(0.1)), 0.1))
		})
		main, _ := checkOnlyOther(t, modesOf(t, run, testmodels.FirstGlobal(2, 0), 1), "scale", -4, 0.2)
		if !(math.Abs(math.Log(main)-far) < 0.5) {
			t.Errorf("the heaviest mode has the log scale %v, want %v", math.Log(main), far)
		}
	}
}

// A smooth has an orthonormal basis of cosines. Along cosine k the data have the amplitude smoothAmplitude(k), and the prior
// has the sd tau·smoothWeight(k). The second ten are either noise, or signal under a far larger tau.
const smoothRows, smoothSize = 60, 20

func smoothAmplitude(k int) float64 { return []float64{3, 0.8, 0.1}[min(k/10, 2)] }
func smoothWeight(k int) float64    { return []float64{1, 0.002, 0}[min(k/10, 2)] }

func smooth(centred bool) *bundle.Reduced {
	var basis [][]float64
	y := make([]float64, smoothRows)
	for k := range smoothRows {
		cosine := make([]float64, smoothRows)
		for i := range cosine {
			cosine[i] = math.Sqrt(2.0/smoothRows) * math.Cos(math.Pi*(float64(k)+0.5)*(float64(i)+0.5)/smoothRows)
		}
		vec.AddScaled(y, smoothAmplitude(k), cosine)
		basis = append(basis, vec.Scale(cosine, smoothWeight(k)))
	}
	return testmodels.RunOf(func(c *model.Context) {
		tau, sigma := c.Sample("tau", dist.LogNormal(0, 10)), c.Sample("sigma", dist.LogNormal(0, 10))
		var effects tensor.Value
		if centred {
			effects = c.Plate("k", smoothSize).Sample("x", dist.Normal(0, tau))
		} else {
			effects = testmodels.Standard(c, "x", smoothSize).Mul(tau)
		}
		c.Factor("y", dist.Normal(effects.MatMul(vec.Matrix(basis[:smoothSize])), sigma).LogProb(tensor.Lift(y)).Sum())
	})
}

// smoothMass integrates the closed-form marginal density of the two log scales, over a range of log tau.
func smoothMass(from, to float64) (mass float64) {
	for u := from; u < to; u += 0.05 {
		for v := -4.0; v < 1; v += 0.05 {
			logDensity := -(u*u + v*v) / 200
			for k := range smoothRows {
				variance := math.Exp(2*v) + vec.Square(math.Exp(u)*smoothWeight(k))
				logDensity -= (math.Log(variance) + vec.Square(smoothAmplitude(k))/variance) / 2
			}
			mass += math.Exp(logDensity)
		}
	}
	return mass
}

// TestDenseEffectsAreIntegratedOut allows for a search that stops 0.05 below each mode, and for the noise of the curvature.
func TestDenseEffectsAreIntegratedOut(t *testing.T) {
	const valley = 3.6
	want := math.Log(smoothMass(-3, valley) / smoothMass(valley, 9))
	for _, centred := range []bool{false, true} {
		t.Run(fmt.Sprint("centred ", centred), func(t *testing.T) {
			run := smooth(centred)
			target := testmodels.TargetWithCut(run)
			if len(target.Structure.Local) > 0 {
				t.Fatal("the effects are not dense")
			}
			modes := recordOf(t, target, testmodels.AuditOptions(run, 1))
			// A search may also stop where tau is near 0. The density is flat there, at e⁻⁵⁰ of its maximum.
			modes.Others = slices.DeleteFunc(modes.Others, func(m store.OtherMode) bool { return m.LogMassRatio < -40 })
			main, _ := checkOnlyOther(t, modes, "sigma", want, 0.3)
			if !(math.Abs(main-0.1) < 0.01) {
				t.Errorf("the heaviest mode has sigma %v, want 0.1", main)
			}
		})
	}
}

// TestAxisScanFindsDistantCoefficient has a normal mixture in the last coefficient, for which Laplace's method is exact.
func TestAxisScanFindsDistantCoefficient(t *testing.T) {
	for size, far := range map[int]float64{1: 40, 2: -40, 10: 150} {
		run := testmodels.RunOf(func(c *model.Context) {
			last := testmodels.Standard(c, "b", size).At(size - 1)
			c.Factor("mixture", dist.Normal(far, 2).LogProb(last).Add(1.0).Sub(dist.Normal(0, 1).LogProb(last)).Softplus())
		})
		main, other := checkOnlyOther(t, modesOf(t, run, testmodels.FirstGlobal(size, 0), 1), "b", -1, 0.1)
		if !(math.Abs(main-far) < 1 && math.Abs(other) < 0.5) {
			t.Errorf("the modes are at %v and %v, want %v and 0", main, other, far)
		}
	}
}

// TestProfileFindsNarrowMode has a narrow, heavier mode of a log scale behind a deep valley, at several distances.
func TestProfileFindsNarrowMode(t *testing.T) {
	for far := 4.0; far < 6; far += 0.25 {
		run := testmodels.RunOf(func(c *model.Context) {
			u := c.Sample("scale", dist.LogNormal(0, 1000)).Log()
			near := u.Square().Add(1.0).Log().Mul(-12.0)
			c.Factor("modes", near.LogAddExp(u.Sub(far).Square().Mul(-200.0).Add(20.0)))
		})
		main, _ := checkOnlyOther(t, modesOf(t, run, testmodels.FirstGlobal(1, 0), 1), "scale", -20+math.Log(400.0/24)/2, 0.2)
		if !(math.Abs(math.Log(main)-far) < 0.1) {
			t.Errorf("the heaviest mode has the log scale %v, want %v", math.Log(main), far)
		}
	}
}
