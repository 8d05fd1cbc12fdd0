package transportmap

import (
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
)

// MaxStarts bounds the distinct first states that a map holds for its chains.
const MaxStarts = pilot.Width

// MaxSteps bounds the leapfrog steps per draw of a regression map. One that needs more is too poor to be trusted in its tails.
const MaxSteps = 16

// MinLeaders is the number of dispersed starts that must have reached a mode before the others are dropped. One that a single
// start has reached may be one of many, as the audit assumes too.
const MinLeaders = 2

// Result is a map that has passed its checks.
type Result struct {
	Map *Map
	// StepSize suits kernels.Split with a unit metric, and Steps is then the mean number of leapfrog steps per draw.
	StepSize, Steps float64
	// Correlation is the lag-one autocorrelation of an AR(1) chain that mixes as slowly as the pilot's slowest coordinate.
	Correlation float64
	// Rough says that trajectories still had large energy errors after the last refit, so that another map may be safer.
	Rough bool
	// NarrowScales says that a regression map has found no scale that may be near 0.
	NarrowScales bool
	// Stiffness is the ratio of the posterior's widest to its narrowest direction under a diagonal metric, to which the steps
	// of NUTS are proportional. Only a block map has it.
	Stiffness float64
	// Ends are the last unconstrained positions of a block map's pilot chains.
	Ends [][]float64
	// Gradients is the number that the fit took.
	Gradients int
}

// Options are the settings of a fit.
type Options struct {
	// TargetAccept is the acceptance rate that the step size aims at; 0 for the most effective draws per second.
	TargetAccept float64
	// Seed and Chains determine the chains' first states.
	Seed   uint64
	Chains int
	// Budget is the most gradients that regression.Fit may take, or half as much again for a promising map; 0 for no budget.
	Budget int
	// Limit bounds those before the final checks; 0 for marginal.MaxGradients.
	Limit int
	// Starts are the unconstrained positions from which a block map's pilot chains start in turn; nil for dispersed ones.
	Starts [][]float64
	// InModes says that Starts are typical of known modes, which a climb could leave.
	InModes bool
	// Thorough lengthens a block map's pilot, where slow moves may lie beneath quick ones, as between several optima.
	// A regression map then tests the tails of more elements.
	Thorough bool
	// Engine evaluates a block map. The caller may have put it under a watchdog; nil for the host's.
	Engine engine.Engine
	// Device evaluates the model's own density instead, if it is that of the fit. It may be nil.
	Device *density.Device
	// Threads is the most that may evaluate it at once. No result depends on it.
	Threads int
	// Progress, if not nil, gets the share of a block map's pilot that is done, if that passes at its first check.
	Progress func(share float64)
	// Accept, if not nil, may refuse a map that has passed its checks.
	Accept func(*Result) error
	// BlockBudget, if not nil, returns the gradients after which a block map's pilot begins no further phase, given Stiffness.
	BlockBudget func(stiffness float64) int
	// Afford, if not nil, may end the fit of a block map early if its steps are costly. Its argument has a first Map and Stiffness.
	Afford func(*Result) error
}

// A Refusal says why a posterior has no good map. Other errors are failures of the engine, or cancellation.
type Refusal struct {
	Reason error
	// Gradients is the number that the attempt took.
	Gradients int
	// Leaders has an unconstrained position for each superchain of a block map's pilot, except those of negligible mass.
	Leaders [][]float64
	// Unsettled says that some of that pilot's chains had not reached the leaders, so that a pilot from there may pass.
	Unsettled bool
}

func (r *Refusal) Error() string { return r.Reason.Error() }

// Unwrap returns the reason.
func (r *Refusal) Unwrap() error { return r.Reason }

// Reasons for a Refusal.
var (
	ErrConditional = errors.New("the local parameters are far from normal for some values of the global ones")
	ErrDivergent   = errors.New("the pilot chains diverged under the map")
	ErrPoorTails   = errors.New("the map is inaccurate in the tails")
)

// Judge returns a map that has passed its checks, or the Refusal of Accept.
func (o *Options) Judge(r *Result) (*Result, error) {
	if o.Accept == nil {
		return r, nil
	}
	if reason := o.Accept(r); reason != nil {
		return nil, &Refusal{Reason: reason, Gradients: r.Gradients}
	}
	return r, nil
}
