package blockmap

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/sampler/audit"
	"github.com/drey-sampler/drey/internal/sampler/laplace"
	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/internal/sampler/transportmap"
	"github.com/drey-sampler/drey/internal/sampler/vec"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestManyScalesKeepTheirModes: no regression fits so many scales. The block map's chains must find both signs, and the
// census must weigh them from there.
func TestManyScalesKeepTheirModes(t *testing.T) {
	run := blockCase{predictor: func(c *model.Context, g testmodels.Generator) tensor.Value {
		mu := c.Sample("mu", dist.Normal(0.1, 2))
		c.Factor("sign", mu.Square().Sub(1.0).Square().Mul(-20.0))
		return slopes(c, g, "z", 4, 12).Add(mu.Square().Sub(1.0))
	}}.run()
	s := testmodels.Must(structure.Analyse(run.Bundle, run.Columns))
	cut, o, refusal := testmodels.Must(structure.FindCut(run.Bundle)), laplace.options(run, 1), new(transportmap.Refusal)
	if _, err := Fit(t.Context(), run, cut, o); !errors.As(err, &refusal) || refusal.Ends == nil || cut.Correlations != 6 {
		t.Fatalf("with %d correlations: %v", cut.Correlations, err)
	}
	o.Starts = refusal.Ends
	_, modes, err := laplace.Fit(t.Context(), run, s, o)
	if modes == nil || !errors.Is(err, laplace.errTooWide) {
		t.Fatalf("the modes are %v: %v", modes, err)
	}
	// The prior favours +1 by the factor exp(2 · 0.1 / 2²). The bound is nearly flat in the correlations, so the two
	// searches stop at different ones, whose curvatures give volumes that differ by a factor of three.
	audit.checkSecondMode(t, modes, "mu", 0, -0.05, audit.userPreference)
}

// TestBlockMapFindsDistantLocalMode gives one effect a second mode at 12, which no chain from (−2, 2) reaches.
func TestBlockMapFindsDistantLocalMode(t *testing.T) {
	for logWeight, matters := range map[float64]bool{0: true, -30: false} {
		run := testmodels.RunOf(func(c *model.Context) {
			x := c.Plate("group", 30).Sample("x", dist.StudentT(4, 0, c.Sample("tau", dist.LogNormal(2, 0.05))))
			other := vec.Moved(slices.Repeat([]float64{-100}, 30), 7, 100+logWeight)
			c.Factor("y", dist.Normal(0, 0.5).LogProb(x).LogAddExp(dist.Normal(12, 0.5).LogProb(x).Add(other)).Sum())
		})
		if r := testmodels.Must(Fit(t.Context(), run, testmodels.Must(structure.FindCut(run.Bundle)), laplace.options(run, 1))); (r.Ends != nil) != matters {
			t.Errorf("with a log weight of %v, the ends are %v", logWeight, r.Ends)
		}
		o, refusal := laplace.options(run, 1), new(transportmap.Refusal)
		o.Accept = func(*transportmap.Result) error { return errors.New("too slow") }
		if _, err := Fit(t.Context(), run, testmodels.Must(structure.FindCut(run.Bundle)), o); !errors.As(err, &refusal) || (refusal.Ends != nil) != matters {
			t.Fatalf("with a log weight of %v, a refused map has the ends %v: %v", logWeight, refusal.Ends, err)
		}
		// tau is about 6.9, so the prior's ratio is (1 + 12² / (4 · 6.9²))^−2.5.
		if s := refusal.Suspects; matters && (len(s) != 1 || s[0].Parameters[0].Label != "x[7]" || !(math.Abs(float64(s[0].LogMassRatio)+1.41) < 0.2)) {
			t.Errorf("the suspects are %+v", s)
		}
	}
}

// TestBlockMapFindsModeOfScales starts all chains where the data's variance is noise. With equal priors, the mode in which
// it is signal has the same mass.
func TestBlockMapFindsModeOfScales(t *testing.T) {
	y := testmodels.Generator{rand.New(rand.NewPCG(1, 2))}.Normals(200, 2)
	for logMedian, matters := range map[float64]bool{-1.6: true, -4: false} {
		run := testmodels.RunOf(func(c *model.Context) { testmodels.SignalOrNoise(c, y, logMedian) })
		o := laplace.options(run, 1)
		o.Starts = [][]float64{slices.Concat([]float64{0.7, logMedian}, make([]float64, len(y)))}
		if r := testmodels.Must(Fit(t.Context(), run, testmodels.Must(structure.FindCut(run.Bundle)), o)); (r.Ends != nil) != matters {
			t.Errorf("with a log median of %v, another mode is suspected: %v", logMedian, r.Ends != nil)
		}
	}
}

// TestSuspectsOfExcludedSites has data whose variance is as likely signal as noise. The pilot must ask for the search for
// modes even if no stored site shows the second one.
func TestSuspectsOfExcludedSites(t *testing.T) {
	y := testmodels.Generator{rand.New(rand.NewPCG(1, 2))}.Normals(200, 2)
	run := testmodels.RunOf(func(c *model.Context) {
		c.Sample("apart", dist.Normal(0, 1))
		testmodels.SignalOrNoise(c, y, -1.6)
	})
	for _, stored := range []int{1, 3} {
		o := laplace.options(run, 1)
		o.Sites, o.Starts = o.Sites[:stored], [][]float64{append([]float64{0, 0.7, -2.3}, make([]float64, len(y))...)}
		r, err := Fit(t.Context(), run, testmodels.Must(structure.FindCut(run.Bundle)), o)
		if err != nil {
			t.Fatal(err)
		}
		if r.Ends == nil || (r.Suspects != nil) != (stored > 1) {
			t.Errorf("%d stored sites: %d starts for the search, and the suspects %+v", stored, len(r.Ends), r.Suspects)
		}
	}
}

// TestSeparateChains moves one of the chains away. It is a suspect if it is far, unless its density is negligible.
func TestSeparateChains(t *testing.T) {
	for _, c := range []struct {
		shift, logDensity float64
		want              int
	}{{0, 0, 0}, {2, -1, 0}, {50, -1, 1}, {50, -1e4, 0}} {
		var pilot pilot
		r := rand.New(rand.NewPCG(1, 2))
		for i := range 6 * pilotChains {
			s := transportmap.State{Q: make([]float64, 2), Position: []float64{r.NormFloat64(), r.NormFloat64()}}
			if i%pilotChains == 3 {
				s.Position[1], s.Value = s.Position[1]+c.shift, c.logDensity
			}
			pilot.window = append(pilot.window, s)
		}
		pilot.chains = pilot.window[:pilotChains]
		found := pilot.separateChains()
		if len(found) != c.want || c.want > 0 && math.Abs(found[0].other[1]-found[0].main[1]-c.shift) > 2 {
			t.Errorf("%+v: %d suspects, or at the wrong place", c, len(found))
		}
	}
}

// TestMassAtWall climbs to where the gradient is NaN, as where a spectral density underflows. A pilot chain that is stuck
// there can be replaced only if its mass is known.
func TestMassAtWall(t *testing.T) {
	run := testmodels.RunOf(func(c *model.Context) {
		sd := c.Sample("sd", dist.LogNormal(5, 0.1))
		c.Factor("wall", sd.Neg().Add(2.0).Sqrt().Mul(1e-9))
		c.Factor("y", dist.Normal(1, 1).LogProb(testmodels.Standard(c, "z", 5).Mul(sd)).Sum())
	})
	d := laplace.open(t, run, testmodels.Must(polarStructure(run)))
	b := testmodels.Must(openBlockModel(d, run, testmodels.Must(structure.FindCut(run.Bundle)), vec.Random{Stream: rng.NewStream(1, 0, 0, rng.PurposeInit, 0)}))
	if end, logMass := weighFrom(b.meanFieldProblem(), make([]float64, 6)); math.Abs(end[0]-math.Ln2) > scaleStep || !(logMass < -900) {
		t.Errorf("the climb ends at %v, with the log mass %v", end, logMass)
	}
}
