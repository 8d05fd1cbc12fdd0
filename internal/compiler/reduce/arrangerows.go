package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/workload"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file chooses the order of the rows and their parts for Arrange. docs/adr/0063-grouped-rows.md has the
// measurements behind its constants.

// layoutLimits say where a layout pays off. Work is counted in simple operations on one number.
type layoutLimits struct {
	rows      int // fewest rows
	plainRows int // the same for rows without a grouping factor, which gain only from parts
	partWork  int // least work of a part
	tableWork int // work that the rows must have for each element of the parts' own scatter targets
	// step is the difference in length between consecutive parts. Engines fuse loops of equal length, and parts must stay
	// apart. It is a whole number of an engine's blocks.
	step int
}

// MinArrangedRows is the number of rows below which Arrange leaves a program, and the order of its sums, alone.
const MinArrangedRows = 10_000

var usualLayout = layoutLimits{rows: MinArrangedRows, plainRows: 32_768, partWork: workload.OfPart, tableWork: 128, step: 32}

const (
	// maxParts bounds the size of the program, which has the instructions of a row once per part.
	maxParts = 8
	// streams is the number of stretches of the sorted rows that are interleaved. A scatter-add waits for the previous
	// addition to the same element, which is then that many turns back.
	streams = 8
	// maxArrangedElements bounds the data that are copied: 512 MiB of f64.
	maxArrangedElements = 1 << 26
)

// factor is a column of indices into tables of one length.
type factor struct {
	index  []int32 // by row; -1 where a scatter-add drops the row
	levels int
	tables int // gathers and scatter-adds that use it
}

// layout is the data of a pass in their new order.
type layout struct {
	*rowPass
	w       *rewriter
	factors []*factor
	factor  map[*tensor.Node]*factor
}

// layOut returns the parts of the pass, and adds their data to w. It returns nil if the rows should be left alone.
func (p *rowPass) layOut(w *rewriter, limits layoutLimits) []*rowPart {
	l := &layout{rowPass: p, w: w, factor: map[*tensor.Node]*factor{}}
	all := slices.Concat(p.nodes, p.sinks)
	leaves, elements := l.leaves(all)
	if elements > maxArrangedElements {
		return nil
	}
	for _, n := range all {
		l.addFactor(n)
	}
	var by *factor
	for _, f := range l.factors {
		if by == nil || f.levels*f.tables > by.levels*by.tables {
			by = f
		}
	}
	count := l.partCount(all, by, limits)
	if by == nil && (count == 1 || p.rows < limits.plainRows) {
		return nil
	}
	var parts []*rowPart
	order := sortedRows(p.rows, by)
	for _, size := range partSizes(p.rows, count, limits.step) {
		rows := order[:size]
		if order = order[size:]; by != nil {
			rows = inQuads(rows, by)
		}
		parts = append(parts, l.newPart(rows, leaves))
	}
	return parts
}

// leaves returns the fixed per-row operands of the instructions other than indices, and the elements of all of them.
func (l *layout) leaves(all []*tensor.Node) (leaves []tensor.Value, elements int) {
	for _, n := range all {
		in := l.combined(n)
		if !slices.Contains(l.sinks, n) {
			in = l.rowOperands(n)
		}
		for i, v := range in {
			switch {
			case !l.isFixed(v) || !l.isWide(v) && l.isShared(v.Node()) || slices.Contains(leaves, v):
				continue
			case i > 0 || n.Op != tensor.OpTake && n.Op != tensor.OpScatterAdd:
				leaves = append(leaves, v)
			}
			elements += v.Size()
		}
	}
	return leaves, elements
}

// addFactor records the factor of a gather or scatter-add. Those with equal indices share one.
func (l *layout) addFactor(n *tensor.Node) {
	if n.Op != tensor.OpTake && n.Op != tensor.OpScatterAdd {
		return
	}
	levels, index := n.In[0].Dim(0), l.indicesOf(n)
	i := slices.IndexFunc(l.factors, func(f *factor) bool { return f.levels == levels && slices.Equal(f.index, index) })
	if i < 0 {
		i, l.factors = len(l.factors), append(l.factors, &factor{index: index, levels: levels})
	}
	l.factors[i].tables += n.In[0].Size() / levels
	l.factor[n] = l.factors[i]
}

// indicesOf returns the indices of a gather, which clamps them, or of a scatter-add.
func (l *layout) indicesOf(n *tensor.Node) []int32 {
	v, highest := n.In[1], int32(n.In[0].Dim(0)-1)
	clamps := n.Op == tensor.OpTake
	if inner, ok := unclamped(v, highest); ok { // as in the gradient of a gather; evaluating it would copy the column four times
		v, clamps = inner, true
	}
	bits, index := l.array(v).Bits, make([]int32, l.rows)
	delete(l.arrays, v.Node()) // it is twice as large as index
	for i := range index {
		k := int32(uint32(bits[i]))
		if index[i] = min(max(k, 0), highest); !clamps && index[i] != k {
			index[i] = -1
		}
	}
	return index
}

// unclamped returns x if v is min(max(x, 0), highest).
func unclamped(v tensor.Value, highest int32) (x tensor.Value, ok bool) {
	bounds := func(n *tensor.Node, op tensor.Op, k int32) bool {
		if n.Op != op || n.In[1].Node().Op != tensor.OpBroadcast {
			return false
		}
		c, known := tensor.Static(n.In[1].Node().In[0])
		return known && len(c) == 1 && c[0] == float64(k)
	}
	if high := v.Node(); bounds(high, tensor.OpMin, highest) && bounds(high.In[0].Node(), tensor.OpMax, 0) {
		return high.In[0].Node().In[0], true
	}
	return x, false
}

// partCount returns the largest power of two for which each part has enough work, and the parts' scatter targets cost
// little. Those of the factor by do not count, since each part has only a range of its levels.
func (l *layout) partCount(all []*tensor.Node, by *factor, limits layoutLimits) int {
	work, targets := 0, 0
	for _, n := range all {
		size := n.Results()[0].Size()
		switch n.Op {
		case tensor.OpScatterAdd:
			if size = n.In[2].Size(); l.factor[n] != by {
				targets += n.In[0].Size()
			}
		case tensor.OpTake:
		default:
			for _, v := range n.In {
				size = max(size, v.Size())
			}
		}
		if isCostly(n.Op) {
			size *= addsPerCall
		}
		work += size
	}
	count := maxParts
	for count > 1 && (count*max(limits.partWork, targets*limits.tableWork) > work || count*count*limits.step > l.rows) {
		count /= 2
	}
	return count
}

// partSizes returns count distinct and nearly equal lengths that add up to rows.
func partSizes(rows, count, step int) []int {
	sizes := make([]int, count)
	first := (rows - step*count*(count-1)/2) / count / step * step
	for i := range sizes {
		sizes[i] = first + i*step
		rows -= sizes[i]
	}
	sizes[count-1] += rows
	return sizes
}

// sortedRows returns the rows in stable order of a factor, by counting sort, or in their own order if it is nil.
func sortedRows(rows int, by *factor) []int32 {
	if by == nil {
		return upTo(rows)
	}
	next := make([]int32, by.levels+2) // the first level is that of dropped rows
	for _, k := range by.index {
		next[k+2]++
	}
	for k := range by.levels {
		next[k+2] += next[k+1]
	}
	order := make([]int32, rows)
	for i, k := range by.index {
		order[next[k+1]] = int32(i)
		next[k+1]++
	}
	return order
}

// inQuads reorders rows that are sorted by a factor: first as many as possible in fours of one level, which a vector
// can gather and scatter at once, and then the others. Both are interleaved.
func inQuads(rows []int32, by *factor) []int32 {
	const quad = 4
	quads, rest := make([]int32, 0, len(rows)), []int32(nil)
	for len(rows) > 0 {
		if len(rows) >= quad && by.index[rows[0]] == by.index[rows[quad-1]] {
			quads, rows = append(quads, rows[:quad]...), rows[quad:]
		} else {
			rest, rows = append(rest, rows[0]), rows[1:]
		}
	}
	return append(interleaved(quads, quad), interleaved(rest, 1)...)
}

// interleaved cuts rows into stretches and takes some rows of each in turn. That number must divide that of all rows.
func interleaved(rows []int32, some int) []int32 {
	length := (len(rows)/some + streams - 1) / streams * some
	out := make([]int32, 0, len(rows))
	for first := 0; first < length; first += some {
		for at := first; at < len(rows); at += length {
			out = append(out, rows[at:at+some]...)
		}
	}
	return out
}

// partIndex is a factor within a part, whose rows have only the levels from … to-1.
type partIndex struct {
	data     emitter // counted from the first of these levels
	from, to int
	drops    bool // some rows have none
}

// newPart stores the given rows of the factors and the leaves.
func (l *layout) newPart(rows []int32, leaves []tensor.Value) *rowPart {
	part := &rowPart{layout: l, size: len(rows), index: map[*factor]partIndex{}, data: map[leaf]emitter{}, made: map[leaf]tensor.Value{}}
	for _, f := range l.factors {
		index := pick(f.index, rows)
		x := partIndex{from: int(slices.Min(index)), to: max(0, int(slices.Max(index))) + 1}
		if x.drops = x.from < 0; x.drops || 2*(x.to-x.from) > f.levels { // whole tables are added in one loop
			x.from, x.to = 0, f.levels
		}
		a := tensor.NewArray(tensor.I32, []int{len(rows)})
		for i, k := range index {
			a.Bits[i] = uint64(uint32(k - int32(x.from)))
		}
		x.data = l.w.add(a)
		part.index[f] = x
	}
	for _, v := range leaves {
		if l.isWide(v) {
			part.data[leaf{v: v}] = l.w.add(rowsOf(l.array(v), l.rows, rows))
			continue
		}
		for at := range l.width(v) {
			part.data[leaf{v: v, at: at}] = l.w.addColumn(pickColumn(l.array(v), rows, at))
		}
	}
	return part
}

// pickColumn returns element at of the given rows of a.
func pickColumn(a *tensor.Array, rows []int32, at int) *tensor.Array {
	out, width := tensor.NewArray(a.DType, []int{len(rows)}), len(a.Bits)/a.Shape[0]
	for i, row := range rows {
		out.Bits[i] = a.Bits[int(row)*width+at]
	}
	return out
}

// addColumn is like add, but a constant column becomes a scalar, and one that was added before is not added again.
func (w *rewriter) addColumn(a *tensor.Array) emitter {
	if !slices.ContainsFunc(a.Bits, func(b uint64) bool { return b != a.Bits[0] }) {
		a = &tensor.Array{DType: a.DType, Bits: []uint64{a.Bits[0]}}
	}
	i := slices.IndexFunc(w.data, func(b *tensor.Array) bool {
		return a.DType == b.DType && slices.Equal(a.Shape, b.Shape) && slices.Equal(a.Bits, b.Bits)
	})
	if i < 0 {
		return w.add(a)
	}
	return func(e *emission) tensor.Value { return e.data[i] }
}
