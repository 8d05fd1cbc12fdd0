package kernels

import (
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Halving is NUTS with within-orbit step size adaptation, after WALNUTS. If the energy changes too much over a leapfrog
// step (a macro step), the step is retried as 2, 4, 8, … micro steps. This lets the sampler enter the neck of a funnel,
// which a fixed step size cannot. Elsewhere its draws are identical to those of NUTS. For reversibility, the trajectory
// ends if the reverse of a macro step would have used fewer micro steps. One Tick is one leapfrog step of either size.
//
// Warmup never halves a step, because step size adaptation needs to see the failures. Early in warmup trajectories are
// kept short: see Env.Early and NUTS.turning.
//
// Source: Bou-Rabee, Carpenter, Kleppe & Liu (2025), "The Within-Orbit Adaptive Leapfrog No-U-Turn Sampler", arXiv
// 2506.18746, algorithm 2, always with the smallest sufficient number of micro steps.
type Halving struct {
	NUTS NUTS
	// MaxEnergyChange, > 0, bounds the range of the energy within a macro step. Default 4.
	MaxEnergyChange float64
	// MaxHalvings, 1 to 20, bounds how often a step is halved. A step that still fails is a divergence. Default 6.
	MaxHalvings int
	// Record reports Statistics in Info.Own and adds their counters to the state. It does not change the draws.
	Record bool
}

// Defaults of Halving.
const (
	defaultEnergyChange = 4.0
	defaultHalvings     = 6
	halvingsLimit       = 20
)

// DefaultHalving returns the defaults.
func DefaultHalving() Halving {
	return Halving{NUTS: DefaultNUTS(), MaxEnergyChange: defaultEnergyChange, MaxHalvings: defaultHalvings}
}

// Validate reports all problems with the configuration, joined in one error.
func (h Halving) Validate() error {
	problems := []error{h.NUTS.Validate()}
	if !(h.MaxEnergyChange > 0) {
		problems = append(problems, fmt.Errorf("maximum energy change %v is not positive", h.MaxEnergyChange))
	}
	if h.MaxHalvings < 1 || h.MaxHalvings > halvingsLimit {
		problems = append(problems, fmt.Errorf("max halvings %d is not in 1 … %d", h.MaxHalvings, halvingsLimit))
	}
	return errors.Join(problems...)
}

// Batched returns the form of the kernel for chains that run in lanes.
func (h Halving) Batched() Halving {
	h.NUTS = h.NUTS.Batched()
	return h
}

// Statistics describes Info.Own, which is empty without Record.
func (Halving) Statistics() []tensor.Param {
	return statistics("halved_steps", "abandoned", "max_step_error")
}

// HalvingState is the state of Halving. Only the tree's proposal persists between transitions.
type HalvingState struct {
	Tree NUTSState // Moving is the end of the current trial
	// Here and There are the energies f[] at the growing end of the trajectory and at the opposite end.
	Here, There tensor.Value
	Trial       Trial
	Gradients   tensor.Value // i32[], leapfrog steps of all trials
	Failed      tensor.Value // bool[]: no number of halvings was sufficient
	// Halved, i32[], counts the macro steps that were halved. StepError, f[], is the largest energy change over an
	// unhalved step. Both are absent without Halving.Record.
	Halved, StepError tensor.Value
}

// Trial is an attempt to make a macro step, or its reverse, in 2^Halvings micro steps.
type Trial struct {
	Halvings, Left  tensor.Value // i32[]; Left counts the remaining micro steps
	Back            tensor.Value // bool[]: this is the reversibility check, from Found
	Lowest, Highest tensor.Value // f[], range of the energy so far
	From            Phase        // start of the macro step; set when it is first halved
	Found           Phase        // its end, once a trial has succeeded
	Leaf            Point        // Found as a Point
}

// Current returns the chain's current point.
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
	s.Tree.Checkpoints.Last = last // only grow writes it, so that a trajectory without leaves matches in a batch
	s.Here, s.There = s.Tree.StartEnergy, s.Tree.StartEnergy
	s.Trial = s.Trial.begin(s.Here, tensor.In(s.Here, 0), tensor.In(s.Here, false))
	s.Gradients, s.Failed = tensor.In(s.Here, 0), tensor.In(s.Here, false)
	if h.Record {
		s.Halved, s.StepError = s.Gradients, tensor.ZerosLike(s.Here)
	}
	return s
}

// begin starts a trial of 2^halvings micro steps from a point with the given energy.
func (r Trial) begin(energy, halvings, back tensor.Value) Trial {
	r.Halvings, r.Left, r.Back = halvings, tensor.In(halvings, 1).Shl(halvings), back
	r.Lowest, r.Highest = energy, energy
	return r
}

// trialOutcome is the outcome of a leapfrog step: a new leaf (Moving and Leaf), a trial that continues from Moving, or
// the end of the trajectory.
type trialOutcome struct {
	Trial                Trial
	Moving               Phase
	Leaf                 Point
	Grows, Stops, Failed tensor.Value // bool[]
}

// Tick makes one leapfrog step and updates the trial and the tree.
func (h Halving) Tick(k rng.Key, t Target, e bundle.Env, p Params, s HalvingState) (HalvingState, tensor.Value) {
	moving, leaf := leapfrog(t, e, p.Metric, s.microStep(), s.Tree.Moving)
	s, next := h.try(e, s, moving, leaf)
	return h.grow(k, e, s, next)
}

// microStep returns the signed size of the trial's next step.
func (s HalvingState) microStep() tensor.Value {
	size := s.Tree.Step.Div(tensor.In(s.Trial.Halvings, 1).Shl(s.Trial.Halvings).Convert(s.Here.DType()))
	return tensor.Select(s.Trial.Back, size.Neg(), size)
}

// try counts a step of the trial, and returns its outcome.
func (h Halving) try(e bundle.Env, s HalvingState, moving Phase, leaf Point) (HalvingState, trialOutcome) {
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
	return s, tensor.Cond(whole.And(does),
		func() trialOutcome { return trialOutcome{s.Trial, moving, leaf, tensor.In(does, true), no, no} },
		func() trialOutcome { return h.refine(s, moving, leaf, most) })
}

// grow adds the outcome's leaf, if it has one, to the tree.
func (h Halving) grow(k rng.Key, e bundle.Env, s HalvingState, next trialOutcome) (HalvingState, tensor.Value) {
	type grown struct {
		Tree        NUTSState
		Here, There tensor.Value
		Trial       Trial
		Done        tensor.Value
	}
	n := h.NUTS
	n.early, n.accelerator = e.Early, e.Accelerator
	g := tensor.Cond(next.Grows,
		func() grown {
			halved := next.Trial.Halvings.Ne(0).Or(next.Trial.Back)
			tree := s.Tree
			before := func() tensor.Value {
				return tensor.Select(halved, next.Trial.From.Momentum, s.Tree.Moving.Momentum)
			}
			if n.Abreast { // batched U-turn checks read the previous leaf
				tree.Moving.Momentum = before()
			} else {
				last := tree.Checkpoints.Last
				tree.Checkpoints.Last = tensor.Cond(tree.Steps.Eq(0),
					func() tensor.Value { return last.SetRow(0, before()) },
					func() tensor.Value { return last })
			}
			leaf := next.Leaf
			leaf.Position = next.Moving.Position // equal values; sharing them saves a copy per step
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

// refine handles a micro step, or a macro step whose energy change was too large.
func (h Halving) refine(s HalvingState, moving Phase, leaf Point, most tensor.Value) trialOutcome {
	r := s.Trial
	no, yes := tensor.In(r.Back, false), tensor.In(r.Back, true)
	first := r.Halvings.Eq(0).And(r.Back.Not())
	begin := s.Tree.Moving
	r.From = tensor.Cond(first, func() Phase { return begin }, func() Phase { return r.From })
	r.Lowest, r.Highest, r.Left = r.Lowest.Min(leaf.Energy), r.Highest.Max(leaf.Energy), r.Left.Sub(1)
	does := r.Highest.Sub(r.Lowest).Le(most)
	goesOn := trialOutcome{r, moving, leaf, no, no, no}
	return tensor.Cond(does.And(r.Left.Gt(0)),
		func() trialOutcome { return goesOn },
		func() trialOutcome {
			return tensor.Cond(r.Back,
				func() trialOutcome { // if a coarser reverse step succeeds, the step is not reversible
					shorter := goesOn
					shorter.Grows, shorter.Stops = does.Not().And(r.Halvings.Eq(0)), does
					shorter.Trial = r.begin(r.Leaf.Energy, r.Halvings.Sub(1).Max(0), yes)
					shorter.Moving, shorter.Leaf = r.Found, r.Leaf
					return shorter
				},
				func() trialOutcome { return h.halve(s, r, goesOn, does) })
		})
}

// halve handles the end of a forward trial. On success it starts the reversibility check; on failure it halves the step
// again.
func (h Halving) halve(s HalvingState, r Trial, end trialOutcome, does tensor.Value) trialOutcome {
	return tensor.Cond(does,
		func() trialOutcome {
			out := end
			out.Trial.Found, out.Trial.Leaf = end.Moving, end.Leaf
			out.Trial = out.Trial.begin(end.Leaf.Energy, r.Halvings.Sub(1), tensor.In(does, true))
			return out
		},
		func() trialOutcome {
			out := end
			out.Trial = r.begin(s.Here, r.Halvings.Add(1), tensor.In(does, false))
			out.Moving = r.From
			out.Failed = r.Halvings.Ge(h.MaxHalvings)
			out.Stops = out.Failed
			return out
		})
}

// End finishes the transition. Steps counts the leapfrog steps of all trials.
func (h Halving) End(s HalvingState) (HalvingState, Info) {
	next, info := h.NUTS.End(s.Tree)
	s.Tree = next
	leaves := next.Steps.Max(1).Convert(next.SumAccept.DType())
	info.AcceptanceRate = next.SumAccept.Div(leaves)
	info.Diverging, info.Steps = info.Diverging.Or(s.Failed), s.Gradients
	if h.Record { // Back is still set only if the reversibility check failed
		info.Own = []tensor.Value{s.Halved, s.Trial.Back, s.StepError}
	}
	return s, info
}
