package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// given is what a kernel's turn is about.
type given struct {
	target conditional // of the elements that it moves
	env    bundle.Env
	own    Block // where these are in its position: Main's has spare ones too
}

// givenTo returns that of Main, which moves some spans, or of a block.
func givenTo(spans []Span, t Target, e bundle.Env) given {
	if c, ok := t.(conditional); ok {
		return given{c, e, Block{Spans: []Span{{0, c.Dim()}}}}
	}
	own, position := Block{Spans: spans}, e.Held
	e.Held, e.Holds = tensor.Value{}, tensor.Value{}
	return given{conditional{t, own, position}, e, own}
}

// Within is InTurns for a Gibbs.Main that is to move the spans alone. With the spare elements too its trajectories would be as long, and its steps as short, as
// so many standard normal numbers need.
func Within[S Located](k Kernel[Params, S, Info], spans []Span) Part {
	if _, populous := k.(Populous); populous || len(spans) == 0 {
		return InTurns(k, spans)
	}
	return PartOf(within[S]{k, spans})
}

// within is a kernel under Gibbs that moves some spans of a position, or all of a block's with nil. Only warmup sees the other elements, for which they are drawn.
type within[S Located] struct {
	kernel Kernel[Params, S, Info]
	spans  []Span
}

type withinState[S Located] struct {
	Own   S
	Place Point // its place among the spare elements
}

func (s withinState[S]) Current() Point { return s.Place }

// placed returns the state with Place where the kernel is.
func (c within[S]) placed(s withinState[S]) withinState[S] {
	at := s.Own.Current()
	if c.spans != nil {
		own := Block{Spans: c.spans}
		spare := own.into(s.Place.Position, tensor.ZerosLike(at.Position))
		at = Point{own.into(spare, at.Position), own.into(spare.Neg(), at.Gradient), at.LogDensity.Sub(kinetic(spare)), at.Energy}
	}
	s.Place = at
	return s
}

// params returns warmup's with the rows and columns of the metric that are the kernel's.
func (c within[S]) params(p Params, s withinState[S]) Params {
	switch own := (Block{Spans: c.spans}); {
	case c.spans == nil:
	case p.Metric.Form == nil && !p.Metric.IsDense():
		p.Metric.Factor = own.of(p.Metric.Factor)
	default:
		p.Metric = Metric{Form: narrowed{p.Metric, own, s.Place.Position}}
	}
	return p
}

// narrowed is a metric of the elements of a block, in positions like one.
type narrowed struct {
	whole Metric
	own   Block
	like  tensor.Value
}

func (m narrowed) Velocity(u tensor.Value) tensor.Value {
	return m.own.of(m.whole.velocity(m.own.into(tensor.ZerosLike(m.like), u)))
}

func (m narrowed) Whiten(g tensor.Value) tensor.Value {
	return m.own.of(m.whole.whiten(m.own.into(tensor.ZerosLike(m.like), g)))
}

func (c within[S]) Init(t Target, e bundle.Env, position tensor.Value) withinState[S] {
	g := givenTo(c.spans, t, e)
	return c.placed(withinState[S]{c.kernel.Init(g.target, g.env, g.own.of(position)), Point{Position: position}})
}

// Refresh leaves Place to End if it is only for a turn.
func (c within[S]) Refresh(t Target, e bundle.Env, s withinState[S]) withinState[S] {
	g := givenTo(c.spans, t, e)
	if s.Own = c.kernel.Refresh(g.target, g.env, s.Own); e.Warming.IsValid() {
		return s
	}
	return c.placed(s)
}

func (c within[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s withinState[S]) withinState[S] {
	g, old := givenTo(c.spans, t, e), s.Place.Position
	s.Own = c.kernel.Begin(k, g.target, g.env, c.params(p, s), s.Own)
	if c.spans != nil {
		s.Place.Position = tensor.Cond(e.Warming, func() tensor.Value { return k.With(rng.PurposeSite).Normal(t.Dim()) }, func() tensor.Value { return old })
	}
	return s
}

func (c within[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s withinState[S]) (withinState[S], tensor.Value) {
	g := givenTo(c.spans, t, e)
	own, done := c.kernel.Tick(k, g.target, g.env, c.params(p, s), s.Own)
	s.Own = own
	return s, done
}

func (c within[S]) End(s withinState[S]) (withinState[S], Info) {
	own, info := c.kernel.End(s.Own)
	s.Own = own
	s = c.placed(s)
	info.LogDensity = s.Place.LogDensity
	return s, info
}
