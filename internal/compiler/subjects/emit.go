package subjects

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// emitter traces the instructions of a stage for one part.
type emitter struct {
	*batch
	w      *rewriter
	anchor tensor.Value
	own    tensor.Env           // what the part has computed, in the batch's layouts
	rows   map[use]tensor.Value // inputs, with a row for each part

	scanned      []tensor.Value       // the arrays of which the part reads its row
	placeholders map[*tensor.Node]int // the instructions that stand for those rows
}

// row returns the part's row of a stacked array.
func (e *emitter) row(stacked tensor.Value) tensor.Value {
	if !slices.Contains(e.scanned, stacked) {
		e.scanned = append(e.scanned, stacked)
	}
	x := tensor.Emit(tensor.OpTake, nil, stacked, tensor.In(e.anchor, int32(0)))
	e.placeholders[x.Node()] = slices.Index(e.scanned, stacked)
	return x
}

func (e *emitter) dataRow(stacked *tensor.Array) tensor.Value { return e.row(e.w.input(stacked)) }

// perPart returns f of the part's number, as an i32.
func (e *emitter) perPart(f func(part int) int) tensor.Value {
	a := tensor.NewArray(tensor.I32, []int{e.parts})
	for part := range a.Bits {
		a.Bits[part] = uint64(f(part))
	}
	return e.dataRow(a)
}

// get returns what the part holds of a Value in a layout.
func (e *emitter) get(u use) tensor.Value {
	n := u.v.Node()
	if n.Op == tensor.OpBroadcast {
		return tensor.Emit(n.Op, e.attributes(n, u.as), e.get(e.operandOf(u)))
	}
	if e.fixed[n] && u.as.isDivided() && !e.rows[u].IsValid() {
		e.rows[u] = e.w.input(e.splitArray(e.array(u.v), u.as))
	}
	if stacked, ok := e.rows[u]; ok {
		return e.row(stacked)
	}
	x, ok := e.own[u.v]
	if !ok {
		x = e.w.joined[u.v]
	} else if e.layouts[u.v] == u.as {
		return x
	}
	switch stride := int(u.as); {
	case u.as == partialSum && !isZero(u.v): // a whole term counts once
		return tensor.Select(e.perPart(e.first).Eq(0), x, tensor.ZerosLike(x))
	case u.as.isDivided():
		x = x.Reshape(-1, e.subjects, stride)
		return x.DynamicSlice([]any{0, e.perPart(e.first), 0}, x.Dim(0), e.width, stride).Reshape(e.local(n.Shape, u.as)...)
	}
	return x
}

// all returns Values in the layouts of the corresponding others.
func (e *emitter) all(values, like []tensor.Value) (out []tensor.Value) {
	for k, v := range values {
		out = append(out, e.get(use{v, e.layouts[like[k]]}))
	}
	return out
}

// region emits r, and returns its results in the layouts of like.
func (e *emitter) region(r *tensor.Region, args, like []tensor.Value) []tensor.Value {
	for k, v := range r.Params {
		e.own[v] = args[k]
	}
	for _, n := range r.Nodes {
		switch results := n.Results(); {
		case n.Op.HasRegions():
			for k, x := range e.control(n) {
				e.own[results[k]] = x
			}
		case n.Op != tensor.OpGet && n.Op != tensor.OpBroadcast:
			e.own[results[0]] = e.instruction(n)
		}
	}
	return e.all(r.Results[:len(like)], like)
}

func (e *emitter) control(n *tensor.Node) []tensor.Value {
	first, last := n.Regions[0], n.Regions[len(n.Regions)-1]
	body := func(args []tensor.Value) []tensor.Value { return e.region(last, args, n.Results()) }
	switch n.Op {
	case tensor.OpCond:
		then := func() []tensor.Value { return e.region(first, nil, n.Results()) }
		return tensor.CondN(e.get(e.condition(n)), then, func() []tensor.Value { return body(nil) })
	case tensor.OpWhile:
		more := func(args []tensor.Value) tensor.Value {
			e.region(first, args, nil)
			return e.get(e.condition(n))
		}
		return tensor.WhileN(e.all(n.In, last.Params), more, body)
	}
	return scan(e.all(n.In, last.Params), carries(n), n.Attr.Length, n.Attr.Reverse, body)
}

// scan is tensor.ScanN with carries and rows in one list.
func scan(in []tensor.Value, carries, length int, reverse bool, body func([]tensor.Value) []tensor.Value) []tensor.Value {
	return slices.Concat(tensor.ScanN(in[:carries], in[carries:], length, reverse, func(c, x []tensor.Value) (_, _ []tensor.Value) {
		out := body(slices.Concat(c, x))
		return out[:carries], out[carries:]
	}))
}

func (e *emitter) instruction(n *tensor.Node) tensor.Value {
	r, out := e.rules[n], e.layouts[n.Results()[0]]
	in := make([]tensor.Value, len(n.In))
	for k, u := range e.operands(n) {
		indices := k == 1 && n.Op == tensor.OpScatterAdd
		switch {
		case k == 1 && r != nil && r.index != nil:
			in[k] = e.index(r.index)
		case out == partialSum && u.as.isDivided() && !indices:
			in[k] = e.withoutOverlap(e.get(u), u.as)
		default:
			in[k] = e.get(u)
		}
	}
	return tensor.In(e.anchor, tensor.Emit(n.Op, e.attributes(n, out), in...))
}

// withoutOverlap returns x with zeros for the subjects that the previous part has already counted.
func (e *emitter) withoutOverlap(x tensor.Value, l layout) tensor.Value {
	if e.overlap() == 0 {
		return x
	}
	axis, step, _ := partition{subjects: e.width}.locate(x.Shape(), l)
	weights := tensor.NewArray(x.DType(), []int{e.parts, x.Dim(axis)})
	for i := range weights.Bits {
		if part, lane := i/x.Dim(axis), i/step%e.width; e.first(part)+lane >= part*e.width {
			weights.Bits[i] = tensor.EncodeFloat(x.DType(), 1)
		}
	}
	counts := e.dataRow(weights).Ne(0).BroadcastInDim(x.Shape(), []int{axis})
	return tensor.Select(counts, x, tensor.ZerosLike(x))
}

// attributes returns those of n for a result in the given layout.
func (e *emitter) attributes(n *tensor.Node, l layout) *tensor.Attr {
	if !l.isDivided() {
		return n.Attr
	}
	a := n.Attr
	switch n.Op {
	case tensor.OpReshape, tensor.OpBroadcast, tensor.OpDynamicSlice:
		a = a.Clone()
		a.Shape = e.local(n.Shape, l)
	case tensor.OpSlice:
		axis, _, _ := e.locate(n.Shape, l)
		a = a.Clone()
		a.Limit = slices.Clone(a.Limit)
		a.Limit[axis] = e.local(n.Shape, l)[axis]
	}
	return a
}
