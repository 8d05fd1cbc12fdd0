package formula

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/regress"
)

// unstr(time, group): an unstructured covariance of the residuals within each group.

// unstructuredArguments returns the column of time points of unstr(), and the columns of its grouping factor.
func unstructuredArguments(n *node) (time *node, by term) {
	a := n.arguments(0, "time", "gr")
	if a["time"] == nil || a["gr"] == nil {
		fail(n.at, "unstr() takes the column of time points and that of the groups, as in unstr(visit, patient)")
	}
	if time = a["time"]; time.isCall(factorCalls...) {
		time, _ = unwrapFactor(time)
	}
	time.column("unstr")
	return time, parseIID(a["gr"]).columns
}

// isUnstructured reports whether a response has the term unstr().
func (o *response) isUnstructured() bool {
	return o.mean != nil && o.mean.autoregression != nil && o.mean.autoregression.isCall("unstr")
}

// timePoints returns the time points of a response's unstr().
func (b *builder) timePoints(o *response) *column {
	n, _ := unstructuredArguments(o.mean.autoregression)
	time := b.fixedLevels(n)
	if k := len(time.levels); k < 2 || k > regress.MaxTimes {
		fail(n.at, "%s has %s, but unstr() takes 2 to %d that the groups share, such as planned visits; ar() takes any number",
			n, phrase.Count(k, "time point"), regress.MaxTimes)
	}
	return time
}

// sigmaPlate returns the plate of a response's sigma, or nil for a scalar. With unstr() each time point has its own,
// unless the user has fixed it.
func (b *builder) sigmaPlate(o *response, name string) expr {
	if !o.isUnstructured() {
		return nil
	} else if n := b.userPrior(name); n != nil && n.isCall("constant") {
		return nil
	}
	time := b.timePoints(o)
	b.note(fmt.Sprintf("unstr() estimates a sigma for each level of %s; add sigma ~ 1 for a common one, as in brms", time.field.Name))
	return labelledPlate(rootContext(), name+"_time", time.levels)
}

// unstructured returns the distribution of a Gaussian response with the term unstr().
func (b *builder) unstructured(o *response, in familyInputs) expr {
	n := o.mean.autoregression
	_, columns := unstructuredArguments(n)
	time, by := b.timePoints(o), b.groupingFactor(columns...)
	seen := make([]uint32, len(by.levels)) // a bit for each time point
	for i := range b.rows {
		g, t := int(by.numbers[i]), int(time.numbers[i])
		if seen[g]&(1<<t) != 0 {
			fail(n.at, "unstr() takes one row for each group and time point, but %s is the second with %s = %q and %s = %q: "+
				"remove it, or group by a:b if the groups are nested", by.rowName(i), by.field.Name, by.levels[g], time.field.Name, time.levels[t])
		}
		seen[g] |= 1 << t
	}
	b.noteUnpairedTimes(time, seen)
	sd := in["sigma"]
	if o.distParams["sigma"] == nil && b.sigmaPlate(o, o.prefix+"sigma") != nil {
		sd = method(sd, "At", time.expr())
	}
	b.comment("Correlated residuals. WithPatterns counts the patterns of gaps in these data: for other data, remove it.")
	factor := b.define("factor", b.timeCorrelations(o.prefix+"cortime", time.levels)) // brms's name
	return call("regress.Unstructured", by.expr(), time.expr(), in["mu"], factor, sd).then("WithPatterns", countGapPatterns(seen))
}

// timeCorrelations declares the correlations between time points, and returns their Cholesky factor. The default prior
// is not brms's LKJ(1), which makes the intervals of between-group effects too narrow: by a fifth for 60 groups at 8
// time points with correlations of 0.9.
func (b *builder) timeCorrelations(name string, times []string) expr {
	const about = "correlations of the residuals between time points"
	if b.userPrior(name, "cor") != nil {
		return method(rootContext(), "Correlation", name, b.lkjConcentration(name, about), times)
	}
	b.summaries = append(b.summaries, priorSummary{name, "Uniform(-1, 1)", about + ", jointly as in an inverse Wishart matrix", nil, false})
	return method(rootContext(), "UniformCorrelations", name, times)
}

// countGapPatterns returns the number of distinct sets of time points that groups lack before their last one.
func countGapPatterns(seen []uint32) int {
	patterns := map[uint32]bool{}
	for _, times := range seen {
		patterns[^times&(1<<bits.Len32(times)-1)] = true
	}
	return len(patterns)
}

// noteUnpairedTimes adds a note if no group has some pair of time points.
func (b *builder) noteUnpairedTimes(time *column, seen []uint32) {
	var pairs []string
	for i, first := range time.levels {
		for j := i + 1; j < len(time.levels); j++ {
			both := uint32(1<<i | 1<<j)
			if !slices.ContainsFunc(seen, func(times uint32) bool { return times&both == both }) {
				pairs = append(pairs, fmt.Sprintf("%q and %q", first, time.levels[j]))
			}
		}
	}
	if len(pairs) == 0 {
		return
	}
	more := ""
	if len(pairs) > 1 {
		more = fmt.Sprintf(" (nor %s)", phrase.Count(len(pairs)-1, "other pair"))
	}
	b.note(fmt.Sprintf("no group of unstr() has both %s = %s%s, so the data do not measure their correlation", time.field.Name, pairs[0], more))
}
