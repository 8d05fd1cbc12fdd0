//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

import (
	"math"

	"github.com/drey-sampler/drey/internal/compiler/lower"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Rows of lanes are written a row at a time along axes up to shortAxis where there are manyLanes of them, many lanes side by
// side, and else a lane at a time.
const (
	shortAxis = 16
	manyLanes = 16
)

// withLoops returns f with loops in the place of scatters and of long sums, for XLA's compiler for CPUs: a single scatter would
// take the loop over ticks, with all that is in it, apart into kernels.
func withLoops(f *tensor.Func) (*tensor.Func, error) {
	// A copy, whose instructions change places.
	g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return f.ApplyWith(nil, args...) })
	if err != nil {
		return nil, err
	}
	loops, env := joiner{}, tensor.Env{}
	loops.region(g.Body)
	var rule tensor.Rule
	rule = func(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
		switch {
		case loops[n] != nil:
			return loops.results(n, env), true
		case isSplit(n):
			return splitLoop(n, in, env, rule), true
		case needsLibrary(n):
			return []tensor.Value{tensor.Emit(n.Op, n.Attr, append([]tensor.Value{in[0], withScatter(in[1])}, in[2:]...)...)}, true
		case isWritten(n):
			return []tensor.Value{oneByOne(n, in)}, true
		}
		return nil, false
	}
	return tensor.TraceLike(g, func(args []tensor.Value) []tensor.Value { return tensor.CopyRegion(g.Body, env, args, rule) })
}

// writesRow reports whether an instruction writes one row a lane; lanes are along the last axis.
func writesRow(n *tensor.Node) bool {
	if n.Op != tensor.OpScatter || n.Attr.Axis == len(n.Shape)-1 || tensor.NumElements(n.Shape) == 0 {
		return false
	}
	idx := n.In[1].Shape()
	return len(idx) == 2 && idx[0] == 1
}

// writing is the carry of a loop over places, lanes or rows.
type writing struct{ At, X tensor.Value }

// isWritten reports whether an instruction is a scatter that oneByOne takes the place of: i32 counts no more elements.
func isWritten(n *tensor.Node) bool {
	if n.Op != tensor.OpScatterAdd && n.Op != tensor.OpScatter {
		return false
	}
	size := n.In[0].Size()
	return size > 0 && n.In[2].Size() > 0 && (n.In[1].Rank() == 1 || size <= math.MaxInt32)
}

// oneByOne returns the result of a scatter n, whose operands are in, by a loop that writes one row after another: as many turns
// as there are rows. Where lanes have indices of their own a row is an element.
func oneByOne(n *tensor.Node, in []tensor.Value) tensor.Value {
	x, idx, rows, axis := in[0], in[1], in[2], n.Attr.Axis
	if idx.Rank() > 1 {
		idx = lower.Places(x, idx, rows.Shape(), axis).Reshape(rows.Size())
		x, rows, axis = x.Reshape(x.Size()), rows.Reshape(rows.Size()), 0
	}
	count, size := x.Dim(axis), rowOf(x, axis)
	return tensor.While(writing{tensor.In(x, 0), x},
		func(l writing) tensor.Value { return l.At.Lt(idx.Dim(0)) },
		func(l writing) writing {
			to := idx.DynamicSlice([]any{l.At}, 1).Reshape()
			here := rowStart(x.Rank(), axis, to.Clamp(0, count-1))
			old, row := l.X.DynamicSlice(here, size...), rows.DynamicSlice(rowStart(x.Rank(), axis, l.At), size...)
			if n.Op == tensor.OpScatterAdd {
				row = old.Add(row)
			}
			return writing{l.At.Add(1), l.X.DynamicUpdate(tensor.Select(to.Ge(0).And(to.Lt(count)), row, old), here...)}
		}).X.Reshape(n.Shape...)
}

// rowStart returns where a row along an axis starts.
func rowStart(rank, axis int, at any) []any {
	out := make([]any, rank)
	for a := range out {
		out[a] = 0
	}
	out[axis] = at
	return out
}

// rowWriter writes rows, which are 1 long along the axis, into arrays that are count long, at the place idx i32[lanes] of each
// lane, to none at places outside of the axis.
type rowWriter struct {
	axis, count int
	idx         tensor.Value
}

// writeRows writes rows into each of x, as n does whose index is idx, in one loop.
func writeRows(n *tensor.Node, idx tensor.Value, x, rows []tensor.Value) []tensor.Value {
	w := rowWriter{n.Attr.Axis, n.Shape[n.Attr.Axis], idx.Reshape(idx.Dim(1))}
	one, limit := w.oneRow, w.idx.Dim(0)
	end := tensor.In(idx, limit)
	if w.count <= shortAxis && limit >= manyLanes {
		one, end = w.rowOfLanes, tensor.Select(w.idx.Lt(w.count), w.idx, -1).MaxOver(-1).Add(1)
	}
	return tensor.WhileN(append([]tensor.Value{tensor.In(idx, 0)}, x...),
		func(c []tensor.Value) tensor.Value { return c[0].Lt(end) },
		func(c []tensor.Value) []tensor.Value {
			next := []tensor.Value{c[0].Add(1)}
			for i, x := range c[1:] {
				next = append(next, one(c[0], x, rows[i]))
			}
			return next
		})[1:]
}

// rowOfLanes is a turn of a loop over the places up to the largest one that a lane writes to. All of its turns read and write
// one row, in place.
func (w rowWriter) rowOfLanes(at, x, rows tensor.Value) tensor.Value {
	here, size := rowStart(x.Rank(), w.axis, at), rowOf(x, w.axis)
	mine := w.idx.Eq(at).BroadcastInDim(size, []int{x.Rank() - 1})
	return x.DynamicUpdate(tensor.Select(mine, rows, x.DynamicSlice(here, size...)), here...)
}

// oneRow is a turn of a loop over lanes: it writes a row of the lane, or what stands in its first or last place.
func (w rowWriter) oneRow(lane, x, rows tensor.Value) tensor.Value {
	last := x.Rank() - 1
	size := rowOf(rows, last)
	to := w.idx.DynamicSlice([]any{lane}, 1).Reshape()
	here, from := rowStart(x.Rank(), w.axis, to.Clamp(0, w.count-1)), rowStart(x.Rank(), w.axis, 0)
	here[last], from[last] = lane, lane
	row := tensor.Select(to.Ge(0).And(to.Lt(w.count)), rows.DynamicSlice(from, size...), x.DynamicSlice(here, size...))
	return x.DynamicUpdate(row, here...)
}
