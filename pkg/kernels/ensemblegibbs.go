package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// PopulationKernel is a kernel that maintains many points, all distributed according to its target. Within Gibbs the
// conditional target changes on every sweep, which breaks that invariant, so the kernel has to run in a different form.
type PopulationKernel interface {
	// AsGibbsBlock returns that form. For Gibbs.Main, spans are the elements outside all blocks; for a Block, nil.
	AsGibbsBlock(spans []Span) AnyKernel
}

// AsGibbsBlock implements PopulationKernel.
func (c AIES) AsGibbsBlock(spans []Span) AnyKernel {
	return Erase(ensembleInGibbs[AIESState]{restricted[AIESState]{c, spans}, func(s *AIESState) *Ensemble { return &s.Ensemble }})
}

// AsGibbsBlock implements PopulationKernel.
func (c ESS) AsGibbsBlock(spans []Span) AnyKernel {
	return Erase(ensembleInGibbs[ESSState]{restricted[ESSState]{c, spans}, func(s *ESSState) *Ensemble { return &s.Ensemble }})
}

// ensembleInGibbs is an ensemble sampler within Gibbs. After warmup only the first walker moves. The others are frozen
// and only shape its proposals, so their distribution does not matter. The idea is from ter Braak & Vrugt (2008),
// "Differential evolution Markov chain with snooker updater and fewer chains".
type ensembleInGibbs[S Located] struct {
	restricted[S]
	ensemble func(*S) *Ensemble
}

// Refresh recomputes the log densities of the walkers that move.
func (c ensembleInGibbs[S]) Refresh(t Target, e bundle.Env, s restrictedState[S]) restrictedState[S] {
	if !e.Warming.IsValid() {
		return c.restricted.Refresh(t, e, s)
	}
	g, old := contextFor(c.spans, t, e), s.Own
	s.Own = tensor.Cond(e.Warming,
		func() S { return c.kernel.Refresh(g.target, g.env, old) },
		func() S {
			x := old
			w := c.ensemble(&x)
			*w = w.with(tensor.ZerosLike(w.Turn), evalPoint(g.target, g.env, w.Positions.At(0)))
			return x
		})
	return s
}

func (c ensembleInGibbs[S]) Begin(k rng.Key, t Target, e bundle.Env, p Params, s restrictedState[S]) restrictedState[S] {
	c.ensemble(&s.Own).firstOnly = true
	return c.restricted.Begin(k, t, e, p, s)
}
