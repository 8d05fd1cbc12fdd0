package kernels

import (
	"math"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Split is Hamiltonian Monte Carlo for a target that the metric makes nearly standard normal. It moves the normal part of
// the Hamiltonian exactly, by a rotation, and the remainder by kicks, so its step size need not shrink as the dimension
// grows. A trajectory lasts about a quarter period, after which a normal target's draw is independent of the last.
//
// With kicks of tan(ε/2), a rotation by ε between two kicks simplifies to a leapfrog step whose drift is sin ε. The step
// is then exact for a normal target with any mean. It is reversible and preserves volume, and the Metropolis test uses
// the true Hamiltonian, so the draws are exact for any target.
//
// Sources: Shahbaba, Lan, Johnson & Neal (2014), "Split Hamiltonian Monte Carlo"; Casas, Sanz-Serna & Shaw (2022), "Split
// Hamiltonian Monte Carlo revisited".
type Split struct{}

// A trajectory of Split lasts SplitDuration, a quarter period. That varies by up to the share SplitJitter, so that no
// coordinate returns to its start in every trajectory.
const (
	SplitDuration = math.Pi / 2
	SplitJitter   = 0.15
)

// maxSplitSteps bounds a trajectory while warmup tries tiny step sizes, as NUTS's default tree depth does.
const maxSplitSteps = 1024.0

// Validate returns nil: the kernel has no settings.
func (Split) Validate() error { return nil }

// Init returns the state of a chain at a position.
func (Split) Init(t Target, e bundle.Env, position tensor.Value) HMCState {
	return HMC{}.Init(t, e, position)
}

// Refresh recomputes the log density and gradient.
func (Split) Refresh(t Target, e bundle.Env, s HMCState) HMCState { return HMC{}.Refresh(t, e, s) }

// Begin draws a momentum, the trajectory's duration and its number of steps. That number is rounded at random, so that
// the acceptance rate is continuous in the step size.
func (Split) Begin(k rng.Key, t Target, e bundle.Env, p Params, s HMCState) HMCState {
	z, energy := sampleMomentum(k.With(rng.PurposeMomentum), p.Metric, s.Chain)
	u := k.With(rng.PurposeJitter).Uniform(2)
	steps := tensor.Div(SplitDuration, p.StepSize).Add(u.At(0)).Floor().Max(1.0)
	duration := u.At(1).Mul(2 * SplitJitter).Add(1 - SplitJitter).Mul(SplitDuration)
	s.Step = tensor.Select(steps.Gt(maxSplitSteps), p.StepSize, duration.Div(steps))
	s.Left, s.Steps = steps.Min(maxSplitSteps).Convert(tensor.I32), tensor.In(energy, 0)
	s.Moving, s.StartEnergy, s.Chain.Energy = z, energy, energy
	s.Accept, s.Diverging = tensor.ZerosLike(energy), tensor.In(energy, false)
	return s
}

// Tick makes one step, and the Metropolis test after the last one.
func (Split) Tick(k rng.Key, t Target, e bundle.Env, p Params, s HMCState) (HMCState, tensor.Value) {
	moving, leaf := splitStep(t, e, p.Metric, s.Step, s.Moving)
	return s.move(k, moving, leaf)
}

// splitStep rotates by the angle step, between two kicks.
func splitStep(t Target, e bundle.Env, m Metric, step tensor.Value, z Phase) (Phase, Point) {
	kick := step.Mul(0.5).Tan()
	drift := kick.Mul(2.0).Div(kick.Square().Add(1.0)) // sin ε
	mid := z.Momentum.Add(z.Gradient.Mul(kick))
	return finishLeapfrog(t, e, m, kick, z.Position.Add(m.velocity(mid).Mul(drift)), mid)
}

// End finishes the transition.
func (Split) End(s HMCState) (HMCState, Info) { return HMC{}.End(s) }
