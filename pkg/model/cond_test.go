package model_test

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

type heads struct {
	Y tensor.Value `drey:"y,optional"`
}

// switched has x ~ Normal(1, 1), observed, where p > 0, else x ~ Normal(-1, 2), observed with half the weight.
func switched(c *model.Context, d heads) {
	p := c.Sample("p", dist.Normal(0, 1))
	x := model.Cond(c, p.Gt(0),
		func(c *model.Context) tensor.Value {
			x := c.Sample("x", dist.Normal(1, 1))
			c.Observe("y", dist.Normal(x, 1), d.Y)
			return x
		},
		func(c *model.Context) tensor.Value {
			c.Scale(0.5).Observe("y", dist.Normal(0, 3), d.Y)
			return c.Sample("x", dist.Normal(-1, 2))
		})
	c.Deterministic("twice", x.Mul(2))
}

func TestCond(t *testing.T) {
	m, b := compile(t, switched, model.Data{"y": []float64{0.5, 2}})
	for _, u := range [][]float64{{0.3, -0.4}, {-0.2, 1.5}} {
		p, x := u[0], u[1]
		want, slope := normal(p, 0, 1)+normal(x, 1, 1)+normal(0.5, x, 1)+normal(2, x, 1), -(x-1)+(0.5-x)+(2-x)
		if p <= 0 {
			want, slope = normal(p, 0, 1)+normal(x, -1, 2)+0.5*(normal(0.5, 0, 3)+normal(2, 0, 3)), -(x+1)/4
		}
		out := run(t, m, b.LogDensity, []*tensor.Array{f64s(u...)})
		if got := out[0].Float64s()[0]; !near(got, want, 1e-12) {
			t.Errorf("log density %v at %v, want %v", got, u, want)
		}
		if got := out[1].Float64s(); !near(got[0], -p, 1e-12) || !near(got[1], slope, 1e-12) {
			t.Errorf("gradient %v at %v, want %v", got, u, []float64{-p, slope})
		}
		kept := run(t, m, b.Constrain, []*tensor.Array{f64s(u...)})
		if got := kept[2].Float64s()[0]; got != 2*x {
			t.Errorf("twice = %v at %v", got, u)
		}
	}
}

// TestCondWants: branches have the same sites.
func TestCondWants(t *testing.T) {
	one := func(name string, n int) func(c *model.Context) tensor.Value {
		return func(c *model.Context) tensor.Value {
			return c.Sample(name, dist.Expand(dist.Normal(0, 1), n)).Sum()
		}
	}
	for name, c := range map[string]struct {
		els  func(c *model.Context) tensor.Value
		want string
	}{
		"another site":  {one("b", 2), "is in only one branch of a Cond"},
		"another shape": {one("a", 3), "in the other branch"},
		"one more":      {func(c *model.Context) tensor.Value { one("b", 2)(c); return one("a", 2)(c) }, "is in only one branch of a Cond"},
	} {
		_, err := model.Compile(newModel(t, func(m *model.Context, _ none) {
			p := m.Sample("p", dist.Normal(0, 1))
			model.Cond(m, p.Gt(0), one("a", 2), c.els)
		}, nil), model.Options{})
		wantError(t, err, c.want, "cond_test.go")
		_ = name
	}
}
