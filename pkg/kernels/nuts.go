package kernels

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// NUTS is the No-U-Turn Sampler with multinomial sampling and biased progressive sampling, written as a finite-state
// machine. One Tick is one leapfrog step and the resulting update of the tree.
//
// The trajectory grows by doubling: each subtree of 2^depth leaves is built leaf by leaf from one end of the tree. The
// state holds the growing end and the opposite end, and a change of direction swaps them. The U-turn criterion is
// symmetric, so nothing else depends on the direction.
//
// Sources: Hoffman & Gelman (2014); Betancourt (2017), appendix A; the iterative tree building of Phan, Pradhan &
// Jankowiak (2019), arXiv 1912.11554, algorithm 2; Stan's additional U-turn checks across subtrees.
type NUTS struct {
	// MaxTreeDepth is the maximum number of doublings, 1 to 20. Default 10, as in Stan: at most 1,023 leapfrog steps.
	MaxTreeDepth int
	// Rule chooses the U-turn checks. Default StanRule.
	Rule UTurnRule
	// Abreast selects the batched form, for chains that run in lanes; the draws are the same. U-turn checks then visit
	// the rows of Checkpoints in an order that all chains share, upward from row 0, whereas a single chain starts with
	// its shortest trajectory. Rows are written outside branches, so that a branch taken by only some lanes has no
	// large array to merge.
	Abreast bool

	early       tensor.Value // Env.Early, set by Halving
	accelerator bool         // Env.Accelerator
	turns       tensor.Value // turningAtOnce, set by grow on an accelerator
}

// Default limits: Stan's and NumPyro's.
const (
	defaultMaxTreeDepth = 10
	treeDepthLimit      = 20 // leaf numbers must stay below 2^24
)

// MaxEnergyError is the energy error above which a trajectory is divergent, as in Stan.
const MaxEnergyError = 1000.0

// DefaultNUTS returns the defaults.
func DefaultNUTS() NUTS { return NUTS{MaxTreeDepth: defaultMaxTreeDepth} }

// Validate reports all problems with the configuration, joined in one error.
func (n NUTS) Validate() error {
	var problems []error
	if n.MaxTreeDepth < 1 || n.MaxTreeDepth > treeDepthLimit {
		problems = append(problems, fmt.Errorf("max tree depth %d is not in 1 … %d", n.MaxTreeDepth, treeDepthLimit))
	}
	if n.Rule > NumPyroRule {
		problems = append(problems, fmt.Errorf("unknown U-turn rule %d", n.Rule))
	}
	return errors.Join(problems...)
}

// Batched returns the form of the kernel for chains that run in lanes.
func (n NUTS) Batched() NUTS {
	n.Abreast = true
	return n
}

// NUTSState is the state of NUTS. Only Proposal persists between transitions.
type NUTSState struct {
	Proposal Point // the tree's proposal; between transitions, the current point
	Subtree  Point // the growing subtree's proposal

	Moving, Other Phase        // the growing end of the trajectory, and the opposite end
	Sum           tensor.Value // f[D], ρ: the sum of all momenta so far, including the initial one
	Checkpoints   Checkpoints

	StartEnergy tensor.Value // f[]
	// Reference is the energy with weight 1: a leaf's weight is exp(Reference - energy). It equals StartEnergy unless
	// the energy has dropped enough for the weights to overflow.
	Reference     tensor.Value // f[]
	TreeWeight    tensor.Value // f[]
	SubtreeWeight tensor.Value // f[]
	SumAccept     tensor.Value // f[], of min(1, exp(-energy error)) over leaves
	Step          tensor.Value // f[], step size, signed by the direction
	Leaf          tensor.Value // i32[], leaves in the subtree
	Steps         tensor.Value // i32[], leaves in the trajectory, excluding the initial point
	Depth         tensor.Value // i32[], doublings
	Diverging     tensor.Value // bool[]
}

// Current returns the chain's current point.
func (s NUTSState) Current() Point { return s.Proposal }

// Init returns the state of a chain at a position.
func (n NUTS) Init(t Target, e bundle.Env, position tensor.Value) NUTSState {
	at := evalPoint(t, e, position)
	zero, none := tensor.ZerosLike(at.LogDensity), tensor.ZerosLike(position)
	z := Phase{position, none, none}
	rows := tensor.ZerosLike(position).ExpandDims(0).BroadcastTo(n.MaxTreeDepth, position.Dim(0))
	count := tensor.In(position, 0)
	return NUTSState{
		Proposal: at, Subtree: at, Moving: z, Other: z, Sum: none, Checkpoints: Checkpoints{rows, rows, rows},
		StartEnergy: zero, Reference: zero, TreeWeight: zero, SubtreeWeight: zero, SumAccept: zero, Step: zero,
		Leaf: count, Steps: count, Depth: count, Diverging: tensor.In(position, false),
	}
}

// Refresh recomputes the log density and gradient.
func (n NUTS) Refresh(t Target, e bundle.Env, s NUTSState) NUTSState {
	s.Proposal = evalPoint(t, e, s.Proposal.Position)
	return s
}

// Begin draws a momentum and starts a tree with one leaf. The first subtree always grows forward, which is equivalent
// to a random direction because the momentum distribution is symmetric.
func (n NUTS) Begin(k rng.Key, t Target, e bundle.Env, p Params, s NUTSState) NUTSState {
	z, energy := sampleMomentum(k.With(rng.PurposeMomentum), p.Metric, s.Proposal)
	zero, count := tensor.ZerosLike(energy), tensor.In(energy, 0)
	s.Moving, s.Other, s.Sum = z, z, z.Momentum
	if !n.Abreast {
		s.Checkpoints.Last = s.Checkpoints.Last.SetRow(0, z.Momentum)
	}
	s.Proposal.Energy, s.StartEnergy, s.Reference = energy, energy, energy
	s.TreeWeight, s.SubtreeWeight, s.SumAccept, s.Step = tensor.In(energy, 1.0), zero, zero, p.StepSize
	s.Leaf, s.Steps, s.Depth, s.Diverging = count, count, count, tensor.In(energy, false)
	return s
}

// Tick makes one leapfrog step and adds the new leaf to the tree.
func (n NUTS) Tick(k rng.Key, t Target, e bundle.Env, p Params, s NUTSState) (NUTSState, tensor.Value) {
	moving, leaf := leapfrog(t, e, p.Metric, s.Step, s.Moving)
	n.accelerator = e.Accelerator
	return n.grow(k, s, moving, leaf)
}

// grow adds a leaf to the tree. It uses one Philox block per leaf: words 0 and 1 sample the subtree's proposal, words 2
// and 3 decide the merge, and the lowest bit of word 3, which no uniform uses, picks the next direction.
func (n NUTS) grow(k rng.Key, s NUTSState, moving Phase, leaf Point) (NUTSState, tensor.Value) {
	words := k.With(rng.PurposeTrajectory).At(s.Steps).Block(tensor.In(s.Steps, 0))
	before := s.Moving.Momentum
	s.Moving, s.Sum, s.Steps = moving, s.Sum.Add(moving.Momentum), s.Steps.Add(1)
	if n.accelerator && n.Abreast {
		n.turns = n.turningAtOnce(s, before)
	}
	s, turning := n.checkUTurn(s, before)
	s = s.addLeaf(leaf, uniform(leaf.Energy, words[0], words[1]), n.maxEnergyDrop(leaf.Energy.DType()))
	s, done := n.advanceSubtree(s, turning, words)
	if n.Abreast {
		s.Checkpoints.Last = s.lastOfTree(done)
	}
	return s, done
}

// End finishes the transition. As in Stan, AcceptanceRate is the mean over all leaves, including those of a rejected
// subtree, and TreeDepth counts the completed doublings.
func (n NUTS) End(s NUTSState) (NUTSState, Info) {
	return s, Info{
		LogDensity:     s.Proposal.LogDensity,
		Energy:         s.Proposal.Energy,
		AcceptanceRate: s.SumAccept.Div(s.Steps.Convert(s.SumAccept.DType())),
		StepSize:       s.Step.Abs(),
		Diverging:      s.Diverging,
		TreeDepth:      s.Depth,
		Steps:          s.Steps,
	}
}
