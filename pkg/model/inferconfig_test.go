package model_test

import (
	"reflect"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestInferConfig: options from outside act as those that the model gives.
func TestInferConfig(t *testing.T) {
	named := model.InferConfig(func(s *model.Site) []model.SiteOption {
		if s.Name == "x" {
			return []model.SiteOption{model.Dims("country")}
		}
		return nil
	})
	_, b := compile(t, model.With(func(c *model.Context, _ none) { c.Sample("x", dist.Normal([]float64{0, 1}, 1)) }, named), nil)
	if s := b.Manifest.Site("x"); !slices.Equal(s.Dims, []string{"country"}) {
		t.Errorf("dimensions %v", s.Dims)
	}
}

// TestCurrentMask: a model sees the masks of its Contexts and of handlers.
func TestCurrentMask(t *testing.T) {
	out := evaluate(t, func(x tensor.Value, k rng.Key) []tensor.Value {
		var with, without tensor.Value
		model.Record(model.Program(func(c *model.Context) {
			without = (&model.Context{}).CurrentMask()
			with = c.Mask([]bool{true, true, false}).CurrentMask()
			c.Sample("a", dist.Normal([]float64{0, 0, 0}, 1))
		}).With(model.Mask([]bool{true, false, false}), model.Seed(k)))
		if without.IsValid() {
			t.Error("a mask where there is none")
		}
		return []tensor.Value{x.Mul(with.Float())}
	})
	if !slices.Equal(out[0], []float64{1.5, 0, 0}) {
		t.Errorf("mask %v", out[0])
	}
}

// TestKey: a model has random numbers of its own where something seeds it, others under each name.
func TestKey(t *testing.T) {
	out := evaluate(t, func(_ tensor.Value, k rng.Key) []tensor.Value {
		var draws []tensor.Value
		fn := model.Program(func(c *model.Context) {
			for _, name := range []string{"noise", "noise", "other"} {
				if key, ok := c.Key(name); ok {
					draws = append(draws, key.Normal())
				}
			}
		})
		fn(&model.Context{})
		if len(draws) > 0 {
			t.Error("random numbers without a seed")
		}
		fn.With(model.Seed(k))(&model.Context{})
		return draws
	})
	if out[0][0] != out[1][0] || out[0][0] == out[2][0] {
		t.Errorf("draws %v", out)
	}
}

// TestWithin: With keeps the function that has the model's name.
func TestWithin(t *testing.T) {
	place := func(fn any) uintptr { return reflect.ValueOf(fn).Pointer() }
	if got := model.Within(model.With(model.With(Divorce, model.Scale(2)), model.Uncondition())); place(got) != place(Divorce) || place(model.Within(Divorce)) != place(Divorce) {
		t.Errorf("%T at %x, want that at %x", got, place(got), place(Divorce))
	}
}

// heavier is a handler as users write them: it gives observations heavier tails.
type heavier struct{}

func (heavier) Process(s *model.Site) {
	if n, ok := s.Dist.(dist.NormalDist); ok && s.Kind == model.Observed {
		s.Dist = dist.StudentT(4, n.Loc, n.Scale)
	}
}

func (heavier) Postprocess(*model.Site) {}

// watching collects the names of sites.
type watching struct{ seen *[]string }

func (w watching) Process(s *model.Site) { *w.seen = append(*w.seen, s.Name) }
func (watching) Postprocess(*model.Site) {}

func TestHandlerOfOnesOwn(t *testing.T) {
	density := func(fn func(*model.Context, schools)) float64 {
		m, b := compile(t, fn, schoolsData())
		return run(t, m, b.LogDensity, []*tensor.Array{f64s(0.3, 0.1, 1, 2, 3, 4, 5, 6, 7, 8)})[0].Float64s()[0]
	}
	byHand := density(func(c *model.Context, d schools) {
		mu := c.Sample("mu", dist.Normal(0, 5))
		tau := c.Sample("tau", dist.HalfCauchy(5))
		school := c.Plate("school", d.Sigma.Dim(0))
		school.Observe("obs", dist.StudentT(4, school.Sample("theta", dist.Normal(mu, tau)), d.Sigma), d.Y)
	})
	if got := density(model.With(eightSchools, model.HandlerOf(heavier{}))); got != byHand {
		t.Errorf("log density %v, want %v", got, byHand)
	}
	var seen []string
	density(func(c *model.Context, d schools) {
		seen = nil
		c.Sample("a", dist.Normal(0, 1))
		c.Under(watching{&seen}).Sample("b", dist.Normal(make([]float64, 9), 1))
	})
	if !slices.Equal(seen, []string{"b"}) {
		t.Errorf("saw %v, want what is under it", seen)
	}
}
