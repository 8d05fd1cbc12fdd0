package model_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

func plain(p model.Program) func(*model.Context, none) {
	return func(c *model.Context, _ none) { p(c) }
}

// TestDo: b follows from its value, and what a learns from b is gone.
func TestDo(t *testing.T) {
	m, b := compile(t, plain(model.Program(pair).With(model.Do(map[string]any{"b": 2.0}))), nil)
	if b.Manifest.Dimension != 1 || b.Manifest.Site("b").Kind != model.Deterministic {
		t.Fatalf("dimension %d, b is %s", b.Manifest.Dimension, b.Manifest.Site("b").Kind)
	}
	want := logNormal(0.3, 0, 1) + logNormal(0.5, 2, 1)
	if got := run(t, m, b.LogDensity, []*tensor.Array{f64s(0.3)})[0].Float64s()[0]; !near(got, want, 1e-14) {
		t.Errorf("log density %v, want %v", got, want)
	}
	_, err := model.Compile(newModel(t, plain(model.Program(pair).With(model.Do(map[string]any{"c": 1}))), nil), model.Options{})
	wantError(t, err, `no latent site "c"`)
}

func TestLiftAndUncondition(t *testing.T) {
	fn := func(c *model.Context, _ none) {
		s := c.Param("scale", 1.0, dist.Positive)
		c.Observe("y", dist.Normal([]float64{0, 1}, s), []float64{0.5, 2})
	}
	m, b := compile(t, model.With(fn, model.Lift(map[string]dist.Distribution{"scale": dist.LogNormal(0, 1)})), nil)
	want := logNormal(0.7, 0, 1) + logNormal(0.5, 0, math.Exp(0.7)) + logNormal(2, 1, math.Exp(0.7))
	if got := run(t, m, b.LogDensity, []*tensor.Array{f64s(0.7)})[0].Float64s()[0]; !near(got, want, 1e-14) {
		t.Errorf("lifted: log density %v, want %v", got, want)
	}
	m, b = compile(t, model.With(fn, model.Uncondition()), nil)
	want = logNormal(3, 0, 1) + logNormal(4, 1, 1)
	if got := run(t, m, b.LogDensity, []*tensor.Array{f64s(3, 4)})[0].Float64s()[0]; !near(got, want, 1e-14) {
		t.Errorf("without data: log density %v, want %v", got, want)
	}
}

// TestScope: a model within another one twice, reparametrised inside and outside of the scope.
func TestScope(t *testing.T) {
	child := func(c *model.Context) { c.Plate("n", 2).Sample("x", dist.Normal(c.Sample("mu", dist.Normal(0, 1)), 2)) }
	base := func(name string) model.Handler {
		return model.Reparam(map[string]model.Reparameterization{name: model.LocScaleReparam{}})
	}
	fn := model.With(func(c *model.Context, _ none) {
		model.Program(child).With(base("x"), model.Scope("a"))(c)
		model.Program(child).With(model.Scope("b"))(c)
	}, base("b/x"))
	_, b := compile(t, fn, nil)
	var names []string
	for _, s := range b.Manifest.Sites {
		names = append(names, s.Name)
	}
	slices.Sort(names)
	if want := []string{"a/mu", "a/x", "a/x_base", "b/mu", "b/x", "b/x_base"}; !slices.Equal(names, want) {
		t.Errorf("sites %v, want %v", names, want)
	}
}

func TestPlates(t *testing.T) {
	_, b := compile(t, func(c *model.Context, _ none) { c.Plates("p", 2, 3).Sample("x", dist.Normal(0, 1)) }, nil)
	if s := b.Manifest.Site("x"); !slices.Equal(s.Shape, []int{2, 3}) || !slices.Equal(s.Dims, []string{"p_0", "p_1"}) {
		t.Errorf("x has shape %v and dimensions %v", s.Shape, s.Dims)
	}
}

// TestOtherCoordinates: the density of a reparametrised site is that of the site itself, times the derivative of the map between them.
func TestOtherCoordinates(t *testing.T) {
	series := []float64{0.3, -0.2, 1, 0.7}
	positive := dist.ToEvent(dist.Exponential([]float64{2, 2, 2, 2}), 1)
	for _, c := range []struct {
		name    string
		site    dist.Distribution
		reparam model.Reparameterization
		at      []float64
		want    float64
	}{
		{"angle", dist.VonMises(1, 2), model.CircularReparam{}, []float64{0.6, 0.8},
			logNormal(0.6, 0, 1) + logNormal(0.8, 0, 1) + 2*math.Cos(math.Atan2(0.8, 0.6)-1) - math.Log(2.2795853023360673)},
		{"direction", dist.ProjectedNormal([]float64{1, 2}), model.ProjectedNormalReparam{}, []float64{0.6, 0.8}, logNormal(0.6, 1, 1) + logNormal(0.8, 2, 1)},
		{"series", dist.ToEvent(dist.Normal([]float64{0, 0, 0, 0}, 2), 1), model.ExplicitReparam{Transform: dist.HaarTransform}, series,
			logNormal(series[0], 0, 2) + logNormal(series[1], 0, 2) + logNormal(series[2], 0, 2) + logNormal(series[3], 0, 2)},
		{"wavelets of a positive series", positive, model.HaarReparam{Flip: true}, []float64{0.6, 0, 0, 0}, 4 * (math.Log(2) - 2*math.Exp(0.3) + 0.3)},
		{"frequencies of a positive series", positive, model.DiscreteCosineReparam{}, []float64{0.6, 0, 0, 0}, 4 * (math.Log(2) - 2*math.Exp(0.3) + 0.3)},
		{"frequencies of a smooth series", positive, model.DiscreteCosineReparam{Smooth: 1}, []float64{0.6 * 0.5 / math.Pow(0.5*1.5*2.5*3.5, 0.25), 0, 0, 0},
			4 * (math.Log(2) - 2*math.Exp(0.3) + 0.3)},
		{"a permuted positive series", positive, model.UnitJacobianReparam{Transform: dist.PermuteTransform(1, 0, 2, 3)}, []float64{0.3, 0.3, 0.3, 0.3},
			4 * (math.Log(2) - 2*math.Exp(0.3) + 0.3)},
		{"quantile", dist.Exponential(2), model.UniformReparam{}, []float64{0}, math.Log(0.25)}, // of the sigmoid at 0
	} {
		t.Run(c.name, func(t *testing.T) {
			fn := func(ctx *model.Context, _ none) { ctx.Sample("x", c.site) }
			m, b := compile(t, model.With(fn, model.Reparam(map[string]model.Reparameterization{"x": c.reparam})), nil)
			if got := run(t, m, b.LogDensity, []*tensor.Array{f64s(c.at...)})[0].Float64s()[0]; !near(got, c.want, 1e-12) {
				t.Errorf("log density %v, want %v", got, c.want)
			}
		})
	}
}

func TestSeriesReparamRejectsPositiveAxis(t *testing.T) {
	fn := func(c *model.Context, _ none) {
		c.Sample("x", dist.ToEvent(dist.Expand(dist.Normal(0, 1), 2, 4, 2), 3))
	}
	for _, r := range []model.Reparameterization{model.HaarReparam{Axis: 1}, model.DiscreteCosineReparam{Axis: 1}} {
		m := newModel(t, model.With(fn, model.Reparam(map[string]model.Reparameterization{"x": r})), nil)
		_, err := model.Compile(m, model.Options{})
		wantError(t, err, `site "x"`, "Axis is 1, want a negative axis")
	}
}
