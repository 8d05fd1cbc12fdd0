package svi

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/grad"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestCoupling checks the change-of-variables density, and that noiseOf inverts Draw.
func TestCoupling(t *testing.T) {
	const d = 5
	g := Coupling{Order: []int{4, 0, 1, 2, 3}, Stages: []int{1, 2, 2}, Terms: allTerms}
	f := traced(t, []int{g.Size(), d}, func(v []tensor.Value) []tensor.Value {
		position, density := g.Draw(v[0], v[1])
		return []tensor.Value{position, density.Sub(stdNormalLogDensity(v[1])), g.noiseOf(v[0], position)}
	})
	params, noise := anywhere(1, g.Size()), anywhere(2, d)
	var jacobian [][]float64
	for i := range d {
		params[d+i]++ // units are positive
	}
	for i := range d {
		jacobian = append(jacobian, derivative(func(x []float64) []float64 { return f(params, x)[0] }, noise, i))
	}
	out := f(params, noise)
	if want := -math.Log(math.Abs(determinant(jacobian))); !near(out[1][0], want) || !slices.EqualFunc(out[2], noise, near) {
		t.Errorf("the log density gains %v, want %v; noise %v, want %v", out[1][0], want, out[2], noise)
	}
}

func TestStages(t *testing.T) {
	var m bundle.Manifest
	for _, size := range []int{3, 1, 0, 1, 1, 1, 2, 1, 1, 1, 1} {
		m.Sites, m.Dimension = append(m.Sites, bundle.SiteInfo{Offset: m.Dimension, UnconstrainedSize: size}), m.Dimension+size
	}
	if g := couplingOf(&m, allTerms); !slices.Equal(g.Order, []int{3, 4, 5, 6, 9, 10, 11, 12, 7, 8, 0, 1, 2}) || !slices.Equal(g.Stages, []int{3, 1, 1, 1, 1, 1, 2, 3}) {
		t.Errorf("%+v", g)
	}
}

// TestCouplingExtrapolates fits x ~ Normal(mu, exp u), observed as 2 with unit error, at arbitrary positions within ±1.
// The flow must match the conditional of x even where exp u is 150 times smaller.
func TestCouplingExtrapolates(t *testing.T) {
	const n, u, mu = 60, -6.0, 0.3
	g := Coupling{Order: []int{0, 1, 2}, Stages: []int{2, 1}, Terms: allTerms}
	noise := traced(t, []int{3 * n}, func(v []tensor.Value) []tensor.Value {
		positions := v[0].Reshape(n, 3).Mul(2)
		_, gradients := grad.Of(func(p tensor.Value) tensor.Value {
			u, mu, x := p.Slice(1, 0, 1), p.Slice(1, 1, 2), p.Slice(1, 2, 3)
			return stdNormalLogDensity(ravel(u, mu, x.Sub(mu).Div(u.Exp()), x.Sub(2))).Sub(u.Sum())
		}, positions)
		params, _ := g.scoreMatch(positions, gradients)
		variance := 1 / (math.Exp(-2*u) + 1)
		return []tensor.Value{g.noiseOf(params, tensor.In(params, []float64{u, mu, variance*(mu*math.Exp(-2*u)+2) + math.Sqrt(variance)}))}
	})(anywhere(1, 3*n))[0][2]
	if !(math.Abs(noise-1) < 0.1) { // a shift that is off by 1 % of the draws' spread would make 2
		t.Errorf("one standard deviation above its mean the noise is %v", noise)
	}
}

// TestRegressionJacobian checks the regression's derivatives against those of its errors.
func TestRegressionJacobian(t *testing.T) {
	for _, terms := range []int{plainTerms, allTerms} {
		f := traced(t, []int{terms}, func(v []tensor.Value) []tensor.Value {
			c := column{Values: filled(v[0], 0.7, 1), Gradients: filled(v[0], -1.3, 1), First: filled(v[0], 0, terms, 1)}
			at := regression{c, filled(v[0], 1, 1, 1)}.at(v[0])
			return []tensor.Value{at.Errors, at.Slopes}
		})
		x := anywhere(1, terms)
		for i, got := range f(x)[1] {
			if want := derivative(func(x []float64) []float64 { return f(x)[0] }, x, i)[0]; !near(got, want) {
				t.Errorf("term %d of %d: the slope is %v, want %v", i, terms, got, want)
			}
		}
	}
}
