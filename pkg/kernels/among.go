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

// InTurns implements Populous.
func (c AIES) InTurns(spans []Span) Part {
	return PartOf(among[AIESState]{within[AIESState]{c, spans}, func(s *AIESState) *Ensemble { return &s.Ensemble }})
}

// InTurns implements Populous.
func (c ESS) InTurns(spans []Span) Part {
	return PartOf(among[ESSState]{within[ESSState]{c, spans}, func(s *ESSState) *Ensemble { return &s.Ensemble }})
}

// among is an ensemble under Gibbs. After warmup only the first walker moves. The others stand still and give its proposals their shape, for which
// they need be draws of nothing. Source of the idea: ter Braak & Vrugt (2008), "Differential evolution Markov chain with snooker updater and fewer chains".
type among[S Located] struct {
	within[S]
	ensemble func(*S) *Ensemble
}

// Refresh recomputes the log densities of the walkers that move.
func (c among[S]) Refresh(t Target, e bundle.Env, s withinState[S]) withinState[S] {
	if !e.Warming.IsValid() {
		return c.within.Refresh(t, e, s)
	}
	g, old := givenTo(c.spans, t, e), s.Own
	s.Own = tensor.Cond(e.Warming,
		func() S { return c.kernel.Refresh(g.target, g.env, old) },
		func() S {
			x := old
			w := c.ensemble(&x)
			*w = w.with(tensor.ZerosLike(w.Turn), arrive(g.target, g.env, w.Positions.At(0)))
			return x
		})
	return s
}

func (c among[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s withinState[S]) withinState[S] {
	c.ensemble(&s.Own).alone = true
	return c.within.Begin(k, t, e, p, s)
}
