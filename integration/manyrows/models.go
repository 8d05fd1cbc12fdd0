package manyrows

import (
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/drey-sampler/drey/integration/internal/sampling"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Rows are what the models here observe.
type Rows struct {
	X     tensor.Value `drey:"x"` // three columns
	Y     tensor.Value `drey:"y"`
	Group tensor.Value `drey:"group,index=J"`
	J     int          `drey:"J"`
}

// Case is a model with data of its own kind.
type Case struct {
	Name       string
	Fn         func(*model.Context, Rows)
	Rows       int
	Outcome    func(r *rand.Rand, eta float64) float64
	Quantities []sampling.Quantity
}

const groups = 8

// Cases are regressions of four families, two hierarchies, a mixture, and a regression with few rows, of which an expansion knows little.
func Cases() []Case {
	return []Case{
		{"logistic", regression(func(eta tensor.Value, _ *model.Context) dist.Distribution { return dist.BernoulliLogits(eta) }), 500, bernoulli, elements("b", 3)},
		{"poisson", regression(func(eta tensor.Value, _ *model.Context) dist.Distribution { return dist.Poisson(eta.Exp()) }), 300, poisson, elements("b", 3)},
		{"student", regression(func(eta tensor.Value, c *model.Context) dist.Distribution {
			return dist.StudentT(4, eta, c.Sample("s", dist.HalfNormal(2)))
		}), 300, student, append(elements("b", 3), sampling.Quantity{Name: "s", Site: "s"})},
		{"negative binomial", regression(func(eta tensor.Value, c *model.Context) dist.Distribution {
			return dist.NegativeBinomial2(eta.Exp(), c.Sample("r", dist.Gamma(2, 0.5)))
		}), 300, overdispersed, append(elements("b", 3), sampling.Quantity{Name: "r", Site: "r"})},
		{"logistic hierarchy", hierarchy(nonCentred, func(eta tensor.Value) dist.Distribution { return dist.BernoulliLogits(eta) }), 600, bernoulli, levels()},
		{"poisson hierarchy", hierarchy(centred, func(eta tensor.Value) dist.Distribution { return dist.Poisson(eta.Exp()) }), 400, poisson, levels()},
		{"mixture", mixture, 300, twoPeaks, append(elements("m", 2), sampling.Quantity{Name: "w", Site: "w"}, sampling.Quantity{Name: "s", Site: "s"})},
		{"few rows", regression(func(eta tensor.Value, _ *model.Context) dist.Distribution { return dist.BernoulliLogits(eta) }), 12, bernoulli, elements("b", 3)},
	}
}

func regression(outcome func(eta tensor.Value, c *model.Context) dist.Distribution) func(*model.Context, Rows) {
	return func(c *model.Context, d Rows) {
		b := c.Sample("b", dist.Expand(dist.Normal(0, 2), 3))
		c.Plate("row", d.Y.Dim(0)).Observe("y", outcome(d.X.Dot(b), c), d.Y)
	}
}

// groupLevels declares the site "level", normal with mean mu and standard deviation tau.
type groupLevels func(c *model.Context, n int, mu, tau tensor.Value) tensor.Value

// nonCentred suits groups whose rows say little about their level.
func nonCentred(c *model.Context, n int, mu, tau tensor.Value) tensor.Value {
	return c.Deterministic("level", mu.Add(tau.Mul(c.Plate("group", n).Sample("z", dist.Normal(0, 1)))))
}

// centred suits groups whose rows determine their level, where nonCentred needs far longer trajectories.
func centred(c *model.Context, n int, mu, tau tensor.Value) tensor.Value {
	return c.Plate("group", n).Sample("level", dist.Normal(mu, tau))
}

func hierarchy(levels groupLevels, outcome func(eta tensor.Value) dist.Distribution) func(*model.Context, Rows) {
	return func(c *model.Context, d Rows) {
		mu, tau := c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.HalfNormal(1))
		b := c.Sample("b", dist.Normal(0, 2))
		eta := levels(c, d.J, mu, tau).At(d.Group).Add(b.Mul(d.X.Slice(1, 1, 2).Reshape(d.Y.Dim(0))))
		c.Plate("row", d.Y.Dim(0)).Observe("y", outcome(eta), d.Y)
	}
}

func mixture(c *model.Context, d Rows) {
	w, s := c.Sample("w", dist.Beta(2, 2)), c.Sample("s", dist.HalfNormal(2))
	m := c.Sample("m", dist.Transformed(dist.ToEvent(dist.Expand(dist.Normal(0, 3), 2), 1), dist.OrderedTransform))
	weights := tensor.Stack(0, w, tensor.Lift(1.0).Sub(w))
	c.Plate("row", d.Y.Dim(0)).Observe("y", dist.MixtureSameFamily(dist.Categorical(weights), dist.Normal(m, s)), d.Y)
}

func elements(site string, n int) (out []sampling.Quantity) {
	for i := range n {
		out = append(out, sampling.Quantity{Name: fmt.Sprintf("%s[%d]", site, i), Site: site, Element: i})
	}
	return out
}

func levels() []sampling.Quantity {
	return append(elements("level", groups), sampling.Quantity{Name: "mu", Site: "mu"}, sampling.Quantity{Name: "tau", Site: "tau"}, sampling.Quantity{Name: "b", Site: "b"})
}

// Data draws the rows of a case.
func (c Case) Data(seed uint64) model.Data {
	r := rand.New(rand.NewPCG(seed, 7))
	x, y, group := make([][]float64, c.Rows), make([]float64, c.Rows), make([]int, c.Rows)
	var level [groups]float64
	for i := range level {
		level[i] = 0.7 * r.NormFloat64()
	}
	for i := range x {
		x[i], group[i] = []float64{1, r.NormFloat64(), r.NormFloat64()}, r.IntN(groups)
		y[i] = c.Outcome(r, 0.5-0.6*x[i][1]+0.3*x[i][2]+level[group[i]])
	}
	return model.Data{"x": x, "y": y, "group": group, "J": groups}
}

func bernoulli(r *rand.Rand, eta float64) float64 {
	if r.Float64() < 1/(1+math.Exp(-eta)) {
		return 1
	}
	return 0
}

func poisson(r *rand.Rand, eta float64) float64 {
	n, left := -1.0, math.Exp(eta)
	for ; left > 0; n++ {
		left -= r.ExpFloat64()
	}
	return n
}

func student(r *rand.Rand, eta float64) float64 {
	s := 0.0
	for range 4 {
		s += r.ExpFloat64() / 2
	}
	return eta + r.NormFloat64()/math.Sqrt(s/2)
}

func overdispersed(r *rand.Rand, eta float64) float64 {
	return poisson(r, eta+math.Log((r.ExpFloat64()+r.ExpFloat64())/2))
}

func twoPeaks(r *rand.Rand, _ float64) float64 {
	return r.NormFloat64() + 4*bernoulli(r, 0.5)
}
