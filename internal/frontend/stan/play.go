package stan

import (
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/frontend/stan/lanes"
	"github.com/drey-sampler/drey/internal/frontend/stan/library"
	"github.com/drey-sampler/drey/internal/frontend/stan/syntax"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// host is what a program is run for: it has the values of parameters, and takes everything else.
type host interface {
	latent(name string, c dist.Constraint, batch, event []int) tensor.Value
	observe(name string, d dist.Distribution, y tensor.Value)
	factor(name string, v tensor.Value)
	record(name string, v tensor.Value, random bool)
	key() (rng.Key, bool)
}

// play runs all blocks but those of the data.
func (b *bound) play(m *machine, h host) error {
	m.keys, m.typing = h.key, typing{locals: true, drops: !b.keepsConstants}
	return m.guarded(func() {
		m.parameters(b, h)
		if len(m.jacobians) == 0 {
			m.simulate(b, h)
		}
		m.transformed(b, h)
		if b.tree.Model != nil {
			m.inner(func() outcome { return m.run(b.tree.Model.Statements, nil) })
		}
		m.declareTerms(b, h)
		m.generate(b, h)
	})
}

// parameters runs the block of that name.
func (m *machine) parameters(b *bound, h host) {
	for _, d := range declarations(b.tree.Parameters) {
		m.at = d.Place
		m.parameter(d, h)
	}
}

// transformed runs the block 'transformed parameters'.
func (m *machine) transformed(b *bound, h host) {
	t := b.tree.TransformedParameters
	if t == nil {
		return
	}
	m.run(t.Statements, nil)
	for _, d := range declarations(t) {
		m.satisfies(d)
		m.output(h, d.Name, m.scope.names[d.Name].value, false)
	}
}

// simulate gives chains something to move where a program has no parameters, and is there for its random numbers.
func (m *machine) simulate(b *bound, h host) {
	if len(b.random) == 0 {
		panic(&syntax.Error{Message: "this program has no parameters, and no generated quantities with random numbers: there is nothing to sample"})
	}
	m.space.Trace = h.latent("none__", dist.Real, nil, nil)
	h.factor("none__ is standard normal", m.space.Trace.Square().Mul(-0.5))
	m.told = append(m.told, "this program has no parameters, and none__ stands for them: drey predict draws its generated quantities")
}

// parameter gives a parameter its value.
func (m *machine) parameter(d *syntax.Declaration, h host) {
	v := &lanes.Value{Type: d.Type.Type(), Shape: m.shape(d.Type)}
	if v.Size() == 0 {
		m.declare(d.Name, lanes.Numbers(v.Type, v.Shape, nil), true)
		return
	}
	c := m.constraint(d.Type, v.Shape)
	n := len(v.Shape) - c.EventDim()
	v.Traced = h.latent(siteName(d.Name), c, v.Shape[:n:n], v.Shape[n:])
	if !m.space.Trace.IsValid() {
		m.space.Trace = v.Traced
	}
	m.declare(d.Name, v, true)
	m.scope.names[d.Name].set = setOf(d.Type)
	m.jacobians = append(m.jacobians, func() tensor.Value {
		b := library.Bijector(c)
		return library.LogJacobian(b, b.Inverse(v.Traced))
	})
}

// siteName returns what the output calls a variable: t:1 for a part of a tuple, as Stan's does.
func siteName(variable string) string { return strings.ReplaceAll(variable, ".", ":") }

// output hands a variable over.
func (m *machine) output(h host, name string, v *lanes.Value, random bool) {
	if v.Size() > 0 {
		h.record(siteName(name), tensor.In(m.space.Trace, m.space.Tensor(v)), random)
	}
}

// sites makes the program's variables sites of a model.
type sites struct{ c *model.Context }

func (s *sites) latent(name string, c dist.Constraint, batch, event []int) tensor.Value {
	v := s.c.Sample(name, flat{c, batch, event}, model.FromOne())
	if _, known := tensor.Static(v); known { // a stand-in, which distributions would refuse as a scale: a program may leave that without bounds
		return v.Add(0.0)
	}
	return v
}

func (s *sites) observe(name string, d dist.Distribution, y tensor.Value) {
	s.c.Observe(name, d, y, model.FromOne())
}
func (s *sites) factor(name string, v tensor.Value) { s.c.Factor(name, v) }
func (s *sites) record(name string, v tensor.Value, random bool) {
	options := []model.SiteOption{model.FromOne()}
	if random {
		options = append(options, model.Generated())
	}
	s.c.Deterministic(name, v, options...)
}

func (s *sites) key() (rng.Key, bool) { return s.c.Key("generated quantities") }

// trial has one number for all parameters.
type trial struct{ any tensor.Value }

func (t *trial) latent(_ string, c dist.Constraint, batch, event []int) tensor.Value {
	b := library.Bijector(c)
	return b.Forward(t.any.BroadcastTo(b.UnconstrainedShape(slices.Concat(batch, event))...))
}

func (*trial) observe(_ string, d dist.Distribution, y tensor.Value) { d.LogProb(y) }
func (*trial) factor(string, tensor.Value)                           {}
func (*trial) record(string, tensor.Value, bool)                     {}
func (t *trial) key() (rng.Key, bool)                                { return fixedKey(t.any, 0), true }

// fixedKey returns a key whose seed is a number.
func fixedKey(trace tensor.Value, n int) rng.Key { return seededKey(trace, 0, n) }

// seededKey returns one of many such.
func seededKey(trace tensor.Value, which uint32, n int) rng.Key {
	word := func(d tensor.DType, x float64) tensor.Value {
		return tensor.In(trace, tensor.Lift(tensor.ArrayOf(d, nil, []float64{x})))
	}
	return rng.Key{Seed: word(tensor.U64, float64(n+1)), Chain: word(tensor.U32, float64(which)), Draw: word(tensor.U32, 0), Purpose: rng.PurposePredictive}
}
