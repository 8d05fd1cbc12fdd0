package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Populous is a kernel with many places, all of which are to be draws of its target. Under Gibbs that target changes with each turn, and they no longer
// are: so it takes turns in another form.
type Populous interface {
	// InTurns returns that form, for Gibbs.Main with the spans that no block has, or for a Block with nil.
	InTurns(spans []Span) Part
}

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

// InTurns implements Populous.
func (c AIES) InTurns(spans []Span) Part {
	return PartOf(among[AIESState]{c, spans, func(s *AIESState) *Ensemble { return &s.Ensemble }})
}

// InTurns implements Populous.
func (c ESS) InTurns(spans []Span) Part {
	return PartOf(among[ESSState]{c, spans, func(s *ESSState) *Ensemble { return &s.Ensemble }})
}

// among is an ensemble under Gibbs. After warmup only the first walker moves. The others stand still and give its proposals their shape, for which
// they need be draws of nothing. Source of the idea: ter Braak & Vrugt (2008), "Differential evolution Markov chain with snooker updater and fewer chains".
type among[S Located] struct {
	kernel   Kernel[Params, S, Info]
	spans    []Span
	ensemble func(*S) *Ensemble
}

type amongState[S Located] struct {
	Walkers S
	Place   Point // of the first one, among the spare elements
}

func (s amongState[S]) Current() Point { return s.Place }

// placed returns the state with the first walker's place.
func (c among[S]) placed(s amongState[S]) amongState[S] {
	at := s.Walkers.Current()
	if c.spans != nil {
		own := Block{Spans: c.spans}
		spare := own.into(s.Place.Position, tensor.ZerosLike(at.Position))
		at = Point{own.into(spare, at.Position), s.Place.Gradient, at.LogDensity.Sub(kinetic(spare)), at.Energy}
	}
	s.Place = at
	return s
}

func (c among[S]) Init(t Target, e bundle.Env, position tensor.Value) amongState[S] {
	g := givenTo(c.spans, t, e)
	return c.placed(amongState[S]{c.kernel.Init(g.target, g.env, g.own.of(position)), Point{Position: position, Gradient: tensor.ZerosLike(position)}})
}

// Refresh recomputes the log densities of the walkers that move.
func (c among[S]) Refresh(t Target, e bundle.Env, s amongState[S]) amongState[S] {
	g, old := givenTo(c.spans, t, e), s.Walkers
	all := func() S { return c.kernel.Refresh(g.target, g.env, old) }
	if !e.Warming.IsValid() {
		s.Walkers = all()
		return c.placed(s)
	}
	s.Walkers = tensor.Cond(e.Warming, all, func() S {
		x := old
		w := c.ensemble(&x)
		*w = w.with(tensor.ZerosLike(w.Turn), arrive(g.target, g.env, w.Positions.At(0)))
		return x
	})
	return s
}

// Begin draws the spare elements too.
func (c among[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s amongState[S]) amongState[S] {
	g := givenTo(c.spans, t, e)
	c.ensemble(&s.Walkers).alone = true
	s.Walkers = c.kernel.Begin(k, g.target, g.env, p, s.Walkers)
	if c.spans != nil {
		s.Place.Position = k.With(rng.PurposeSite).Normal(t.Dim())
	}
	return s
}

func (c among[S]) Tick(k rng.Key, t Target, e bundle.Env, p Params, s amongState[S]) (amongState[S], tensor.Value) {
	g := givenTo(c.spans, t, e)
	walkers, done := c.kernel.Tick(k, g.target, g.env, p, s.Walkers)
	s.Walkers = walkers
	return s, done
}

func (c among[S]) End(s amongState[S]) (amongState[S], Info) {
	walkers, info := c.kernel.End(s.Walkers)
	s.Walkers = walkers
	s = c.placed(s)
	info.LogDensity = s.Place.LogDensity
	return s, info
}
