package model_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// leftOut is data of models that leave rows or states out: a column of them is set.
type leftOut struct {
	Y     tensor.Value `drey:"y"`
	Use   tensor.Value `drey:"use,optional"`
	Entry tensor.Value `drey:"entry,optional,infinite"`
}

func sigmoid(u float64) float64 { return 1 / (1 + math.Exp(-u)) }

// Models whose densities are proper although rows have slopes of 0·∞, and the gradients of their log densities on
// unconstrained space by hand.
var leftOutModels = map[string]struct {
	fn   func(c *model.Context, d leftOut)
	data model.Data
	want func(u []float64) []float64
}{
	"detectors that were off": { // p ~ Beta(4, 2)
		fn: func(c *model.Context, d leftOut) {
			c.Observe("y", dist.Bernoulli(c.Sample("p", dist.Uniform(0, 1)).Mul(d.Use)), d.Y)
		},
		data: model.Data{"y": []float64{1, 0, 1, 1, 0, 0}, "use": []float64{1, 1, 1, 1, 0, 0}},
		want: func(u []float64) []float64 { return []float64{4 - 6*sigmoid(u[0])} },
	},
	"a category that is not allowed": { // p ~ Beta(3, 4): two of five are the first
		fn: func(c *model.Context, d leftOut) {
			p := c.Sample("p", dist.Beta(1, 1))
			part := tensor.Stack(0, p, p.Neg().Add(1), p.Square()).Mul(d.Use)
			c.Observe("y", dist.Categorical(part.Div(part.Sum())), d.Y.Convert(tensor.I32))
		},
		data: model.Data{"y": []float64{0, 1, 1, 0, 1}, "use": []float64{1, 1, 0}},
		want: func(u []float64) []float64 { return []float64{3 - 7*sigmoid(u[0])} },
	},
	"a component without weight": { // the second of three normals has weight 0: mu ~ Normal(1.5, 1/√2)
		fn: func(c *model.Context, d leftOut) {
			mu := c.Sample("mu", dist.Normal(0, 1))
			share := d.Use.Mul(mu.Exp())
			c.Observe("y", dist.MixtureSameFamily(dist.Categorical(share.Div(share.Sum())), dist.Normal(mu, []float64{1, 1, 1})), d.Y)
		},
		data: model.Data{"y": []float64{3}, "use": []float64{1, 0, 1}},
		want: func(u []float64) []float64 { return []float64{3 - 2*u[0]} },
	},
	"a chain of states from left to right": { // stay ~ Beta(3, 2): two steps in the first state, then one out of it
		fn:   leftToRight,
		data: model.Data{"y": []float64{0, 0, 0, 1, 1}},
		want: func(u []float64) []float64 { return []float64{3 - 5*sigmoid(u[0])} },
	},
	"survival times with an entry": { // rate ~ Gamma(7, 7.4)
		fn: func(c *model.Context, d leftOut) {
			c.Observe("y", dist.Truncated(dist.Exponential(c.Sample("rate", dist.Exponential(1))), d.Entry, nil), d.Y)
		},
		data: model.Data{"y": []float64{1.3, 1.2, 0.8, 1.7, 1.1, 2.4}, "entry": []float64{0.1, 0.2, 0.3, 0.5, 0.5, 0.5}},
		want: func(u []float64) []float64 { return []float64{7 - 7.4*math.Exp(u[0])} },
	},
	"truncation without a bound in some rows": { // the rows without one are plain normals
		fn: func(c *model.Context, d leftOut) {
			scale := c.Sample("scale", dist.HalfNormal(1))
			c.Observe("y", dist.Truncated(dist.Normal(0, scale), d.Entry, math.Inf(1)), d.Y)
		},
		data: model.Data{"y": []float64{1, 2}, "entry": []float64{math.Inf(-1), math.Inf(-1)}},
		want: func(u []float64) []float64 {
			s := math.Exp(u[0])
			return []float64{1 - s*s - 2 + 5/(s*s)}
		},
	},
	"a sentinel in a masked row": { // rate ~ Gamma(16, 5)
		fn: func(c *model.Context, d leftOut) {
			rate := c.Sample("rate", dist.Gamma(2, 1))
			c.Plate("row", d.Y.Dim(0)).Mask(d.Use.Gt(0)).Observe("obs", dist.Poisson(rate), d.Y)
		},
		data: model.Data{"y": []float64{3, 4, -999, 5, 2}, "use": []float64{1, 1, 0, 1, 1}},
		want: func(u []float64) []float64 { return []float64{16 - 5*math.Exp(u[0])} },
	},
	"a sentinel under a mask of the distribution": { // the counts are one vector
		fn: func(c *model.Context, d leftOut) {
			counts := dist.ToEvent(dist.Mask(dist.Poisson(c.Sample("rate", dist.Gamma(2, 1))), d.Use.Gt(0)), 1)
			c.Observe("obs", counts, d.Y)
		},
		data: model.Data{"y": []float64{3, 4, -999, 5, 2}, "use": []float64{1, 1, 0, 1, 1}},
		want: func(u []float64) []float64 { return []float64{16 - 5*math.Exp(u[0])} },
	},
	"a sentinel that overflows in a masked row": { // b ~ Normal(0, 1) and two counts of mean exp(b·x)
		fn: func(c *model.Context, d leftOut) {
			b := c.Sample("b", dist.Normal(0, 1))
			c.Mask(d.Use.Gt(0)).Observe("obs", dist.Poisson(b.Mul(d.Y).Exp()), []int{1, 2, 3})
		},
		data: model.Data{"y": []float64{1, 2, -9999}, "use": []float64{1, 1, 0}},
		want: func(u []float64) []float64 {
			b := u[0]
			return []float64{-b + 1 - math.Exp(b) + 4 - 2*math.Exp(2*b)}
		},
	},
	"a distance to itself": { // s·|x_i - x_j| summed over pairs, with a normal s
		fn: func(c *model.Context, d leftOut) {
			s := c.Sample("s", dist.Normal(0, 1))
			r := d.Y.ExpandDims(1).Sub(d.Y.ExpandDims(0)).Mul(s).Square().Sqrt()
			c.Factor("distances", r.Sum().Neg())
		},
		data: model.Data{"y": []float64{0, 0, 1}},
		want: func(u []float64) []float64 { return []float64{-u[0] - 4*math.Copysign(1, u[0])} },
	},
}

// leftToRight is a hidden Markov chain of two states by the forward algorithm: the second one is not left, and the first
// state is known.
func leftToRight(c *model.Context, d leftOut) {
	stay := c.Sample("stay", dist.Beta(1, 1))
	never := math.Inf(-1)
	moves := tensor.Stack(0, tensor.Stack(-1, stay.Log(), stay.Neg().Log1p()), tensor.Stack(-1, never, stay.Mul(0)))
	emit := dist.Normal([]float64{0, 1}, 0.01).LogProb(d.Y.ExpandDims(-1))
	last, _ := tensor.Scan(emit.Row(0).Add([]float64{0, never}), emit.Slice(0, 1, d.Y.Dim(0)), func(alpha, e tensor.Value) (tensor.Value, tensor.Value) {
		next := alpha.ExpandDims(-1).Add(moves).LogSumExp(0).Add(e)
		return next, next
	})
	c.Factor("forward", last.LogSumExp())
}

func TestWhatIsLeftOutHasNoGradient(t *testing.T) {
	for name, c := range leftOutModels {
		t.Run(name, func(t *testing.T) {
			m, b := compile(t, c.fn, c.data)
			if err := b.CheckData(run(t, m, b.DataCheck, []*tensor.Array{tensor.NewArray(tensor.F64, []int{b.Manifest.Dimension})})); err != nil {
				t.Error(err)
			}
			r := rand.New(rand.NewPCG(1, 2))
			for range 5 {
				u := []float64{4*r.Float64() - 2}
				got := run(t, m, b.LogDensity, []*tensor.Array{f64s(u...)})
				if lp := got[0].Float64s()[0]; math.IsNaN(lp) || math.IsInf(lp, 0) {
					t.Errorf("log density %v at %v", lp, u)
				}
				for i, w := range c.want(u) {
					if g := got[1].Float64s()[i]; !near(g, w, 1e-9) {
						t.Errorf("gradient %v at %v, want %v", g, u, w)
					}
				}
			}
		})
	}
}
