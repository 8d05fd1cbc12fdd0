package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SurrogateTarget is a target in which an expensive term, the sum over many rows, is replaced by a Taylor expansion.
// The term is a function of P values.
type SurrogateTarget interface {
	Target
	// Values returns the term's arguments at a position, f[P].
	Values(e bundle.Env, position tensor.Value) tensor.Value
	// Expansion returns the expansion's value for the term, f[].
	Expansion(e bundle.Env, values tensor.Value) tensor.Value
}

// Surrogate is delayed acceptance MCMC. NUTS on a SurrogateTarget makes the proposal, and a Metropolis test with one
// evaluation of the exact term corrects it. NUTS is reversible with respect to the surrogate, so the exact posterior is
// invariant. Warmup samples the surrogate without correction, because almost nothing would be accepted far from its
// typical set.
//
// Sources: Christen & Fox (2005), "Markov chain Monte Carlo using an approximation"; Liu (2001), "Monte Carlo
// Strategies in Scientific Computing", section 9.4.3.
type Surrogate struct{ NUTS NUTS }

// Validate reports all problems with the configuration, joined in one error.
func (s Surrogate) Validate() error { return s.NUTS.Validate() }

// Batched returns the form of the kernel for chains that run in lanes.
func (s Surrogate) Batched() Surrogate { return Surrogate{s.NUTS.Batched()} }

// Statistics describes whether the proposal was accepted, and its log importance weight: the exact term minus its
// expansion.
func (Surrogate) Statistics() []tensor.Param { return statistics("accepted", "log_weight") }

// HostRequest is a computation that a kernel asks of the host. The program returns while a request is open, and resumes
// once the host has responded.
type HostRequest struct {
	Open   tensor.Value // bool[]: set by the kernel, cleared by the host
	Values tensor.Value // f[P], arguments of the exact term; for ConcurrentTempering, one task per row
	Answer tensor.Value // f[], or one row per task; absent if the response goes into the target's environment
}

// Requester is the state of a kernel that makes host requests.
type Requester interface{ Asks() HostRequest }

// SurrogateState is the state of Surrogate. Only Chain, Off and Known persist between transitions.
type SurrogateState struct {
	Chain    Point        // with the surrogate's log density and gradient
	Off      tensor.Value // f[], the exact term minus its expansion at Chain
	Known    tensor.Value // bool[]: Off has been computed
	Moving   NUTSState
	Question HostRequest
	Asked    tensor.Value // bool[]: a request is open, or its response is unread
	Accepted tensor.Value // bool[]
	Weight   tensor.Value // f[], Off of the last proposal
}

// Current returns the chain's current point.
func (s SurrogateState) Current() Point { return s.Chain }

// Asks returns the state's host request.
func (s SurrogateState) Asks() HostRequest { return s.Question }

func asSurrogate(t Target) SurrogateTarget {
	x, ok := t.(SurrogateTarget)
	if !ok {
		tensor.Fail("surrogate", "the target has no expansion")
	}
	return x
}

// Init returns the state of a chain at a position.
func (c Surrogate) Init(t Target, e bundle.Env, position tensor.Value) SurrogateState {
	moving := c.NUTS.Init(t, e, position)
	zero, no := tensor.ZerosLike(moving.Proposal.LogDensity), tensor.In(position, false)
	values := tensor.ZerosLike(asSurrogate(t).Values(e, position))
	return SurrogateState{
		Chain: moving.Proposal, Off: zero, Known: no, Moving: moving, Question: HostRequest{no, values, zero}, Asked: no, Accepted: no, Weight: zero,
	}
}

// Refresh recomputes the log density and gradient, and invalidates the cached exact term.
func (c Surrogate) Refresh(t Target, e bundle.Env, s SurrogateState) SurrogateState {
	s.Moving.Proposal = s.Chain
	s.Moving = c.NUTS.Refresh(t, e, s.Moving)
	no := tensor.In(s.Known, false)
	s.Chain, s.Known, s.Asked, s.Question.Open = s.Moving.Proposal, no, no, no
	return s
}

// Begin starts a trajectory at the current point.
func (c Surrogate) Begin(k rng.Key, t Target, e bundle.Env, p Params, s SurrogateState) SurrogateState {
	s.Moving.Proposal = s.Chain
	s.Moving = c.NUTS.Begin(k, t, e, p, s.Moving)
	s.Chain.Energy = s.Moving.StartEnergy
	return s
}

// Tick makes a leapfrog step, requests the exact term at the proposal, or makes the Metropolis test once the response
// is available.
func (c Surrogate) Tick(k rng.Key, t Target, e bundle.Env, p Params, s SurrogateState) (SurrogateState, tensor.Value) {
	type ticked struct {
		State SurrogateState
		Done  tensor.Value
	}
	out := tensor.Cond(s.Asked,
		func() ticked {
			next, done := c.accept(k, asSurrogate(t), e, s)
			return ticked{next, done}
		},
		func() ticked {
			next, done := c.move(k, asSurrogate(t), e, p, s)
			return ticked{next, done}
		})
	return out.State, out.Done
}

// move continues the trajectory. Before the first Metropolis test it requests the exact term at the current point.
func (c Surrogate) move(k rng.Key, t SurrogateTarget, e bundle.Env, p Params, s SurrogateState) (SurrogateState, tensor.Value) {
	type moved struct {
		Moving NUTSState
		Ended  tensor.Value
	}
	first := s.Known.Or(e.Warming).Not()
	old := s.Moving
	m := tensor.Cond(first,
		func() moved { return moved{old, tensor.In(first, false)} },
		func() moved {
			next, ended := c.NUTS.Tick(k, t, e, p, old)
			return moved{next, ended}
		})
	s.Moving = m.Moving
	at, proposal, question := s.Chain, m.Moving.Proposal, s.Question
	done := m.Ended.And(e.Warming)
	s.Chain = tensor.Cond(done, func() Point { return proposal }, func() Point { return at })
	s.Asked = first.Or(m.Ended.And(e.Warming.Not()))
	s.Question = tensor.Cond(s.Asked,
		func() HostRequest {
			position := tensor.Select(first, at.Position, proposal.Position)
			return HostRequest{tensor.In(first, true), t.Values(e, position), question.Answer}
		},
		func() HostRequest { return question })
	return s, done
}

// accept makes the Metropolis test with the host's response. It uses the key's first block.
func (c Surrogate) accept(k rng.Key, t SurrogateTarget, e bundle.Env, s SurrogateState) (SurrogateState, tensor.Value) {
	off := s.Question.Answer.Sub(t.Expansion(e, s.Question.Values))
	words := k.With(rng.PurposeProposal).Block(tensor.In(off, 0))
	ratio := off.Sub(s.Off).Min(0.0).Exp()
	// Always leave a point at which the full data have zero likelihood.
	accept := uniform(ratio, words[0], words[1]).Lt(ratio).Or(s.Off.IsFinite().Not().And(off.IsFinite()))
	take := accept.And(s.Known)
	at, proposal := s.Chain, s.Moving.Proposal
	s.Chain = tensor.Cond(take, func() Point { return proposal }, func() Point { return at })
	s.Off = tensor.Select(take.Or(s.Known.Not()), off, s.Off)
	s.Accepted, s.Weight = take, off
	done := s.Known
	s.Known, s.Asked = tensor.In(off, true), tensor.In(off, false)
	return s, done
}

// End finishes the transition. After warmup the log density and the energy include the exact term.
func (c Surrogate) End(s SurrogateState) (SurrogateState, Info) {
	_, info := c.NUTS.End(s.Moving)
	off := tensor.Select(s.Known, s.Off, 0.0)
	info.LogDensity, info.Energy = s.Chain.LogDensity.Add(off), s.Chain.Energy.Sub(off)
	info.Own = []tensor.Value{s.Accepted, s.Weight.Convert(tensor.F64)}
	return s, info
}
