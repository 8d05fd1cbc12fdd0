package regression

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testmodels"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestSpectralMap checks that the local parameters of a normal model become standard normal, exactly so at the scales of
// the expansion, and that the log determinant is right.
func TestSpectralMap(t *testing.T) {
	run, s := testmodels.ManyFactors(func(c *model.Context) tensor.Value { return c.Sample("mu", dist.Normal(0, 2)) })
	c, _, err := fit(t, run, s, transportmap.Options{})
	if err != nil || c.Standard == nil {
		t.Fatalf("no spectral map: %v", err)
	}
	m := testmodels.Must(transportmap.Decode(testmodels.Must(testmodels.Must(c.trace(run, nil, c.chains.Ends(4))).Encode())))
	mapped := testmodels.Must(m.Apply(run))
	density, forward := testmodels.Evaluator(mapped.LogDensity, mapped.Columns), testmodels.Forward(m, mapped)
	var offsets []float64
	for _, q := range c.chains.Ends(4)[:2] {
		compareDensities(t, density, c.state(q))
		offsets = append(offsets, testmodels.LogDetError(forward, q))
	}
	if !near(offsets[0], offsets[1], 1e-6) {
		t.Errorf("the log determinant's errors are not constant: %v", offsets)
	}
	if residual := vec.Norm(vec.Plus(c.At(c.mode.Theta, c.Noise).Local, 1, c.Noise)); !(residual < 0.1*vec.Norm(c.Noise)) {
		t.Errorf("at the mode, the gradient in z is %v from that of a standard normal", residual)
	}
}

// TestOnlyVarianceComponentsAreRecognised: the spectral map would not follow the scale of these effects.
func TestOnlyVarianceComponentsAreRecognised(t *testing.T) {
	for name, prior := range map[string]func(mu, sd tensor.Value) dist.Distribution{
		"normal":      func(_, sd tensor.Value) dist.Distribution { return dist.Normal(0, sd) },
		"with a mean": func(mu, sd tensor.Value) dist.Distribution { return dist.Normal(mu, sd) },
		"variance":    func(_, sd tensor.Value) dist.Distribution { return dist.Normal(0, sd.Sqrt()) },
		"fixed scale": func(_, _ tensor.Value) dist.Distribution { return dist.Normal(0, 1) },
	} {
		run := testmodels.RunOf(func(c *model.Context) {
			x := c.Plate("i", 3).Sample("x", prior(c.Sample("mu", dist.Normal(0, 1)), c.Sample("sd", dist.HalfNormal(1))))
			c.Factor("y", dist.Normal(x, 1).LogProb(tensor.Lift([]float64{1, -2, math.Pi})).Sum())
		})
		s := testmodels.FirstGlobal(2, 3)
		if got := components(testmodels.Problem(t, run, s)); (got != nil) != (name == "normal") {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
