package formula

// The knots of the default smooth. Even knots leave nearly all rows in one piece if a single value strays. Knots at
// quantiles leave a long tail in one piece, and then have up to five times the error of a thin plate spline. So the knots
// first follow the resolution of a thin plate spline, and crowded pieces are then divided at quantiles.

import (
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/numeric"
)

// knotsLine ends the stored formula of a run whose default smooths have the knots of this file.
const knotsLine = "adaptive knots"

// tieTolerance is the distance, in interquartile ranges, within which two values are one, such as 0.3 and 0.1 + 0.2. The
// condition number of the penalty's square root grows as the reciprocal of the shortest piece, so this keeps ten digits.
const tieTolerance = 1e-6

// defaultBasis returns the penalised basis of the default smooth of x, a covariate of the term n, with k or more knots.
func (b *builder) defaultBasis(x, n *node, k int) expr {
	const fewestValues = 4
	e, sorted := b.sortedValues(x, n, fewestValues)
	if b.evenKnots {
		return call("regress.Smooth", e, sorted[0], sorted[len(sorted)-1], k)
	}
	d := b.distributionOfRows(b.compute(e, x), sorted)
	if len(d.values) < fewestValues {
		fail(n.at, "%s needs %d distinct values of %s, which has %d apart from rounding errors", n, fewestValues, x, len(d.values))
	}
	var knots []float64
	for _, i := range d.divided(d.equidistributed(k), k) {
		knots = append(knots, d.values[i])
	}
	shares := d.shares(knots)
	for i, share := range shares {
		shares[i] = b.rounded(share)
	}
	return call("regress.SmoothAtKnots", e, knots, shares)
}

// empirical is the distribution of a covariate over the rows.
type empirical struct {
	values []float64 // distinct and increasing
	below  []float64 // the weight of the rows below each value, and then that of all rows
	spread float64   // the interquartile range of the distinct values
}

// distributionOfRows returns the distribution of a covariate, given its values in the frame and the result of
// sortedValues. A value that only the latter has stands for one row of the table.
func (t *modelFrame) distributionOfRows(inFrame, sorted []float64) empirical {
	distinct := slices.Compact(slices.Clone(sorted))
	weights, total := make([]float64, len(distinct)), 0.0
	for row, x := range inFrame {
		i, _ := slices.BinarySearch(distinct, x)
		weights[i] += t.weight(row)
		total += t.weight(row)
	}
	d := empirical{below: []float64{0}, spread: numeric.Quantile(distinct, 0.75) - numeric.Quantile(distinct, 0.25)}
	for i, x := range distinct {
		if i == 0 || x-d.values[len(d.values)-1] > tieTolerance*d.spread {
			d.values, d.below = append(d.values, x), append(d.below, d.below[len(d.values)])
		}
		if weights[i] == 0 {
			weights[i] = total / float64(t.total())
		}
		d.below[len(d.values)] += weights[i]
	}
	return d
}

// equidistributed returns the indices of k values, including both ends, that minimise the largest error of a piece. It
// returns a few more if ties allow no such k, and all values if there are at most k.
func (d empirical) equidistributed(k int) []int {
	// Floats that are not negative are ordered like their bits, so this bisection needs no bracket in the covariate's unit.
	low, high := uint64(0), math.Float64bits(math.Inf(1))
	for high-low > 1 {
		if middle := low + (high-low)/2; len(d.longestPieces(math.Float64frombits(middle))) <= k {
			high = middle
		} else {
			low = middle
		}
	}
	if knots := d.longestPieces(math.Float64frombits(high)); len(knots) == k {
		return knots
	}
	return d.longestPieces(math.Float64frombits(low))
}

// longestPieces returns the indices of the fewest knots with which no piece's error exceeds a limit.
func (d empirical) longestPieces(limit float64) []int {
	knots, last := []int{0}, len(d.values)-1
	for from := 0; from < last; {
		// A piece to the next value has no rows inside, and is always allowed.
		from += 1 + sort.Search(last-from-1, func(i int) bool { return d.pieceError(from, from+2+i) > limit })
		knots = append(knots, from)
	}
	return knots
}

// pieceError is proportional to the squared error of interpolating between two values, summed over the rows between them.
// The penalty is the prior of an integrated Wiener process, whose variance grows as the cube of the distance. Equal errors
// make the density of the knots the fourth root of that of the rows, and an empty gap of any width one piece.
func (d empirical) pieceError(from, to int) float64 {
	width := (d.values[to] - d.values[from]) / d.spread
	return (d.below[to] - d.below[from+1]) * width * width * width
}

// divided divides each piece into as many as k knots at quantiles of the distinct values would give it, to the nearest
// integer. Otherwise a dozen stray values would take all the knots, as they take all functions of a thin plate spline.
func (d empirical) divided(knots []int, k int) []int {
	out := []int{0}
	for i, to := range knots[1:] {
		from := knots[i]
		steps := to - from
		parts := min(max(nearestQuotient(steps*(k-1), len(d.values)-1), 1), steps)
		for part := 1; part <= parts; part++ {
			out = append(out, from+nearestQuotient(steps*part, parts))
		}
	}
	return out
}

// nearestQuotient returns a / b to the nearest integer, for positive a and b.
func nearestQuotient(a, b int) int { return (2*a + b) / (2 * b) }

// shares returns the share of the rows at each knot, by linear binning. The knots must be values, and include both ends.
func (d empirical) shares(knots []float64) []float64 {
	shares, piece := make([]float64, len(knots)), 0
	for i, x := range d.values {
		if x > knots[piece+1] {
			piece++
		}
		share := (d.below[i+1] - d.below[i]) / d.below[len(d.values)]
		along := (x - knots[piece]) / (knots[piece+1] - knots[piece])
		shares[piece] += float64(share * (1 - along))
		shares[piece+1] += float64(share * along)
	}
	return shares
}
