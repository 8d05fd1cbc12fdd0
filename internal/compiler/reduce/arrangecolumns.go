package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// This file emits the instructions of a pass for Arrange, once per part and column.

// rowPart is some rows of a pass.
type rowPart struct {
	*layout
	size  int
	index map[*factor]partIndex
	data  map[leaf]emitter
	made  map[leaf]tensor.Value
}

// emit returns the result of the sink n.
func (p *rowPass) emit(e *emission, n *tensor.Node, parts []*rowPart) tensor.Value {
	if n.Op == tensor.OpDot && slices.ContainsFunc(n.In, p.isWide) {
		return fold(tensor.OpAdd, len(parts), func(i int) tensor.Value { return parts[i].product(e, n) })
	}
	columns := make([]any, tensor.NumElements(n.Shape))
	if n.Op == tensor.OpScatterAdd {
		columns = columns[:len(columns)/n.Shape[0]]
	}
	for at := range columns {
		switch n.Op {
		case tensor.OpScatterAdd:
			table := columnOf(e.shared[n.In[0]], at)
			for _, part := range parts {
				table = part.scatter(e, n, at, table)
			}
			columns[at] = table
		case tensor.OpDot:
			matrix, vector := matrixAndVector(n)
			columns[at] = fold(tensor.OpAdd, len(parts), func(i int) tensor.Value {
				return parts[i].vector(e, matrix, at).Mul(parts[i].vector(e, vector, 0)).Sum()
			})
		default:
			over := p.width(n.In[0]) / len(columns)
			columns[at] = fold(combiners[n.Op], len(parts)*over, func(i int) tensor.Value {
				x := parts[i/over].vector(e, n.In[0], i%over*len(columns)+at)
				return tensor.Emit(n.Op, &tensor.Attr{Axis2: 1, Order: tensor.SumLanes}, x)
			})
		}
	}
	first := columns[0].(tensor.Value)
	if len(columns) > 1 {
		first = tensor.Stack(first.Rank(), columns...)
	}
	return first.Reshape(n.Shape...)
}

// fold combines count terms from left to right.
func fold(op tensor.Op, count int, term func(i int) tensor.Value) tensor.Value {
	total := term(0)
	for i := 1; i < count; i++ {
		total = tensor.Emit(op, nil, total, term(i))
	}
	return total
}

// columnOf returns element at of each row of a table.
func columnOf(table tensor.Value, at int) tensor.Value {
	levels := table.Dim(0)
	return table.Reshape(levels, table.Size()/levels).Slice(1, at, at+1).Reshape(levels)
}

// scatter returns table plus the part's updates for column at of the scatter-add n. Each part adds into zeros of its
// own, so that it does not depend on the others.
func (p *rowPart) scatter(e *emission, n *tensor.Node, at int, table tensor.Value) tensor.Value {
	x := p.index[p.factor[n]]
	index, levels := x.data(e), x.to-x.from
	if !x.drops {
		index = index.Clamp(0, levels-1) // as a gather does: engines then omit the bounds check
	}
	own := tensor.In(table, tensor.Zeros(n.DType, levels)).ScatterAdd(0, index, p.vector(e, n.In[2], at))
	if levels == table.Size() {
		return table.Add(own)
	}
	return table.DynamicUpdate(table.Slice(0, x.from, x.to).Add(own), x.from)
}

// product returns the product n, one of whose operands is a wide matrix, for the rows of the part.
func (p *rowPart) product(e *emission, n *tensor.Node) tensor.Value {
	in := make([]tensor.Value, 2)
	for i, v := range n.In {
		switch {
		case v.Rank() == 2:
			in[i] = p.data[leaf{v: v}](e)
		case slices.Contains(p.sinks, n):
			in[i] = p.vector(e, v, 0)
		default:
			in[i] = e.shared[v]
		}
	}
	return tensor.Emit(n.Op, n.Attr, in...)
}

// vector is like column, but never a scalar.
func (p *rowPart) vector(e *emission, v tensor.Value, at int) tensor.Value {
	return p.column(e, v, at).BroadcastTo(p.size)
}

// column returns element at of each of the part's rows of v, or a scalar if that is the same in all rows.
func (p *rowPart) column(e *emission, v tensor.Value, at int) tensor.Value {
	key := leaf{v: v, at: at}
	if data := p.data[key]; data != nil {
		return data(e)
	}
	x, ok := p.made[key]
	if !ok {
		x = p.compute(e, v.Node(), at)
		p.made[key] = x
	}
	return x
}

func (p *rowPart) compute(e *emission, n *tensor.Node, at int) tensor.Value {
	switch {
	case n.Op.IsElementwise():
		in := make([]tensor.Value, len(n.In))
		for i, v := range n.In {
			in[i] = p.column(e, v, at)
		}
		if slices.ContainsFunc(in, func(x tensor.Value) bool { return x.Rank() > 0 }) {
			for i, x := range in {
				in[i] = x.BroadcastTo(p.size)
			}
		}
		return tensor.Emit(n.Op, n.Attr, in...)
	case n.Op.IsReduction():
		shape := n.In[0].Shape()
		over, kept := tensor.NumElements(shape[n.Attr.Axis:n.Attr.Axis2]), tensor.NumElements(shape[n.Attr.Axis2:])
		return fold(combiners[n.Op], over, func(i int) tensor.Value { return p.vector(e, n.In[0], (at/kept*over+i)*kept+at%kept) })
	case n.Op == tensor.OpTake:
		x := p.index[p.factor[n]]
		return columnOf(e.shared[n.In[0]], at).Slice(0, x.from, x.to).Take(x.data(e), 0)
	case n.Op == tensor.OpDot:
		matrix, vector := matrixAndVector(n)
		if p.isWide(matrix) {
			return p.product(e, n)
		}
		return fold(tensor.OpAdd, vector.Size(), func(i int) tensor.Value { return p.vector(e, matrix, i).Mul(e.shared[vector].At(i)) })
	}
	operand, from := p.origin(n, at)
	if v := n.In[operand]; p.isShared(n) || v.Rank() == 0 {
		return e.shared[v].Reshape(v.Size()).At(from)
	}
	return p.column(e, n.In[operand], from)
}

// origin returns the operand, and the element of its row, that an instruction which only moves elements puts at element
// at of each row. It finds them by evaluating the instruction on one row of labels.
func (p *rowPass) origin(n *tensor.Node, at int) (operand, element int) {
	in := make([]*tensor.Array, len(n.In))
	for i, v := range n.In {
		shape := slices.Clone(v.Shape())
		if !p.isShared(n) && len(shape) > 0 {
			shape[0] = 1
		}
		in[i] = tensor.NewArray(tensor.I32, shape)
		for k := range in[i].Bits {
			in[i].Bits[k] = uint64(i*maxColumns + k)
		}
	}
	a := n.Attr.Clone()
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpReshape:
		a.Shape = append([]int{1}, n.Shape[1:]...)
	case tensor.OpSlice:
		a.Limit = append([]int{1}, a.Limit[1:]...)
	}
	labels, err := eval.Fold(n.Op, a, in)
	if err != nil {
		panic("reduce: " + err.Error()) // tracing has checked the operands
	}
	return int(labels.Bits[at]) / maxColumns, int(labels.Bits[at]) % maxColumns
}
