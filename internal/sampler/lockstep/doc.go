// Package lockstep warms up many chains in a few hundred sequential gradients (ADR 0077).
//
// Each chain first climbs alone (climb.go). Then all make one short trajectory per round (ensemble.go), after which the host
// refits their common metric and step size (tuning.go, metric.go), and replaces stragglers by copies of other chains
// (replace.go). The kernel is frozen once the chains have forgotten their past and no longer drift (convergence.go). The
// replaced chains are followed until they join the others or settle in another mode (guard.go, mass.go), and scales are
// probed for mass near 0 (plateau.go, neck.go).
//
// The package evaluates no density: a [Map] runs the tasks of a round, on any machines. Their results are pure functions
// of their numbers, and the arithmetic here has a fixed order, so the outcome has the same bits everywhere.
package lockstep
