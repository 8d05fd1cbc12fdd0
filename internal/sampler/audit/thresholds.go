package audit

import "math"

// Resource bounds.
const (
	// There are MaxStarts dispersed starts where they are cheap, and Stan's MinStarts otherwise.
	MinStarts, MaxStarts = 4, 32
	// maxAscent bounds the quasi-Newton steps of a search, and maxFollow those at each point of a profile.
	maxAscent, maxFollow = 60, 6
	// maxFlipRounds bounds how often a search moves local parameters to their better modes.
	maxFlipRounds = 3
	// maxModes bounds the other modes that are described, and maxDifferences the parameters of each.
	maxModes, maxDifferences = 8, 3
)

// Tuned thresholds.
const (
	// Two searches have found the same mode if each element is within sameMode standard deviations, and the mean of the
	// squared distances of x is below sameLocalMode.
	sameMode, sameLocalMode = 3, 4
	// Optima whose stored parameters all differ by less than minDifference standard deviations count as one mode.
	minDifference = 2
	// The share of searches that end in a mode that no other found estimates the probability that one more would find a new
	// one (Good 1953). With minSingletons such modes, the heaviest is trusted only if it attracts the share minAttraction.
	minSingletons, minAttraction = 3, 0.25
	// A mode that the user's start leads to is kept unless another has four times its mass, which is about the error of
	// Laplace's method for skewed modes.
	userPreference = 2 * math.Ln2
	// A search ends when its next step promises less than searchGain, and the ascent at a point of a profile at profileGain.
	searchGain, profileGain = 0.03, 0.5
	// Two optima are one mode unless the density between them falls by minDip below the lower.
	minDip = 0.1

	// A profile reaches scanRange to each side of the mode, on the log scale. Its points are fineStep apart where it is
	// curved and has fallen by less than fineDrop. Elsewhere they are 1 apart, or half of their distance if that is more.
	scanRange, fineStep, fineDrop = 12, 0.5, 25
	// A valley between two modes is the price of local parameters that are free but explain nothing yet: about a quarter
	// of their number for a cycle of four points. A profile that has fallen by hopelessDrop more is not followed further.
	hopelessDrop, hopelessPerLocal = 50, 0.25
	// minRise is more than the error of a profile's values.
	minRise = 2
	// slack, for each element of x, loosens the fit of x in an ascent. The error after its last step is far smaller.
	slack = 0.02
	// leastSlope bounds the mass of a plateau that is flat, as under an improper prior.
	leastSlope = 0.01

	// Probes lie between these many standard deviations from the mode. The next is coarseRatio times as far, which finds
	// a mode that is at least half as wide as this one, or closeRatio times if there are few colours.
	firstProbe, lastProbe, coarseRatio, closeRatio = 1, 220, 1.43, 1.15
	// fineProbes are the nodes of the quadrature from the mode to beyond the other one.
	fineProbes = 128
	// An element stops at a slope of steepWall per standard deviation. Beyond that, rounding errors reach other elements.
	steepWall = 1e4
	// An element moves to a mode that is heavier than this, on the log scale. Equal modes must not swap back and forth.
	minFlipGain = 0.5
	// A normal approximation can straddle two modes. Its mean is in their valley if the log density rises by more than this.
	minValleyDepth = 1.5
)
