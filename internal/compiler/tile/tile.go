// Package tile bounds the memory of sums over many rows by loop tiling.
//
// This package is part of drey's implementation, and not meant for users.
//
// A gradient keeps several arrays with an element per row, and a pack of chains has each of them once per chain. Sums
// rewrites every long sum as a loop over tiles of rows. An iteration computes its tile of the operands from slices of
// the data, so that only a tile of each intermediate array exists at a time. The values are the same, and the sums are in
// another order.
package tile

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// MinRows is the length from which a sum is tiled.
const MinRows = 4096

// Applies reports whether a region has a sum that Sums would tile.
func Applies(r *tensor.Region) bool {
	return slices.ContainsFunc(r.Nodes, func(n *tensor.Node) bool { return sumOf(n) != nil || slices.ContainsFunc(n.Regions, Applies) })
}

// Sums returns f with each sum over at least MinRows rows split into at most the given number of tiles.
func Sums(f *tensor.Func, tiles int) (*tensor.Func, error) {
	if tiles <= 1 || !Applies(f.Body) {
		return f, nil
	}
	t := &tiler{tiles: tiles, env: tensor.Env{}, region: map[*tensor.Node]*tensor.Region{}, made: map[*tensor.Node]tensor.Value{}}
	t.index(f.Body)
	g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value { return tensor.CopyRegion(f.Body, t.env, args, t.rule) })
	if err != nil {
		return nil, err
	}
	return simplify.Exact(g), nil // drops the whole arrays, unless something else reads them
}

// sum is an instruction that adds up rows: a reduction, a contraction or a scatter-add.
type sum struct {
	*tensor.Node
	rows int
	axes []int // the axis of the rows in each operand, or -1
}

// sumOf returns n as a sum over at least MinRows rows, or nil.
func sumOf(n *tensor.Node) *sum {
	s := &sum{Node: n}
	longer := func(rows int, axes ...int) {
		if rows > s.rows {
			s.rows, s.axes = rows, axes
		}
	}
	switch n.Op {
	case tensor.OpReduceSum:
		for a := n.Attr.Axis; a < n.Attr.Axis2; a++ {
			longer(n.In[0].Dim(a), a)
		}
	case tensor.OpDot:
		for i, a := range n.Attr.Dot.ContractA {
			longer(n.In[0].Dim(a), a, n.Attr.Dot.ContractB[i])
		}
	case tensor.OpScatterAdd:
		if n.In[1].Rank() == 1 {
			longer(n.In[1].Dim(0), -1, 0, n.Attr.Axis)
		}
	}
	if s.rows < MinRows || tensor.NumElements(n.Shape) >= s.rows { // each tile would add a result as large as the rows
		return nil
	}
	return s
}

// tiler is the rewriting of one Func.
type tiler struct {
	tiles  int
	env    tensor.Env
	region map[*tensor.Node]*tensor.Region // of each instruction
	made   map[*tensor.Node]tensor.Value   // results of sums that joined an earlier one's loop
}

func (t *tiler) index(r *tensor.Region) {
	for _, n := range r.Nodes {
		t.region[n] = r
		for _, inner := range n.Regions {
			t.index(inner)
		}
	}
}

// rule replaces a sum by a loop. All later sums over as many rows join it if they depend on none that is still to come,
// so that a log density and its gradient share one pass over the rows.
func (t *tiler) rule(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	first := sumOf(n)
	if first == nil {
		return nil, false
	}
	if _, ok := t.made[n]; !ok {
		nodes, ready := t.region[n].Nodes, map[tensor.Value]bool{}
		var group []*sum
		for _, m := range nodes[slices.Index(nodes, n):] {
			_, done := t.made[m]
			if s := sumOf(m); s != nil && !done && s.rows == first.rows && t.allReady(m.In, ready) {
				group = append(group, s)
			}
		}
		for i, v := range t.loop(group, in[0]) {
			t.made[group[i].Node] = v
		}
	}
	return []tensor.Value{t.made[n]}, true
}

// allReady reports whether whole can compute values now. known memoises the answers.
func (t *tiler) allReady(values []tensor.Value, known map[tensor.Value]bool) bool {
	for _, v := range values {
		ready, ok := known[v]
		if n := v.Node(); !ok {
			_, copied := t.env[v]
			_, summed := t.made[n]
			ready = copied || summed || n.Op != tensor.OpGet && sumOf(n) == nil && t.allReady(n.In, known)
			known[v] = ready
		}
		if !ready {
			return false
		}
	}
	return true
}

// whole returns the copy of a value that is ready, and computes it ahead of its turn if necessary. anchor is any Value
// of the new trace.
func (t *tiler) whole(v, anchor tensor.Value) tensor.Value {
	n := v.Node()
	if out, ok := t.made[n]; ok {
		return out
	}
	if _, ok := t.env[v]; !ok {
		in := make([]tensor.Value, len(n.In))
		for i, x := range n.In {
			in[i] = t.whole(x, anchor)
		}
		t.env[v] = tensor.In(anchor, tensor.Emit(n.Op, n.Attr, in...))
	}
	return t.env[v]
}

// loop returns the results of sums over the same number of rows. The first tile takes the remainder, and is computed
// before the loop. So is every whole array that the tiles need, since the first one asks for it.
func (t *tiler) loop(group []*sum, anchor tensor.Value) []tensor.Value {
	rows := group[0].rows
	size := (rows + t.tiles - 1) / t.tiles
	rest := (rows - 1) / size
	add := func(totals []tensor.Value, start tensor.Value, size int) []tensor.Value {
		w := &window{tiler: t, within: t.region[group[0].Node], start: start, size: size, cut: map[along]tensor.Value{}}
		out := make([]tensor.Value, len(group))
		for i, s := range group {
			in := w.operands(s.Node, s.axes)
			if s.Op == tensor.OpScatterAdd && totals != nil {
				in[0] = totals[i]
			}
			if out[i] = tensor.Emit(s.Op, s.Attr, in...); s.Op != tensor.OpScatterAdd && totals != nil {
				out[i] = totals[i].Add(out[i])
			}
		}
		return out
	}
	head := rows - rest*size
	carry, _ := tensor.ScanN(append(add(nil, tensor.In(anchor, 0), head), tensor.In(anchor, head)), nil, rest, false,
		func(c, _ []tensor.Value) (carry, y []tensor.Value) {
			start := c[len(group)]
			return append(add(c, start, size), start.Add(size)), nil
		})
	return carry[:len(group)]
}
