package settings

import (
	"reflect"
	"slices"
)

// KernelTraits is a row of the kernel table: what the rest of drey needs to know about a kernel. Zero values describe
// a plain MCMC kernel that uses gradients, has a step size and a diagonal metric, and reads all rows of the data.
type KernelTraits struct {
	Name string
	// Summary describes the kernel in one line of drey help kernel.
	Summary string
	// Method names the kernel in the methods paragraph of a report, after "using". CitesNUTS adds the citation of NUTS.
	Method    string
	CitesNUTS bool
	// Common marks the few kernels that a newcomer needs, which the help lists first.
	Common bool
	// Settings names the fields of Kernels that the kernel reads, by their flags. Has adds those that traits imply.
	Settings []string
	// Variational marks an approximation that is fitted during warmup and then drawn from. It has the settings of Fit.
	Variational bool

	// TargetAccept is the default target acceptance rate of step size adaptation; 0 if nothing is adapted.
	TargetAccept float64
	// PooledMetricTarget, unless 0, replaces it under the metrics that all chains estimate together.
	PooledMetricTarget float64
	// LargeSubsampleTarget, unless 0, replaces it if the subsample is so large that the posterior is nearly Gaussian.
	LargeSubsampleTarget float64
	// UsesModelTarget lets a model's own recommendation, such as a multilevel formula's, replace all of these.
	UsesModelTarget bool
	// ShortensSteps turns the setting ShortenSteps on by default.
	ShortensSteps bool
	NoStepSize    bool
	Metric        MetricTrait

	// FitsMap marks a kernel that samples in the coordinates of a transport map, if one can be fitted to the posterior.
	FitsMap bool

	// Lockstep marks a kernel whose warmup is one computation for all chains, by package lockstep.
	Lockstep bool
	// ManyChains marks a kernel whose warmup gets shorter with dozens of chains.
	ManyChains bool

	// BlackBox marks a gradient-free kernel that can pause for each evaluation of a function outside its program.
	BlackBox bool

	GradientFree bool
	Likelihood   LikelihoodTrait
	Tempering    TemperingTrait
	Trajectory   TrajectoryTrait
	// Population marks a kernel whose state holds many positions: replicas, particles or walkers.
	Population bool

	// Gibbs marks a kernel that can be composed with others (Metropolis-within-Gibbs).
	Gibbs bool
	// MovesDiscrete marks a kernel that updates discrete sites along with its continuous ones. In a Gibbs composition it
	// can only be the main kernel.
	MovesDiscrete bool
	// NoBlockSums keeps a Gibbs block from computing sufficient statistics at the start of its update. An update of two
	// evaluations is cheaper without them. A population that conditions on the other sites' warmup values would get
	// wrong ones.
	NoBlockSums bool
	// GibbsPadding is the largest number of other blocks' elements that the main kernel carries along as auxiliary
	// variables. A few cost NUTS little, and prevent the early U-turns of one or two dimensions. Checkpoints depend on it.
	GibbsPadding int
	// SamplesDiscrete marks a block whose discrete sites are sampled rather than marginalised.
	SamplesDiscrete bool
	// OnlyDiscrete marks a block that cannot update continuous sites. All such blocks of a run are merged into one.
	OnlyDiscrete bool
	// ExactConditional marks a block whose sites are drawn from the model's own full conditionals.
	ExactConditional bool

	// DivergesBelow is the target acceptance rate below which many transitions diverge even on a smooth density.
	DivergesBelow float64
	// NoDivergenceCheck omits divergences from the checks that a report lists: the kernel has no trajectories.
	NoDivergenceCheck bool
}

// MetricTrait says which inverse mass matrix --metric auto gives a kernel.
type MetricTrait int

// The values of MetricTrait.
const (
	DiagonalMetric   MetricTrait = iota // diagonal; dense on a surrogate likelihood with few parameters
	CorrelatedMetric                    // one that captures correlations, if the model's size and cost allow it
	GradientMetric                      // from gradients alone: the variance of the draws is that between the modes
	NoMetric                            // the kernel has none
)

// LikelihoodTrait says how a kernel evaluates the likelihood.
type LikelihoodTrait int

// The values of LikelihoodTrait.
const (
	FullLikelihood       LikelihoodTrait = iota // on all rows, or their sufficient statistics
	SurrogateLikelihood                         // by a Taylor expansion, with a Metropolis correction on all rows
	SubsampledLikelihood                        // by a subsample of the rows, with control variates
)

// TemperingTrait says how a kernel bridges from a wide reference distribution to the posterior.
type TemperingTrait int

// The values of TemperingTrait.
const (
	NoTempering         TemperingTrait = iota
	ParallelTempering                  // replicas at fixed temperatures swap states
	SequentialTempering                // particles pass through the temperatures, for the first time during warmup
)

// TrajectoryTrait says which diagnostics apply to a kernel's Hamiltonian trajectories.
type TrajectoryTrait int

// The values of TrajectoryTrait.
const (
	OtherTrajectory   TrajectoryTrait = iota // none, or none that is diagnosed
	TreeTrajectory                           // doubled until a U-turn or the maximum tree depth
	FixedTrajectory                          // of the user's length, and accepted or rejected as a whole
	AdaptedTrajectory                        // of a length found in warmup, and accepted or rejected as a whole
)

// KernelTable returns the rows of all kernels, which the caller must not modify.
func KernelTable() []KernelTraits { return kernelTable }

// TraitsOf returns the row of a kernel, or the zero row if there is no such kernel.
func TraitsOf(kernel string) KernelTraits {
	if kernel == Auto {
		kernel = BaseKernel
	}
	return rowOf(kernelTable, kernel)
}

func rowOf(table []KernelTraits, kernel string) KernelTraits {
	for _, k := range table {
		if k.Name == kernel {
			return k
		}
	}
	return KernelTraits{}
}

// Traits returns the row of the run's kernel; in a Gibbs composition, that of the main kernel. Settings has no such
// method, because store.Settings is an alias of it and would make the kernel table public.
func (r Run) Traits() KernelTraits { return TraitsOf(r.Kernel) }

// KernelsWhere returns the names of the kernels whose rows satisfy a condition, in the order of the table.
func KernelsWhere(condition func(KernelTraits) bool) (names []string) {
	for _, k := range kernelTable {
		if condition(k) {
			names = append(names, k.Name)
		}
	}
	return names
}

// Has reports whether the kernel has a setting of Kernels, named by its flag. The settings of Fit go by Variational.
func (k KernelTraits) Has(setting string) bool {
	switch setting {
	case "whole-warmup":
		return !k.Variational
	case "gibbs", "discrete-proposal":
		return k.Gibbs
	case "block-sums":
		return k.Gibbs && !k.MovesDiscrete
	case "own-elements":
		return k.Gibbs && !k.MovesDiscrete && !k.Population
	}
	return slices.Contains(k.Settings, setting)
}

// Lacks reports whether one of the flags that kernels have in common means nothing to this one.
func (k KernelTraits) Lacks(flag string) bool {
	switch flag {
	case "step-size", "target-accept":
		return k.NoStepSize
	case "metric", "inverse-mass-matrix":
		return k.Metric == NoMetric
	}
	return false
}

// Tempers reports whether the kernel uses tempering, and so can weight modes and estimate the marginal likelihood.
func (k KernelTraits) Tempers() bool { return k.Tempering != NoTempering }

// kernelsOf returns the kernels that have a setting, given the struct that declares it; nil for a setting of all runs.
func kernelsOf(declaredIn reflect.Type, setting string) []string {
	switch declaredIn {
	case reflect.TypeFor[Fit]():
		return KernelsWhere(func(k KernelTraits) bool { return k.Variational })
	case reflect.TypeFor[Kernels]():
		return KernelsWhere(func(k KernelTraits) bool { return k.Has(setting) })
	}
	return nil
}
