package kernels

import (
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Halving is NUTS that makes a leapfrog step in 2, 4, 8 … shorter ones where the energy would change too much over it: in the neck of a funnel, which steps of
// one size can't enter. Elsewhere its draws are those of NUTS. A trajectory ends where the step back from a place would have been made of longer ones: else the way
// there would be more likely than the way back. One Tick is one leapfrog step, long or short. Source: Bou-Rabee, Carpenter, Kleppe & Liu (2025), "The Within-Orbit
// Adaptive Leapfrog No-U-Turn Sampler", arXiv 2506.18746, algorithm 2 with the smallest number of steps that does.
//
// Warmup halves no step: what goes wrong there tells the step size. In its early steps trajectories are short: Env.Early, NUTS.turning.
type Halving struct {
	NUTS NUTS
	// MaxEnergyChange, > 0, is how much the largest and the smallest energy along a whole step differ at most. Default 4.
	MaxEnergyChange float64
	// MaxHalvings, 1 to 20, is how often a step is halved at most; one that is still too long then is a divergence. Default 6.
	MaxHalvings int
	// Record adds the statistics of Statistics to Info.Own, and their counters to the state. It changes no draw.
	Record bool
}

// Defaults of Halving.
const (
	defaultEnergyChange = 4.0
	defaultHalvings     = 6
	largestHalvings     = 20
)

// DefaultHalving returns the defaults.
func DefaultHalving() Halving {
	return Halving{NUTS: DefaultNUTS(), MaxEnergyChange: defaultEnergyChange, MaxHalvings: defaultHalvings}
}

// Validate returns an error that joins all problems of the configuration.
func (h Halving) Validate() error {
	problems := []error{h.NUTS.Validate()}
	if !(h.MaxEnergyChange > 0) {
		problems = append(problems, fmt.Errorf("the energy may change by %v over a step, want more than 0", h.MaxEnergyChange))
	}
	if h.MaxHalvings < 1 || h.MaxHalvings > largestHalvings {
		problems = append(problems, fmt.Errorf("%d halvings of a step are not in 1 … %d", h.MaxHalvings, largestHalvings))
	}
	return errors.Join(problems...)
}

// SideBySide returns the kernel for programs of many chains.
func (h Halving) SideBySide() Halving {
	h.NUTS = h.NUTS.SideBySide()
	return h
}

// Statistics describes Info.Own, which is empty without Record.
func (Halving) Statistics() []tensor.Param {
	return told("halved_steps", "abandoned", "max_step_error")
}

// HalvingState is a chain under Halving; between steps only the tree's proposal counts.
type HalvingState struct {
	Tree NUTSState // Moving is where the trial under way has come to
	// Here and There are the energies f[] at the moving end of the trajectory and at the other one.
	Here, There tensor.Value
	Trial       Trial
	Gradients   tensor.Value // i32[], leapfrog steps of all trials
	Failed      tensor.Value // bool[]: no trial would do
	// Halved, i32[], counts the steps of the trajectory that were halved. StepError, f[], is the largest change of
	// energy over a whole step. Both are absent without Halving.Record.
	Halved, StepError tensor.Value
}

// Trial is a try to make a step of the trajectory of 2^Halvings leapfrog steps, or to go back by it.
type Trial struct {
	Halvings, Left  tensor.Value // i32[]; Left: leapfrog steps still to make
	Back            tensor.Value // bool[]: it goes back from Found
	Lowest, Highest tensor.Value // f[], energies so far
	From            Phase        // where the whole step begins; not set before it is halved
	Found           Phase        // where it ends, once a trial will do
	Leaf            Point        // the same place
}

// Current returns the chain's place.
func (s HalvingState) Current() Point { return s.Tree.Proposal }

// Init returns the state of a chain at a position.
func (h Halving) Init(t Target, e bundle.Env, position tensor.Value) HalvingState {
	tree := h.NUTS.Init(t, e, position)
	zero, no, count := tree.StartEnergy, tree.Diverging, tree.Steps
	trial := Trial{count, count, no, zero, zero, tree.Moving, tree.Moving, tree.Proposal}
	s := HalvingState{Tree: tree, Here: zero, There: zero, Trial: trial, Gradients: count, Failed: no}
	if h.Record {
		s.Halved, s.StepError = count, zero
	}
	return s
}

// Refresh recomputes the log density and gradient.
func (h Halving) Refresh(t Target, e bundle.Env, s HalvingState) HalvingState {
	s.Tree = h.NUTS.Refresh(t, e, s.Tree)
	return s
}

// Begin starts a trajectory.
func (h Halving) Begin(k rng.Key, t Target, e bundle.Env, p Params, s HalvingState) HalvingState {
	last := s.Tree.Checkpoints.Last
	s.Tree = h.NUTS.Begin(k, t, e, p, s.Tree)
	s.Tree.Checkpoints.Last = last // a trajectory without a leaf leaves it as it was, side by side too: grow writes it
	s.Here, s.There = s.Tree.StartEnergy, s.Tree.StartEnergy
	s.Trial = s.Trial.begin(s.Here, tensor.In(s.Here, 0), tensor.In(s.Here, false))
	s.Gradients, s.Failed = tensor.In(s.Here, 0), tensor.In(s.Here, false)
	if h.Record {
		s.Halved, s.StepError = s.Gradients, tensor.ZerosLike(s.Here)
	}
	return s
}

// begin returns a trial of 2^halvings leapfrog steps from a place with an energy.
func (r Trial) begin(energy, halvings, back tensor.Value) Trial {
	r.Halvings, r.Left, r.Back = halvings, tensor.In(halvings, 1).Shl(halvings), back
	r.Lowest, r.Highest = energy, energy
	return r
}

// stride is what follows from a leapfrog step: either a new leaf, Moving and Leaf, or a trial from Moving, or the end of the trajectory.
type stride struct {
	Trial                Trial
	Moving               Phase
	Leaf                 Point
	Grows, Stops, Failed tensor.Value // bool[]
}

// Tick makes one leapfrog step and what follows from it.
func (h Halving) Tick(k rng.Key, t Target, e bundle.Env, p Params, s HalvingState) (HalvingState, tensor.Value) {
	size := s.Tree.Step.Div(tensor.In(s.Trial.Halvings, 1).Shl(s.Trial.Halvings).Convert(s.Here.DType()))
	size = tensor.Select(s.Trial.Back, size.Neg(), size)
	moving, leaf := leapfrog(t, e, p.Metric, size, s.Tree.Moving)
	s.Gradients = s.Gradients.Add(1)
	most := tensor.Select(e.Warming, math.Inf(1), tensor.In(s.Here, h.MaxEnergyChange))
	whole := s.Trial.Halvings.Eq(0).And(s.Trial.Back.Not())
	change := leaf.Energy.Sub(s.Here).Abs()
	does := change.Le(most)
	if h.Record {
		s.Halved = s.Halved.Add(whole.And(does.Not()).Convert(tensor.I32))
		s.StepError = tensor.Select(whole, s.StepError.Max(change), s.StepError)
	}
	no := tensor.In(does, false)
	next := tensor.Cond(whole.And(does),
		func() stride { return stride{s.Trial, moving, leaf, tensor.In(does, true), no, no} },
		func() stride { return h.refine(s, moving, leaf, most) })
	return h.grow(k, e, s, next)
}

// grow adds the leaf to the tree where a stride has one.
func (h Halving) grow(k rng.Key, e bundle.Env, s HalvingState, next stride) (HalvingState, tensor.Value) {
	type grown struct {
		Tree        NUTSState
		Here, There tensor.Value
		Trial       Trial
		Done        tensor.Value
	}
	n := h.NUTS
	n.early = e.Early
	g := tensor.Cond(next.Grows,
		func() grown {
			halved := next.Trial.Halvings.Ne(0).Or(next.Trial.Back)
			tree := s.Tree
			before := func() tensor.Value {
				return tensor.Select(halved, next.Trial.From.Momentum, s.Tree.Moving.Momentum)
			}
			if n.Abreast { // its checks look at the leaf before
				tree.Moving.Momentum = before()
			} else {
				last := tree.Checkpoints.Last
				tree.Checkpoints.Last = tensor.Cond(tree.Steps.Eq(0),
					func() tensor.Value { return last.SetRow(0, before()) },
					func() tensor.Value { return last })
			}
			leaf := next.Leaf
			leaf.Position = next.Moving.Position // the same numbers, which no step then copies
			tree, done := n.grow(k, tree, next.Moving, leaf)
			turned := tree.Step.Ne(s.Tree.Step)
			here, there := tensor.Select(turned, s.There, next.Leaf.Energy), tensor.Select(turned, next.Leaf.Energy, s.There)
			return grown{tree, here, there, next.Trial.begin(here, tensor.In(here, 0), tensor.In(here, false)), done}
		},
		func() grown {
			tree := s.Tree
			tree.Moving = next.Moving
			return grown{tree, s.Here, s.There, next.Trial, next.Stops}
		})
	s.Tree, s.Here, s.There, s.Trial, s.Failed = g.Tree, g.Here, g.There, g.Trial, next.Failed
	return s, g.Done
}

// refine is what follows from a leapfrog step that is not a whole one, or over which the energy changed too much.
func (h Halving) refine(s HalvingState, moving Phase, leaf Point, most tensor.Value) stride {
	r := s.Trial
	no, yes := tensor.In(r.Back, false), tensor.In(r.Back, true)
	first := r.Halvings.Eq(0).And(r.Back.Not())
	begin := s.Tree.Moving
	r.From = tensor.Cond(first, func() Phase { return begin }, func() Phase { return r.From })
	r.Lowest, r.Highest, r.Left = r.Lowest.Min(leaf.Energy), r.Highest.Max(leaf.Energy), r.Left.Sub(1)
	does := r.Highest.Sub(r.Lowest).Le(most)
	goesOn := stride{r, moving, leaf, no, no, no}
	return tensor.Cond(does.And(r.Left.Gt(0)),
		func() stride { return goesOn },
		func() stride {
			return tensor.Cond(r.Back,
				func() stride { // a longer step that would do is the one that is made from there
					shorter := goesOn
					shorter.Grows, shorter.Stops = does.Not().And(r.Halvings.Eq(0)), does
					shorter.Trial = r.begin(r.Leaf.Energy, r.Halvings.Sub(1).Max(0), yes)
					shorter.Moving, shorter.Leaf = r.Found, r.Leaf
					return shorter
				},
				func() stride { return h.halve(s, r, goesOn, does) })
		})
}

// halve is what follows from the end of a trial: where it will do the way back is tried, else shorter steps are.
func (h Halving) halve(s HalvingState, r Trial, end stride, does tensor.Value) stride {
	return tensor.Cond(does,
		func() stride {
			out := end
			out.Trial.Found, out.Trial.Leaf = end.Moving, end.Leaf
			out.Trial = out.Trial.begin(end.Leaf.Energy, r.Halvings.Sub(1), tensor.In(does, true))
			return out
		},
		func() stride {
			out := end
			out.Trial = r.begin(s.Here, r.Halvings.Add(1), tensor.In(does, false))
			out.Moving = r.From
			out.Failed = r.Halvings.Ge(h.MaxHalvings)
			out.Stops = out.Failed
			return out
		})
}

// End returns the state between steps and what the step was like. Steps counts the leapfrog steps of all trials.
func (h Halving) End(s HalvingState) (HalvingState, Info) {
	next, info := h.NUTS.End(s.Tree)
	s.Tree = next
	leaves := next.Steps.Max(1).Convert(next.SumAccept.DType())
	info.AcceptanceRate = next.SumAccept.Div(leaves)
	info.Diverging, info.Steps = info.Diverging.Or(s.Failed), s.Gradients
	if h.Record { // only a failed check of the way back ends a trajectory in the middle of that check
		info.Own = []tensor.Value{s.Halved, s.Trial.Back, s.StepError}
	}
	return s, info
}
