package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Arrange lays out the rows of a large data set for a fast pass over them. f is usually a log density together with its
// gradient. Its first parameter is the position, and data returns the elements of the others.
//
// The rows are sorted by the grouping factor with the largest table of effects, and split into a few parts with sums of
// their own, which an engine may run on several cores. Narrow matrices become one vector per column, and whatever
// depends only on the data is precomputed. The results change only by the order of their sums, which depends on nothing
// but f and the data. Arrange returns nil if f has no such rows or there is nothing to gain.
func Arrange(f *tensor.Func, data func(param int) *tensor.Array) (*Result, error) {
	return arrange(f, data, usualLayout)
}

func arrange(f *tensor.Func, data func(param int) *tensor.Array, limits layoutLimits) (*Result, error) {
	s, w := newSource(f, data), &rewriter{float: f.Float}
	made, out := map[*tensor.Node]func(*emission) tensor.Value{}, &Result{}
	for _, rows := range s.rowCounts(f, limits.rows) {
		p := newRowPass(s, f, rows)
		if p == nil {
			continue
		}
		parts := p.layOut(w, limits)
		if parts == nil {
			continue
		}
		out.Parts = max(out.Parts, len(parts))
		for _, n := range p.sinks {
			made[n] = func(e *emission) tensor.Value { return p.emit(e, n, parts) }
		}
	}
	if len(made) == 0 {
		return nil, nil
	}
	var err error
	out.Data = w.data
	out.Func, err = rewritten(f, w.data, made)
	return out, err
}

// rowCounts returns the distinct numbers of rows, of at least fewest, that the instructions of f combine.
func (s *source) rowCounts(f *tensor.Func, fewest int) (counts []int) {
	for _, n := range f.Body.Nodes {
		if in := s.combined(n); in != nil && in[0].Dim(0) >= fewest && !slices.Contains(counts, in[0].Dim(0)) {
			counts = append(counts, in[0].Dim(0))
		}
	}
	return counts
}

// combined returns the operands whose rows n combines in an order that does not matter, or nil if n is no such sink: a
// reduction over the first axis, a product that contracts it, or a scatter-add at fixed indices.
func (s *source) combined(n *tensor.Node) []tensor.Value {
	switch {
	case s.fixed[n]:
	case combiners[n.Op] != 0 && n.Attr.Axis == 0 && n.Attr.Axis2 > 0:
		return n.In
	case n.Op == tensor.OpScatterAdd && n.Attr.Axis == 0 && n.In[0].Size() > 0 && s.isFixed(n.In[1]):
		return n.In[1:]
	case n.Op == tensor.OpDot:
		d, first := n.Attr.Dot, []int{0}
		if len(d.BatchA) == 0 && slices.Equal(d.ContractA, first) && slices.Equal(d.ContractB, first) && len(n.Shape) <= 1 {
			return n.In
		}
	}
	return nil
}

// combiners maps each reduction to its binary operation.
var combiners = map[tensor.Op]tensor.Op{
	tensor.OpReduceSum: tensor.OpAdd, tensor.OpReduceMin: tensor.OpMin, tensor.OpReduceMax: tensor.OpMax,
	tensor.OpReduceAny: tensor.OpOr, tensor.OpReduceAll: tensor.OpAnd,
}

// maxColumns is the largest number of elements per row that are computed as separate vectors.
const maxColumns = 8

// rowPass is the part of a program that treats each of some rows alone, and the sinks that combine them.
type rowPass struct {
	*source
	rows  int
	sinks []*tensor.Node
	nodes []*tensor.Node        // the varying per-row instructions that the sinks need
	local map[tensor.Value]bool // cache of isLocal
}

// newRowPass returns the pass over the given number of rows. It returns nil if there is none, or if the rest of the
// program needs a per-row value in the original order, which would then be computed twice.
func newRowPass(s *source, f *tensor.Func, rows int) *rowPass {
	p := &rowPass{source: s, rows: rows, local: map[tensor.Value]bool{}}
	within := map[*tensor.Node]bool{}
	var visit func(v tensor.Value)
	visit = func(v tensor.Value) {
		if n := v.Node(); !within[n] && !p.fixed[n] && !p.isShared(n) {
			within[n], p.nodes = true, append(p.nodes, n)
			for _, in := range p.rowOperands(n) {
				visit(in)
			}
		}
	}
	for _, n := range f.Body.Nodes {
		if in := s.combined(n); in != nil && p.acceptsSink(n, in) {
			p.sinks = append(p.sinks, n)
			for _, v := range in {
				visit(v)
			}
		}
	}
	if len(p.sinks) == 0 || slices.ContainsFunc(p.otherUses(f, within), func(v tensor.Value) bool { return within[v.Node()] }) {
		return nil
	}
	return p
}

// otherUses returns the Values that f uses other than row by row within the pass.
func (p *rowPass) otherUses(f *tensor.Func, within map[*tensor.Node]bool) []tensor.Value {
	used := slices.Clone(f.Body.Results)
	for _, n := range f.Body.Nodes {
		switch {
		case n.Op == tensor.OpTake && within[n], n.Op == tensor.OpScatterAdd && slices.Contains(p.sinks, n):
			used = append(used, n.In[0])
		case n.Op == tensor.OpDot && within[n]:
			_, vector := matrixAndVector(n)
			used = append(used, vector)
		case !within[n] && !slices.Contains(p.sinks, n):
			used = append(used, n.In...)
			for _, r := range n.Regions {
				used = append(used, operandsOf(r)...)
			}
		}
	}
	return used
}

// acceptsSink reports whether the operands in of the sink n are all local to a row.
func (p *rowPass) acceptsSink(n *tensor.Node, in []tensor.Value) bool {
	return !slices.ContainsFunc(in, func(v tensor.Value) bool { return !p.isLocal(v) && !(n.Op == tensor.OpDot && p.isWide(v)) })
}

// width returns the number of elements per row of v, or 0 if its first axis is not that of the rows.
func (p *rowPass) width(v tensor.Value) int {
	if v.Rank() == 0 || v.Dim(0) != p.rows {
		return 0
	}
	return v.Size() / p.rows
}

// isWide reports whether v is a data matrix with too many columns to separate. Only products with a vector may use it.
func (p *rowPass) isWide(v tensor.Value) bool {
	return v.Rank() == 2 && p.width(v) > maxColumns && p.isFixed(v)
}

// isShared reports whether n broadcasts the same elements to every row.
func (p *rowPass) isShared(n *tensor.Node) bool {
	return n.Op == tensor.OpBroadcast && (!slices.Contains(n.Attr.Axes, 0) || n.Attr.Axes[0] == 0 && n.In[0].Dim(0) == 1)
}

// isLocal reports whether each row of v can be computed, column by column, from that row of the data and shared Values.
func (p *rowPass) isLocal(v tensor.Value) bool {
	known, ok := p.local[v]
	if !ok {
		n, w := v.Node(), p.width(v)
		known = w >= 1 && w <= maxColumns
		if known && !p.fixed[n] && !p.isShared(n) {
			in := p.rowOperands(n)
			known = in != nil && p.acceptsSink(n, in)
		}
		p.local[v] = known
	}
	return known
}

// rowOperands returns the operands that n reads row by row, or nil if n mixes rows or is not supported.
func (p *rowPass) rowOperands(n *tensor.Node) []tensor.Value {
	a := n.Attr
	switch {
	case n.Op.IsElementwise(), n.Op == tensor.OpReshape,
		combiners[n.Op] != 0 && a.Axis > 0,
		n.Op == tensor.OpConcat && a.Axis > 0,
		n.Op == tensor.OpBroadcast && a.Axes[0] == 0,
		n.Op == tensor.OpTranspose && a.Axes[0] == 0,
		n.Op == tensor.OpSlice && a.Start[0] == 0 && a.Step[0] == 1:
		return n.In
	case n.Op == tensor.OpPad && a.Start[0] == 0 && a.Limit[0] == 0:
		return n.In[:1]
	case n.Op == tensor.OpTake && a.Axis == 0 && p.isFixed(n.In[1]) && p.width(n.In[1]) == 1:
		return n.In[1:]
	case n.Op == tensor.OpDot && len(n.Shape) == 1 && len(a.Dot.BatchA) == 0:
		matrix, _ := matrixAndVector(n)
		over := a.Dot.ContractA
		if n.In[0].Rank() == 1 {
			over = a.Dot.ContractB
		}
		if matrix.Rank() == 2 && slices.Equal(over, []int{1}) {
			return []tensor.Value{matrix}
		}
	}
	return nil
}

// matrixAndVector returns the operands of a product with a vector.
func matrixAndVector(n *tensor.Node) (matrix, vector tensor.Value) {
	if n.In[0].Rank() == 1 {
		return n.In[1], n.In[0]
	}
	return n.In[0], n.In[1]
}
