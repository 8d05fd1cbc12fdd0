package kernels

import (
	"errors"
	"fmt"
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// HMC is static Hamiltonian Monte Carlo: a trajectory of fixed length followed by a Metropolis test. One Tick is one
// leapfrog step. Source: Neal (2011), "MCMC using Hamiltonian dynamics", section 3.2.
type HMC struct {
	// TrajectoryLength is the integration time L > 0, in whitened units, divided evenly into ceil(L / step size)
	// leapfrog steps. The default is 2π, as in NumPyro: one period of a normal target under a perfect metric.
	TrajectoryLength float64
	// Jitter in [0, 1) draws each trajectory's length uniformly from L·(1 ± Jitter), which avoids resonance with
	// periodic orbits (Neal 2011, section 3.2). Default 0.
	Jitter float64
	// MaxSteps bounds the leapfrog steps of a trajectory, which could otherwise take forever while warmup tries tiny
	// step sizes. A trajectory that hits the bound keeps the requested step size and is shorter than L. 1 to 2^24 - 1;
	// default 65,536.
	MaxSteps int
	// Steps, if positive, is the number of leapfrog steps of every trajectory, and replaces TrajectoryLength and Jitter.
	// At most MaxSteps. Default 0.
	Steps int
}

// DefaultHMC returns the defaults.
func DefaultHMC() HMC { return HMC{TrajectoryLength: 2 * math.Pi, MaxSteps: 1 << 16} }

// Validate reports all problems with the configuration, joined in one error.
func (h HMC) Validate() error {
	var problems []error
	if !(h.TrajectoryLength > 0) || math.IsInf(h.TrajectoryLength, 1) {
		problems = append(problems, fmt.Errorf("trajectory length %v is not a positive number", h.TrajectoryLength))
	}
	if !(h.Jitter >= 0 && h.Jitter < 1) {
		problems = append(problems, fmt.Errorf("trajectory jitter %v is not in [0, 1)", h.Jitter))
	}
	if h.MaxSteps < 1 || h.MaxSteps >= 1<<24 {
		problems = append(problems, fmt.Errorf("at most %d leapfrog steps, want 1 … 2^24 - 1", h.MaxSteps))
	}
	if h.Steps < 0 || h.Steps > h.MaxSteps {
		problems = append(problems, fmt.Errorf("%d leapfrog steps, want 1 … %d", h.Steps, h.MaxSteps))
	}
	if h.Steps > 0 && (h.Jitter > 0 || h.TrajectoryLength != DefaultHMC().TrajectoryLength) {
		problems = append(problems, errors.New("give either the number of leapfrog steps, or the trajectory length and its jitter"))
	}
	return errors.Join(problems...)
}

// HMCState is the state of HMC. Only Chain persists between transitions.
type HMCState struct {
	Chain       Point        // the current point
	Moving      Phase        // the trajectory's end
	StartEnergy tensor.Value // f[]
	Accept      tensor.Value // f[], acceptance probability
	Step        tensor.Value // f[], step size
	Steps       tensor.Value // i32[], leapfrog steps taken
	Left        tensor.Value // i32[], leapfrog steps remaining
	Diverging   tensor.Value // bool[]
}

// Current returns the chain's current point.
func (s HMCState) Current() Point { return s.Chain }

// Init returns the state of a chain at a position.
func (h HMC) Init(t Target, e bundle.Env, position tensor.Value) HMCState {
	at := evalPoint(t, e, position)
	zero, none, count := tensor.ZerosLike(at.LogDensity), tensor.ZerosLike(position), tensor.In(position, 0)
	return HMCState{
		Chain: at, Moving: Phase{position, none, none}, StartEnergy: zero, Accept: zero, Step: zero,
		Steps: count, Left: count, Diverging: tensor.In(position, false),
	}
}

// Refresh recomputes the log density and gradient.
func (h HMC) Refresh(t Target, e bundle.Env, s HMCState) HMCState {
	s.Chain = evalPoint(t, e, s.Chain.Position)
	return s
}

// Begin draws a momentum and, with jitter, the trajectory's length.
func (h HMC) Begin(k rng.Key, t Target, e bundle.Env, p Params, s HMCState) HMCState {
	z, energy := sampleMomentum(k.With(rng.PurposeMomentum), p.Metric, s.Chain)
	length := tensor.In(energy, h.TrajectoryLength)
	if h.Jitter > 0 {
		u := k.With(rng.PurposeJitter).Uniform()
		length = u.Mul(2 * h.Jitter).Add(1 - h.Jitter).Mul(length)
	}
	steps := length.Div(p.StepSize).Ceil().Max(1.0)
	s.Step = tensor.Select(steps.Gt(h.MaxSteps), p.StepSize, length.Div(steps))
	s.Left = steps.Min(h.MaxSteps).Convert(tensor.I32)
	if h.Steps > 0 {
		s.Step, s.Left = p.StepSize, tensor.In(energy, h.Steps)
	}
	s.Steps = tensor.In(energy, 0)
	s.Moving, s.StartEnergy, s.Chain.Energy = z, energy, energy
	s.Accept, s.Diverging = tensor.ZerosLike(energy), tensor.In(energy, false)
	return s
}

// acceptResult is the outcome of the Metropolis test.
type acceptResult struct {
	Chain             Point
	Accept, Diverging tensor.Value
}

// Tick makes one leapfrog step, and the Metropolis test after the last one. A trajectory that reaches a non-finite
// energy stops and is rejected, as its reverse would be.
func (h HMC) Tick(k rng.Key, t Target, e bundle.Env, p Params, s HMCState) (HMCState, tensor.Value) {
	moving, leaf := leapfrog(t, e, p.Metric, s.Step, s.Moving)
	return s.move(k, moving, leaf)
}

func (s HMCState) move(k rng.Key, moving Phase, leaf Point) (HMCState, tensor.Value) {
	s.Moving, s.Steps, s.Left = moving, s.Steps.Add(1), s.Left.Sub(1)
	done := s.Left.Le(0).Or(leaf.Energy.IsFinite().Not())
	a := tensor.Cond(done,
		func() acceptResult {
			return metropolis(k.With(rng.PurposeTrajectory).At(s.Steps), s.Chain, leaf, s.StartEnergy)
		},
		func() acceptResult { return acceptResult{s.Chain, s.Accept, s.Diverging} })
	s.Chain, s.Accept, s.Diverging = a.Chain, a.Accept, a.Diverging
	return s, done
}

// metropolis accepts the trajectory's end, leaf, with probability min(1, exp(-energy error)), and otherwise stays at
// at. It uses the key's first block.
func metropolis(k rng.Key, at, leaf Point, startEnergy tensor.Value) acceptResult {
	energyError := leaf.Energy.Sub(startEnergy)
	accept := energyError.Neg().Min(0.0).Exp()
	words := k.Block(tensor.In(at.LogDensity, 0))
	next := tensor.Cond(uniform(accept, words[0], words[1]).Lt(accept),
		func() Point { return leaf },
		func() Point { return at })
	return acceptResult{next, accept, energyError.Le(MaxEnergyError).Not()}
}

// End finishes the transition. HMC reports no tree depth.
func (h HMC) End(s HMCState) (HMCState, Info) {
	return s, Info{
		LogDensity: s.Chain.LogDensity, Energy: s.Chain.Energy, AcceptanceRate: s.Accept,
		StepSize: s.Step, Diverging: s.Diverging, Steps: s.Steps,
	}
}
