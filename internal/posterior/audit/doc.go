// Package audit looks for posterior mass that chains may miss. It depends on the posterior alone, so every sampler gets
// the same one: see docs/adr/0091-one-audit.md.
//
// Candidate modes come from dispersed starts (starts.go), from short chains of slice sampling (scouts.go, slice.go), from the profile of
// each global parameter (profile.go, coefficients.go, plateau.go), from scans along single parameters (axisscan.go,
// localscan.go), and from the caller, as the ends of pilot chains do.
// All are then merged and weighed in one way, with the local parameters integrated out
// (merge.go), unless the density is numerically wrong there (artefacts.go), and named by the stored parameters in which
// they differ (describe.go).
// Package tails looks for mass beyond the draws, once there are any.
//
// The work comes in rounds of tasks. A task is a pure function of the density, its number and the modes that were known
// when its round began, so the result has the same bits on every machine and for any number of threads.
package audit
