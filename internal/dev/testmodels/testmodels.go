// Package testmodels has the small posteriors and the checks that the tests of the audit and of transport maps share.
package testmodels

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/numeric/sparse"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Standard samples an array of independent standard normal parameters.
func Standard(c *model.Context, name string, shape ...int) tensor.Value {
	return c.Plate(name+"s", tensor.NumElements(shape)).Sample(name, dist.Normal(0, 1)).Reshape(shape...)
}

// SignalOrNoise explains the variance of y by either of two scales. logMedian is that of the signal's prior.
func SignalOrNoise(c *model.Context, y []float64, logMedian float64) {
	noise, signal := c.Sample("noise", dist.LogNormal(-1.6, 0.35)), c.Sample("signal", dist.LogNormal(logMedian, 0.35))
	c.Factor("y", dist.Normal(Standard(c, "z", len(y)).Mul(signal), noise).LogProb(tensor.Lift(y)).Sum())
}

// FirstGlobal returns the structure in which the first elements are global, and the others local and independent.
func FirstGlobal(globals, locals int) *structure.Structure {
	s := &structure.Structure{Group: make([]int32, locals), Graph: sparse.NewBuilder(locals).Graph()}
	for i := range int32(globals + locals) {
		s.Local = append(s.Local, i)
	}
	s.Global, s.Local = s.Local[:globals:globals], s.Local[globals:]
	return s
}

const funnelGroups = 30

// Funnel is a centred multilevel model whose data allow a scale of 0.
func Funnel() (*bundle.Reduced, *structure.Structure) {
	y := NewGenerator(1).Normals(funnelGroups, 1.1)
	return RunOf(func(c *model.Context) {
		mu, tau := c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.HalfNormal(1))
		x := c.Plate("group", funnelGroups).Sample("x", dist.Normal(mu, tau))
		c.Factor("y", dist.Normal(x, 1).LogProb(tensor.Lift(y)).Sum())
	}), FirstGlobal(2, funnelGroups)
}

// Must returns x, and panics if there is an error.
func Must[T any](x T, err error) T {
	if err != nil {
		panic(err)
	}
	return x
}

// RunOf compiles a model whose data are constants.
func RunOf(body func(c *model.Context)) *bundle.Reduced {
	m := Must(model.New("m", tensor.F64, func(c *model.Context, _ struct{}) { body(c) }, nil))
	return m.Whole(Must(model.Compile(m, model.Options{})))
}

// Generator draws the data of a test.
type Generator struct{ *rand.Rand }

// NewGenerator returns the generator of a seed, which it does not shift.
func NewGenerator(seed uint64) Generator { return Generator{rand.New(rand.NewPCG(seed, 2))} }

// Normals returns n normal numbers with mean 0.
func (g Generator) Normals(n int, sd float64) []float64 {
	return vec.Each(make([]float64, n), func(float64) float64 { return sd * g.NormFloat64() })
}

// WalkSteps is the length of RandomWalk.
const WalkSteps = 60

// RandomWalk has a coefficient with sd 2, and standard normal steps about which the data say almost nothing.
func RandomWalk(t *testing.T) (*bundle.Reduced, *structure.Structure) {
	run := RunOf(func(c *model.Context) {
		c.Sample("b", dist.Normal(0, 2))
		c.Factor("y", dist.Normal(0, 1e3).LogProb(c.Plate("t", WalkSteps).Sample("step", dist.Normal(0, 1)).Cumsum(0)).Sum())
	})
	s := Must(structure.Analyse(run.Bundle, run.Columns))
	if s.Coordinates == nil {
		t.Fatal("the walk keeps its coordinates")
	}
	return run, s
}

// TwoNormals is the log density of a mixture with the given weight at +1.5, with sd 0.05, and the rest at −1.5, with sd 0.15.
func TwoNormals(x tensor.Value, weight float64) tensor.Value {
	return dist.Normal(1.5, 0.05).LogProb(x).Add(math.Log(weight)).LogAddExp(dist.Normal(-1.5, 0.15).LogProb(x).Add(math.Log1p(-weight)))
}

// factorSizes are those of five crossed factors. The last level of each has no rows.
var factorSizes = []int{4, 5, 6, 8, 13}

// ManyFactors returns a normal model whose factors are in turn centred, non-centred and partly centred. intercept gives
// the mean of the rows.
func ManyFactors(intercept func(c *model.Context) tensor.Value) (*bundle.Reduced, *structure.Structure) {
	const rows = 420
	g := NewGenerator(1)
	y, levels := g.Normals(rows, 1), make([][]int32, len(factorSizes))
	for k, size := range factorSizes {
		effects := g.Normals(size, 0.6/float64(k+1))
		for i := range y {
			y[i], levels[k] = y[i]+effects[i%(size-1)], append(levels[k], int32(i%(size-1)))
		}
	}
	run := RunOf(func(c *model.Context) {
		mean := intercept(c)
		for k, size := range factorSizes {
			sd := c.Sample(fmt.Sprint("sd", k), dist.HalfNormal(1))
			unit := []tensor.Value{tensor.In(sd, 1.0), sd, sd.Pow(-2.0).Add(3.0).Rsqrt()}[k%3]
			x := c.Plate(fmt.Sprint("level", k), size).Sample(fmt.Sprint("x", k), dist.Normal(0, sd.Div(unit)))
			mean = mean.Add(x.Mul(unit).Take(levels[k], 0))
		}
		c.Factor("y", dist.Normal(mean, 1).LogProb(tensor.Lift(y)).Sum())
	})
	return run, Must(structure.Analyse(run.Bundle, run.Columns))
}
