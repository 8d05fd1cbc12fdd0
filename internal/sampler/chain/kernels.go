package chain

import (
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/kernels"
)

// Kernel names a transition kernel: a row of the kernel table in package settings.
type Kernel string

// The kernels that Go code selects by name. To tell kernels apart, use Traits.
const (
	NUTS  Kernel = "nuts"
	HMC   Kernel = "hmc"
	Split Kernel = "split"
	MALA  Kernel = "mala"
	Slice Kernel = "slice"
	// Surrogate needs a bundle with an expansion of its rows: package surrogate makes it.
	Surrogate Kernel = "surrogate"
	// HMCECS needs one with an estimate too.
	HMCECS Kernel = "hmcecs"

	Barker     Kernel = "barker"
	MAMS       Kernel = "mams"
	Tempering  Kernel = "tempering"
	Elliptical Kernel = "elliptical"
	SA         Kernel = "sa"
	AIES       Kernel = "aies"
	ESS        Kernel = "ess"
	SMC        Kernel = "smc"
	MixedHMC   Kernel = "mixedhmc"
	ChEES      Kernel = "chees"
	LAPS       Kernel = "laps"
	Lockstep   Kernel = "lockstep"
)

// The kernels that need no more than a constructor. The others register themselves, each in a file kernel_*.go.
func init() {
	register(implement(HMC, stepAndMetric(), hmcOf))
	register(implement(MALA, stepAndMetric(), func(settings.Kernels) kernels.MALA { return kernels.MALA{} }))
	register(implement(Slice, stepAndMetric(), sliceOf))
	register(implement(Barker, stepAndMetric(), func(settings.Kernels) kernels.Barker { return kernels.Barker{} }))
	register(implement(MAMS, stepAndMetric(), func(settings.Kernels) kernels.MAMS { return kernels.MAMS{} }))
	register(implement(ChEES, stepAndMetric(), func(settings.Kernels) kernels.ChEES { return kernels.ChEES{} }))
	register(implement(LAPS, lateAdjusted(), func(settings.Kernels) kernels.LAPS { return kernels.LAPS{} }))
	register(implement(Elliptical, stepOnly(), func(settings.Kernels) kernels.Elliptical { return kernels.Elliptical{} }))
	register(implement(SA, stepOnly(), func(s settings.Kernels) kernels.SA {
		return kernels.SA{Walkers: kernels.Walkers(s.Walkers)}
	}))
	register(implement(AIES, stepOnly(), func(s settings.Kernels) kernels.AIES {
		return kernels.AIES{Walkers: kernels.Walkers(s.Walkers), Move: kernels.Move(s.Move)}
	}))
	register(implement(ESS, stepOnly(), func(s settings.Kernels) kernels.ESS {
		return kernels.ESS{Slice: sliceOf(s), Walkers: kernels.Walkers(s.Walkers), Move: kernels.Move(s.Direction)}
	}))
}

func nutsOf(s settings.Kernels) kernels.NUTS { return kernels.NUTS{MaxTreeDepth: s.MaxTreeDepth} }

func sliceOf(s settings.Kernels) kernels.Slice { return kernels.Slice{MaxExpansions: s.MaxExpansions} }

func hmcOf(s settings.Kernels) kernels.HMC {
	return kernels.HMC{TrajectoryLength: s.TrajectoryLength, Jitter: s.TrajectoryJitter, MaxSteps: MaxSteps(), Steps: s.LeapfrogSteps}
}
