package schedule

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/expand"
	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// prepare brings f into the form the code generator takes. It simplifies before the expansions, on the program as it is
// meant, and after them, on what they have in common.
func prepare(f *tensor.Func, o Options) (*tensor.Func, error) {
	if o.Lowered {
		return f, nil
	}
	f, err := unstacked(simplify.Exact(f), o.Limits)
	if err != nil {
		return nil, err
	}
	g, err := tensor.TraceLike(f, func(args []tensor.Value) []tensor.Value {
		l := &lowering{env: make(tensor.Env, f.IDs()), tiny: map[*tensor.Node]bool{}, scalars: scalarised{}, limits: o.Limits}
		markTiny(f.Body, false, l.tiny)
		return tensor.CopyRegion(f.Body, l.env, args, l.rule)
	})
	if err != nil {
		return nil, err
	}
	return simplify.Exact(g), nil
}

// lowering rewrites a program into what the code generator takes: scans become while loops over row updates, calls are inlined,
// inner products become a product and a sum (the lane rule of both is the same, so the bits are too), and functions such as exp are written
// out. env has the copies.
type lowering struct {
	env     tensor.Env
	tiny    map[*tensor.Node]bool // the instructions to compute as scalars
	scalars scalarised
	limits  Limits
	inMap   bool
}

func (l *lowering) rule(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	switch n.Op {
	case tensor.OpScan:
		if !l.inMap && isMap(n, l.limits) {
			return l.lowerMap(n, in), true
		}
		return l.scan(n, in), true
	case tensor.OpCall:
		return tensor.CopyRegion(n.Regions[0], l.env, in, l.rule), true
	}
	if l.tiny[n] {
		if out, ok := l.scalars.rule(n, in); ok {
			return out, true
		}
	}
	if out, ok := l.limits.lowerPacked(n, in); ok {
		return []tensor.Value{out}, true
	}
	if out, ok := lowerNode(n, in); ok {
		return out, true
	}
	if out, ok := expandFlat(n, in); ok {
		return out, true
	}
	return expand.Rule(n, in)
}

// Functions of arrays with short rows are flattened between these sizes. Larger arrays belong to pipelines over rows.
const fewestFlattened, mostFlattened = 32, 4096

// expandFlat expands a function such as exp on the flattened array if its rows are shorter than a vector. Fused with
// a broadcast or a sum along the rows, it would leave part of every vector empty.
func expandFlat(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if !n.Op.IsElementwise() || len(n.Shape) < 2 {
		return nil, false
	}
	shape, size := Squeezed(n.Shape), tensor.NumElements(n.Shape)
	if len(shape) < 2 || shape[len(shape)-1] >= 4 || size < fewestFlattened || size > mostFlattened {
		return nil, false
	}
	flat := make([]tensor.Value, len(in))
	for i, x := range in {
		flat[i] = x.Reshape(size)
	}
	out, ok := expand.Rule(n, flat)
	if ok {
		out[0] = out[0].Reshape(n.Shape...)
	}
	return out, ok
}

func lowerNode(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	switch n.Op {
	case tensor.OpStopGradient:
		return in, true
	case tensor.OpReduceSum, tensor.OpReduceProd, tensor.OpReduceMin, tensor.OpReduceMax, tensor.OpReduceAny, tensor.OpReduceAll:
		if tensor.NumElements(in[0].Shape()[n.Attr.Axis:n.Attr.Axis2]) == 1 {
			x := in[0].Reshape(n.Shape...)
			if n.Op == tensor.OpReduceSum && n.DType.IsFloat() { // the accumulator starts at +0
				x = x.Add(0)
			}
			return []tensor.Value{x}, true
		}
		if n.Op != tensor.OpReduceSum {
			return nil, false
		}
		if x := in[0]; n.Attr.Order == tensor.SumLanes && n.Attr.Axis2 < x.Rank() { // lanes over leading axes: bring them last
			if isFewRows(n) {
				return []tensor.Value{byRows(n.Attr.Axis, x)}, true
			}
			if isManyRows(n) {
				return []tensor.Value{byFourRows(n.Attr.Axis, x)}, true
			}
			return []tensor.Value{lanesLast(n.Attr, x)}, true
		}
	case tensor.OpTake:
		return clampIndices(n, in)
	case tensor.OpCholesky:
		return []tensor.Value{withoutNegligible(in[0]).Cholesky()}, true
	case tensor.OpTriangularSolve:
		if isWideSystem(n) {
			return []tensor.Value{solveByRows(n.Attr, in[0], in[1])}, true
		}
	case tensor.OpDot:
		d := n.Attr.Dot
		if len(n.Shape) == 0 && in[0].Rank() == 1 && d.Order == tensor.SumLanes {
			return []tensor.Value{in[0].Mul(in[1]).Sum()}, true
		}
		if isNarrow(n) {
			return []tensor.Value{byColumns(in[0], in[1])}, true
		}
		if product, ok := asMatrices(n, in[0], in[1]); ok {
			return []tensor.Value{product}, true
		}
	}
	return nil, false
}

// A matrix is narrow with up to mostNarrow columns, and from fewestNarrow to mostNarrowRows rows: with more, its product is a stage of a pipeline that reads
// them once for all chains.
const mostNarrow, fewestNarrow, mostNarrowRows = 4, 16, 512

// isNarrow reports whether a dot is the product of a narrow matrix and a vector, or a batch of those, by the lane rule.
func isNarrow(n *tensor.Node) bool {
	a, x, d := n.In[0], n.In[1], n.Attr.Dot
	single := a.Rank() == 2 && x.Rank() == 1 && len(d.BatchA) == 0
	batched := a.Rank() == 3 && x.Rank() == 2 && slices.Equal(d.BatchA, []int{0}) && slices.Equal(d.BatchB, []int{0})
	if n.DType != tensor.F64 || d.Order != tensor.SumLanes || !single && !batched {
		return false
	}
	return a.Dim(-1) >= 1 && a.Dim(-1) <= mostNarrow && a.Dim(-2) >= fewestNarrow && a.Dim(-2) <= mostNarrowRows
}

// byColumns returns that product with rows side by side, in the loop that takes it, where each row would add up its own lanes. A column is a lane, so the bits
// are the same.
func byColumns(a, x tensor.Value) tensor.Value {
	return laneSum(a.Dim(-1), func(j int) tensor.Value { return a.Slice(-1, j, j+1).Squeeze(-1).Mul(x.Slice(-1, j, j+1)) })
}

// laneSum returns the sum of some arrays, one or more, by the lane rule.
func laneSum(n int, term func(i int) tensor.Value) tensor.Value {
	plus := func(a, b tensor.Value) tensor.Value {
		if !a.IsValid() || !b.IsValid() {
			return cmp.Or(a, b)
		}
		return a.Add(b)
	}
	var l [4]tensor.Value
	for i := range n {
		l[i%4] = plus(l[i%4], term(i))
	}
	return plus(plus(l[0], l[2]), plus(l[1], l[3])).Add(0) // lanes start at +0
}

// A sum has few rows up to mostRows, which are no shorter than shortestRow: so are those of small targets over chains or particles side by side.
const mostRows, shortestRow = 32, 8

// isFewRows reports whether a sum of floats is over one short axis, behind which there are enough elements for vectors.
func isFewRows(n *tensor.Node) bool {
	shape, at := n.In[0].Shape(), n.Attr
	return n.DType.IsFloat() && at.Axis2 == at.Axis+1 && shape[at.Axis] >= 1 && shape[at.Axis] <= mostRows && tensor.NumElements(shape[at.Axis2:]) >= shortestRow
}

// byRows returns such a sum with whole rows at a time, where each column would gather its own lanes.
func byRows(axis int, x tensor.Value) tensor.Value {
	return laneSum(x.Dim(axis), func(i int) tensor.Value { return x.Slice(axis, i, i+1).Squeeze(axis) })
}

// isManyRows is isFewRows for a longer axis, such as the trials of subjects side by side.
func isManyRows(n *tensor.Node) bool {
	shape, at := n.In[0].Shape(), n.Attr
	return n.DType.IsFloat() && at.Axis2 == at.Axis+1 && shape[at.Axis] > mostRows && tensor.NumElements(shape[at.Axis2:]) >= shortestRow
}

// byFourRows returns such a sum by adding up blocks of four rows in order. Each row of a block is one lane.
func byFourRows(axis int, x tensor.Value) tensor.Value {
	shape, rows := x.Shape(), x.Dim(axis)
	blocks := x.Slice(axis, 0, rows/4*4).Reshape(slices.Concat(shape[:axis], []int{rows / 4, 4}, shape[axis+1:])...)
	lanes := tensor.Emit(tensor.OpReduceSum, &tensor.Attr{Axis: axis, Axis2: axis + 1, Order: tensor.SumIndex}, blocks)
	return laneSum(4+rows%4, func(i int) tensor.Value {
		if i < 4 {
			return lanes.Slice(axis, i, i+1).Squeeze(axis)
		}
		return x.Slice(axis, rows/4*4+i-4, rows/4*4+i-3).Squeeze(axis)
	})
}

// InBounds in Attr.Index marks a gather whose indices are known to lie within the axis.
const InBounds = 1

// clampIndices takes the clamping of indices out of a gather: of indices that are data it then happens once, before all
// loops.
func clampIndices(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	if in[1].Size() == 1 {
		return nil, false
	}
	if same := in[1].Node(); same.Op == tensor.OpBroadcast && same.In[0].Rank() == 0 && in[0].Rank() == 1 { // as a binary search begins
		return []tensor.Value{in[0].Take(same.In[0], 0).BroadcastTo(n.Shape...)}, true
	}
	at := n.Attr.Clone()
	at.Index = InBounds
	limit := in[0].Shape()[at.Axis] - 1
	return []tensor.Value{tensor.Emit(tensor.OpTake, at, in[0], in[1].Max(0).Min(limit))}, true
}

// lanesLast sums over axes that are not the last ones by the lane rule.
func lanesLast(at *tensor.Attr, x tensor.Value) tensor.Value {
	var perm []int
	for i := range x.Rank() {
		if i < at.Axis || i >= at.Axis2 {
			perm = append(perm, i)
		}
	}
	kept := len(perm)
	for i := at.Axis; i < at.Axis2; i++ {
		perm = append(perm, i)
	}
	return tensor.Emit(tensor.OpReduceSum, &tensor.Attr{Axis: kept, Axis2: x.Rank(), Order: tensor.SumLanes}, x.Transpose(perm...))
}

// scan writes a scan as a while loop: the carry gains a step counter and one buffer per stacked result.
func (l *lowering) scan(n *tensor.Node, in []tensor.Value) []tensor.Value {
	nc, length := n.Attr.Index, n.Attr.Length
	if length == 0 { // its arrays have no row that a loop could be traced with
		out := slices.Clone(in[:nc])
		for i := nc; i < n.NumResults(); i++ {
			d, shape := n.ResultSpec(i)
			out = append(out, tensor.In(in[0], tensor.Zeros(d, shape...)))
		}
		return out
	}
	xs := in[nc:]
	like := in[0]
	init := append([]tensor.Value{tensor.In(like, tensor.Zeros(tensor.I32))}, in[:nc]...)
	for i := nc; i < n.NumResults(); i++ {
		d, shape := n.ResultSpec(i)
		init = append(init, tensor.In(like, tensor.Zeros(d, shape...)))
	}
	out := tensor.WhileN(init,
		func(s []tensor.Value) tensor.Value { return s[0].Lt(length) },
		func(s []tensor.Value) []tensor.Value {
			row := s[0]
			if n.Attr.Reverse {
				row = tensor.In(s[0], length-1).Sub(s[0])
			}
			params := append([]tensor.Value(nil), s[1:1+nc]...)
			for _, x := range xs {
				params = append(params, x.Row(row))
			}
			res := tensor.CopyRegion(n.Regions[0], l.env, params, l.rule)
			next := append([]tensor.Value{s[0].Add(1)}, res[:nc]...)
			for i, y := range res[nc:] {
				next = append(next, s[1+nc+i].SetRow(row, y))
			}
			return next
		})
	return out[1:]
}
