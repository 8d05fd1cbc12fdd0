package explore

import (
	"errors"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// beforeBlockMap returns an explorer that has made its audit, and whose next attempt is a block map.
func beforeBlockMap(t *testing.T, m *model.Model, seed uint64) *Explorer {
	t.Helper()
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Workers = new(testseed.Shift(seed)), 1
	cfg.Context = t.Context()
	cfg = cfg.Provisional()
	options := cfg.ModelOptions(nil)
	options.Chains = true
	bundle := testmodels.Must(model.Compile(m, options))
	whole := m.Whole(bundle)
	inChains := func() (*model.Reduced, error) { return whole, nil }
	d := testmodels.Must(density.InMemory(whole, whole, inChains, density.Options{Context: cfg.Context, Threads: 1, ForMap: true}))
	facts := &plan.Facts{Dimension: bundle.Manifest.Dimension, F64: true, GradientSeconds: plan.Loops{}.Estimate(bundle.LogDensity).Seconds}
	e := New(Target{
		Given: cfg, Model: modeldata.Model{Model: m}, Bundle: bundle, Engines: engines.SetOf(engines.Host()), Threads: 1,
		Posterior: func() (*density.Density, error) { return d, nil }, HasPosterior: true, InChains: inChains,
		Positions: func(uint32) ([][]float64, error) { return nil, nil },
	}, &plan.Plan{}, facts)
	t.Cleanup(func() { _ = e.Close() })
	for _, measure := range []func() error{e.AnalyseStructure, e.SearchModes} {
		if err := measure(); err != nil {
			t.Fatal(err)
		}
		*e.Plan = testmodels.Must(plan.Decide(cfg, *facts))
	}
	e.Attempt = plan.FirstBlock
	return e
}

// twoPeaks has effects, and a first parameter with unit normal peaks at 0 and at other. The second has the given relative mass.
func twoPeaks(other, logMass float64) *model.Model {
	return testmodels.Must(model.New("peaks", tensor.F64, func(c *model.Context, _ struct{}) {
		prior := dist.Normal(0, 1)
		x := c.Sample("x", prior)
		c.Factor("peak", dist.Normal(other, 1).LogProb(x).Sub(prior.LogProb(x)).Add(logMass).Softplus())
		effects := c.Plate("group", 12).Sample("z", dist.Normal(0, 1)).Mul(c.Sample("sd", dist.LogNormal(0, 0.3)))
		c.Factor("y", dist.Normal(effects, 1).LogProb(tensor.Full(0.5, 12)).Sum())
	}, model.Data{}))
}

// TestPilotEndsInHeaviestMode starts a first pilot in some peaks, and the audit learns of the second one at the latest from it.
func TestPilotEndsInHeaviestMode(t *testing.T) {
	for _, c := range []struct {
		name           string
		other, logMass float64
		starts         []float64
		want           float64 // the peak of the map that is kept
		repeated       bool
	}{
		{"agrees in a light mode", 5000, -2, []float64{5000}, 0, true},
		{"agrees in a heavier mode than the audit knew", 5000, 3, []float64{5000}, 5000, false},
		{"disagrees between modes with mass", 5000, -1, []float64{0, 5000}, 0, true},
		{"agrees across two bumps", 3.2, -0.2, []float64{3.2}, 0, false},
	} {
		e := beforeBlockMap(t, twoPeaks(c.other, c.logMass), 1)
		earlier := &plan.MapFit{Outcome: plan.Refused, Reason: errors.New("refused")}
		e.facts.Maps[plan.FirstRegression] = earlier
		var positions [][]float64
		for i := range transportmap.MaxStarts {
			position := slices.Repeat([]float64{math.Sin(float64(i))}, e.facts.Dimension)
			position[0] += c.starts[i%len(c.starts)]
			positions = append(positions, position)
		}
		first := testmodels.Must(e.attemptMap(startsAt(positions), 0))
		made := testmodels.Must(e.settle(first))
		if made.Fit.Reason != nil || (made != first) != c.repeated {
			t.Fatalf("%s: the first pilot gives %v, and the last %v", c.name, first.Fit.Reason, made.Fit.Reason)
		}
		if slices.ContainsFunc(made.Ends, func(end []float64) bool { return math.Abs(end[0]-c.want) > 10 }) {
			t.Errorf("%s: a chain ends far from %v", c.name, c.want)
		}
		if separate := c.other > 10; separate && e.facts.Audit.Modes != plan.SeveralModes {
			t.Errorf("%s: the run would not warn: %+v", c.name, e.ModeSearch)
		}
		if kept := e.facts.Maps[plan.FirstRegression] == earlier; kept != (c.want == 0) {
			t.Errorf("%s: the earlier attempt is kept: %v", c.name, kept)
		}
	}
}

// growthCurves has nine Weibull curves in the units of their data. The posterior is thousands of units from dispersed starts,
// and the density is NaN wherever a curve's scale is negative.
func growthCurves() *model.Model {
	r := rand.New(rand.NewPCG(1, 2))
	var group []int32
	var times, y []float64
	for j := range 9 {
		top, shape, scale := 9000+1200*r.NormFloat64(), 1.4+0.07*r.NormFloat64(), 60+4*r.NormFloat64()
		for k := range 10 - j {
			time := float64(16*k + 8)
			group, times = append(group, int32(j)), append(times, time)
			y = append(y, top*(1-math.Exp(-math.Pow(time/scale, shape)))+220*r.NormFloat64())
		}
	}
	return testmodels.Must(model.New("growth", tensor.F64, func(c *model.Context, _ struct{}) {
		term := c.Plate("term", 3)
		mu := term.Sample("mu", dist.Normal([]float64{9000, 1, 60}, []float64{2000, 2, 15}))
		root := c.Sample("L", dist.LKJCholesky(3, 1)).Mul(term.Sample("tau", dist.HalfCauchy(3000)).ExpandDims(1))
		z := c.Sample("z", dist.ToEvent(dist.Normal(tensor.Full(0.0, 3, 9), 1), 2))
		p := root.MatMul(z).Add(mu.ExpandDims(1)).Take(group, 1)
		curve := tensor.Lift(times).Div(p.At(2)).Log().Mul(p.At(1)).Exp().Neg().Expm1().Neg().Mul(p.At(0))
		c.Factor("y", dist.Normal(curve, c.Sample("sigma", dist.HalfCauchy(3000))).LogProb(tensor.Lift(y)).Sum())
	}, model.Data{}))
}

// TestStragglersCostNoMap looks for seeds whose first pilot fails, as half do. A later one then mostly passes.
func TestStragglersCostNoMap(t *testing.T) {
	const seeds, wanted = 20, 2
	m, kept := growthCurves(), 0
	for seed := uint64(0); seed < seeds && kept < wanted; seed++ {
		e := beforeBlockMap(t, m, seed)
		first := testmodels.Must(e.attemptMap(e.firstStarts, 0))
		made := testmodels.Must(e.settle(first))
		if first.Fit.Reason != nil && made.Fit.Reason == nil {
			kept++
		}
		sigma := e.Bundle.Manifest.Site("sigma").Offset
		for _, end := range made.Ends { // 54 rows give the logarithm of the noise's scale a standard deviation of about 0.12
			if !(math.Abs(end[sigma]-math.Log(220)) < 0.8) {
				t.Fatalf("seed %d: a chain ends with sigma = %v, want about 220", seed, math.Exp(end[sigma]))
			}
		}
	}
	if kept < wanted {
		t.Errorf("a later pilot has passed on %d of %d seeds", kept, seeds)
	}
}

// TestChainsStartAtLeaders has a pilot that is refused where the audit has failed too.
func TestChainsStartAtLeaders(t *testing.T) {
	e := beforeBlockMap(t, growthCurves(), 1)
	for seed := uint64(2); e.facts.Audit.Modes != plan.UnknownModes; seed++ { // it fails on three seeds of four
		if seed > 20 {
			t.Fatal("the audit always finds the modes, so this test needs a harder model")
		}
		e = beforeBlockMap(t, growthCurves(), seed)
	}
	e.facts.Maps[plan.FirstBlock] = &plan.MapFit{Outcome: plan.Refused, Reason: transportmap.ErrDivergent, HasLeaders: true}
	for i := range 3 {
		position := make([]float64, e.facts.Dimension)
		position[e.Bundle.Manifest.Site("sigma").Offset] = float64(i)
		e.leaders = append(e.leaders, position)
	}
	for *e.Plan = testmodels.Must(plan.Decide(e.Given, *e.facts)); e.Next == plan.FitMap; *e.Plan = testmodels.Must(plan.Decide(e.Given, *e.facts)) {
		if err := e.FitMap(); err != nil {
			t.Fatal(err)
		}
	}
	mode := e.SummariseMode()
	if e.Next != plan.PlaceChains || !mode.Leaders || len(mode.Draws) != 3 {
		t.Fatalf("the plan asks for %v, and the starts are %+v", e.Next, mode)
	}
	for i, start := range mode.Draws {
		if want := math.Exp(float64(i)); math.Abs(start["sigma"][0]-want) > 1e-9 {
			t.Errorf("start %d has sigma = %v, want %v", i, start["sigma"], want)
		}
	}
}
