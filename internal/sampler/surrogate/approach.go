package surrogate

import (
	"context"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/mapreduce"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// Some rows tell nearly where the likelihood of all is largest, and how it curves there. So few passes over all of them are left, and one for the Hessian, which
// takes as long as P for the gradient.
const (
	partShards = 8 // of which one is looked at first; with fewer, all are
	// roughly is the square of the distance that is left to the largest likelihood of those, in standard deviations of all rows: it is farther from theirs.
	roughly = 1.0
	// A step with the curvature of some rows has to leave so much of the distance's square at most.
	chordGain  = 0.25
	chordSteps = 8
)

// approach returns a place near the largest likelihood, and the penalty that belongs to it; the start and none where some rows don't tell.
func (f *fit) approach(rows *mapreduce.Holder, all int, start []float64) (x, penalty []float64, err error) {
	if rows.Count() < partShards {
		return start, nil, nil
	}
	some := *f
	some.rows = newPart(rows, all)
	at, err := some.look(start, mapreduce.Hessian)
	if err != nil || !finite(at.all.Value) {
		return start, nil, err
	}
	for i := range start {
		if !(at.rows.Hessian[i*f.n+i] < 0) { // of a group that has no rows among these, say
			return start, nil, nil
		}
	}
	if at, err = some.rise(at, roughly); err != nil {
		return start, nil, err
	}
	near := *f
	near.penalty = some.penalty
	x, err = near.chords(at)
	return x, some.penalty, err
}

// chords makes Newton's steps with the Hessian that a place has, for as long as they come nearer.
func (f *fit) chords(at *place) ([]float64, error) {
	a := negative(at.all.Hessian)
	if !lanes.Factor(a, f.n) {
		return at.x, nil
	}
	best, x, left := at.x, at.x, math.Inf(1)
	for range chordSteps {
		now, err := f.look(x, mapreduce.Gradient)
		if err != nil {
			return nil, err
		}
		step := solve(f.n, a, now.all.Gradient)
		distance := lanes.Dot(step, now.all.Gradient)
		if !(distance <= chordGain*left) {
			break
		}
		if best, left = x, distance; distance <= near {
			break
		}
		x = make([]float64, f.n)
		for i := range x {
			x[i] = best[i] + step[i]
		}
	}
	return best, nil
}

// part sums some shards in the place of all.
type part struct {
	*mapreduce.Holder
	list []int
	each float64 // how many rows there are for one of these
}

func newPart(rows *mapreduce.Holder, all int) *part {
	p := &part{Holder: rows}
	for i := partShards / 2; i < rows.Count()-1; i += partShards { // the last one may be short
		p.list = append(p.list, i)
	}
	p.each = float64(all) / float64(len(p.list)*chain.ShardRows)
	return p
}

// Sums implements pass.Pass.
func (p *part) Sums(ctx context.Context, order mapreduce.Order, positions [][]float64) ([]mapreduce.Sum, error) {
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
