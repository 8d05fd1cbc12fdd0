package laplace

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// factorSizes are those of five crossed factors. The last level of each has no rows.
var factorSizes = []int{4, 5, 6, 8, 13}

// manyFactors returns a normal model whose factors are in turn centred, non-centred and partly centred. intercept gives
// the mean of the rows.
func manyFactors(intercept func(c *model.Context) tensor.Value) (*bundle.Reduced, *structure.Structure) {
	const rows = 420
	g := generator{rand.New(rand.NewPCG(1, 2))}
	y, levels := g.normals(rows, 1), make([][]int32, len(factorSizes))
	for k, size := range factorSizes {
		effects := g.normals(size, 0.6/float64(k+1))
		for i := range y {
			y[i], levels[k] = y[i]+effects[i%(size-1)], append(levels[k], int32(i%(size-1)))
		}
	}
	run := runOf(func(c *model.Context) {
		mean := intercept(c)
		for k, size := range factorSizes {
			sd := c.Sample(fmt.Sprint("sd", k), dist.HalfNormal(1))
			unit := []tensor.Value{tensor.In(sd, 1.0), sd, sd.Pow(-2.0).Add(3.0).Rsqrt()}[k%3]
			x := c.Plate(fmt.Sprint("level", k), size).Sample(fmt.Sprint("x", k), dist.Normal(0, sd.Div(unit)))
			mean = mean.Add(x.Mul(unit).Take(levels[k], 0))
		}
		c.Factor("y", dist.Normal(mean, 1).LogProb(tensor.Lift(y)).Sum())
	})
	return run, must(structure.Analyse(run.Bundle, run.Columns))
}

// TestSpectralMap checks that the local parameters of a normal model become standard normal, exactly so at the scales of
// the expansion, and that the log determinant is right.
func TestSpectralMap(t *testing.T) {
	run, s := manyFactors(func(c *model.Context) tensor.Value { return c.Sample("mu", dist.Normal(0, 2)) })
	_, c, r, err := fit(t, run, s, Options{})
	if err != nil || c.standard == nil {
		t.Fatalf("no spectral map: %v", err)
	}
	m := must(Decode(must(must(c.trace(run, nil, r.states)).Encode())))
	mapped := must(m.Apply(run))
	density, forward := evaluator(mapped.LogDensity, mapped.Columns), evaluator(m.forward, m.columns)
	var offsets []float64
	for _, q := range r.states[:2] {
		compareDensities(t, density, c.state(q))
		offsets = append(offsets, logDetError(forward, q))
	}
	if !near(offsets[0], offsets[1], 1e-6) {
		t.Errorf("the log determinant's errors are not constant: %v", offsets)
	}
	if residual := norm(plus(c.at(c.mode.theta, c.noise).local, 1, c.noise)); !(residual < 0.1*norm(c.noise)) {
		t.Errorf("at the mode, the gradient in z is %v from that of a standard normal", residual)
	}
}

func TestSpectralMapFindsBothSigns(t *testing.T) {
	run, s := manyFactors(func(c *model.Context) tensor.Value {
		mu := c.Sample("mu", dist.Normal(0.1, 2))
		c.Factor("sign", mu.Square().Sub(1.0).Square().Mul(-20.0))
		return mu.Square().Sub(1.0)
	})
	// The prior favours +1 by the factor exp(2 · 0.1 / 2²).
	checkSecondMode(t, modesOf(t, run, s, 1), "mu", 0, -0.05, 0.5)
}

// TestOnlyVarianceComponentsAreRecognised: the spectral map would not follow the scale of these effects.
func TestOnlyVarianceComponentsAreRecognised(t *testing.T) {
	for name, prior := range map[string]func(mu, sd tensor.Value) dist.Distribution{
		"normal":      func(_, sd tensor.Value) dist.Distribution { return dist.Normal(0, sd) },
		"with a mean": func(mu, sd tensor.Value) dist.Distribution { return dist.Normal(mu, sd) },
		"variance":    func(_, sd tensor.Value) dist.Distribution { return dist.Normal(0, sd.Sqrt()) },
		"fixed scale": func(_, _ tensor.Value) dist.Distribution { return dist.Normal(0, 1) },
	} {
		run := runOf(func(c *model.Context) {
			x := c.Plate("i", 3).Sample("x", prior(c.Sample("mu", dist.Normal(0, 1)), c.Sample("sd", dist.HalfNormal(1))))
			c.Factor("y", dist.Normal(x, 1).LogProb(tensor.Lift([]float64{1, -2, math.Pi})).Sum())
		})
		s := firstGlobal(2, 3)
		if got := newProblem(open(t, run, s), &run.Manifest, s).components(); (got != nil) != (name == "normal") {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
