package sbc

import (
	"encoding/json"
	"slices"
	"strconv"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/stablehlo"
)

// This file calibrates the split kernel with a transport map that is fitted to each simulated data set.

const crossedRows, crossedColumns, funnelGroups, latticeSide = 16, 10, 30, 7

func crossedEffects(c *model.Context, d numbers) {
	mu := c.Sample("mu", dist.Normal(0, 1))
	theta := c.Plate("row", crossedRows).Sample("theta", dist.Normal(0, c.Sample("tau", dist.HalfNormal(1))))
	other := c.Plate("column", crossedColumns).Sample("other", dist.Normal(0, c.Sample("omega", dist.HalfNormal(1))))
	var rows, columns []int32
	for i := range int32(d.Y.Dim(0)) {
		rows, columns = append(rows, i%crossedRows), append(columns, i*7/3%crossedColumns)
	}
	mean := mu.Add(theta.Take(rows, 0)).Add(other.Take(columns, 0))
	c.Plate("n", d.Y.Dim(0)).Observe("y", dist.Normal(mean, c.Sample("sigma", dist.LogNormal(0, 0.3))), d.Y)
}

// manyFactors has binary outcomes, and more poorly determined scales than an interpolated map can follow.
func manyFactors(c *model.Context, d numbers) {
	n := d.Y.Dim(0)
	logits := c.Sample("mu", dist.Normal(0, 1))
	for _, size := range []int{3, 4, 5, 7, 12} { // the last is the interaction of the first two
		name := strconv.Itoa(size)
		effects := c.Plate("level"+name, size).Sample("theta"+name, dist.Normal(0, c.Sample("tau"+name, dist.HalfNormal(0.5))))
		logits = logits.Add(effects.Take(tensor.Iota(tensor.I32, 0, n).Rem(size), 0))
	}
	c.Plate("n", n).Observe("y", dist.BernoulliLogits(logits), d.Y)
}

// diseaseMap has Poisson counts on a square lattice, with an intrinsic CAR field that sums to zero.
func diseaseMap(c *model.Context, d numbers) {
	n := d.Y.Dim(0)
	adjacency := make([]float64, n*n)
	for i := range n {
		for _, j := range []int{i + 1, i + latticeSide} {
			if j < n && (j > i+1 || j%latticeSide > 0) {
				adjacency[i*n+j], adjacency[j*n+i] = 1, 1
			}
		}
	}
	mu, tau := c.Sample("mu", dist.Normal(2, 0.5)), c.Sample("tau", dist.HalfNormal(0.7))
	theta := c.Sample("theta", dist.ICAR(tau, tensor.ArrayOf(tensor.F64, []int{n, n}, adjacency)))
	c.Plate("area", n).Observe("y", dist.Poisson(mu.Add(theta).Exp()), d.Y)
}

// centredFunnel is the model on which NUTS can't be calibrated.
func centredFunnel(t *testing.T) *model.Model {
	return bind(t, "funnel", hierarchy, model.Data{"y": make([]float64, funnelGroups)})
}

// planWithMap returns the plan of --kernel split, or nil if the map is refused.
func planWithMap(m *model.Model) (*prepared.Sampler, error) { return planChains(m, 1) }

func planChains(m *model.Model, chains int) (*prepared.Sampler, error) {
	cfg := plan.DefaultConfig()
	cfg.Seed, cfg.Kernel, cfg.Engine, cfg.Chains = new(testseed.Shift(chainSeed)), string(chain.Split), engines.Wasm, chains
	p, err := prepared.New(cfg, modeldata.Model{Model: m})
	if err != nil || len(p.Config.Map.Text) == 0 {
		return nil, err
	}
	return p, nil
}

// withWrongJacobian returns a Case.Plan whose maps have a log determinant that is half as large again.
func withWrongJacobian(planner func(*model.Model) (*prepared.Sampler, error)) func(*model.Model) (*prepared.Sampler, error) {
	return func(m *model.Model) (*prepared.Sampler, error) {
		p, err := planner(m)
		if p == nil {
			return nil, err
		}
		return spoilJacobian(p, func(_, logDet tensor.Value) tensor.Value { return logDet.Mul(1.5) })
	}
}

func spoilJacobian(p *prepared.Sampler, spoil func(q, logDet tensor.Value) tensor.Value) (*prepared.Sampler, error) {
	var stored map[string]any
	if err := json.Unmarshal(p.Config.Map.Text, &stored); err != nil {
		return nil, err
	}
	forward, err := stablehlo.Parse(stored["forward"].(string))
	if err != nil {
		return nil, err
	}
	wrong, err := tensor.TraceLike(forward, func(args []tensor.Value) []tensor.Value {
		out := forward.ApplyWith(nil, args...)
		out[1] = spoil(args[0], out[1])
		return out
	})
	if err != nil {
		return nil, err
	}
	if stored["forward"], err = stablehlo.Print(wrong); err != nil {
		return nil, err
	}
	if p.Config.Map.Text, err = json.Marshal(stored); err != nil {
		return nil, err
	}
	p.Config.Stored = true // so that the map is read, not fitted again
	return prepared.New(p.Config, p.Model)
}

// calibrateMap returns the smallest p-value. Most simulations must have had a map.
func calibrateMap(t *testing.T, c Case) float64 {
	t.Helper()
	c.Chain, c.Thin, c.Seed = config(chain.Split), 5, testseed.Shift(simulateSeed)
	out, err := Calibrate(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("p = %.3g; the map was refused in %d of %d simulations; %d leapfrogs", out.P, out.Skipped, c.Simulations, out.Leapfrogs)
	if 2*out.Skipped > c.Simulations {
		t.Error("too few simulations had a map")
	}
	return slices.Min(out.P)
}

// TestMap has half of the simulations of other tests, because each fits and compiles its own map.
func TestMap(t *testing.T) {
	if !thorough() {
		t.Skip("skipped: make sbc has it")
	}
	for name, c := range map[string]Case{
		"crossed": {
			Model:      bind(t, "crossed", crossedEffects, model.Data{"y": make([]float64, 4*crossedRows)}),
			Quantities: quantities("mu", "tau", "omega", "sigma", "theta[0]"),
		},
		"factors": {
			Model: bind(t, "factors", manyFactors, model.Data{"y": make([]int, 420)}),
			Quantities: append(quantities("mu", "tau3", "tau4", "tau7", "tau12"),
				sampling.Quantity{Name: "theta3[0]", Site: "theta3"}, sampling.Quantity{Name: "theta12[0]", Site: "theta12"}),
		},
		"funnel":  {Model: centredFunnel(t), Quantities: ofHierarchy},
		"spatial": {Model: bind(t, "spatial", diseaseMap, model.Data{"y": make([]int, latticeSide*latticeSide)}), Quantities: ofHierarchy},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.Plan, c.Simulations = planWithMap, *simulations/2
			if p := calibrateMap(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// TestMapWithManyChains ranks the first draws of 128 chains, so that a pilot which ends too early is caught. The funnel gets a
// block map, and the field a regression map.
func TestMapWithManyChains(t *testing.T) {
	if !thorough() {
		t.Skip("skipped: make sbc has it")
	}
	for name, m := range map[string]*model.Model{
		"funnel":  centredFunnel(t),
		"spatial": bind(t, "spatial", diseaseMap, model.Data{"y": make([]int, latticeSide*latticeSide)}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := Case{Model: m, Quantities: ofHierarchy, Chains: plan.MaxAutoChains, Simulations: *simulations / 2}
			c.Plan = func(m *model.Model) (*prepared.Sampler, error) { return planChains(m, c.Chains) }
			if p := calibrateMap(t, c); p < uniformLevel {
				t.Errorf("ranks are not uniform: p = %.3g", p)
			}
		})
	}
}

// TestMapWithWrongJacobian plants a bug in the funnel of TestMap.
func TestMapWithWrongJacobian(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	c := Case{Model: centredFunnel(t), Quantities: ofHierarchy, Plan: withWrongJacobian(planWithMap), Simulations: *simulations / 8}
	if p := calibrateMap(t, c); p > caughtLevel {
		t.Errorf("a planted bug passes calibration: p = %.3g", p)
	}
}
