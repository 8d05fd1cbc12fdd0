package schedule

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/expand"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// This file replaces tiny arrays by their elements (scalar replacement of aggregates) in loops that multiply tiny
// matrices, as Kalman filters do. Each product would otherwise be a loop of its own, with its operands in memory.
// Sums keep their order, so no bits change.

// maxTiny is the size of a tiny array: a 3 × 3 matrix.
const maxTiny = 9

// isTiny reports whether an instruction's operands and its result are tiny, and not all scalars.
func isTiny(n *tensor.Node) bool {
	if n.Op.HasRegions() || len(n.In) == 0 {
		return false
	}
	rank := len(n.Shape)
	for _, x := range n.In {
		if rank += x.Rank(); x.Size() < 1 || x.Size() > maxTiny {
			return false
		}
	}
	size := tensor.NumElements(n.Shape)
	return rank > 0 && size >= 1 && size <= maxTiny
}

// markTiny marks the tiny instructions of a region if within is set, and those of the innermost loops in it that
// multiply tiny matrices.
func markTiny(r *tensor.Region, within bool, marked map[*tensor.Node]bool) {
	for _, n := range r.Nodes {
		if within && isTiny(n) {
			marked[n] = true
		}
		for _, inner := range n.Regions {
			loop := n.Op == tensor.OpScan || n.Op == tensor.OpWhile
			innermost := loop && slices.ContainsFunc(inner.Nodes, isTinyProduct) && !inner.Contains(tensor.OpWhile) && !inner.Contains(tensor.OpScan)
			markTiny(inner, within || innermost, marked)
		}
	}
}

func isTinyProduct(n *tensor.Node) bool { return n.Op == tensor.OpDot && len(n.Shape) > 0 && isTiny(n) }

// scalarised has the elements of the arrays that were computed as scalars. Such an array is dead code unless an
// instruction needs it whole.
type scalarised map[tensor.Value][]tensor.Value

// rule computes a tiny instruction as scalars, if it can.
func (s scalarised) rule(n *tensor.Node, in []tensor.Value) ([]tensor.Value, bool) {
	var out []tensor.Value
	switch op := n.Op; {
	case op.IsElementwise():
		out = s.elementwise(n, in)
	case op == tensor.OpDot && n.DType.IsFloat():
		out = s.dot(n, in[0], in[1])
	case op == tensor.OpReduceSum && n.DType.IsFloat():
		out = s.sum(n, in[0])
	case slices.Contains([]tensor.Op{tensor.OpReshape, tensor.OpTranspose, tensor.OpBroadcast, tensor.OpSlice,
		tensor.OpReverse, tensor.OpConcat, tensor.OpPad}, op):
		out = s.moved(op, n.Attr, in...)
	}
	if out == nil || len(n.Shape) == 0 {
		return out, out != nil
	}
	parts := make([]any, len(out))
	for i, x := range out {
		parts[i] = x
	}
	whole := tensor.Stack(0, parts...).Reshape(n.Shape...)
	s[whole] = out
	return []tensor.Value{whole}, true
}

// elements returns those of x in row-major order.
func (s scalarised) elements(x tensor.Value) []tensor.Value {
	if x.Rank() == 0 {
		return []tensor.Value{x}
	}
	if known := s[x]; known != nil {
		return known
	}
	out, strides := make([]tensor.Value, x.Size()), tensor.Strides(x.Shape())
	for i := range out {
		element := x
		for axis, stride := range strides {
			at := i / stride % x.Dim(axis)
			element = element.Slice(axis, at, at+1)
		}
		out[i] = element.Reshape()
	}
	return out
}

// elementwise returns nil for a function such as exp of more than two elements, which vectors compute faster.
func (s scalarised) elementwise(n *tensor.Node, in []tensor.Value) []tensor.Value {
	out := make([]tensor.Value, tensor.NumElements(n.Shape))
	operands := make([][]tensor.Value, len(in))
	for k, x := range in {
		operands[k] = s.elements(x)
	}
	for i := range out {
		args := make([]tensor.Value, len(in))
		for k := range args {
			args[k] = operands[k][i]
		}
		switch expanded, ok := expand.Rule(n, args); {
		case !ok:
			out[i] = tensor.Emit(n.Op, n.Attr, args...)
		case len(out) > 2:
			return nil
		default:
			out[i] = expanded[0]
		}
	}
	return out
}

// moved returns the result of an operation that only moves elements, by applying it to their numbers.
func (s scalarised) moved(op tensor.Op, attr *tensor.Attr, in ...tensor.Value) (out []tensor.Value) {
	var all []tensor.Value
	numbers := make([]*tensor.Array, len(in))
	for k, x := range in {
		numbers[k] = tensor.NewArray(tensor.I32, x.Shape())
		for i := range numbers[k].Bits {
			numbers[k].Bits[i] = uint64(len(all) + i)
		}
		all = append(all, s.elements(x)...)
	}
	result, err := eval.Fold(op, attr, numbers)
	if err != nil {
		tensor.Fail(op.String(), "%v", err)
	}
	for _, i := range result.Bits {
		out = append(out, all[i])
	}
	return out
}

// arranged returns the elements of x with some axes first, some last, and the others between them.
func (s scalarised) arranged(x tensor.Value, first, last []int) []tensor.Value {
	axes := slices.Clone(first)
	for axis := range x.Rank() {
		if !slices.Contains(first, axis) && !slices.Contains(last, axis) {
			axes = append(axes, axis)
		}
	}
	return s.moved(tensor.OpTranspose, &tensor.Attr{Axes: append(axes, last...)}, x)
}

func (s scalarised) dot(n *tensor.Node, x, y tensor.Value) (out []tensor.Value) {
	d, batches, inner := n.Attr.Dot, 1, 1
	for _, axis := range d.BatchA {
		batches *= x.Dim(axis)
	}
	for _, axis := range d.ContractA {
		inner *= x.Dim(axis)
	}
	a, b := s.arranged(x, d.BatchA, d.ContractA), s.arranged(y, d.BatchB, d.ContractB)
	rows, columns := len(a)/batches/inner, len(b)/batches/inner
	for row := range batches * rows {
		for j := range columns {
			column := row/rows*columns + j
			out = append(out, orderedSum(d.Order, inner, func(k int) tensor.Value { return a[row*inner+k].Mul(b[column*inner+k]) }))
		}
	}
	return out
}

func (s scalarised) sum(n *tensor.Node, x tensor.Value) (out []tensor.Value) {
	var summed []int
	for axis := n.Attr.Axis; axis < n.Attr.Axis2; axis++ {
		summed = append(summed, axis)
	}
	for terms := range slices.Chunk(s.arranged(x, nil, summed), x.Size()/tensor.NumElements(n.Shape)) {
		out = append(out, orderedSum(n.Attr.Order, len(terms), func(k int) tensor.Value { return terms[k] }))
	}
	return out
}

// orderedSum adds n terms, one or more, to +0 in the given order.
func orderedSum(order tensor.SumOrder, n int, term func(i int) tensor.Value) tensor.Value {
	if order == tensor.SumLanes {
		return laneSum(n, term)
	}
	sum := term(0).Add(0)
	for i := 1; i < n; i++ {
		sum = sum.Add(term(i))
	}
	return sum
}
