package surrogate

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/dense"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// A subset of the rows gives a good estimate of the maximum and its curvature. That leaves few passes over all rows,
// and only one for the Hessian, which costs as much as P gradient passes.
const (
	partShards = 8 // the subset has one shard in so many; with fewer shards, all are used
	// subsetTolerance is the squared distance from the subset's maximum, in full-data standard deviations, at which its
	// fit stops. The full-data maximum is further away than that anyway.
	subsetTolerance = 1.0
	// A chord step must shrink the squared distance to at most chordGain times its previous value.
	chordGain  = 0.25
	chordSteps = 8
)

// SubsetShards returns the shards in the subset of a table with count shards.
func SubsetShards(count int) (list []int) {
	for i := partShards / 2; i < count-1; i += partShards { // the last shard may be short
		list = append(list, i)
	}
	return list
}

// warmStart returns a point near the maximum and its penalty. If the subset is uninformative, it returns start and no
// penalty.
func (f *optimizer) warmStart(rows *mapreduce.Holder, all int, start []float64) (x, penalty []float64, err error) {
	if rows.Count() < partShards {
		return start, nil, nil
	}
	some := *f
	some.rows = newShardSubset(rows, all)
	at, err := some.evaluate(start, mapreduce.Hessian)
	if err != nil || !numeric.IsFinite(at.all.Value) {
		return start, nil, err
	}
	for i := range start {
		if !(at.rows.Hessian[i*f.n+i] < 0) { // for example a group with no rows in the subset
			return start, nil, nil
		}
	}
	maximum, err := some.maximize(at, subsetTolerance)
	if err != nil {
		return start, nil, err
	}
	candidates := []*iterate{maximum}
	if !slices.Equal(start, f.origin) { // a subset of sorted rows may lead away from the given mode
		candidates = append(candidates, at)
	}
	near := *f
	near.penalty = some.penalty
	at, onAll, err := near.highest(candidates)
	if err != nil {
		return start, nil, err
	}
	x, err = near.chordMethod(at, onAll)
	return x, some.penalty, err
}

// highest returns the candidate with the highest objective on all rows, and that objective with its gradient. It makes
// one pass.
func (f *optimizer) highest(candidates []*iterate) (best, onAll *iterate, err error) {
	var positions [][]float64
	for _, c := range candidates {
		positions = append(positions, c.x)
	}
	sums, err := f.rows.Sums(f.ctx, mapreduce.Gradient, positions)
	if err != nil {
		return nil, nil, err
	}
	for i, c := range candidates {
		at, err := f.objective(c.x, sums[i])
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
	a := negative(at.all.Hessian)
	if !lanes.Factor(a, f.n) {
		return at.x, nil
	}
	best, x, left := at.x, at.x, math.Inf(1)
	for k := range chordSteps {
		if k > 0 {
			if now, err = f.evaluate(x, mapreduce.Gradient); err != nil {
				return nil, err
			}
		}
		step := dense.CholeskySolve(f.n, a, now.all.Gradient)
		distance := lanes.Dot(step, now.all.Gradient)
		if !(distance <= chordGain*left) {
			break
		}
		if best, left = x, distance; distance <= tolerance {
			break
		}
		x = make([]float64, f.n)
		for i := range x {
			x[i] = best[i] + step[i]
		}
	}
	return best, nil
}

// shardSubset estimates the sum over all shards from some of them.
type shardSubset struct {
	*mapreduce.Holder
	list []int
	each float64 // ratio of all rows to the subset's rows
}

func newShardSubset(rows *mapreduce.Holder, all int) *shardSubset {
	p := &shardSubset{Holder: rows, list: SubsetShards(rows.Count())}
	p.each = float64(all) / float64(len(p.list)*chain.ShardRows)
	return p
}

// Sums implements mapreduce.Pass.
func (p *shardSubset) Sums(ctx context.Context, order mapreduce.Order, positions [][]float64) ([]mapreduce.Sum, error) {
	all, err := p.Some(ctx, order, positions, p.list)
	if err != nil {
		return nil, err
	}
	out := all[0]
	for _, sums := range all[1:] {
		for i := range sums {
			out[i].Add(&sums[i])
		}
	}
	for i := range out {
		out[i].Value *= p.each
		for k := range out[i].Gradient {
			out[i].Gradient[k] *= p.each
		}
		for k := range out[i].Hessian {
			out[i].Hessian[k] *= p.each
		}
	}
	return out, nil
}
