package plan

import (
	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/settings"
)

// Facts are what Decide knows besides the settings. They describe the model after sufficient statistics have replaced
// what rows they can, and before its rows are split, shared or expanded.
type Facts struct {
	Dimension   int // of the unconstrained space
	LongestAxis int // of a latent site
	// GradientSeconds is an upper bound on the time of a gradient on wasm, from the operations of its program. With
	// loops of unknown length, it holds at an initial point.
	GradientSeconds float64
	Gradient        workload.Estimate // its work in full, of which GradientSeconds are the Seconds
	Loops           Loops

	Rows                 int   // length of the longest array that a gradient reads, or the elements of one of units
	DataBytes            int64 // that it reads from memory
	OutOfCore            bool  // the rows do not fit in memory
	SufficientStatistics bool  // they have replaced the longest rows
	Parts                int   // as in store.PlanFacts. No choice depends on it, and it is set once the programs are built

	F64, Mixed     bool  // the precision; neither for f32
	Gibbs          bool  // the run composes several kernels
	BlockSums      bool  // one of them has sufficient statistics
	BlackBox       bool  // another process evaluates a term of the density
	Minibatches    bool  // a variational fit reads the subsamples that the model's plates request
	CustomGradient bool  // the gradient has rules of its own, so that the density cannot be cut into parts
	Unsearchable   error // why a transport map cannot evaluate the density; nil if it can
	NoPriorDraws   error // why the prior cannot be the reference distribution of SMC; nil if it can

	Fit settings.Fit // of a variational fit, completed by package svi

	// XLA says that the chains will run on XLA, and Device that they will on a GPU or TPU of this machine. The number of
	// cores is no fact: only AutoChains lets it change the draws. Nor is a plugin that is merely installed.
	XLA, Device bool
	// HoldsRows says that the engine keeps the rows of a pass in a memory of its own, as a virtual device does too.
	HoldsRows bool
	// XLATrial says that this is the second plan of a run whose engine is left to drey: the one that is timed on XLA.
	XLATrial bool

	Starts int // the length of a list of initial values, if AutoChains must follow it; otherwise 0
	// DeviceCosts and DeviceMemory are those of this machine's device if the run has AutoChains, which alone may depend on
	// them. Otherwise they are zero.
	DeviceCosts  engines.Costs
	DeviceMemory int64

	// The rest are nil until a plan has asked for them.
	Structure  *Structure
	Audit      *Audit
	Maps       [numAttempts]*MapFit
	Placement  *Placement
	Separation *Separation
	Expansion  *Expansion
}

// forXLA reports whether the rows are laid out for XLA, whose lanes are chains already, and which computes a gradient
// best as one program.
func (f *Facts) forXLA() bool { return f.XLA || f.XLATrial }

// A Measurement is the work that yields one of the costly facts.
type Measurement int

// The values of Measurement.
const (
	Nothing Measurement = iota
	AnalyseStructure
	SearchModes
	FitMap // for Plan.Attempt
	PlaceChains
	SeparateRows
	ExpandRows
)

// Structure is the division of the parameters into global ones, such as coefficients and scales, and local ones, such as
// random effects. If the Hessian is dense, all are global.
type Structure struct {
	// Tall says that maps are fitted to a subsample, so that a fit costs little beside the draws.
	Tall bool

	Local, Global int
	Effects       int  // the elements that a block map would draw given the others; 0 if no parameter scales any
	Scales        int  // the global parameters that have a constraint; at least 1 if the model has a log scale
	Correlations  int  // between the effects
	DenseEffects  int  // the scaled effects among the global parameters, as those of a smooth
	Field         bool // local parameters depend on their neighbours, as in a spatial field or a time series

	Rotating []string // two sites that are identified only up to a common rotation; nil if there are none
}

// Audit is the outcome of the search for modes.
type Audit struct {
	Modes   Modes
	Failure error // why they are UnknownModes
	// Plateau says that one of the SeveralModes is a plateau of the heaviest.
	Plateau bool
	// FoundByPasses says that the heaviest mode is the one that package multilevel has found.
	FoundByPasses bool
	// NoPassMode is why that package has found none; nil if it has, or was not asked.
	NoPassMode error
}

// Modes says what is known of a posterior's modes.
type Modes int

// The values of Modes.
const (
	UnknownModes Modes = iota // the search was not made, or failed
	OneOptimum
	DominantMode // there are other optima, whose mass is negligible
	SeveralModes // more than one matters, or a heavier one may exist
)

// MapFit is the result of an attempt to fit a transport map.
type MapFit struct {
	Outcome Outcome
	Reason  error // why the map can't be used; nil if it can
	// StepSize and Steps per draw are those of the map's pilot chain, and Correlation is transportmap.Result's.
	StepSize, Steps, Correlation float64
	Seconds                      float64 // a bound on what the map adds to a leapfrog step
	LoopSteps                    int     // the iterations of sequential loops that it adds, as in a sparse triangular solve
	Stiffness                    float64 // as in transportmap.Result; 0 if it is unknown
	Gradients                    int     // as in transportmap.Result
	NarrowScales                 bool    // as in transportmap.Result
	// InAllModes says that the pilot chains started in all modes that matter, so that they have agreed across them.
	InAllModes bool
	// HasLeaders says that the pilot of a refused map has left positions from which other chains can start.
	HasLeaders bool
	Modes      int // that the attempt AllModes has joined
	// Forces is nil unless the plan asked for it: see Plan.MayStepInF32.
	Forces *ForceCheck
}

// ForceCheck compares the forces of leapfrog steps in 32 bits with the exact gradient, at the states of a map's pilot.
type ForceCheck struct {
	Failure     error   // why the rows have no such forces; nil if they have
	SquareError float64 // their squared distance from the gradient, in the map's coordinates
}

// An Outcome says how such an attempt ended.
type Outcome int

// The values of Outcome.
const (
	Passed   Outcome = iota // its checks, and Plan.MapPays
	Rough                   // it passed, but a few of its trajectories had large energy errors
	Refused                 // it did not pass, or exceeded Plan.MapBudget
	CutShort                // it exceeded Plan.MapLimit, and may pass without one
)

// Placement says what the audit can give to chains without a map.
type Placement struct {
	Starts    bool // initial values in the dominant mode
	Leaders   bool // they are those of MapFit.HasLeaders instead
	Variances bool // of that mode
}

// Separation describes the sum over the rows, apart from the rest of the log density.
type Separation struct {
	Obstacle    error // nil if the two can be separated
	Rows        int
	Inputs      int     // values through which the rows depend on the parameters
	RestSeconds float64 // GradientSeconds of the rest
	Splines     bool    // a pass looks some up, where a chain reads their bases
}

// Expansion is the outcome of an attempt to replace the rows by a Taylor expansion, or by a subsample.
type Expansion struct {
	Failure     error
	Drawback    error  // why the kernel can't pay; the plan then takes it only on request
	HasTaylor   bool   // false for a subsample without a proxy
	Transitions int    // on the surrogate, that cost about as much as one pass over the rows
	Rows        int    // of the subsampled plate; 0 if there is none
	Subsample   string // PLATE=M
	Blocks      int
	ExactRows   int  // that the expansion fits poorly, and leaves out
	HasMetric   bool // it has the covariance of a posterior with separated rows
}
