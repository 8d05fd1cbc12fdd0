package plan

import (
	"math"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file is the static cost model. Its times are upper bounds on wasm, several times the measured values
// (BenchmarkGradient in bench), to allow for slower CPUs and for programs that exceed the caches.

const (
	// PlainSeconds is the time of an elementary operation, and OverheadSeconds that of a leapfrog step apart from the
	// gradient, per parameter.
	PlainSeconds, OverheadSeconds = workload.PlainSeconds, 0.01e-6
)

// Loops describes a gradient's loops of unknown length. It is zero if there are none.
type Loops struct {
	// Iterations is their work at an initial point, as a multiple of one iteration of each.
	Iterations float64
	// Adaptive says that one runs until a tolerance is met. Its work in the posterior may then be far less than was counted,
	// so the count takes no gradients from a check or a map.
	Adaptive bool
}

// Affordable returns how many evaluations of the given seconds a check may make within a limit in seconds.
func (l Loops) Affordable(limit, seconds float64) int {
	if l.Adaptive {
		return math.MaxInt32
	}
	return int(min(limit/seconds, math.MaxInt32))
}

// stepSeconds returns the time of a leapfrog step, given that of a gradient.
func (p *Plan) stepSeconds(gradient float64) float64 {
	return gradient + float64(OverheadSeconds*float64(p.Facts.Dimension))
}

// nutsSeconds returns the CPU time of a default run under NUTS, given its steps per transition. The run's own length would
// give an extended run another kernel than a longer one, and each chain of a CmdStan client another than drey run.
func (p *Plan) nutsSeconds(steps float64) float64 {
	return DefaultConfig().transitions() * steps * p.stepSeconds(p.Facts.GradientSeconds)
}

// attemptBudget returns the most gradients that work on the host may take before a run of so many transitions, such as a
// failed attempt to fit a transport map.
func (p *Plan) attemptBudget(transitions, gradientSeconds float64) int {
	steps := p.nutsSteps()
	negligible := min(negligibleSeconds/p.hostSeconds(gradientSeconds), smallFit)
	if p.Facts.Loops.Adaptive { // only a run that is shorter than a small fit lowers the budget
		negligible = max(negligible, min(transitions*steps, smallFit))
	}
	return int(min(max(attemptShare*transitions*steps, negligible), math.MaxInt32))
}

// hostSeconds estimates the time of a gradient in such work, given its bound.
func (p *Plan) hostSeconds(gradientSeconds float64) float64 {
	return float64(boundShare*gradientSeconds) + fitSeconds + float64(fitElementSeconds*float64(p.Facts.Dimension))
}

// AffordsBlockMap returns an error if the steps of a block map would take its pilot beyond the budget. The arguments are early
// estimates of MapFit.Seconds and MapFit.Stiffness. A stiff posterior raises the budget, since NUTS takes longer on it.
func (p *Plan) AffordsBlockMap(seconds, stiffness float64) error {
	gradients := max(float64(p.MapBudget), attemptShare*DefaultConfig().transitions()*stiffness)
	return unless(!p.auto() || blockGradients*seconds < gradients*p.Facts.GradientSeconds,
		"its pilot would take more than a tenth of the time of NUTS")
}

// BlockBudget returns the gradients that all pilots of an attempt at a block map may take, given MapFit.Stiffness. It is that
// of a default run, so that an extended run has the draws of a longer one.
func (p *Plan) BlockBudget(stiffness float64) int {
	if !p.auto() {
		return math.MaxInt32
	}
	quick := p.Facts.Loops.Affordable(quickPilotSeconds, p.hostSeconds(p.Facts.GradientSeconds))
	return max(quick, int(min(attemptShare*DefaultConfig().transitions()*max(p.nutsSteps(), stiffness), math.MaxInt32)))
}

// StepSeconds returns the time of a leapfrog step of a pack of chains on an engine.
func StepSeconds(c engines.Costs, gradient workload.Estimate, chains int) float64 {
	gradient.Kernels += stepKernels
	return c.Seconds(gradient, chains)
}

// Estimate returns the work of one of the model's programs. They all share its loops, and so their count.
func (l Loops) Estimate(f *tensor.Func) workload.Estimate { return workload.Of(f.Body, l.Iterations) }
