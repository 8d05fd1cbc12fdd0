// Package plan decides everything about a run before any chain starts. [New] traces the model, checks the data and the
// settings against it, and resolves the defaults (defaults.go). It also chooses how the likelihood is evaluated: on all
// rows, from sufficient statistics, by map-reduce over shards, through a Taylor surrogate, or on a subsample
// (reduce.go). A [Plan] then selects the engine by a short benchmark (engine.go), and divides the chains into packs and
// their draws into blocks, for this machine (manifest.go) or a cluster (submit.go).
//
// For the tempering kernels it also sets the budget of the mode search, and chooses the modes to jump to (modes.go).
package plan
