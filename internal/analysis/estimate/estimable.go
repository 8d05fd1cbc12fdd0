package estimate

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// Estimability (Searle 1971, Linear Models, section 5.4). If a design matrix is rank deficient, its coefficients can move
// in some direction without changing the likelihood. A quantity that changes along such a direction is not estimable: its
// posterior is proper, but only the priors determine it.

// NotEstimableNote explains the mark of a row that is not estimable.
const NotEstimableNote = "Not estimable: only the priors determine these numbers, because they involve aliased coefficients " +
	"or combinations of levels that no row has. Ask for combinations that occur, or remove the redundant term."

// Mark returns the text beside a row.
func Mark(notEstimable bool) string {
	if notEstimable {
		return "not estimable"
	}
	return ""
}

// Changed reports whether a quantity differs by more than rounding error between two points of equal likelihood. width
// is that of its credible interval.
func Changed(before, after, width float64) bool {
	if numeric.NotFinite(before) || numeric.NotFinite(after) { // a probability has rounded to 0 or 1, as only a wide prior makes it
		return true
	}
	// On a log scale, a wide prior makes the interval far wider than a typical value.
	tolerance := 1e-4 * (math.Abs(before) + math.Abs(after))
	if 1e-4*width < tolerance {
		tolerance = 1e-4 * width
	}
	return math.Abs(after-before) > max(tolerance, 1e-11)
}

// MarkNotEstimable marks the rows that differ between two versions of the table, which were computed before and after a
// move along the null direction of the design matrix.
func (t *Table) MarkNotEstimable(before, after *Table) {
	for i := range t.Rows {
		r, a, b := &t.Rows[i], before.Rows[i], after.Rows[i]
		if r.onlyProbability {
			r.NotEstimable = Changed(a.Probability, b.Probability, 1)
		} else {
			r.NotEstimable = Changed(a.Mean, b.Mean, r.QHigh-r.QLow)
		}
	}
}

func (t *Table) anyNotEstimable() bool {
	return slices.ContainsFunc(t.Rows, func(r Row) bool { return r.NotEstimable })
}
