package plan

import "github.com/drey-sampler/drey/internal/execute/engines"

// This file has the thresholds that choose maps and kernels. Each is tuned, an estimate of a cost, or a resource bound.
// "Lower" and "Higher" name what failed with such a value, or without the rule. "No case" says that no benchmark or trap is
// on record for that side: the tables of this package's tests only restate the decisions. The ADRs are in docs/adr.

// Whether a map is tried.
const (
	// A model without a funnel gets a map if NUTS would take minMapSeconds by the static cost model. Tuned (ADR 0076).
	// Lower: no case; a map gains at most a third there.
	// Higher: at 1 s, a vector autoregression took 2.2 times as long.
	minMapSeconds = 0.3

	// minMapTransitions is the least work, over all chains, that repays a fit. Tuned.
	// Lower: no case.
	// Higher: beyond 2,000, the single chains of brms get NUTS where drey run has a map (ADR 0076).
	minMapTransitions = 1000

	// Below affordableSeconds, NUTS ends within seconds. It is then preferred to a rough map of a model without a funnel. Tuned.
	// It also bounds the further thinning of two or three chains.
	// Lower: a GARCH model keeps a map that has errors where several scales are extreme (ADR 0062).
	// Higher: no case.
	affordableSeconds = 10
)

// Which map is tried, and in which order. The cases are in ADR 0081.
const (
	// A regression map gives way after blockGradients, about the cost of a block map's fit. Tuned.
	// Lower: below it, the regression map's runs were faster on all of 24 posteriors, typically 1.8 times.
	// Higher: no case, apart from those of manyCorrelations.
	blockGradients = 5000

	// The block map comes first from manyCorrelations on, as with three correlated effects. Tuned.
	// Lower: at 0, seven small crossed factors took 2.5 to 5 times as long, and diverged in 3 runs of 6. No case for 1 or 2.
	// Higher: the regression map failed or was slower on 11 of 12 such models, and took up to half of their runs.
	manyCorrelations = 3

	// Beyond manyEffects a block map is slow, and is tried only after a regression map that failed or is rough. Tuned.
	// Lower: no case, apart from those of manyCorrelations.
	// Higher: an item-response model of 2,400 effects, and a model of 6,000 correlated ones, took about three times as long.
	manyEffects = 2000

	// It still comes first beyond mostCorrelations, as with six correlated effects. Tuned.
	// Lower: no case, apart from those of manyEffects.
	// Higher: with 8 and with 12 effects for each respondent of a choice model, the regression map failed.
	mostCorrelations = 10

	// A block map is tried beside a map that needs more than poorMap gradients per effective draw. Tuned.
	// No case on either side.
	poorMap = 12

	// Beyond maxDenseEffects, a regression map starts from a joint mode deep in a funnel, and is not tried. Tuned.
	// Lower: no case.
	// Higher: its search for the mode does not converge on large smooths and Gaussian processes.
	maxDenseEffects = 32
)

// What an attempt may cost.
const (
	// An attempt that fails may take attemptShare of the gradients of the NUTS run that follows. A resource bound.
	// Lower: even at exactly a tenth, a reinforcement learning model lost a map that was 13 times as fast, and a centred
	// radon model its only way to converge (ADR 0076).
	// Higher: no case.
	attemptShare = 0.1

	// It may also take negligibleSeconds, a resource bound, but then at most the smallFit gradients that the hardest small
	// maps need, which is tuned.
	// Lower: no case, apart from those of attemptShare.
	// Higher: no case; a refused map can already be most of a quick model's run (ADR 0076).
	negligibleSeconds, smallFit = 1, 11_000

	// The pilots of a block map may take quickPilotSeconds in any case. A resource bound.
	// Lower: a multilevel mixture needs three pilots, and 60,000 gradients.
	// Higher: no case.
	quickPilotSeconds = 30

	// A gradient takes about boundShare of its bound. A fit adds fitSeconds, and fitElementSeconds per parameter.
	// Estimates, with no case on either side.
	boundShare, fitSeconds, fitElementSeconds = 0.25, 15e-6, 5e-8
)

// What the audit may cost. Resource bounds.
const (
	// Each optional part of the audit gets optionalSeconds, but between leastOptional and mostOptional gradients. The quickest
	// default runs take about ten times leastOptional, and 32 starts of a small multilevel model take mostOptional.
	optionalSeconds, leastOptional, mostOptional = 0.2, 1000, 6000
	// The scouts get scoutSeconds, or as much as an optional part. Few need it: they end early where all return to one mode.
	scoutSeconds = 0.25
	// Without a map, the chains may run on far more cores than the audit, or on a device. Each of its stages then gets at
	// most maxAuditSeconds.
	maxAuditSeconds = 5

	// From manyAuditedRows on, it gets auditShare of the time of sampling. That is tallGradients gradients of all rows, which
	// give an ESS of 400 under a map. It gets negligibleSeconds in any case: without them, signal-or-noise-minor of the traps
	// loses its second mode beside 100,000 rows.
	manyAuditedRows, auditShare, tallGradients = 1 << 16, 1.0 / 3, 4000
	// A loop over many rows takes about rowLoopShare of its bound, and laneShare of that if chains share it. Estimates, from
	// the logistic regressions of the suite tall.
	rowLoopShare, laneShare = 1.0 / 16, 0.5
)

// What NUTS would cost.
const (
	// TypicalSteps is the length of a NUTS trajectory of depth 3; the built-in models average 3 to 10. With local
	// parameters it has a depth of 4 or more. Estimates, whose only cases are those of minMapSeconds and affordableSeconds.
	TypicalSteps, hierarchicalSteps = 7, 15

	// Where a map fails, a transition takes about nutsStepsFactor·∛D gradients in D dimensions, and at most nutsMaxSteps.
	// Estimates: crossed effects, fields and long series take 31 to 63 (ADR 0062). Their only cases are those of attemptShare.
	nutsStepsFactor, nutsMaxSteps = 4, 63

	// A map must beat the gradients that NUTS needs per effective draw, warmup included: about nutsPerParameter for each
	// parameter, from nutsLeast to nutsMost. It needs the most in a funnel. Tuned.
	// No case on either side.
	nutsPerParameter, nutsLeast, nutsMost = 3, 12, 100

	// It needs nutsHard where only a block map works. Tuned.
	// Lower: block maps were refused against an estimate that was several times too low. Those of a horseshoe and a
	// reinforcement learning model need 30 to 120 (ADR 0081).
	// Higher: no case.
	nutsHard = 400

	// With a measured stiffness it needs at least nutsPerStiffness times that. Tuned.
	// No case on either side.
	nutsPerStiffness = 8
)

// The kernels that a GPU or TPU launches. Estimates, with no case on either side (ADR 0120).
const (
	// A leapfrog step has stepKernels besides those of its gradient, which has fewestGradientKernels in a small model.
	stepKernels, fewestGradientKernels = 25, 5
	// An iteration of a map's sequential loop has loopKernels, however little it computes.
	loopKernels = 6
)

// How chains run under a map.
const (
	// burnIn is the warmup of chains that start in the mode, with the step size of the map's pilot chain. A run with less
	// gets neither a map nor the surrogate kernel. Tuned.
	// No case on either side.
	burnIn = 50

	// Chains are thinned until the autocorrelation of their draws is below maxCorrelation, but by at most maxThin. A
	// transition costs about as much as storing and summarising its draw. Tuned for four chains.
	// Lower: at a maxThin of 4, brms's ordinal model with disc ~ 1 had a smaller ESS than in Stan. No other case.
	maxCorrelation, maxThin = 0.35, 8

	// Beside a plateau they are thinned by at least plateauThin. Its rare and long visits dominate the autocorrelation, and
	// a pilot often has none. Tuned.
	// Lower: at the pilot's own 2, posteriordb's Mh_model can have a tail ESS below 400 (ADR 0114).
	// Higher: no case.
	plateauThin = 4

	// Two or three chains are thinned further, to approach the ESS of four, but by at most maxFurtherThin. Tuned.
	// Lower: without it, brms's tests of an ARMA and an ordinal model warn.
	// Higher: no case; draws are then nearly independent already.
	maxFurtherThin = 4
)

// Which other kernel runs, and with how many chains.
const (
	// surrogateRows is the number of rows per gradient from which the surrogate kernel is chosen. Tuned.
	// Lower: no case; NUTS finishes in about the time it takes to find the expansion.
	// Higher: no case; NUTS takes 10 to 30 passes per effective draw, and the surrogate one (docs/inference/large-data.md).
	surrogateRows = 100_000

	// With at least manyChains chains of fewer than fewDraws draws each, warmup is most of the work. Tuned.
	// No case on either side.
	manyChains, fewDraws = 256, 100

	// CPUPack is also the least number of chains for chees, for which it has no case on either side.
	CPUPack = engines.CPUPack

	// MaxAutoChains is the number of chains beyond which a lockstep warmup hardly gets shorter (ADR 0077). Tuned.
	// Lower: on slow models, 16 chains took about five times the sequential gradients of 128 (ADR 0081).
	// Higher: no case.
	MaxAutoChains = 128

	// maxSeparateChains bounds the chains of other kernels. Their warmup does not shorten with more, and is most of the run.
	// A resource bound, with no case on either side.
	maxSeparateChains = 8
)
