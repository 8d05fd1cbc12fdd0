package kernels

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Discrete moves whole numbers, one element after another, as a block of Gibbs. An element with few values is drawn from its distribution given all
// others. Any other makes a few steps of a random walk, whose width warmup finds. A Tick updates as many elements as take about mostMoves evaluations,
// or all of a site whose elements are independent given all else: an evaluation then tries a value of each.
type Discrete struct {
	// Lowest and Values say for each element which values it has, one after another; Values is 0 where they have no bound that is known.
	Lowest, Values []int
	// Proposal is one of Proposals for the elements whose values are listed; "" is the first.
	Proposal string
	// Sites are the lengths of runs of elements with the same values, which may be updated together; nil: none are.
	Sites []int
}

// Proposals of Discrete. The modified ones never propose the value that an element has, and so change it more often. Sources: Liu (1996), "Peskun's theorem
// and a modified discrete-state Gibbs sampler"; NumPyro, DiscreteHMCGibbs.
const (
	ProposeGibbs        = "gibbs"         // a draw given all else
	ProposeModified     = "modified"      // a draw of the other values given all else
	ProposeWalk         = "walk"          // any value, for one evaluation
	ProposeModifiedWalk = "modified-walk" // any other value, likewise
)

// Proposals returns them all.
func Proposals() []string {
	return []string{ProposeGibbs, ProposeModified, ProposeWalk, ProposeModifiedWalk}
}

// Validate returns an error for an unknown proposal.
func (c Discrete) Validate() error {
	if c.Proposal != "" && !slices.Contains(Proposals(), c.Proposal) {
		return fmt.Errorf("unknown proposal of discrete sites %q (want one of %s)", c.Proposal, strings.Join(Proposals(), ", "))
	}
	return nil
}

const (
	// mostListed is the most values that are all tried. Those of a larger list are mostly counts or times, whose neighbours are like them.
	mostListed = 128
	// walks is the number of proposals of a random walk for each element: about what one independent draw takes.
	walks = 4
	// walkTarget is the acceptance rate of these: a little below the best one for real numbers, 0.44, since no step stays where it is.
	walkTarget = 0.35
	// Bounds of the mean length that a step has beyond 1.
	leastWidth, mostWidth = 0.1, 1e8
)

// DiscreteState is a chain under Discrete.
type DiscreteState struct {
	Chain   Point        // its place, without a gradient
	Widths  tensor.Value // f[D], of the random walks
	Count   tensor.Value // f[], number of this step of warmup, from 1
	Element tensor.Value // i32[]
	Tried   tensor.Value // i32[]; unused, as are First, Total and all of Other but its Value: checkpoints have them
	First   tensor.Value // f[]
	Total   tensor.Value // f[]
	Steps   tensor.Value // i32[], evaluations
	Other   Other        // absent but for ProposeModified
}

// Other has the value, f[], that was proposed last.
type Other struct{ Value, LogDensity, All, Rest tensor.Value }

// Current returns the chain's place.
func (s DiscreteState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (c Discrete) Init(t Target, e bundle.Env, position tensor.Value) DiscreteState {
	at, count := arrive(flat{t}, e, position), tensor.In(position, int32(0))
	s := DiscreteState{at, at.Gradient.Add(1.0), at.Energy.Add(1.0), count, count, at.Energy, at.Energy, count, Other{}}
	if c.Proposal == ProposeModified {
		s.Other = Other{at.Energy, at.Energy, at.Energy, at.Energy}
	}
	return s
}

// Refresh recomputes the log density.
func (Discrete) Refresh(t Target, e bundle.Env, s DiscreteState) DiscreteState {
	s.Chain = arrive(flat{t}, e, s.Chain.Position)
	return s
}

// Begin goes to the first element.
func (Discrete) Begin(k rng.Key, t Target, e bundle.Env, p Params, s DiscreteState) DiscreteState {
	count := tensor.ZerosLike(s.Steps)
	s.Element, s.Steps = count, count
	return s
}

// Tick updates the next elements.
func (c Discrete) Tick(k rng.Key, t Target, e bundle.Env, p Params, s DiscreteState) (DiscreteState, tensor.Value) {
	r := k.With(rng.PurposeProposal).Series()
	var from func(first int, apart []Span) DiscreteState
	from = func(first int, apart []Span) DiscreteState {
		limit, rest := t.Dim(), apart
		then := func() DiscreteState { return c.inTurn(r, t, e, limit, s) }
		if len(apart) > 0 {
			if limit = apart[0].Offset; limit == first {
				limit, rest, then = first+apart[0].Size, apart[1:], func() DiscreteState { return c.together(r, t, e, apart[0], s) }
			}
		}
		if limit == t.Dim() {
			return then()
		}
		return tensor.Cond(s.Element.Lt(limit), then, func() DiscreteState { return from(limit, rest) })
	}
	s = from(0, c.apart(t, e, s.Chain.Position))
	done := s.Element.Ge(t.Dim())
	s.Count = s.Count.Add(done.And(e.Warming).Convert(s.Count.DType()))
	return s, done
}

// apart returns the sites of several elements that are independent given all else.
func (c Discrete) apart(t Target, e bundle.Env, position tensor.Value) (sites []Span) {
	at := 0
	for _, n := range c.Sites {
		if site := (Span{at, n}); n > 1 {
			if _, ok := site.terms(t, e, position, position.Slice(0, at, at+n)); ok {
				sites = append(sites, site)
			}
		}
		at += n
	}
	return sites
}

// terms is termsOf for the values of a site in a position.
func (site Span) terms(t Target, e bundle.Env, position, values tensor.Value) (tensor.Value, bool) {
	x := values.StopGradient() // an instruction that nothing earlier has used
	logDensity, _ := t.At(e, position.DynamicUpdate(x, int32(site.Offset)))
	return termsOf(logDensity, x)
}

// inTurn updates one element after another, as many as a tick has of those before a limit.
func (c Discrete) inTurn(r rng.Series, t Target, e bundle.Env, limit int, s DiscreteState) DiscreteState {
	return between(s.Element, s.Element.Add(c.inTick()).Min(limit), s, func(i tensor.Value, s DiscreteState) DiscreteState {
		s = c.update(r.Part(i), t, e, s)
		s.Element = i.Add(1)
		return s
	})
}

// together updates all elements of a site, each with the random numbers that it would have in turn.
func (c Discrete) together(r rng.Series, t Target, e bundle.Env, site Span, s DiscreteState) DiscreteState {
	first, end := site.Offset, site.Offset+site.Size
	one := Discrete{Lowest: c.Lowest[first:end], Values: c.Values[first:end], Proposal: c.Proposal}
	u := trying{
		r: r.Part(tensor.Iota(tensor.I32, 0, site.Size).Add(tensor.In(s.Element, int32(first)))), warming: e.Warming, count: s.Count,
		lowest: element(one.Lowest, s.Element), values: element(one.Values, s.Element),
		at: func(values tensor.Value) tensor.Value {
			terms, _ := site.terms(t, e, s.Chain.Position, values)
			return terms
		},
	}
	old := tried{Value: s.Chain.Position.Slice(0, first, end), Width: s.Widths.Slice(0, first, end), Steps: s.Steps.Add(1)}
	old.LogDensity, old.Proposed = u.at(old.Value), old.Value
	x := one.try(u, old)
	s.Chain.Position, s.Widths = s.Chain.Position.DynamicUpdate(x.Value, int32(first)), s.Widths.DynamicUpdate(x.Width, int32(first))
	s.Chain.LogDensity = s.Chain.LogDensity.Add(x.LogDensity.Sub(old.LogDensity).Sum())
	s.Element, s.Steps = tensor.In(s.Element, int32(end)), x.Steps
	return s
}

// inTick returns how many updates a tick has.
func (c Discrete) inTick() int {
	longest, _ := c.lists()
	return max(1, mostMoves/max(longest, walks))
}

// lists returns the length of the longest list of values, 0 without any, and whether any element has none.
func (c Discrete) lists() (longest int, walking bool) {
	for _, n := range c.Values {
		if n == 0 || n > mostListed {
			walking = true
		} else {
			longest = max(longest, n)
		}
	}
	return longest, walking
}

// update moves the state's Element.
func (c Discrete) update(r rng.Series, t Target, e bundle.Env, s DiscreteState) DiscreteState {
	i, position := s.Element, s.Chain.Position
	u := trying{
		r: r, warming: e.Warming, count: s.Count, lowest: element(c.Lowest, i), values: element(c.Values, i),
		at: func(value tensor.Value) tensor.Value {
			logDensity, _ := t.At(e, position.SetRow(i, value))
			return logDensity
		},
	}
	x := c.try(u, tried{position.Row(i), s.Chain.LogDensity, s.Widths.Row(i), position.Row(i), s.Steps})
	s.Chain.Position, s.Chain.LogDensity, s.Widths, s.Steps = position.SetRow(i, x.Value), x.LogDensity, s.Widths.SetRow(i, x.Width), x.Steps
	if c.Proposal == ProposeModified {
		s.Other.Value = x.Proposed
	}
	return s
}

// element returns one of some numbers, i32[].
func element(numbers []int, i tensor.Value) tensor.Value {
	if slices.Min(numbers) == slices.Max(numbers) {
		return tensor.In(i, int32(numbers[0]))
	}
	floats := make([]float64, len(numbers))
	for k, n := range numbers {
		floats[k] = float64(n)
	}
	return tensor.In(i, tensor.ArrayOf(tensor.I32, []int{len(floats)}, floats)).Row(i)
}

// End returns the state between steps and its evaluations.
func (Discrete) End(s DiscreteState) (DiscreteState, Info) {
	one := tensor.In(s.Count, 1.0)
	return s, Info{LogDensity: s.Chain.LogDensity, AcceptanceRate: one, StepSize: one, Diverging: tensor.In(one, false), Steps: s.Steps}
}
