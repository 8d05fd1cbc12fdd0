package scalar

// Statistic is a number that a kernel tells of each draw. Files, exports, Python and the figures of a running run have it as its row in
// Statistics says.
type Statistic struct {
	Name string // ArviZ's, where it has one
	Type Type   // in files, whatever the program computes with
	Live Live
}

// Live says what the figures of a running run have of a statistic.
type Live uint8

// What there may be: nothing; the mean over the draws, which /metrics has too where the statistic is one kernel's own; the last draw's.
const (
	Unseen Live = iota
	Mean
	Last
)

// Places in Statistics of those that all kernels tell. They come first in files, in this order.
const (
	LogDensity = iota
	Energy
	Diverging
	AcceptanceRate
	StepSize
	TreeDepth
	Steps
	Common // how many there are
)

// Statistics are all that there are: those of all kernels, then others, which a kernel names in its method Statistics.
var Statistics = []Statistic{
	LogDensity:     {"lp", F64, Unseen},            // log density at the draw on unconstrained space, up to a constant
	Energy:         {"energy", F64, Unseen},        // potential plus kinetic energy at the start of the last transition's accepted state
	Diverging:      {"diverging", Bool, Unseen},    // the energy error passed the kernel's limit, or the density was not finite
	AcceptanceRate: {"acceptance_rate", F64, Mean}, // mean over the trajectory, 0 to 1
	StepSize:       {"step_size", F64, Last},
	TreeDepth:      {"tree_depth", I32, Unseen}, // doublings of the trajectory, 0 without any
	Steps:          {"n_steps", I32, Mean},      // leapfrog steps, or other evaluations of the density

	{"expansions", I32, Unseen},        // how often the intervals of a step grew
	{"contractions", I32, Unseen},      // how often they shrank
	{"accepted", Bool, Unseen},         // a proposal was, by all rows
	{"estimate_variance", F64, Unseen}, // of the log likelihood that a subsample of the rows gives
	{"block_accepted", Bool, Unseen},   // another block of the subsample was
	{"log_weight", F64, Unseen},        // of importance, which all rows give a draw; NaN where they were not asked

	{"halved_steps", I32, Unseen},   // leapfrog steps of the trajectory that had to be split into shorter ones
	{"abandoned", Bool, Unseen},     // the trajectory ended before its U-turn, because a halved step was not reversible
	{"max_step_error", F64, Unseen}, // the largest absolute change of energy over one leapfrog step, before any halving

	{"loss", F64, Unseen},          // of a fit: in warmup the mean of a round of steps, then the negative log weight of a draw of the guide
	{"fit_steps", I32, Unseen},     // that its optimiser has made
	{"skipped_steps", I32, Unseen}, // those of them whose loss or gradient was not finite
	{"settled", Bool, Unseen},      // more would gain nothing

	{"trajectory_length", F64, Unseen}, // mean time of trajectories, which warmup has found
	{"arrived", Bool, Unseen},          // the draw comes from one of the reference, by way of all replicas or stages, and is the first that does
	{"log_evidence", F64, Unseen},      // as the chain's replicas or particles estimate it so far; of replicas NaN in warmup
	{"stages", I32, Unseen},            // that the draw's particles took from the reference to the posterior
	{"lagging", I32, Unseen},           // those of these stages in which they were far behind the density

	{"warmup_gradients", I32, Unseen}, // sequential gradients of the lockstep warmup
	{"replaced_chains", I32, Unseen},  // that this warmup replaced by copies of others
	{"other_mode", F64, Unseen},       // log mass of another mode that it found, relative to the sampled one; NaN if none

	{"mode", I32, Unseen},             // of the draw, as an index into the run's sampled modes
	{"jump_probability", F64, Unseen}, // with which the draw's transition left the mode of the one before
}

// Named returns the statistic of that name, without a type if there is none.
func Named(name string) Statistic {
	for _, s := range Statistics {
		if s.Name == name {
			return s
		}
	}
	return Statistic{Name: name}
}
