package feature

import (
	"slices"
	"strings"
)

// What the releases that announce nothing support. These lists describe the past, so they never change.
const (
	earlyKernels    = "nuts hmc split mala slice hmcecs surrogate barker mams tempering smc elliptical sa aies ess mixedhmc chees laps svi"
	earlyStatistics = "expansions contractions accepted estimate_variance block_accepted log_weight loss fit_steps skipped_steps " +
		"settled trajectory_length arrived log_evidence stages lagging"
	halvingStatistics  = "halved_steps abandoned max_step_error"
	lockstepStatistics = "warmup_gradients replaced_chains other_mode"
)

// beforeHalving lists the versions of the releases 683cf81, e72e729 and 2abb160.
var beforeHalving = []string{"(devel)", "(devel 201e237df9cbcf7c)", "(devel 36690d3897acdccb)"}

// Assumed returns the features of workers of a replay class that have announced none: those of release 6c5d99cf, or
// fewer for a known earlier release. Any other earlier version fails a run when its blocks are refused.
func Assumed(class string) []string {
	out := slices.Concat(named(Kernel, earlyKernels), named(Statistic, earlyStatistics))
	if slices.ContainsFunc(beforeHalving, func(v string) bool { return HasVersion(class, v) }) {
		return out
	}
	return append(out, named(Statistic, halvingStatistics)...)
}

// implied reports whether a feature is one that releases had before it got a name, given those that they announce.
// Transport maps came with the halving of steps, in 6c5d99cf.
func implied(feature string, has []string) bool {
	return feature == TransportMaps && slices.Contains(has, Statistic("halved_steps"))
}

// Lockstep returns the features that came with the lockstep kernel, shortly before workers announced any.
func Lockstep() []string { return append(named(Statistic, lockstepStatistics), Kernel("lockstep")) }

func named(feature func(string) string, names string) (out []string) {
	for name := range strings.FieldsSeq(names) {
		out = append(out, feature(name))
	}
	return out
}
