package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// blockContext is the conditional problem that a kernel solves within Gibbs.
type blockContext struct {
	target conditional // of the elements that it updates
	env    bundle.Env
	own    Block // their location in its position; Main's also has placeholders
}

// contextFor returns the context of a block, or of Main if that updates the given spans.
func contextFor(spans []Span, t Target, e bundle.Env) blockContext {
	if c, ok := t.(conditional); ok {
		return blockContext{c, e, Block{Spans: []Span{{0, c.Dim()}}}}
	}
	own, position := Block{Spans: spans}, e.Held
	e.Held, e.Holds = tensor.Value{}, tensor.Value{}
	return blockContext{conditional{t, own, position}, e, own}
}

// AsGibbsMain is AsGibbsBlock for a Gibbs.Main that updates only the given spans. If it also moved the placeholders,
// its trajectory length and step size would have to suit that many standard normal variables.
func AsGibbsMain[S Located](k Kernel[Params, S, Info], spans []Span) AnyKernel {
	if _, isPopulation := k.(PopulationKernel); isPopulation || len(spans) == 0 {
		return AsGibbsBlock(k, spans)
	}
	return Erase(restricted[S]{k, spans})
}

// restricted is a kernel within Gibbs that updates some spans of the position, or a whole block if spans is nil. Only
// warmup sees the placeholders, so they are drawn only during warmup.
type restricted[S Located] struct {
	kernel Kernel[Params, S, Info]
	spans  []Span
}

type restrictedState[S Located] struct {
	Own   S     `tensor:"dynamic"`
	Place Point // its point, with the placeholders
}

func (s restrictedState[S]) Current() Point { return s.Place }

// embed updates Place from the kernel's current point.
func (c restricted[S]) embed(s restrictedState[S]) restrictedState[S] {
	at := s.Own.Current()
	if c.spans != nil {
		own := Block{Spans: c.spans}
		spare := own.into(s.Place.Position, tensor.ZerosLike(at.Position))
		at = Point{own.into(spare, at.Position), own.into(spare.Neg(), at.Gradient), at.LogDensity.Sub(kinetic(spare)), at.Energy}
	}
	s.Place = at
	return s
}

// params restricts the metric to the rows and columns of the kernel's elements.
func (c restricted[S]) params(p Params, s restrictedState[S]) Params {
	switch own := (Block{Spans: c.spans}); {
	case c.spans == nil:
	case p.Metric.Form == nil && !p.Metric.IsDense():
		p.Metric.Factor = own.of(p.Metric.Factor)
	default:
		p.Metric = Metric{Form: restrictedMetric{p.Metric, own, s.Place.Position}}
	}
	return p
}

// restrictedMetric is a metric restricted to the elements of a block. like has the shape of a full position.
type restrictedMetric struct {
	whole Metric
	own   Block
	like  tensor.Value
}

func (m restrictedMetric) Velocity(u tensor.Value) tensor.Value {
	return m.own.of(m.whole.velocity(m.own.into(tensor.ZerosLike(m.like), u)))
}

func (m restrictedMetric) Whiten(g tensor.Value) tensor.Value {
	return m.own.of(m.whole.whiten(m.own.into(tensor.ZerosLike(m.like), g)))
}

func (c restricted[S]) Init(t Target, e bundle.Env, position tensor.Value) restrictedState[S] {
	g := contextFor(c.spans, t, e)
	return c.embed(restrictedState[S]{c.kernel.Init(g.target, g.env, g.own.of(position)), Point{Position: position}})
}

// Refresh recomputes the cached target values. Within a Gibbs sweep it leaves Place for End to update.
func (c restricted[S]) Refresh(t Target, e bundle.Env, s restrictedState[S]) restrictedState[S] {
	g := contextFor(c.spans, t, e)
	if s.Own = c.kernel.Refresh(g.target, g.env, s.Own); e.Warming.IsValid() {
		return s
	}
	return c.embed(s)
}

func (c restricted[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s restrictedState[S]) restrictedState[S] {
	g, old := contextFor(c.spans, t, e), s.Place.Position
	s.Own = c.kernel.Begin(k, g.target, g.env, c.params(p, s), s.Own)
	if c.spans != nil {
		s.Place.Position = tensor.Cond(e.Warming, func() tensor.Value { return k.With(rng.PurposeSite).Normal(t.Dim()) }, func() tensor.Value { return old })
	}
	return s
}

func (c restricted[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s restrictedState[S]) (restrictedState[S], tensor.Value) {
	g := contextFor(c.spans, t, e)
	own, done := c.kernel.Tick(k, g.target, g.env, c.params(p, s), s.Own)
	s.Own = own
	return s, done
}

func (c restricted[S]) End(s restrictedState[S]) (restrictedState[S], Info) {
	own, info := c.kernel.End(s.Own)
	s.Own = own
	s = c.embed(s)
	info.LogDensity = s.Place.LogDensity
	return s, info
}
