package surrogate

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/rows/pass"
)

// A subset of the rows gives a good estimate of the maximum and its curvature. That leaves few passes over all rows,
// and only one for the Hessian, which costs a gradient for each dense value.
const (
	subsetStride    = 8  // the least distance between the subset's shards; a table with fewer has no subset
	maxSubsetShards = 64 // a resource bound: a million rows
	// subsetTolerance is the squared distance from the subset's maximum, in full-data standard deviations, at which its
	// fit stops. The full-data maximum is further away than that anyway.
	subsetTolerance = 1.0
	// A chord step must shrink the squared distance to at most chordGain times its previous value.
	chordGain  = 0.25
	chordSteps = 8
)

// subsetShards returns the shards in the subset of a table with count shards.
func subsetShards(count int) (list []int) {
	stride := max(subsetStride, count/maxSubsetShards)
	for i := stride / 2; i < count-1; i += stride { // the last shard may be short
		list = append(list, i)
	}
	return list
}

// warmStart returns a point near the maximum, or start if the subset is uninformative. It sets the penalty if the subset
// has rows for all values.
func (f *optimizer) warmStart(start []float64) ([]float64, error) {
	count := shards.Count(f.rows.table)
	if count < subsetStride {
		return start, nil
	}
	some := *f
	some.rows.subset = subsetShards(count)
	at, err := some.evaluate(start, secondOrder)
	if err != nil || !numeric.IsFinite(at.all.Value) {
		return start, err
	}
	maximum, err := some.maximize(at, subsetTolerance)
	if err != nil {
		return nil, err
	}
	some.rows = f.rows
	at, onAll, err := some.highest(maximum, at) // a subset of sorted rows may lead away from the mode
	if err != nil {
		return nil, err
	}
	if !(slices.Min(some.penalty) > 0) {
		return at.x, nil
	}
	f.penalty = some.penalty
	return f.chordMethod(at, onAll)
}

// highest returns the candidate with the highest objective, and that objective with its gradient.
func (f *optimizer) highest(candidates ...*iterate) (best, onAll *iterate, err error) {
	for _, c := range candidates {
		at, err := f.evaluate(c.x, pass.Gradient)
		if err != nil {
			return nil, nil, err
		}
		if best == nil || cmp.Less(onAll.all.Value, at.all.Value) { // NaN is the lowest
			best, onAll = c, at
		}
	}
	return best, onAll, nil
}

// chordMethod takes Newton steps with the fixed Hessian of at for as long as they converge. now is the objective on all
// rows at the same point.
func (f *optimizer) chordMethod(at, now *iterate) (_ []float64, err error) {
	precision, err := f.solver.factor(at.all.Hessian, f.penalty)
	if err != nil || !precision.definite {
		return at.x, err
	}
	best, x, left := at.x, at.x, math.Inf(1)
	for k := range chordSteps {
		if k > 0 {
			if now, err = f.evaluate(x, pass.Gradient); err != nil {
				return nil, err
			}
		}
		step := precision.solve(now.all.Gradient)
		distance := lanes.Dot(step, now.all.Gradient)
		if !(distance <= chordGain*left) {
			break
		}
		if best, left = x, distance; distance <= tolerance {
			break
		}
		x = vec.Plus(best, 1, step)
	}
	return best, nil
}
