package block

import (
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// walks returns a non-centred random walk f[times, units] for each unit, whose start has a scale of its own.
func walks(c *model.Context, times, units int) tensor.Value {
	start := scaled(c, "start", units).Reshape(1, units)
	steps := testmodels.Standard(c, "steps", times-1, units).Mul(c.Sample("sd", dist.LogNormal(-1, 0.3)))
	return tensor.Concat(0, start, steps).Cumsum(0)
}

// simulatedWalks returns data for such walks.
func simulatedWalks(g testmodels.Generator, times, units int) []float64 {
	states := g.Normals(units, 1)
	for i, step := range g.Normals((times-1)*units, 0.3) {
		states = append(states, states[i]+step)
	}
	return states
}

// observeStates adds a normal observation of each state.
func observeStates(c *model.Context, states tensor.Value, sigma any) {
	g := testmodels.NewGenerator(1)
	y := tensor.Lift(simulatedWalks(g, states.Dim(0), states.Dim(1))).Add(g.Normals(states.Size(), 0.5))
	c.Factor("y", dist.Normal(states.Reshape(states.Size()), sigma).LogProb(y).Sum())
}

// observeMatches adds normal observations of the differences between units, about 20 for each state.
func observeMatches(c *model.Context, states tensor.Value) {
	g, units := testmodels.NewGenerator(1), states.Dim(1)
	truth, y := simulatedWalks(g, states.Dim(0), units), g.Normals(10*states.Size(), 2)
	var home, away []int32
	for i := range y {
		first := g.IntN(states.Size())
		second := first - first%units + (first+1+g.IntN(units-1))%units
		home, away, y[i] = append(home, int32(first)), append(away, int32(second)), y[i]+truth[first]-truth[second]
	}
	flat := states.Reshape(states.Size())
	mean := flat.Take(home, 0).Sub(flat.Take(away, 0)).Add(c.Sample("advantage", dist.Normal(0, 1)))
	c.Factor("y", dist.Normal(mean, 2).LogProb(tensor.Lift(y)).Sum())
}

// TestLooseUnits has sites that are just too large for one block.
func TestLooseUnits(t *testing.T) {
	for name, b := range map[string]struct {
		model          func(c *model.Context)
		form           stageForm
		effects, units int
		exact          bool
	}{
		"long series": {func(c *model.Context) {
			observeStates(c, walks(c, 20, 67), c.Sample("sigma", dist.LogNormal(0, 0.3)))
		}, eigenBlock, 20, 67, false},
		"centred, by unit": {func(c *model.Context) {
			states, sd := c.Plate("state", 67*20).Sample("x", dist.Normal(0, 1e3)).Reshape(67, 20), c.Sample("sd", dist.LogNormal(-1, 0.3))
			steps := states.Slice(1, 1, 20).Sub(states.Slice(1, 0, 19)).Div(sd)
			c.Factor("walk", steps.Square().Sum().Mul(-0.5).Sub(sd.Log().Mul(67.0*19)))
			observeStates(c, states.Transpose(), 0.5)
		}, eigenBlock, 20, 67, true},
		"matches in many seasons": {func(c *model.Context) { observeMatches(c, walks(c, 20, 67)) }, eigenBlock, 20, 67, false},
		"a further site without an effect": {func(c *model.Context) {
			idle := testmodels.Standard(c, "idle", 67).Mul(c.Sample("small", dist.HalfNormal(0.3)))
			observeStates(c, walks(c, 20, 67).Add(idle.Mul(matrix(testmodels.NewGenerator(2), 20, 67))), 0.5)
		}, eigenBlock, 21, 67, false},
		"matches in few seasons": {func(c *model.Context) { observeMatches(c, walks(c, 8, 180)) }, manyBlocks, 8, 180, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := testmodels.RunOf(b.model)
			c, r := tunedPilot(t, run)
			if s := c.stages[len(c.stages)-1]; s.form != b.form || len(s.columns) != b.effects || s.blocks() != b.units || r.Steps > 6 {
				t.Errorf("the last stage has form %d, and %d blocks of %d; a draw takes %.1f steps", s.form, s.blocks(), len(s.columns), r.Steps)
			}
			checkMap(t, c, run, b.exact, 2)
		})
	}
}
