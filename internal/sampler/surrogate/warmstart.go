package surrogate

import (
	"context"
	"math"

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

// SubsetShards returns the largest number of shards in the subset of a table with count shards.
func SubsetShards(count int) int { return (count + partShards/2) / partShards }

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
	if at, err = some.maximize(at, subsetTolerance); err != nil {
		return start, nil, err
	}
	near := *f
	near.penalty = some.penalty
	x, err = near.chordMethod(at)
	return x, some.penalty, err
}

// chordMethod takes Newton steps with a fixed Hessian for as long as they converge.
func (f *optimizer) chordMethod(at *iterate) ([]float64, error) {
	a := negative(at.all.Hessian)
	if !lanes.Factor(a, f.n) {
		return at.x, nil
	}
	best, x, left := at.x, at.x, math.Inf(1)
	for range chordSteps {
		now, err := f.evaluate(x, mapreduce.Gradient)
		if err != nil {
			return nil, err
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
	p := &shardSubset{Holder: rows}
	for i := partShards / 2; i < rows.Count()-1; i += partShards { // the last shard may be short
		p.list = append(p.list, i)
	}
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
