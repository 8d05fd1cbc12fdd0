package block

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// unitModel has three normal observations of each unit, which combine its effects f[units, terms].
func unitModel(effects func(c *model.Context) tensor.Value) *bundle.Reduced {
	return testmodels.RunOf(func(c *model.Context) {
		g, e := testmodels.NewGenerator(1), effects(c)
		for i := range 3 {
			mean := e.Mul(matrix(g, e.Dim(0), e.Dim(1))).Sum(1)
			c.Factor(fmt.Sprint("y", i), mean.Sub(g.Normals(e.Dim(0), 1.5)).Square().Sum().Mul(-0.5))
		}
	})
}

func correlated(c *model.Context, terms int) tensor.Value {
	return c.Sample("L", dist.LKJCholesky(terms, 2)).Mul(c.Plate("term", terms).Sample("sd", dist.LogNormal(0, 0.3)).ExpandDims(1))
}

// TestManyUnits checks that a map whose structure was measured in groups still marginalises a normal model.
func TestManyUnits(t *testing.T) {
	for name, c := range map[string]struct {
		units, terms, groups int
		effects              func(c *model.Context, units, terms int) tensor.Value
	}{
		"over 20,000 effects": {2600, 8, moduli[0], func(c *model.Context, units, terms int) tensor.Value {
			return testmodels.Standard(c, "z", units, terms).MatMul(correlated(c, terms).Transpose())
		}},
		"a stride that the first modulus divides": {10 * moduli[0], 3, moduli[1], func(c *model.Context, units, terms int) tensor.Value {
			return correlated(c, terms).MatMul(testmodels.Standard(c, "z", terms, units)).Transpose()
		}},
		"uncorrelated, by unit": {90, 4, moduli[0], func(c *model.Context, units, terms int) tensor.Value {
			return testmodels.Standard(c, "z", units, terms).Mul(c.Plate("term", terms).Sample("sd", dist.LogNormal(0, 0.3)))
		}},
		"uncorrelated, by term": {90, 4, moduli[0], func(c *model.Context, units, terms int) tensor.Value {
			sd := c.Plate("term", terms).Sample("sd", dist.LogNormal(0, 0.3))
			return testmodels.Standard(c, "z", terms, units).Mul(sd.ExpandDims(1)).Transpose()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := unitModel(func(m *model.Context) tensor.Value { return c.effects(m, c.units, c.terms) })
			r, n := vec.Random{Stream: rng.NewStream(1, 0, 0, rng.PurposeInit, 0)}, run.Manifest.Dimension
			d := testmodels.Open(t, run, testmodels.Must(polarStructure(run)))
			f := newFitter(testmodels.Must(openCutModel(d, run, testmodels.Must(structure.FindCut(run.Bundle)), r)), run, transportmap.Options{})
			at := vec.Scale(r.Normals(n), 0.3)
			if err := f.refit([]pilot.State{{Position: at}, {Position: vec.Scale(r.Normals(n), 0.3)}}); err != nil {
				t.Fatal(err)
			}
			if colours := testmodels.Must(f.colourColumns(at, f.effects(at, make([]float64, n)))); colours.count != c.groups {
				t.Errorf("the columns have %d groups, want %d", colours.count, c.groups)
			}
			if s := f.stages[0]; len(f.stages) != 1 || s.blocks() != c.units || !s.independent {
				t.Fatalf("the first of %d stages has %d blocks", len(f.stages), s.blocks())
			}
			s, k := f.state(vec.Scale(r.Normals(n), 0.5)), len(f.globals)
			if worst := slices.Max(vec.Each(vec.Plus(s.Gradient[k:], 1, s.Q[k:]), math.Abs)); !(worst < 1e-3) {
				t.Errorf("the gradient in z differs from that of a standard normal by %v", worst)
			}
		})
	}
}

func TestCoupledUnitsAreRefusedEarly(t *testing.T) {
	run := unitModel(func(c *model.Context) tensor.Value { return scaled(c, "z", 3000).Cumsum(0).Reshape(3000, 1) })
	_, _, err := fit(t, run, testmodels.MapOptions(1))
	if refusal, ok := errors.AsType[*transportmap.Refusal](err); !ok || !errors.Is(err, errLargeBlock) || refusal.Gradients > 100 {
		t.Errorf("got %v: %+v", err, refusal)
	}
}

func TestProgress(t *testing.T) {
	var shares []float64
	o := testmodels.MapOptions(1)
	o.Progress = func(share float64) { shares = append(shares, share) }
	if _, _, err := fit(t, mapCases["centred"].run(), o); err != nil || !slices.IsSorted(shares) || shares[0] > 0.3 || slices.Max(shares) < 0.8 || slices.Max(shares) >= 1 {
		t.Errorf("the shares are %.2f; error %v", shares, err)
	}
}

// TestBudget: a pilot ends with the phase that exceeds its budget, unless the posterior is stiff enough to raise that.
func TestBudget(t *testing.T) {
	run, o := mapCases["correlated slopes"].run(), testmodels.MapOptions(1)
	whole, _, err := fit(t, run, o)
	if err != nil {
		t.Fatal(err)
	}
	o.BlockBudget = func(float64) int { return whole.Gradients / 3 }
	_, candidates, err := fit(t, run, o)
	if refusal, ok := errors.AsType[*transportmap.Refusal](err); !ok || !errors.Is(err, errBudget) || refusal.Gradients > 2*whole.Gradients/3 || len(candidates) == 0 {
		t.Errorf("a whole fit takes %d gradients. With a third: %+v, and %d candidates", whole.Gradients, refusal, len(candidates))
	}
	o.BlockBudget = func(stiffness float64) int { return int(stiffness * float64(whole.Gradients)) }
	if r, _, err := fit(t, run, o); err != nil || r.StepSize != whole.StepSize {
		t.Errorf("with a budget that the stiffness raises: %v", err)
	}
}
