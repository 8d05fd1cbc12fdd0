package audit

import "math"

// Resource bounds.
const (
	// There are MaxStarts dispersed starts where they are cheap, and Stan's MinStarts otherwise. Eight missed
	// the second mode of held-out-cauchy-location.
	MinStarts, MaxStarts = 4, 32
	// maxAscent bounds the quasi-Newton steps of a search, and maxFollow those at each point of a profile.
	maxAscent, maxFollow = 60, 6
	// maxFlipRounds bounds how often a search moves local parameters to their better modes.
	maxFlipRounds = 3
	// fineProbes are the nodes of the quadrature from a local parameter's mode to beyond its other one.
	fineProbes = 128
	// maxModes bounds the other modes that are described, and maxDifferences the parameters of each.
	maxModes, maxDifferences = 8, 3
)

// Scouts.
const (
	// There are MinStarts while the whole density seems concave, fewScouts while all return to known modes with mass and meet no
	// valley, and otherwise manyScouts. Before chains jump, scoutsBeforeJumps follow. Resource bounds: 32 for every model made
	// quick regressions a quarter slower.
	fewScouts, manyScouts, scoutsBeforeJumps = 32, 256, 1024
	// A round has scoutsPerRound. Later ones can stop where those did.
	scoutsPerRound = 16
	// A scout from Stan's range makes scoutSweeps. Tuned on the traps three-clusters and spectral-peak, and on three with narrow modes.
	scoutSweeps = 6
	// The starts around known modes have scoutRanges, which double from half their separation. Tuned on TestJumpsReachAllModes.
	scoutRanges = 5
	// A slice's interval grows by the factor sliceGrowth up to maxStepsOut times, and shrinks up to maxShrinks times. Resource bounds.
	sliceGrowth, maxStepsOut, maxShrinks = 4, 10, 12
	// An update takes leastPerSlice gradients or more: one at each end of its interval, and usually two within.
	leastPerSlice = 4
	// The probes of a coefficient's concavity lie convexityDistance standard deviations away, where the peak of a curve has
	// given way to its background.
	convexityProbes, convexityDistance = 3, 30
	// A log density's rounding error is far below roundingShare of its value.
	roundingShare = 1e-9
	// An optimum that is lower than a scout's own mode by scoutDrop is not weighed. It would need e¹⁹ times the volume to matter.
	scoutDrop = 25
)

// Profiles of coefficients.
const (
	// Each side is probed at flankProbe standard deviations. Derived: a normal density has then fallen clearly below
	// modemass.RoughlyNegligible, the height of a plateau that matters only if it is a thousand standard deviations long.
	flankProbe = 6
	// A profile ends at flankRange standard deviations, and all get 1/coefficientShare of a stage. Resource bounds.
	flankRange, coefficientShare = 10_000, 8
)

// Artefacts of rounding.
const (
	// A log probability above maxLogProbability is wrong. Derived: sound formulas lose 10⁻¹⁶ of their largest term, and the
	// constants of an export from float32 lose 10⁻⁷.
	maxLogProbability = 0.01
	// Slopes are compared over the share slopeStep of the way to a candidate. Derived: that is at most a fifth of a standard
	// deviation at lastProbe, over which a slope is nearly monotone.
	slopeStep = 1e-3
	// A slope that is off by maxSlopeMismatch over that whole way could make a negligible mode the heaviest. Over a step it is an
	// error of 0.01 in the log density, which must also be mismatchRatio times that at a trusted point, as a solver's is not.
	maxSlopeMismatch, mismatchRatio = 10, 100
)

// The rest are tuned. Each names what fails at a lower and a higher value: a test of this package, a target of
// integration/traps, or a model of the benchmarks. A side that is not named has no known case.

// Merging and ranking.
const (
	// Two searches have found the same mode if each element is within sameMode standard deviations.
	// At 1, sign-loading-minor takes three times the gradients. At 9, TestProfileFindsDistantScale fails.
	sameMode = 3
	// The mean of the squared distances of x must also be below sameLocalMode, for modes that differ a little in many elements.
	sameLocalMode = 4
	// Two optima are one mode unless the density between them falls by minDip below the lower.
	// Without that rule, hidden-neck-20-groups has a false optimum.
	minDip = 0.1
	// Optima whose stored parameters all differ by less than minDifference standard deviations count as one mode.
	// At 8, held-out-cauchy-effect loses its second mode.
	minDifference = 2
	// The share of searches that end in a mode that no other found estimates the probability that one more would find a new
	// one (Good 1953). With minSingletons such modes, the heaviest is trusted only if it attracts the share minAttraction.
	// With one singleton, mixture-effects-noisy is called incomplete. With 12, or a share of 0, frequency is not.
	minSingletons, minAttraction = 3, 0.25
	// A mode that the user's start leads to is kept unless another has four times its mass, which is about the error of
	// Laplace's method for skewed modes. At 0 and at 5, TestUserStartChoosesAmongEqualModes fails.
	userPreference = 2 * math.Ln2
	// A Hessian is suspected of rounding errors only if it gives a log scale a standard deviation below tinyDeviation.
	// Those of gp_exact are under half of it. The true saddle point of signal-or-noise-minor must not be suspected.
	tinyDeviation = 0.01
)

// Ascents and profiles.
const (
	// A search ends when its next step promises less than searchGain. At 1, rw2-seasonal-minor takes 1.7 times the gradients.
	searchGain = 0.03
	// profileGain is the same at a point of a profile. At 10, rw2-seasonal-minor loses its second mode.
	profileGain = 0.5
	// slack, for each element of x, loosens the fit of x in an ascent. The error after its last step is far smaller.
	slack = 0.02
	// A profile reaches scanRange to each side of the mode, on the log scale.
	// At 4, TestProfileFindsDistantScale fails. At 40, hidden-neck-20-groups loses its plateau.
	scanRange = 12
	// Its points are fineStep apart within fineRange, and where it is curved and has fallen by less than fineDrop. Elsewhere they
	// are 1 apart or more. With a step of 0.1, held-out-length-scale loses its second mode. Without fineRange, so does
	// narrow-length-scale. Without fineDrop, Mh_model takes 1.4 times the gradients.
	fineStep, fineRange, fineDrop = 0.5, 6, 25
	// A straight tail that is flatter than priorSlope is the prior's. Derived: with the Jacobian, a prior that is positive at 0
	// has the slope 1.
	priorSlope = 1.5
	// A valley between two modes is the price of local parameters that are free but explain nothing yet: about a quarter
	// of their number for a cycle of four points. A profile that has fallen by hopelessDrop more is not followed further.
	// At 0, TestDenseEffectsAreIntegratedOut fails. At 500, GLMM_Poisson_model takes 1.3 times the gradients.
	hopelessDrop, hopelessPerLocal = 50, 0.25
	// minRise is more than the error of a profile's values. At 20, held-out-length-scale loses its second mode.
	minRise = 2
	// On a plateau, the density falls by less than the power plateauPower of the distance.
	// At 1, TestPlateausOfAnyHeight fails. At 2, the power of Cauchy's tails, TestTailsAreNoPlateaus does.
	plateauPower = 1.5
	// leastFall, over the length of a profile, bounds the mass of a plateau that is flat, as under an improper prior.
	leastFall = 0.12
)

// Scans of single parameters.
const (
	// Probes lie between these many standard deviations from the mode. Up to 20, TestModesAreWeighed fails.
	firstProbe, lastProbe = 1, 220
	// The next probe is coarseRatio times as far, which finds a mode that is at least half as wide as this one.
	// At 1.1, pk takes 1.3 times the gradients.
	coarseRatio = 1.43
	// closeRatio replaces it if there are few colours.
	// At 1.03, held-out-wrapped-effect takes 1.5 times the gradients. At 1.43, held-out-cauchy-effect loses its second mode.
	closeRatio = 1.15
	// An element stops at a slope of steepWall per standard deviation. Beyond that, rounding errors reach other elements.
	// At 10, TestModesAreWeighed fails.
	steepWall = 1e4
	// An element moves to a mode that is heavier than this, on the log scale. Equal modes must not swap back and forth.
	// At 50, TestNegligibleModesAreIgnored fails.
	minFlipGain = 0.5
	// A normal approximation can straddle two modes. Its mean is in their valley if the log density rises by more than this.
	// Without that rule, TestOneBimodalElement fails.
	minValleyDepth = 1.5
)

// The screen.
const (
	// Its lines get 1/lineShare of what the mode and the starts have left. A resource bound.
	lineShare = 3
	// Its scouts get 1/scoutShare of its budget, if that is left. A resource bound.
	scoutShare = 8
	// Below a variance inflation factor of leastInflation, a coefficient's regression line is nearly its axis. A resource bound.
	leastInflation = 2
	// The profile of a log scale with a standard deviation above weakDeviation stays near the mode's height, so the screen gives it no slack.
	// Tuned. Without that rule, a factor of 3,000 levels with a scale of 0.01 has a false peak.
	weakDeviation = 0.1
	// A profile has levelled off where it falls by less than levelShare of its depth for each unit. A resource bound: it saves a
	// quarter of the points for 100 rows a level, and a point seldom lies so near the bottom of a valley.
	levelShare = 0.01
	// slopeError, per standard deviation, is far above the rounding error of a slope, and far below that of a mode.
	slopeError = 0.01
)

// spanDrop ends the range of a scale's profile: a normal log density falls by that much within four standard deviations.
const spanDrop = 8
