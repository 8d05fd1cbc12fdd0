package sbc

import (
	"context"
	"errors"
	"math"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/block"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file calibrates the split kernel with a block map that is fitted to each simulated data set.

const subjects, visits, basisSize = 14, 6, 12

// ofVisits returns each row's subject, and its time from −1 to 1.
func ofVisits() (subject []int32, time []float64) {
	for i := range subjects * visits {
		subject, time = append(subject, int32(i/visits)), append(time, 2*float64(i%visits)/(visits-1)-1)
	}
	return subject, time
}

// subjectEffects returns two correlated effects for each row. Their scales are often near 0.
func subjectEffects(c *model.Context, subject []int32) tensor.Value {
	sd := c.Plate("term", 2).Sample("tau", dist.HalfNormal(0.5))
	root := c.Sample("L", dist.LKJCholesky(2, 2)).Mul(sd.ExpandDims(1))
	return root.MatMul(c.Plate("effect", 2*subjects).Sample("theta", dist.Normal(0, 1)).Reshape(2, subjects)).Take(subject, 1)
}

func correlatedSlopes(c *model.Context, d numbers) {
	subject, time := ofVisits()
	e := subjectEffects(c, subject)
	mean := c.Sample("mu", dist.Normal(0, 1)).Add(e.At(0)).Add(e.At(1).Mul(time))
	c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(mean, c.Sample("sigma", dist.LogNormal(-0.5, 0.3))), d.Y)
}

// growthCurves has a logistic curve for each subject, with its own height and midpoint.
func growthCurves(c *model.Context, d numbers) {
	subject, time := ofVisits()
	e := subjectEffects(c, subject)
	mean := c.Sample("mu", dist.Normal(1, 0.3)).Add(e.At(0)).Exp().Mul(tensor.Sub(time, e.At(1)).Mul(2.0).Sigmoid())
	c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(mean, c.Sample("sigma", dist.LogNormal(-0.5, 0.3))), d.Y)
}

// smoothCounts has a Poisson smooth in a basis of sines, whose prior variances fall at a rate that is a parameter.
func smoothCounts(c *model.Context, d numbers) {
	n := d.Y.Dim(0)
	var basis, frequencies []float64
	for k := range basisSize {
		for i := range n {
			basis = append(basis, math.Sin(math.Pi*float64(k+1)*(float64(i)+0.5)/float64(n)))
		}
		frequencies = append(frequencies, float64(k))
	}
	sd := c.Sample("omega", dist.LogNormal(-1, 0.4)).Mul(frequencies).Neg().Exp().Mul(c.Sample("tau", dist.HalfNormal(0.5)))
	smooth := c.Plate("k", basisSize).Sample("theta", dist.Normal(0, 1)).Mul(sd).MatMul(tensor.ArrayOf(tensor.F64, []int{basisSize, n}, basis))
	c.Plate("n", n).Observe("y", dist.Poisson(c.Sample("mu", dist.Normal(1.5, 0.5)).Add(smooth).Exp()), d.Y)
}

// These sizes exceed the limit of a single block, so the map uses one block per unit.
const walkTimes, walkUnits = 20, 67

// matchesOfWalks observes the difference between each state of a walk and those of the next few units.
func matchesOfWalks(c *model.Context, d numbers) {
	start := c.Plate("unit", walkUnits).Sample("start", dist.Normal(0, 1)).Mul(c.Sample("omega", dist.LogNormal(0, 0.3)))
	steps := c.Plate("step", (walkTimes-1)*walkUnits).Sample("theta", dist.Normal(0, 1)).Mul(c.Sample("tau", dist.LogNormal(-1.5, 0.3)))
	states := tensor.Concat(0, start, steps).Reshape(walkTimes, walkUnits).Cumsum(0).Reshape(walkTimes * walkUnits)
	var home, away []int32
	for i := range int32(d.Y.Dim(0)) {
		state, offset := i%(walkTimes*walkUnits), 1+i/walkUnits%(walkUnits-1)
		home, away = append(home, state), append(away, state-state%walkUnits+(state+offset)%walkUnits)
	}
	mean := c.Sample("mu", dist.Normal(0, 1)).Add(states.Take(home, 0)).Sub(states.Take(away, 0))
	c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(mean, 2), d.Y)
}

// planWithBlockMap returns the plan of a stored run with a block map, or nil if that is refused. A new run would try the
// other map first.
func planWithBlockMap(m *model.Model) (*prepared.Sampler, error) {
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		return nil, err
	}
	cut, err := structure.FindCut(b)
	if err != nil {
		return nil, err
	}
	r, _, err := block.Fit(context.Background(), m.Whole(b), cut, transportmap.Options{Seed: testseed.Shift(chainSeed), Chains: 1})
	if errors.As(err, new(*transportmap.Refusal)) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Kernel, cfg.Engine, cfg.Chains, cfg.Stored = new(testseed.Shift(chainSeed)), string(chain.Split), engines.Wasm, 1, true
	cfg.Metric, cfg.StepSize, cfg.Warmup, cfg.Reduce = string(adapt.MetricUnit), r.StepSize, 50, false
	if cfg.Map.Text, err = r.Map.Encode(); err != nil {
		return nil, err
	}
	return prepared.New(cfg, modeldata.Model{Model: m})
}

func blockCases(t *testing.T) map[string]Case {
	ofSubjects := append(quantities("mu", "sigma", "theta[0]"), sampling.Quantity{Name: "tau[0]", Site: "tau"},
		sampling.Quantity{Name: "tau[1]", Site: "tau", Element: 1}, sampling.Quantity{Name: "correlation", Site: "L", Element: 2})
	return map[string]Case{
		"slopes": {Model: bind(t, "slopes", correlatedSlopes, model.Data{"y": make([]float64, subjects*visits)}), Quantities: ofSubjects},
		"growth": {Model: bind(t, "growth", growthCurves, model.Data{"y": make([]float64, subjects*visits)}), Quantities: ofSubjects},
		"smooth": {Model: bind(t, "smooth", smoothCounts, model.Data{"y": make([]int, 60)}), Quantities: quantities("mu", "tau", "omega", "theta[0]", "theta[5]")},
	}
}

// TestBlockMap has half of the simulations of other tests, as TestMap has.
func TestBlockMap(t *testing.T) {
	if !thorough() {
		t.Skip("skipped: make sbc has it")
	}
	for name, c := range blockCases(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.Plan, c.Simulations = planWithBlockMap, *simulations/2
			if p := calibrateMap(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// TestLooseBlocks has fewer simulations still, since each has 1,340 effects.
func TestLooseBlocks(t *testing.T) {
	if !thorough() {
		t.Skip("skipped: make sbc has it")
	}
	t.Parallel()
	c := Case{
		Model:       bind(t, "walks", matchesOfWalks, model.Data{"y": make([]float64, 3*walkTimes*walkUnits)}),
		Quantities:  quantities("mu", "tau", "omega", "theta[0]"),
		Plan:        planWithBlockMap,
		Simulations: *simulations / 8,
	}
	if p := calibrateMap(t, c); p < uniformLevel {
		t.Errorf("ranks are not uniform: p = %.3g", p)
	}
}

func TestBlockMapWithWrongJacobian(t *testing.T) {
	if !thorough() {
		t.Skip("skipped: make sbc has it")
	}
	t.Parallel()
	c := blockCases(t)["slopes"]
	c.Plan, c.Simulations = withWrongJacobian(planWithBlockMap), *simulations/8
	if p := calibrateMap(t, c); p > caughtLevel {
		t.Errorf("a planted bug passes calibration: p = %.3g", p)
	}
}
