package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// SplitHalving is Split with a step size that adapts to each trajectory. If the energy varies too much along one, it is
// retried with twice the steps of half the size. That lets a chain enter the regions where a transport map is inaccurate,
// without shorter steps elsewhere. For reversibility, the proposal is rejected if its reverse trajectory would have been
// made with longer steps. A transition without a retry is that of Split. One Tick is one step of any size.
//
// Warmup never retries, because step size adaptation needs to see the failures.
//
// This is the rule of Halving, applied to a whole trajectory. Source: Bou-Rabee, Carpenter, Kleppe & Marsden (2024),
// "Incorporating local step-size adaptivity into the No-U-Turn Sampler using Gibbs self tuning", arXiv 2408.08259.
type SplitHalving struct {
	// MaxEnergyChange, > 0, bounds the range of the energy along a trajectory. Default 4.
	MaxEnergyChange float64
	// MaxHalvings, 1 to 20, bounds the retries. The last one has no bound on its energy, and may diverge. Default 6.
	MaxHalvings int
}

// DefaultSplitHalving returns the defaults.
func DefaultSplitHalving() SplitHalving {
	return SplitHalving{MaxEnergyChange: defaultEnergyChange, MaxHalvings: defaultHalvings}
}

// Validate reports all problems with the configuration, joined in one error.
func (h SplitHalving) Validate() error {
	return Halving{NUTS: DefaultNUTS(), MaxEnergyChange: h.MaxEnergyChange, MaxHalvings: h.MaxHalvings}.Validate()
}

// SplitHalvingState is the state of SplitHalving. Only Chain persists between transitions. A trial is an attempt to
// integrate the trajectory, or its reverse.
type SplitHalvingState struct {
	HMCState                     // Step is that of the first trial, Left belongs to the present one, and Steps counts all
	Length          tensor.Value // i32[], the steps of the first trial
	Halvings        tensor.Value // i32[], of the present trial's step
	Back            tensor.Value // bool[]: it is the reversibility check
	Lowest, Highest tensor.Value // f[], the range of its energy so far
	From            Phase        // its start
	Proposal        Point        // From as a Point: with Back, the end of the trial that succeeded
}

// Init returns the state of a chain at a position.
func (SplitHalving) Init(t Target, e bundle.Env, position tensor.Value) SplitHalvingState {
	return firstTrial(Split{}.Init(t, e, position))
}

// Refresh recomputes the log density and gradient.
func (SplitHalving) Refresh(t Target, e bundle.Env, s SplitHalvingState) SplitHalvingState {
	s.HMCState = Split{}.Refresh(t, e, s.HMCState)
	return s
}

// Begin starts a trajectory of Split.
func (SplitHalving) Begin(k rng.Key, t Target, e bundle.Env, p Params, s SplitHalvingState) SplitHalvingState {
	return firstTrial(Split{}.Begin(k, t, e, p, s.HMCState))
}

func firstTrial(s HMCState) SplitHalvingState {
	return SplitHalvingState{
		HMCState: s,
		Length:   s.Left,
		Halvings: tensor.In(s.Left, 0),
		Back:     tensor.In(s.Left, false),
		Lowest:   s.StartEnergy,
		Highest:  s.StartEnergy,
		From:     s.Moving,
		Proposal: s.Chain,
	}
}

// Tick makes one step of a trial. A trial fails as soon as its energy has left the allowed range.
func (h SplitHalving) Tick(k rng.Key, t Target, e bundle.Env, p Params, s SplitHalvingState) (SplitHalvingState, tensor.Value) {
	divisor := tensor.In(s.Halvings, 1).Shl(s.Halvings).Convert(s.Step.DType())
	moving, leaf := splitStep(t, e, p.Metric, s.Step.Div(divisor), s.Moving)
	s.Moving = moving
	s.Steps = s.Steps.Add(1)
	s.Left = s.Left.Sub(1)
	s.Lowest = s.Lowest.Min(leaf.Energy)
	s.Highest = s.Highest.Max(leaf.Energy)

	isLast := s.Halvings.Ge(h.MaxHalvings).Or(e.Warming)
	failed := s.Highest.Sub(s.Lowest).Le(h.MaxEnergyChange).Or(isLast).Not()
	ends := failed.Or(s.Left.Le(0)).Or(leaf.Energy.IsFinite().Not())
	r := tensor.Cond(ends,
		func() tickResult[SplitHalvingState] { return s.endTrial(k, leaf, failed) },
		func() tickResult[SplitHalvingState] { return tickResult[SplitHalvingState]{s, tensor.In(ends, false)} })
	return r.State, r.Done
}

// endTrial starts the next trial, or ends the transition. The steps shrink until a trial succeeds. Then they grow again,
// and each of those reverse trials must fail.
func (s SplitHalvingState) endTrial(k rng.Key, leaf Point, failed tensor.Value) tickResult[SplitHalvingState] {
	found := failed.Or(s.Back).Not()
	irreversible := s.Back.And(failed.Not())
	diverged := found.And(leaf.Energy.Sub(s.StartEnergy).Le(MaxEnergyError).Not())
	reversed := Phase{Position: s.Moving.Position, Momentum: s.Moving.Momentum.Neg(), Gradient: s.Moving.Gradient}
	s.From = tensor.Cond(found, func() Phase { return reversed }, func() Phase { return s.From })
	s.Proposal = tensor.Cond(found, func() Point { return leaf }, func() Point { return s.Proposal })
	s.Back = s.Back.Or(found)

	done := s.Back.And(s.Halvings.Eq(0)).Or(irreversible).Or(diverged)
	a := tensor.Cond(done.And(irreversible.Not()),
		func() acceptResult {
			return metropolis(k.With(rng.PurposeTrajectory).At(s.Steps), s.Chain, s.Proposal, s.StartEnergy)
		},
		func() acceptResult { return acceptResult{s.Chain, s.Accept, s.Diverging} })
	s.Chain, s.Accept, s.Diverging = a.Chain, a.Accept, a.Diverging

	s.Halvings = tensor.Select(s.Back, s.Halvings.Sub(1).Max(0), s.Halvings.Add(1))
	s.Left = s.Length.Shl(s.Halvings)
	s.Moving = s.From
	s.Lowest = s.Proposal.Energy
	s.Highest = s.Proposal.Energy
	return tickResult[SplitHalvingState]{s, done}
}

// End finishes the transition. Steps counts those of all trials.
func (SplitHalving) End(s SplitHalvingState) (SplitHalvingState, Info) {
	_, info := Split{}.End(s.HMCState)
	return s, info
}
