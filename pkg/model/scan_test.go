package model_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// signals are data of models with steps: y has a number for each, w three.
type signals struct {
	Y    tensor.Value  `drey:"y,optional"`
	W    tensor.Value  `drey:"w,optional"`
	Gaps model.Partial `drey:"gaps,optional"`
	T    int           `drey:"t"`
}

// looping is a loop that a model is written with: model.Scan, or the same written out. at returns what belongs to a step.
type looping struct {
	run func(c *model.Context, name string, steps int, state tensor.Value, step func(c *model.Context, x, t tensor.Value) tensor.Value) (last, all tensor.Value)
	at  func(v, t tensor.Value) tensor.Value
}

var scanning = looping{
	run: func(c *model.Context, name string, steps int, state tensor.Value, step func(c *model.Context, x, t tensor.Value) tensor.Value) (last, all tensor.Value) {
		return model.Scan(c, name, steps, state, step)
	},
	at: func(v, _ tensor.Value) tensor.Value { return v },
}

// renaming adds the number of a step to names of sites.
type renaming struct{ step int }

func (h renaming) Process(s *model.Site) {
	if s.Kind != model.PlateSite {
		s.Name += fmt.Sprintf("@%d", h.step)
	}
}
func (renaming) Postprocess(*model.Site) {}

var writtenOut = looping{
	run: func(c *model.Context, _ string, steps int, state tensor.Value, step func(c *model.Context, x, t tensor.Value) tensor.Value) (last, all tensor.Value) {
		var path []any
		for i := range steps {
			state = step(c.Under(renaming{i}), state, tensor.Lift(int32(i)))
			path = append(path, state)
		}
		return state, tensor.Stack(0, path...)
	},
	at: func(v, t tensor.Value) tensor.Value { return v.At(t) },
}

// stepModels are models with steps, by a loop.
var stepModels = map[string]func(c *model.Context, d signals, l looping){
	"a random walk": func(c *model.Context, d signals, l looping) {
		sigma := c.Sample("sigma", dist.HalfNormal(1))
		l.run(c, "day", d.T, tensor.Lift(0.0), func(c *model.Context, x, t tensor.Value) tensor.Value {
			x = c.Sample("x", dist.Normal(x, sigma))
			c.Observe("y", dist.Normal(x, 1), l.at(d.Y, t))
			return x
		})
	},
	"an autoregression of what is observed": func(c *model.Context, d signals, l looping) {
		phi := c.Sample("phi", dist.Uniform(-1, 1))
		_, all := l.run(c, "day", d.T, tensor.Lift(0.5), func(c *model.Context, x, t tensor.Value) tensor.Value {
			return c.Observe("y", dist.Normal(x.Mul(phi), 1), l.at(d.Y, t))
		})
		c.Factor("size", all.Square().Sum().Neg())
	},
	"errors that are carried": func(c *model.Context, d signals, l looping) {
		theta := c.Sample("theta", dist.Normal(0, 1))
		last, _ := l.run(c, "day", d.T, theta.Mul(0), func(c *model.Context, e, t tensor.Value) tensor.Value {
			e = d.Y.At(t).Sub(theta.Mul(e.Tanh()))
			c.Factor("density", e.Square().Neg())
			return e
		})
		c.Observe("end", dist.Normal(last, 1), 0.3)
	},
	"two latent variables a step in a plate": func(c *model.Context, d signals, l looping) {
		mu := c.Sample("mu", dist.Normal(0, 1))
		c = c.Plate("shop", 3)
		l.run(c, "day", d.T, tensor.Lift(0.0), func(c *model.Context, x, t tensor.Value) tensor.Value {
			s := c.Sample("s", dist.LogNormal(mu, 1))
			x = c.Sample("x", dist.Normal(x, s))
			c.Observe("w", dist.Normal(x, s), l.at(d.W, t))
			return c.Deterministic("level", x.Add(s))
		})
	},
	"steps in steps, with masks, scales and vectors": func(c *model.Context, d signals, l looping) {
		mu := c.Sample("mu", dist.Normal(0, 1))
		l.run(c, "day", d.T, mu, func(c *model.Context, x, t tensor.Value) tensor.Value {
			p := c.Sample("p", dist.Dirichlet([]float64{1, 2, 3}))
			w := l.at(d.W, t)
			last, _ := l.run(c, "hour", 3, x, func(c *model.Context, x, h tensor.Value) tensor.Value {
				z := c.Sample("z", dist.Normal(x, p.At(h)))
				c.Mask(h.Gt(0)).Scale(2).Observe("w", dist.Normal(z, 1), l.at(w, h))
				return z
			})
			return last
		})
	},
}

func stepData() model.Data {
	return model.Data{"t": 4, "y": []float64{0.3, -1, 0.7, 1.9}, "w": [][]float64{{1, 2, 3}, {0, -1, 0.5}, {2, 0.1, 0.2}, {0.3, 0.6, 0.9}}}
}

// TestScan compares models with steps with the same ones written out: their densities, gradients and values.
func TestScan(t *testing.T) {
	for name, fn := range stepModels {
		t.Run(name, func(t *testing.T) {
			m, b := compile(t, func(c *model.Context, d signals) { fn(c, d, scanning) }, stepData())
			n, long := compile(t, func(c *model.Context, d signals) { fn(c, d, writtenOut) }, stepData())
			if b.Manifest.Dimension != long.Manifest.Dimension {
				t.Fatalf("%d dimensions, written out %d", b.Manifest.Dimension, long.Manifest.Dimension)
			}
			r := rand.New(rand.NewPCG(1, 2))
			for range 3 {
				u, v := make([]float64, b.Manifest.Dimension), make([]float64, b.Manifest.Dimension)
				places := placesOf(&b.Manifest, &long.Manifest)
				for i := range u {
					u[i] = 2*r.Float64() - 1
					v[places[i]] = u[i]
				}
				got, want := run(t, m, b.LogDensity, []*tensor.Array{f64s(u...)}), run(t, n, long.LogDensity, []*tensor.Array{f64s(v...)})
				if x, y := got[0].Float64s()[0], want[0].Float64s()[0]; !near(x, y, 1e-12) || math.IsNaN(x) {
					t.Errorf("log density %v, written out %v", x, y)
				}
				for i, g := range got[1].Float64s() {
					if w := want[1].Float64s()[places[i]]; !near(g, w, 1e-12) {
						t.Errorf("derivative %d: %v, written out %v", i, g, w)
					}
				}
			}
		})
	}
}

// placesOf returns where the elements of a position of a are in one of b, whose sites have the numbers of their steps in their names.
func placesOf(a, b *model.Manifest) []int {
	out := make([]int, a.Dimension)
	for _, s := range a.Sites {
		var parts []model.SiteInfo
		for _, p := range b.Sites {
			if p.Name == s.Name || strings.HasPrefix(p.Name, s.Name+"@") {
				parts = append(parts, p)
			}
		}
		at := s.Offset
		for _, p := range parts {
			for i := range p.UnconstrainedSize {
				out[at] = p.Offset + i
				at++
			}
		}
	}
	return out
}

// sameDensities compares the log density and gradient of two models at some positions.
func sameDensities(t *testing.T, one, two func(*model.Context, signals), data model.Data) {
	t.Helper()
	m, a := compile(t, one, data)
	n, b := compile(t, two, data)
	if a.Manifest.Dimension != b.Manifest.Dimension {
		t.Fatalf("%d and %d dimensions", a.Manifest.Dimension, b.Manifest.Dimension)
	}
	r := rand.New(rand.NewPCG(1, 2))
	for range 3 {
		u := make([]float64, a.Manifest.Dimension)
		for i := range u {
			u[i] = 2*r.Float64() - 1
		}
		x, y := run(t, m, a.LogDensity, []*tensor.Array{f64s(u...)}), run(t, n, b.LogDensity, []*tensor.Array{f64s(u...)})
		if p, q := x[0].Float64s()[0], y[0].Float64s()[0]; !near(p, q, 1e-12) || math.IsNaN(p) {
			t.Errorf("log densities %v and %v", p, q)
		}
		for i, g := range x[1].Float64s() {
			if w := y[1].Float64s()[i]; !near(g, w, 1e-12) {
				t.Errorf("derivatives %v and %v", g, w)
			}
		}
	}
}

// TestImputeInSteps: an autoregression two of whose observations are missing.
func TestImputeInSteps(t *testing.T) {
	data := model.Data{"t": 5, "gaps": []float64{0.3, math.NaN(), -0.7, 1.2, math.NaN()}}
	scanned := func(c *model.Context, d signals) {
		phi := c.Sample("phi", dist.Normal(0, 1))
		model.Scan(c, "day", d.T, tensor.Lift(0.5), func(c *model.Context, y, t tensor.Value) tensor.Value {
			return c.Impute("y", dist.Normal(phi.Mul(y), 1), d.Gaps)
		})
	}
	sameDensities(t, scanned, func(c *model.Context, d signals) {
		phi := c.Sample("phi", dist.Normal(0, 1))
		gone := c.Sample("gone", dist.ImproperUniform(dist.Real, nil, []int{2}))
		y := tensor.Stack(0, 0.3, gone.At(0), -0.7, 1.2, gone.At(1))
		before := tensor.Concat(0, []float64{0.5}, y.Slice(0, 0, 4))
		c.Factor("y", dist.Normal(phi.Mul(before), 1).LogProb(y))
	}, data)
	_, b := compile(t, scanned, data)
	if s := b.Manifest.Site("y_missing"); s.Shape[0] != 2 || s.Dims[0] != "gaps_missing_row" || b.Manifest.Coords[s.Dims[0]][1] != "4" {
		t.Errorf("%+v, %v", s, b.Manifest.Coords)
	}
}

// TestStepsInOtherPrograms: values, starts, densities by site and draws of a model with steps.
func TestStepsInOtherPrograms(t *testing.T) {
	fn := func(c *model.Context, d signals) {
		stepModels["two latent variables a step in a plate"](c, d, scanning)
	}
	long := func(c *model.Context, d signals) {
		stepModels["two latent variables a step in a plate"](c, d, writtenOut)
	}
	m, b := compile(t, fn, stepData())
	n, w := compile(t, long, stepData())
	s := b.Manifest.Site("x")
	if !slices.Equal(s.Shape, []int{4, 3}) || !slices.Equal(s.Dims, []string{"day", "shop"}) || !slices.Equal(b.Manifest.Site("level").Dims, s.Dims) {
		t.Errorf("x has shape %v with dimensions %v", s.Shape, s.Dims)
	}
	start := run(t, m, b.Init, key(1, 0, 0))[0].Float64s()
	if len(start) != 25 || start[1] == start[4] || math.Abs(start[24]) > 2 {
		t.Errorf("start %v", start)
	}
	values := run(t, m, b.Constrain, []*tensor.Array{f64s(start...)})
	back := run(t, m, b.Unconstrain, values[:3])[0].Float64s()
	places, other := placesOf(&b.Manifest, &w.Manifest), make([]float64, 25)
	for i, u := range start {
		if !near(back[i], u, 1e-12) {
			t.Errorf("position %d: %v, and back %v", i, u, back[i])
		}
		other[places[i]] = u
	}
	densities, single := run(t, m, b.SiteLogDensity, []*tensor.Array{f64s(start...)}), run(t, n, w.SiteLogDensity, []*tensor.Array{f64s(other...)})
	for i, out := range b.SiteLogDensity.Out[1:] {
		for day := range 4 {
			for shop, got := range densities[1+i].Float64s()[3*day : 3*day+3] {
				k := slices.IndexFunc(w.SiteLogDensity.Out, func(p tensor.Param) bool { return p.Name == fmt.Sprintf("%s@%d", out.Name, day) })
				if want := single[k].Float64s()[shop]; !near(got, want, 1e-12) {
					t.Errorf("%s, day %d, shop %d: %v, written out %v", out.Name, day, shop, got, want)
				}
			}
		}
	}
	prior := run(t, m, b.Prior, key(3, 0, 1))
	x := prior[2].Float64s()
	if prior[2].Shape[0] != 4 || x[0] == x[3] || x[0] == x[1] {
		t.Errorf("prior draws of x %v", x)
	}
	drawn := run(t, m, b.Predictive, append([]*tensor.Array{f64s(start...)}, key(3, 0, 1)...))
	if w := drawn[0].Float64s(); len(w) != 12 || w[0] == w[3] {
		t.Errorf("predicted %v", w)
	}
	likelihood, err := b.LogLikelihood(m)
	if err != nil {
		t.Fatal(err)
	}
	if out := likelihood.Out[0]; out.Name != "w" || !slices.Equal(out.Shape, []int{4, 3}) {
		t.Errorf("log likelihood of %v", out)
	}
}

// TestDataOfStepsAreChecked: a count below 0.
func TestDataOfStepsAreChecked(t *testing.T) {
	m, b := compile(t, func(c *model.Context, d signals) {
		rate := c.Sample("rate", dist.HalfNormal(1))
		model.Scan(c, "day", d.T, struct{}{}, func(c *model.Context, _ struct{}, t tensor.Value) struct{} {
			c.Observe("y", dist.Poisson(rate), d.Y)
			return struct{}{}
		})
	}, model.Data{"t": 3, "y": []int{1, -2, 3}})
	if err := b.CheckData(run(t, m, b.DataCheck, []*tensor.Array{f64s(0)})); err == nil || !strings.Contains(err.Error(), "observation y[1] = -2 is outside") {
		t.Errorf("%v", err)
	}
}

// TestWrongSteps: each message names the place and what to write.
func TestWrongSteps(t *testing.T) {
	step := func(f func(c *model.Context, x, t tensor.Value) tensor.Value) func(c *model.Context, d signals) {
		return func(c *model.Context, d signals) { model.Scan(c, "day", d.T, c.Sample("mu", dist.Normal(0, 1)), f) }
	}
	for name, c := range map[string]struct {
		fn   func(c *model.Context, d signals)
		want string
	}{
		"no steps": {func(c *model.Context, d signals) {
			model.Scan(c, "day", 0, c.Sample("mu", dist.Normal(0, 1)), func(c *model.Context, x, t tensor.Value) tensor.Value { return x })
		}, `plate "day": 0 steps, want at least 1`},
		"a value that gets out": {func(c *model.Context, d signals) {
			var kept tensor.Value
			step(func(c *model.Context, x, t tensor.Value) tensor.Value { kept = x.Add(1); return x })(c, d)
			c.Factor("f", kept)
		}, `is not visible here: what a While, Cond or Scan body makes must be returned by the body`},
		"too few data": {step(func(c *model.Context, x, t tensor.Value) tensor.Value {
			return c.Observe("y", dist.Normal(x, 1), []float64{1, 2, 3})
		}), `site "y": observed value float[3]: its axis 0 should be the 4 steps of "day"`},
		"another type": {step(func(c *model.Context, x, t tensor.Value) tensor.Value { return x.Convert(tensor.F32) }), `"day": a step returns f32[] for the state f64[]`},
		"another shape": {func(c *model.Context, d signals) {
			model.Scan(c, "day", d.T, c.Plate("p", 2).Sample("mu", dist.Normal(0, 1)), func(c *model.Context, x, t tensor.Value) tensor.Value { return tensor.Concat(0, x, x) })
		}, `give the initial state that shape`},
		"a site twice": {step(func(c *model.Context, x, t tensor.Value) tensor.Value {
			c.Sample("x", dist.Normal(0, 1))
			return c.Sample("x", dist.Normal(0, 1))
		}), `site "x": the name is used twice`},
		"the name of one outside": {step(func(c *model.Context, x, t tensor.Value) tensor.Value { return c.Sample("mu", dist.Normal(0, 1)) }), `site "mu": the name is used twice`},
		"a parameter":             {step(func(c *model.Context, x, t tensor.Value) tensor.Value { return c.Param("p", 1.0, dist.Positive) }), `site "p": is a parameter inside a Scan`},
		"a step in itself": {step(func(c *model.Context, x, t tensor.Value) tensor.Value {
			y, _ := model.Scan(c, "day", 2, x, func(c *model.Context, x, t tensor.Value) tensor.Value { return x })
			return y
		}), `is inside a Scan of the same name`},
	} {
		_, err := model.Compile(newModel(t, c.fn, stepData()), model.Options{})
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), "scan_test.go") {
			t.Errorf("%s: %v, want %q and the place", name, err, c.want)
		}
	}
}
