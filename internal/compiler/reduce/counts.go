package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// countTable counts how often a scatter-add sends each distinct row to each target.
type countTable struct {
	rows    []int32 // the rows that are sent to a listed target
	to      []int32 // the target of each
	targets int
	kinds   *groups // classes of equal rows
	pairs   groups  // classes of equal rows with the same target
}

// cellsPerPair is the number of elements of a dense matrix product that cost as much as one scattered row.
const cellsPerPair = 8

// fromScatter returns an emitter for the listed targets of the scatter-add n, or nil unless many rows are equal.
func (p *subsetter) fromScatter(n *tensor.Node, list []int32) emitter {
	axis := n.Attr.Axis
	t := countTable{targets: len(list), kinds: p.groupsOf(n.In[2], axis)}
	if t.kinds == nil || !p.isFixed(n.In[1]) {
		return nil
	}
	place := slices.Repeat([]int32{-1}, n.Shape[axis])
	for i, at := range list {
		if place[at] >= 0 {
			return nil
		}
		place[at] = int32(i)
	}
	index := p.array(n.In[1]).Bits
	for i, bits := range index {
		if at := int(int32(uint32(bits))); at >= 0 && at < len(place) && place[at] >= 0 {
			t.rows, t.to = append(t.rows, int32(i)), append(t.to, place[at])
		}
	}
	kind := func(i int) uint64 { return uint64(t.kinds.groupOf(int(t.rows[i])))<<32 | uint64(t.to[i]) }
	if len(t.rows) == 0 || !t.pairs.refine(len(t.rows), kind, int(maxDistinctFraction*float64(len(index)))) {
		return nil
	}
	if about := (Sum{Rows: len(index), Kinds: t.kinds.count}); !slices.ContainsFunc(p.sums, func(s Sum) bool { return s.Rows == about.Rows && s.Kinds == about.Kinds }) {
		p.sums = append(p.sums, about)
	}
	base := p.at(n.In[0], axis, list)
	if t.kinds.count*t.targets <= cellsPerPair*t.pairs.count {
		return p.denseCounts(n, &t, base)
	}
	return p.sparseCounts(n, &t, base)
}

// sparseCounts scatters each distinct row once per target, multiplied by its count.
func (p *subsetter) sparseCounts(n *tensor.Node, t *countTable, base emitter) emitter {
	first, axis := t.pairs.first(), n.Attr.Axis
	updates, at := p.at(n.In[2], axis, pick(t.rows, first)), p.known(indices(pick(t.to, first)), true)
	times := p.known(p.counts(&t.pairs, len(t.rows)), true)
	return func(e *emission) tensor.Value {
		x := updates(e)
		return base(e).ScatterAdd(axis, at(e), x.Mul(times(e).BroadcastInDim(x.Shape(), []int{axis})))
	}
}

// denseCounts multiplies the distinct rows by the matrix of counts.
func (p *subsetter) denseCounts(n *tensor.Node, t *countTable, base emitter) emitter {
	counts, axis := make([]float64, t.kinds.count*t.targets), n.Attr.Axis
	for i, row := range t.rows {
		counts[t.kinds.groupOf(int(row))*t.targets+int(t.to[i])]++
	}
	kinds := p.at(n.In[2], axis, t.kinds.first())
	times := p.known(tensor.ArrayOf(p.w.float, []int{t.kinds.count, t.targets}, counts), true)
	return func(e *emission) tensor.Value {
		x := kinds(e)
		order := make([]int, x.Rank()) // permutation of the product, whose last axis indexes the targets
		for i := range order {
			order[i] = i
			if i == axis {
				order[i] = x.Rank() - 1
			} else if i > axis {
				order[i] = i - 1
			}
		}
		product := func(x tensor.Value) tensor.Value {
			return tensor.DotGeneral(x, times(e), nil, []int{axis}, nil, []int{0}).Transpose(order...)
		}
		sum := product(tensor.Select(x.IsFinite(), x, 0.0))
		return base(e).Add(sum).Add(notFinite(x.StopGradient(), sum, axis, product))
	}
}

// notFinite returns the correction to the sum of the finite elements of x: the non-finite part at targets that receive
// one, and 0 elsewhere. It is needed because the matrix of counts has zeros, and 0 times -Inf is NaN.
func notFinite(x, sum tensor.Value, axis int, product func(tensor.Value) tensor.Value) tensor.Value {
	return tensor.Cond(x.IsFinite().All(), func() tensor.Value { return tensor.ZerosLike(sum) }, func() tensor.Value {
		found := product(tensor.Select(x.IsFinite(), tensor.ZerosLike(x), 1.0)).Gt(0)
		shape := slices.Clone(x.Shape())
		shape[axis] = 1
		what := tensor.Select(x.IsFinite(), 0.0, x).Sum(axis).Reshape(shape...).BroadcastTo(sum.Shape()...)
		return tensor.Select(found, what, 0.0)
	})
}
