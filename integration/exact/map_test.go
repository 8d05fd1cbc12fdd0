package exact

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/compare"
	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/integration/internal/survey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/frontend/formula"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file checks the tails of scale parameters under a transport map. A map that is wrong there gives intervals that
// are too narrow.

// drawsUnder returns the draws of four chains, by quantity. Kernels other than nuts must get a map.
func drawsUnder(t *testing.T, cfg plan.Config, m *model.Model, draws int, quantities []sampling.Quantity) [][][]float64 {
	t.Helper()
	cfg.Seed, cfg.Engine = new(testseed.Shift(seed)), engines.Wasm
	p, err := prepared.New(cfg, modeldata.Model{Model: m, Notice: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	if mapped := len(p.Config.Map.Text) > 0; mapped == (cfg.Kernel == "nuts") {
		t.Fatalf("the kernel is %s; with a map: %v", p.Config.Kernel, mapped)
	}
	c := sampling.DefaultConfig(testseed.Shift(seed))
	c.UsePlan(p)
	c.Draws = draws
	run, err := sampling.Once(m, c, quantities)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s: %d leapfrogs, %d divergences", p.Record().Summary, run.Leapfrogs, run.Divergences)
	return run.Draws
}

// below returns the indicators of the draws below a bound.
func below(draws [][]float64, bound float64) [][]float64 {
	out := make([][]float64, len(draws))
	for c, chain := range draws {
		out[c] = make([]float64, len(chain))
		for i, x := range chain {
			if x < bound {
				out[c][i] = 1
			}
		}
	}
	return out
}

// localLevelLikelihood is the Kalman filter's log likelihood of a random walk from 0, observed with unit noise.
func localLevelLikelihood(y []float64, scale float64) (total float64) {
	var mean, variance float64
	for _, observed := range y {
		variance += scale * scale
		innovation, spread := observed-mean, variance+1
		total -= (math.Log(spread) + innovation*innovation/spread) / 2
		mean, variance = mean+variance/spread*innovation, variance/spread
	}
	return total
}

// TestMapOfLocalLevel compares the default sampler's log scale with quadrature, for a level that may be constant and for
// one that clearly moves.
func TestMapOfLocalLevel(t *testing.T) {
	for _, step := range []float64{0.02, 0.5} {
		random, y, level := rand.New(rand.NewPCG(seed, 0)), make([]float64, 60), 0.0
		for i := range y {
			level += step * random.NormFloat64()
			y[i] = level + random.NormFloat64()
		}
		m, err := model.New("level", tensor.F64, func(c *model.Context, _ none) {
			x := c.Sample("x", dist.GaussianRandomWalk(c.Sample("scale", dist.HalfNormal(1)), len(y)))
			c.Factor("y", dist.Normal(x, 1).LogProb(tensor.Lift(y)).Sum())
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		draws := drawsUnder(t, plan.DefaultConfig(), m, 5000, []sampling.Quantity{{Site: "scale", Of: math.Log}})[0]
		estimates := byQuadrature(draws, func(x float64) float64 { return localLevelLikelihood(y, math.Exp(x)) + x - math.Exp(2*x)/2 })
		r := compare.Means(estimates, seed)
		if t.Log(r); r.Fails(2) {
			t.Errorf("steps of %v: the draws are not those of the posterior: %v", step, r)
		}
	}
}

// byQuadrature pairs the draws of a log scale with the mean and three quantiles of its density.
func byQuadrature(draws [][]float64, logDensity func(float64) float64) []compare.Estimate {
	const from, cell, cells = -20, 0.002, 12_000
	mass, total, mean := make([]float64, cells), 0.0, 0.0
	for i := range mass {
		x := from + (float64(i)+0.5)*cell
		weight := math.Exp(logDensity(x))
		total, mean = total+weight, mean+weight*x
		mass[i] = total
	}
	estimates := []compare.Estimate{{Name: "mean", Draws: draws, Mean: mean / total}}
	i := 0
	for _, p := range []float64{0.01, 0.5, 0.99} {
		for mass[i] < p*total {
			i++
		}
		estimates = append(estimates, compare.Estimate{Name: fmt.Sprint(p), Draws: below(draws, from+float64(i+1)*cell), Mean: mass[i] / total})
	}
	return estimates
}

// multilevelData has 40 groups in 8 regions, crossed with 12 items, over 30 days.
func multilevelData() model.Data {
	random := rand.New(rand.NewPCG(seed, 0))
	var effects [4][40]float64
	for k, sd := range []float64{0.7, 0.3, 0.4, 0.3} {
		for i := range effects[k] {
			effects[k][i] = sd * random.NormFloat64()
		}
	}
	var g, region, item []string
	var x, y []float64
	var success, count, day []int
	for i := range 240 {
		group, thing, u := i/6, random.IntN(12), random.NormFloat64()
		eta := effects[0][group] + effects[1][group]*u + effects[2][thing] + effects[3][group/5]
		g, region, item = append(g, fmt.Sprint("g", group)), append(region, fmt.Sprint("r", group/5)), append(item, fmt.Sprint("i", thing))
		x, y, day = append(x, u), append(y, eta+random.NormFloat64()), append(day, i%30)
		success = append(success, int(1/(1+math.Exp(-eta))+random.Float64()))
		events := 0
		for time := random.ExpFloat64(); time < math.Exp(1+eta); time += random.ExpFloat64() {
			events++
		}
		count = append(count, events)
	}
	return model.Data{"g": g, "region": region, "item": item, "x": x, "y": y, "success": success, "count": count, "day": day}
}

// TestMapAgainstNUTS compares the 1 % and 99 % quantiles of every scale and correlation with a long run of NUTS with short steps.
func TestMapAgainstNUTS(t *testing.T) {
	if !*every {
		t.Skip("skipped: make accuracy has it")
	}
	formulas := []string{
		"y ~ x + (1 | g) + (1 | item)",
		"y ~ x + (1 | region) + (1 | g)",
		"y ~ x + (1 + x | g)",
		"success ~ x + (1 | g) + (1 | item); family bernoulli",
		"y ~ x + (1 + x | g) + (1 + x | item) + (1 + x | region)", // this and the next get a block map
		"count ~ s(x) + s(day) + (1 + x | g) + (1 + x | item); family poisson",
		"count ~ x + (1 | g) + rw1(day); family poisson",
	}
	for _, text := range formulas {
		t.Run(text, func(t *testing.T) {
			t.Parallel()
			m, scales := withScales(t, text)
			split, nuts := plan.DefaultConfig(), plan.DefaultConfig()
			split.Kernel, nuts.Kernel, nuts.TargetAccept = "split", "nuts", 0.95
			got, want := drawsUnder(t, split, m, 10_000, scales), drawsUnder(t, nuts, m, 10_000, scales)
			var estimates []compare.Estimate
			for i, q := range scales {
				for _, p := range []float64{0.01, 0.99} {
					bound := diag.Quantile(want[i], p)
					t.Logf("%s at %v: %.4g, and %.4g with NUTS", q.Name, p, diag.Quantile(got[i], p), bound)
					estimates = append(estimates, compare.Estimate{
						Name: fmt.Sprint(q.Name, " at ", p), Draws: below(got[i], bound), Mean: p, Error: diag.MCSEMean(below(want[i], bound)),
					})
				}
			}
			r := compare.Means(estimates, seed)
			if t.Log(r); r.Fails(len(formulas)) {
				t.Errorf("the tails differ: %v", r)
			}
		})
	}
}

// withScales returns the model of a formula, and the elements of its standard deviations and correlations.
func withScales(t *testing.T, text string) (m *model.Model, scales []sampling.Quantity) {
	t.Helper()
	f, err := formula.Read(text)
	if err == nil {
		m, err = f.New(model.F64, "m", multilevelData())
	}
	if err != nil {
		t.Fatal(err)
	}
	all, _, err := survey.Position(m)
	if err != nil {
		t.Fatal(err)
	}
	scales = slices.DeleteFunc(all, func(q sampling.Quantity) bool {
		return q.Site != "sigma" && !strings.HasPrefix(q.Site, "sd") && !strings.HasPrefix(q.Site, "cor_")
	})
	if len(scales) < 2 {
		t.Fatalf("the scales are %v", scales)
	}
	return m, scales
}
