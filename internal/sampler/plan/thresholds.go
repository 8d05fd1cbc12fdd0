package plan

// This file has the tuned thresholds of the choice of a transport map.

const (
	// A model without a funnel gets a map if NUTS would take minMapSeconds by the static cost model.
	minMapSeconds = 0.3
	// Below affordableSeconds, NUTS ends within seconds.
	affordableSeconds = 10
	// minMapTransitions is the least work, over all chains, that repays a fit.
	minMapTransitions = 1000
	// A map must beat the gradients that NUTS needs per effective draw, warmup included: about nutsPerParameter for each
	// parameter, from nutsLeast to nutsMost. It needs the most in a funnel, and nutsHard where only a block map works.
	nutsPerParameter, nutsLeast, nutsMost, nutsHard = 3, 12, 100, 400
	// With a measured stiffness it needs at least nutsPerStiffness times that.
	nutsPerStiffness = 8
	// A block map of up to manyEffects is tried beside a map that needs more than poorMap gradients per effective draw.
	poorMap = 12
	// A block map's fit takes about blockGradients. The other map is the faster one where its own fit takes fewer.
	blockGradients = 5000
	// From manyCorrelations on, as with three correlated effects, that fit nearly always fails or takes longer. More than
	// manyEffects often determine their correlations well enough for it, and make a block map's fit slow.
	manyCorrelations, manyEffects = 3, 2000
	// Beyond maxDenseEffects, a regression map starts from a joint mode deep in a funnel, and fails.
	maxDenseEffects = 32
	// burnIn is the warmup of chains that start in the mode, with the step size of the map's pilot chain.
	burnIn = 50
	// Chains are thinned until the autocorrelation of their draws is below maxCorrelation, but by at most maxThin. A
	// transition costs about as much as storing and summarising its draw.
	maxCorrelation, maxThin = 0.35, 4
)
