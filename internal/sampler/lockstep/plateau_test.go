package lockstep_test

import (
	"math"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// plateauCase has effects with unit noise, and a Gamma(shape, 0.05) prior on their scale.
type plateauCase struct {
	groups        int
	shape, spread float64
	reported      bool
}

func (c plateauCase) scale(m *model.Context) tensor.Value {
	return m.Sample("tau", dist.Gamma(c.shape, 0.05))
}

// check compares the log odds of a scale below 0.1 with quadrature. Warmup reports them unless they are negligible or the
// prior has no plateau.
func (c plateauCase) check(t *testing.T, tolerance float64, effects func(m *model.Context) tensor.Value) {
	t.Helper()
	y, n := make([]float64, c.groups), float64(c.groups)
	for i := range y {
		y[i] = c.spread * distuv.UnitNormal.Quantile((float64(i)+0.5)/n)
	}
	var mass [2]float64
	for u := -3000.0; u < 10; u += 0.02 {
		variance, side := 1+math.Exp(2*u), 0
		if u < math.Log(0.1) {
			side = 1
		}
		mass[side] += math.Exp(c.shape*u - 0.05*math.Exp(u) - n*math.Log(variance)/2 - floats.Dot(y, y)/variance/2)
	}
	want := math.Log(mass[1] / mass[0])
	w := compileModel(t, adapt.MetricDenseGradients, 0, func(m *model.Context) {
		m.Factor("y", dist.Normal(effects(m), 1).LogProb(tensor.Lift(y)).Sum())
	})
	for seed, chains := range []int{16, 32, 128, 16, 16, 16} {
		got := w.run(t, chains, uint64(seed)).otherMode
		if c.reported && !(math.Abs(got-want) < tolerance) || !c.reported && !math.IsNaN(got) {
			t.Errorf("%+v, %d chains: got the log odds %.1f, and quadrature %.1f", c, chains, got, want)
		}
	}
}

func TestPlateau(t *testing.T) {
	for _, c := range []plateauCase{
		{8, 0.05, 2.1, true}, {8, 0.01, 2.4, true}, {8, 0.002, 2.6, true}, {8, 0.05, 3.0, false}, {8, 0.05, 3.6, false}, {8, 0.05, 6, false}, {8, 1, 2.1, false},
	} {
		c.check(t, 2, func(m *model.Context) tensor.Value {
			return m.Plate("group", c.groups).Sample("z", dist.Normal(0, 1)).Mul(c.scale(m))
		})
	}
}

// TestPlateauInNeck has centred effects. Laplace's method is exact for them, so the error is that of the scale's density
// at the chains.
func TestPlateauInNeck(t *testing.T) {
	for _, c := range []plateauCase{
		{2, 0.05, 5, true}, {8, 0.05, 2.3, true}, {8, 0.01, 2.4, true}, {30, 0.05, 1.55, true}, {8, 0.05, 3.0, false}, {8, 0.05, 6, false}, {8, 1, 2.3, false},
	} {
		c.check(t, 1, func(m *model.Context) tensor.Value {
			return m.Plate("group", c.groups).Sample("theta", dist.Normal(0, c.scale(m)))
		})
	}
}
