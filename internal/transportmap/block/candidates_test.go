package block

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
	"github.com/drey-sampler/drey/internal/transportmap/regression"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestManyScalesKeepTheirModes: no regression fits so many scales. The block map's chains must find both signs, and the
// audit must weigh them from there.
func TestManyScalesKeepTheirModes(t *testing.T) {
	run := mapCase{predictor: func(c *model.Context, g testmodels.Generator) tensor.Value {
		mu := c.Sample("mu", dist.Normal(0.1, 2))
		c.Factor("sign", mu.Square().Sub(1.0).Square().Mul(-20.0))
		return slopes(c, g, "z", 4, 12).Add(mu.Square().Sub(1.0))
	}}.run()
	target, o := testmodels.TargetWithCut(run), testmodels.MapOptions(1)
	_, candidates, err := fit(t, run, o)
	signs := map[bool]bool{}
	for _, c := range candidates {
		signs[c.Position[0] > 0] = true
	}
	if !errors.As(err, new(*transportmap.Refusal)) || len(signs) != 2 || target.Cut.Correlations != 6 {
		t.Fatalf("with %d correlations, %d signs: %v", target.Cut.Correlations, len(signs), err)
	}
	a := testmodels.Audit(t, target, testmodels.AuditOptions(run, 1))
	testmodels.Must(a.Consider(candidates))
	modes := testmodels.Must(a.Record())
	p, m := a.Heaviest()
	if _, err := regression.Fit(p, m, run, target.Structure, o); err == nil || !strings.Contains(err.Error(), "poorly determined") {
		t.Errorf("the regression map gives %v", err)
	}
	// The prior favours +1 by the factor exp(2 · 0.1 / 2²). The bound is nearly flat in the correlations, so the two
	// searches stop at different ones, whose curvatures give volumes that differ by a factor of three.
	testmodels.CheckSecondMode(t, modes, "mu", 0, -0.05, math.Log(4))
}

// TestDistantLocalMode gives one effect a second mode at 12, which no chain from (−2, 2) reaches.
func TestDistantLocalMode(t *testing.T) {
	for logWeight, matters := range map[float64]bool{0: true, -30: false} {
		run := testmodels.RunOf(func(c *model.Context) {
			x := c.Plate("group", 30).Sample("x", dist.StudentT(4, 0, c.Sample("tau", dist.LogNormal(2, 0.05))))
			other := vec.Moved(slices.Repeat([]float64{-100}, 30), 7, 100+logWeight)
			c.Factor("y", dist.Normal(0, 0.5).LogProb(x).LogAddExp(dist.Normal(12, 0.5).LogProb(x).Add(other)).Sum())
		})
		o, slow := testmodels.MapOptions(1), errors.New("too slow")
		o.Accept = func(*transportmap.Result) error { return slow }
		_, candidates, err := fit(t, run, o)
		if !errors.Is(err, slow) || len(candidates) == 0 {
			t.Fatalf("with a log weight of %v, a refused map has %d candidates: %v", logWeight, len(candidates), err)
		}
		modes := considered(t, run, testmodels.AuditOptions(run, 1), candidates)
		if audit.Dominant(modes) == matters {
			t.Errorf("with a log weight of %v, the modes are %+v", logWeight, modes)
		}
		// tau is about 6.9, so the prior's ratio is (1 + 12² / (4 · 6.9²))^−2.5.
		if s := modes.Others; matters && (len(s) != 1 || s[0].Parameters[0].Label != "x[7]" || !(math.Abs(float64(s[0].LogMassRatio)+1.41) < 0.2)) {
			t.Errorf("the other modes are %+v", s)
		}
	}
}

// TestBlockMapFindsModeOfScales starts all chains where the data's variance is noise. With equal priors, the mode in which
// it is signal has the same mass.
func TestBlockMapFindsModeOfScales(t *testing.T) {
	y := testmodels.NewGenerator(1).Normals(200, 2)
	for logMedian, matters := range map[float64]bool{-1.6: true, -4: false} {
		run := testmodels.RunOf(func(c *model.Context) { testmodels.SignalOrNoise(c, y, logMedian) })
		o := testmodels.MapOptions(1)
		o.Starts = [][]float64{slices.Concat([]float64{0.7, logMedian}, make([]float64, len(y)))}
		_, candidates, err := fit(t, run, o)
		if err != nil || (len(apart(candidates)) > 0) != matters {
			t.Errorf("with a log median of %v, %d candidates lie apart: %v", logMedian, len(apart(candidates)), err)
		}
		if modes := considered(t, run, testmodels.AuditOptions(run, 1), candidates); audit.Dominant(modes) == matters {
			t.Errorf("with a log median of %v, the modes are %+v", logMedian, modes)
		}
	}
}

// TestCandidatesOfExcludedSites has data whose variance is as likely signal as noise. The audit must count both
// optima even if no stored site shows the second one.
func TestCandidatesOfExcludedSites(t *testing.T) {
	y := testmodels.NewGenerator(1).Normals(200, 2)
	run := testmodels.RunOf(func(c *model.Context) {
		c.Sample("apart", dist.Normal(0, 1))
		testmodels.SignalOrNoise(c, y, -1.6)
	})
	o := testmodels.MapOptions(1)
	o.Starts = [][]float64{append([]float64{0, 0.7, -2.3}, make([]float64, len(y))...)}
	_, candidates, err := fit(t, run, o)
	if err != nil || len(apart(candidates)) == 0 {
		t.Fatalf("no candidate lies apart: %v", err)
	}
	for _, stored := range []int{1, 3} {
		options := testmodels.AuditOptions(run, 1)
		options.Sites = options.Sites[:stored]
		if modes := considered(t, run, options, candidates); modes.Optima < 2 || (len(modes.Others) > 0) != (stored > 1) {
			t.Errorf("%d stored sites: got %+v", stored, modes)
		}
	}
}

// TestSeparateChains moves one of the chains away. It is a candidate if it is far, unless its density is negligible.
func TestSeparateChains(t *testing.T) {
	for _, c := range []struct {
		shift, logDensity float64
		want              int
	}{{0, 0, 0}, {2, -1, 0}, {50, -1, 1}, {50, -1e4, 0}} {
		f := fitter{chains: &pilot.Chains{}}
		r := rand.New(rand.NewPCG(1, 2))
		for i := range checkRounds * pilot.Width {
			s := pilot.State{Q: make([]float64, 2), Position: []float64{r.NormFloat64(), r.NormFloat64()}}
			if i%pilot.Superchains == 3 {
				s.Position[1], s.Value = s.Position[1]+c.shift, c.logDensity
			}
			f.chains.Window = append(f.chains.Window, s)
		}
		f.chains.States = f.chains.Window[:pilot.Width]
		found := f.separateChains()
		if len(found) != c.want || c.want > 0 && math.Abs(found[0].Position[1]-found[0].ApartFrom[1]-c.shift) > 2 {
			t.Errorf("%+v: %d candidates, or at the wrong place", c, len(found))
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
	d := testmodels.Open(t, run, testmodels.Must(polarStructure(run)))
	b := testmodels.Must(openCutModel(d, run, testmodels.Must(structure.FindCut(run.Bundle)), vec.Random{Stream: rng.NewStream(1, 0, 0, rng.PurposeInit, 0)}))
	if end, logMass := weighFrom(b.meanFieldProblem(b.Random), make([]float64, 6)); math.Abs(end[0]-math.Ln2) > scaleStep || !(logMass < -900) {
		t.Errorf("the climb ends at %v, with the log mass %v", end, logMass)
	}
}

// apart returns the candidates that the pilot takes for other modes.
func apart(candidates []audit.Candidate) []audit.Candidate {
	return slices.DeleteFunc(slices.Clone(candidates), func(c audit.Candidate) bool { return c.ApartFrom == nil })
}

// considered returns the record of an audit that has been given some candidates.
func considered(t *testing.T, run *bundle.Reduced, o audit.Options, candidates []audit.Candidate) *store.ModeSearch {
	t.Helper()
	a := testmodels.Audit(t, testmodels.TargetWithCut(run), o)
	testmodels.Must(a.Consider(candidates))
	return testmodels.Must(a.Record())
}
