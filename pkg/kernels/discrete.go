package kernels

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Discrete is a Gibbs block that updates integer parameters one element at a time. An element with a small support is
// drawn from its full conditional, by enumeration. Any other element takes a few random-walk Metropolis steps, whose
// width warmup adapts.
//
// A Tick updates as many elements as fit in about maxMovesPerTick evaluations. If the elements of a site are
// conditionally independent, it updates them all at once, and each evaluation tries one value for every element.
type Discrete struct {
	// Lowest and Values give each element's support: Values consecutive integers starting at Lowest. Values is 0 if the
	// support has no known bound.
	Lowest, Values []int
	// Proposal is one of Proposals and applies to enumerable elements; "" means ProposeGibbs.
	Proposal string
	// Sites are the lengths of runs of elements with the same support, which may be updated together. With nil, none
	// are.
	Sites []int
}

// Proposals of Discrete. The modified ones never propose the current value, so they move more often. Sources: Liu
// (1996), "Peskun's theorem and a modified discrete-state Gibbs sampler"; NumPyro, DiscreteHMCGibbs.
const (
	ProposeGibbs        = "gibbs"         // the full conditional
	ProposeModified     = "modified"      // the full conditional without the current value
	ProposeWalk         = "walk"          // uniform over the support; one evaluation
	ProposeModifiedWalk = "modified-walk" // uniform over the other values; one evaluation
)

// Proposals returns the valid values of Discrete.Proposal.
func Proposals() []string {
	return []string{ProposeGibbs, ProposeModified, ProposeWalk, ProposeModifiedWalk}
}

// Validate returns an error for an unknown proposal.
func (c Discrete) Validate() error {
	if c.Proposal != "" && !slices.Contains(Proposals(), c.Proposal) {
		return fmt.Errorf("unknown proposal for discrete sites %q (want one of %s)", c.Proposal, strings.Join(Proposals(), ", "))
	}
	return nil
}

const (
	// maxEnumerated is the largest support that is enumerated. Larger ones are usually counts or times, where
	// neighbouring values have similar probability.
	maxEnumerated = 128
	// walkSteps is the number of random-walk proposals per element, about what one independent draw takes.
	walkSteps = 4
	// walkTarget is their target acceptance rate. It is slightly below the continuous optimum of 0.44, because no
	// proposal has length zero.
	walkTarget = 0.35
	// Bounds on the mean excess of a step's length over 1.
	minWidth, maxWidth = 0.1, 1e8
)

// DiscreteState is the state of Discrete.
type DiscreteState struct {
	Chain   Point            // has no gradient
	Widths  tensor.Value     // f[D], of the random walks
	Count   tensor.Value     // f[], index of the warmup transition, from 1
	Element tensor.Value     // i32[]
	Tried   tensor.Value     // i32[]; unused, like First and Total, but part of the checkpoint format
	First   tensor.Value     // f[]
	Total   tensor.Value     // f[]
	Steps   tensor.Value     // i32[], evaluations
	Other   ModifiedProposal // present only with ProposeModified
}

// ModifiedProposal holds the last proposed Value, f[]. The other fields are unused, but part of the checkpoint format.
type ModifiedProposal struct{ Value, LogDensity, All, Rest tensor.Value }

// Current returns the chain's current point.
func (s DiscreteState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (c Discrete) Init(t Target, e bundle.Env, position tensor.Value) DiscreteState {
	at, count := evalPoint(noGradient{t}, e, position), tensor.In(position, int32(0))
	s := DiscreteState{at, at.Gradient.Add(1.0), at.Energy.Add(1.0), count, count, at.Energy, at.Energy, count, ModifiedProposal{}}
	if c.Proposal == ProposeModified {
		s.Other = ModifiedProposal{at.Energy, at.Energy, at.Energy, at.Energy}
	}
	return s
}

// Refresh recomputes the log density.
func (Discrete) Refresh(t Target, e bundle.Env, s DiscreteState) DiscreteState {
	s.Chain = evalPoint(noGradient{t}, e, s.Chain.Position)
	return s
}

// Begin starts a sweep at the first element.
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
		then := func() DiscreteState { return c.updateSequential(r, t, e, limit, s) }
		if len(apart) > 0 {
			if limit = apart[0].Offset; limit == first {
				limit, rest, then = first+apart[0].Size, apart[1:], func() DiscreteState { return c.updateParallel(r, t, e, apart[0], s) }
			}
		}
		if limit == t.Dim() {
			return then()
		}
		return tensor.Cond(s.Element.Lt(limit), then, func() DiscreteState { return from(limit, rest) })
	}
	s = from(0, c.independentSites(t, e, s.Chain.Position))
	done := s.Element.Ge(t.Dim())
	s.Count = s.Count.Add(done.And(e.Warming).Convert(s.Count.DType()))
	return s, done
}

// independentSites returns the sites with more than one element whose elements are conditionally independent.
func (c Discrete) independentSites(t Target, e bundle.Env, position tensor.Value) (sites []Span) {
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

// terms is separableTerms for the site's elements, set to values.
func (site Span) terms(t Target, e bundle.Env, position, values tensor.Value) (tensor.Value, bool) {
	x := values.StopGradient() // a fresh instruction, which nothing earlier depends on
	logDensity, _ := t.At(e, position.DynamicUpdate(x, int32(site.Offset)))
	return separableTerms(logDensity, x)
}

// updateSequential updates elements one at a time, until the tick's budget is spent or limit is reached.
func (c Discrete) updateSequential(r rng.Series, t Target, e bundle.Env, limit int, s DiscreteState) DiscreteState {
	return foriLoop(s.Element, s.Element.Add(c.perTick()).Min(limit), s, func(i tensor.Value, s DiscreteState) DiscreteState {
		s = c.update(r.Part(i), t, e, s)
		s.Element = i.Add(1)
		return s
	})
}

// updateParallel updates all elements of a site at once, with the same random numbers as updateSequential.
func (c Discrete) updateParallel(r rng.Series, t Target, e bundle.Env, site Span, s DiscreteState) DiscreteState {
	first, end := site.Offset, site.Offset+site.Size
	one := Discrete{Lowest: c.Lowest[first:end], Values: c.Values[first:end], Proposal: c.Proposal}
	u := updateInput{
		r: r.Part(tensor.Iota(tensor.I32, 0, site.Size).Add(tensor.In(s.Element, int32(first)))), warming: e.Warming, count: s.Count,
		lowest: element(one.Lowest, s.Element), values: element(one.Values, s.Element),
		at: func(values tensor.Value) tensor.Value {
			terms, _ := site.terms(t, e, s.Chain.Position, values)
			return terms
		},
	}
	old := elementState{Value: s.Chain.Position.Slice(0, first, end), Width: s.Widths.Slice(0, first, end), Steps: s.Steps.Add(1)}
	old.LogDensity, old.Proposed = u.at(old.Value), old.Value
	x := one.updateElement(u, old)
	s.Chain.Position, s.Widths = s.Chain.Position.DynamicUpdate(x.Value, int32(first)), s.Widths.DynamicUpdate(x.Width, int32(first))
	s.Chain.LogDensity = s.Chain.LogDensity.Add(x.LogDensity.Sub(old.LogDensity).Sum())
	s.Element, s.Steps = tensor.In(s.Element, int32(end)), x.Steps
	return s
}

// perTick returns the number of element updates in a tick.
func (c Discrete) perTick() int {
	longest, _ := c.supports()
	return max(1, maxMovesPerTick/max(longest, walkSteps))
}

// supports returns the size of the largest enumerable support (0 if there is none), and whether any element needs a
// random walk.
func (c Discrete) supports() (longest int, walking bool) {
	for _, n := range c.Values {
		if n == 0 || n > maxEnumerated {
			walking = true
		} else {
			longest = max(longest, n)
		}
	}
	return longest, walking
}

// update updates the element at index s.Element.
func (c Discrete) update(r rng.Series, t Target, e bundle.Env, s DiscreteState) DiscreteState {
	i, position := s.Element, s.Chain.Position
	u := updateInput{
		r: r, warming: e.Warming, count: s.Count, lowest: element(c.Lowest, i), values: element(c.Values, i),
		at: func(value tensor.Value) tensor.Value {
			logDensity, _ := t.At(e, position.SetRow(i, value))
			return logDensity
		},
	}
	x := c.updateElement(u, elementState{position.Row(i), s.Chain.LogDensity, s.Widths.Row(i), position.Row(i), s.Steps})
	s.Chain.Position, s.Chain.LogDensity, s.Widths, s.Steps = position.SetRow(i, x.Value), x.LogDensity, s.Widths.SetRow(i, x.Width), x.Steps
	if c.Proposal == ProposeModified {
		s.Other.Value = x.Proposed
	}
	return s
}

// element returns numbers[i], i32[].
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

// End finishes the sweep and reports the number of evaluations.
func (Discrete) End(s DiscreteState) (DiscreteState, Info) {
	one := tensor.In(s.Count, 1.0)
	return s, Info{LogDensity: s.Chain.LogDensity, AcceptanceRate: one, StepSize: one, Diverging: tensor.In(one, false), Steps: s.Steps}
}
