package stan

import (
	"slices"

	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// handler is the effect handler under which a program runs. It supplies the values of parameters and random keys, and
// receives the terms of the log density and the output variables.
type handler interface {
	latent(name string, c dist.Constraint, batch, event []int) tensor.Value
	observe(name string, d dist.Distribution, y tensor.Value)
	factor(name string, v tensor.Value)
	record(name string, v tensor.Value, random bool)
	key() (rng.Key, bool)
}

// modelHandler turns the program's variables and terms into the sites of a model.
type modelHandler struct{ c *model.Context }

func (s *modelHandler) latent(name string, c dist.Constraint, batch, event []int) tensor.Value {
	v := s.c.Sample(name, flatPrior{c, batch, event}, model.FromOne())
	if _, known := tensor.Static(v); known { // a constant placeholder, which a distribution would reject as a scale if the program declares no bound
		return v.Add(0.0)
	}
	return v
}

func (s *modelHandler) observe(name string, d dist.Distribution, y tensor.Value) {
	s.c.Observe(name, d, y, model.FromOne())
}

func (s *modelHandler) factor(name string, v tensor.Value) { s.c.Factor(name, v) }

func (s *modelHandler) record(name string, v tensor.Value, random bool) {
	options := []model.SiteOption{model.FromOne()}
	if random {
		options = append(options, model.Generated())
	}
	s.c.Deterministic(name, v, options...)
}

func (s *modelHandler) key() (rng.Key, bool) { return s.c.Key("generated quantities") }

// dryRunHandler gives all parameters the same unconstrained value, and discards everything else.
type dryRunHandler struct{ any tensor.Value }

func (t *dryRunHandler) latent(_ string, c dist.Constraint, batch, event []int) tensor.Value {
	b := library.Bijector(c)
	return b.Forward(t.any.BroadcastTo(b.UnconstrainedShape(slices.Concat(batch, event))...))
}

func (*dryRunHandler) observe(_ string, d dist.Distribution, y tensor.Value) { d.LogProb(y) }

func (*dryRunHandler) factor(string, tensor.Value) {}

func (*dryRunHandler) record(string, tensor.Value, bool) {}

func (t *dryRunHandler) key() (rng.Key, bool) { return fixedKey(t.any, 0), true }

// sumHandler is a positionHandler that adds up the log density.
type sumHandler struct {
	positionHandler
	sum tensor.Value
}

func (h *sumHandler) observe(name string, d dist.Distribution, y tensor.Value) {
	h.factor(name, d.LogProb(y))
}

func (h *sumHandler) factor(_ string, v tensor.Value) { h.sum = h.sum.Add(v.Sum()) }

// noKey is the key function of a trace without random numbers.
func noKey() (rng.Key, bool) { return rng.Key{}, false }

// fixedKey returns a random key with the constant seed n+1.
func fixedKey(trace tensor.Value, n int) rng.Key { return seededKey(trace, 0, n) }

// seededKey is like fixedKey, but which selects one of many independent streams.
func seededKey(trace tensor.Value, which uint32, n int) rng.Key {
	word := func(d tensor.DType, x float64) tensor.Value {
		return tensor.In(trace, tensor.Lift(tensor.ArrayOf(d, nil, []float64{x})))
	}
	return rng.Key{Seed: word(tensor.U64, float64(n+1)), Chain: word(tensor.U32, float64(which)), Draw: word(tensor.U32, 0), Purpose: rng.PurposePredictive}
}
