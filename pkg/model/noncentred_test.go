package model_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestNonCentred: sites that are sampled apart from what their distributions depend on have the density of the model as it was, by the Jacobian of the map
// from the new coordinates to the old ones, and the sites that can be are known.
func TestNonCentred(t *testing.T) {
	factor := func(c *model.Context, n int) tensor.Value {
		scale := c.Sample("scale", dist.ToEvent(dist.HalfNormal(make1(n)), 1))
		if n == 1 {
			return scale.ExpandDims(-1)
		}
		return scale.ExpandDims(-1).Mul(c.Sample("L", dist.LKJCholesky(n, 2)))
	}
	square := func(l tensor.Value) tensor.Value { return l.MatMul(l.SwapAxes(-1, -2)) }
	for name, of := range map[string]func(c *model.Context, n int) dist.Distribution{
		"factor": func(c *model.Context, n int) dist.Distribution { return dist.MultivariateNormalTril(0.5, factor(c, n)) },
		"covariance": func(c *model.Context, n int) dist.Distribution {
			return dist.MultivariateNormal(0.5, square(factor(c, n)))
		},
		"precision": func(c *model.Context, n int) dist.Distribution {
			return dist.MultivariateNormalPrecision(0.5, square(factor(c, n)))
		},
		"low rank": func(c *model.Context, n int) dist.Distribution {
			return dist.LowRankMultivariateNormal(make1(n), factor(c, n).Slice(-1, 0, 1), make1(n))
		},
		"student": func(c *model.Context, n int) dist.Distribution {
			return dist.MultivariateStudentT(c.Sample("df", dist.Gamma(5, 1)), make1(n), factor(c, n))
		},
		"matrix": func(c *model.Context, n int) dist.Distribution {
			return dist.MatrixNormal(tensor.Full(1.0, 2, n), [][]float64{{1, 0}, {0.3, 2}}, factor(c, n))
		},
		"event of vectors": func(c *model.Context, n int) dist.Distribution {
			return dist.ToEvent(dist.Expand(dist.MultivariateNormalTril(0.5, factor(c, n)), 2), 1)
		},
		"zero sum": func(c *model.Context, n int) dist.Distribution {
			return dist.ZeroSumNormal(c.Sample("tau", dist.HalfNormal(1)), n+1)
		},
		"log": func(c *model.Context, _ int) dist.Distribution {
			return dist.LogNormal(c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.HalfNormal(1)))
		},
		"logit": func(c *model.Context, _ int) dist.Distribution {
			return dist.LogitNormal(c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.HalfNormal(1)))
		},
		"numbers": func(c *model.Context, _ int) dist.Distribution {
			return dist.Normal(c.Sample("mu", dist.Normal(0, 1)), c.Sample("tau", dist.HalfNormal(1)))
		},
		"gamma": func(c *model.Context, _ int) dist.Distribution { return dist.Gamma(c.Sample("k", dist.Gamma(4, 1)), 2) },
	} {
		for _, n := range []int{1, 3} {
			fn := func(c *model.Context, _ none) { c.Plate("group", 2).Sample("x", of(c, n)) }
			old, a := compile(t, fn, nil)
			if !a.Manifest.Site("x").Centred {
				t.Errorf("%s of %d: it isn't known that x can be sampled otherwise", name, n)
			}
			for _, other := range []string{"scale", "tau", "mu", "L"} {
				if s := a.Manifest.Site(other); s != nil && s.Centred {
					t.Errorf("%s of %d: %s depends on nothing", name, n, other)
				}
			}
			apart, b := compile(t, model.With(fn, model.NonCentred("x")), nil)
			at := make([]float64, b.Manifest.Dimension)
			for i := range at {
				at[i] = math.Sin(float64(i)*1.7) * 0.8
			}
			before := func(at []float64) []float64 { // the old coordinates
				var values []*tensor.Array
				all := run(t, apart, b.Constrain, []*tensor.Array{f64s(at...)})
				for _, s := range a.Manifest.Sites {
					for i, kept := range b.Manifest.Kept() {
						if kept.Name == s.Name {
							values = append(values, all[i])
						}
					}
				}
				return run(t, old, a.Unconstrain, values)[0].Float64s()
			}
			want := run(t, old, a.LogDensity, []*tensor.Array{f64s(before(at)...)})[0].Float64s()[0] + logDeterminant(before, at)
			got := run(t, apart, b.LogDensity, []*tensor.Array{f64s(at...)})[0].Float64s()[0]
			if !near(got, want, 1e-6) { // differences of 1e-4 are off by some 1e-8
				t.Errorf("%s of %d: log density %v, want %v", name, n, got, want)
			}
		}
	}
}

func make1(n int) []float64 {
	out := make([]float64, n)
	for i := range out {
		out[i] = 1
	}
	return out
}

// logDeterminant returns that of the Jacobian of a map at a place, by central differences and Gaussian elimination.
func logDeterminant(of func([]float64) []float64, at []float64) (sum float64) {
	const step = 1e-4
	n := len(at)
	m := make([][]float64, n)
	for i := range m {
		up, down := append([]float64{}, at...), append([]float64{}, at...)
		up[i], down[i] = at[i]+step, at[i]-step
		above, below := of(up), of(down)
		for k := range above {
			m[i] = append(m[i], (above[k]-below[k])/(2*step))
		}
	}
	for i := range m {
		for k := i + 1; k < n; k++ {
			if math.Abs(m[k][i]) > math.Abs(m[i][i]) {
				m[i], m[k] = m[k], m[i]
			}
		}
		sum += math.Log(math.Abs(m[i][i]))
		for k := i + 1; k < n; k++ {
			by := m[k][i] / m[i][i]
			for j := i; j < n; j++ {
				m[k][j] -= by * m[i][j]
			}
		}
	}
	return sum
}
