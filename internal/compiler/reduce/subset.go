package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// subsetter evaluates Values at a subset of the indices along an axis, computing identical slices once.
type subsetter struct {
	*equivalence
	w    *rewriter
	made map[axisOf][]subset
	used []tensor.Value // Values that are used whole
	sums []Sum
	adds map[*tensor.Node]bool // cache of hasScatter
}

// subset is the emitter of a Value at a list of indices.
type subset struct {
	list []int32
	make emitter
}

// at returns an emitter for v at the listed indices along an axis.
func (p *subsetter) at(v tensor.Value, axis int, list []int32) emitter {
	key := axisOf{v, axis}
	for _, known := range p.made[key] {
		if slices.Equal(known.list, list) {
			return known.make
		}
	}
	out := memoize(p.make(v, axis, list))
	p.made[key] = append(p.made[key], subset{list, out})
	return out
}

// memoize returns an emitter that traces its Value only once per program.
func memoize(make emitter) emitter {
	var in *emission
	var v tensor.Value
	return func(e *emission) tensor.Value {
		if in != e {
			in, v = e, make(e)
		}
		return v
	}
}

func (p *subsetter) make(v tensor.Value, axis int, list []int32) emitter {
	n := v.Node()
	if isWhole(list, v.Dim(axis)) {
		return p.whole(v)
	}
	of, ok := OperandAxes(n, axis)
	if p.isFixed(v) && !(n.Op == tensor.OpBroadcast && of[0] == Shared) {
		return p.known(selected(p.array(v), axis, list), len(p.paramsOf(v)) > 0)
	}
	if first, to := p.representatives(v, axis, list); first != nil {
		return p.gather(p.at(v, axis, first), axis, to)
	}
	if len(list) < v.Dim(axis) {
		if made := p.fromOperands(n, axis, list, of, ok); made != nil {
			return made
		}
	}
	return p.gather(p.whole(v), axis, list)
}

// whole returns an emitter for all of v.
func (p *subsetter) whole(v tensor.Value) emitter {
	p.used = append(p.used, v)
	return func(e *emission) tensor.Value { return e.shared[v] }
}

// isWhole reports whether list is 0, 1, … size-1.
func isWhole(list []int32, size int) bool {
	if len(list) != size {
		return false
	}
	for i, at := range list {
		if int(at) != i {
			return false
		}
	}
	return true
}

// representatives returns one index for each distinct slice in list, and a map from list to those. It returns nil if
// that would save little.
func (p *subsetter) representatives(v tensor.Value, axis int, list []int32) (first, to []int32) {
	if v.Node().Op == tensor.OpTake || v.Node().Op == tensor.OpReshape || v.Node().Op == tensor.OpBroadcast {
		return nil, nil
	}
	g := p.groupsOf(v, axis)
	if g == nil {
		return nil, nil
	}
	all, number := g.first(), make([]int32, g.count)
	for _, i := range list {
		number[g.groupOf(int(i))] = 1
	}
	for k, used := range number {
		if used > 0 {
			number[k] = int32(len(first))
			first = append(first, all[k])
		}
	}
	if 4*len(first) > 3*len(list) {
		return nil, nil
	}
	to = make([]int32, len(list))
	for i, at := range list {
		to[i] = number[g.groupOf(int(at))]
	}
	return first, to
}

// gather returns an emitter that takes the listed indices along an axis of another emitter's result.
func (p *subsetter) gather(of emitter, axis int, list []int32) emitter {
	index := p.known(indices(list), true)
	return func(e *emission) tensor.Value { return of(e).Take(index(e), axis) }
}

func indices(list []int32) *tensor.Array {
	a := tensor.NewArray(tensor.I32, []int{len(list)})
	for i, at := range list {
		a.Bits[i] = uint64(uint32(at))
	}
	return a
}

// known returns an emitter for an array: a parameter of the new program if it derives from data, and otherwise a
// constant.
func (p *subsetter) known(a *tensor.Array, ofData bool) emitter {
	if !ofData {
		return func(e *emission) tensor.Value { return tensor.Lift(a) }
	}
	for i, b := range p.w.data {
		if a.DType == b.DType && slices.Equal(a.Shape, b.Shape) && slices.Equal(a.Bits, b.Bits) {
			return func(e *emission) tensor.Value { return e.data[i] }
		}
	}
	return p.w.add(a)
}

// selected returns the listed indices along an axis of an array.
func selected(a *tensor.Array, axis int, list []int32) *tensor.Array {
	shape := slices.Clone(a.Shape)
	shape[axis] = len(list)
	out := &tensor.Array{DType: a.DType, Shape: shape}
	size, inner := a.Shape[axis], tensor.NumElements(a.Shape[axis+1:])
	for block := 0; block < len(a.Bits); block += size * inner {
		for _, at := range list {
			from := block + int(at)*inner
			out.Bits = append(out.Bits, a.Bits[from:from+inner]...)
		}
	}
	return out
}

// fromOperands returns an emitter that computes a subset of n from subsets of its operands, or nil if that is not
// possible.
func (p *subsetter) fromOperands(n *tensor.Node, axis int, list []int32, of []int, ok bool) emitter {
	switch {
	case n.Op == tensor.OpReshape && !ok:
		return p.fromReshape(n, axis, list)
	case n.Op == tensor.OpTake && of[1] != Shared:
		return p.fromGather(n, of[1], list)
	case n.Op == tensor.OpScatterAdd && axis == n.Attr.Axis:
		return p.fromScatter(n, list)
	case !ok:
		return nil
	}
	in := make([]emitter, len(n.In))
	for i, v := range n.In {
		if of[i] == Shared {
			in[i] = p.whole(v)
		} else {
			in[i] = p.at(v, of[i], list)
		}
	}
	a := n.Attr.Clone()
	switch n.Op {
	case tensor.OpBroadcast, tensor.OpReshape:
		a.Shape = slices.Clone(n.Shape)
		a.Shape[axis] = len(list)
	case tensor.OpSlice:
		a.Limit = slices.Clone(a.Limit)
		a.Limit[axis] = len(list)
	}
	return func(e *emission) tensor.Value {
		operands := make([]tensor.Value, len(in))
		for i, make := range in {
			operands[i] = make(e)
		}
		return tensor.Emit(n.Op, a, operands...)
	}
}

// fromGather is fromOperands for an axis of a gather's indices.
func (p *subsetter) fromGather(n *tensor.Node, axis int, list []int32) emitter {
	index := n.In[1]
	if !p.isFixed(index) {
		return nil
	}
	at := selected(p.array(index), axis, list)
	if index.Rank() > 1 {
		of, to := p.whole(n.In[0]), p.known(at, true)
		return func(e *emission) tensor.Value { return of(e).Take(to(e), n.Attr.Axis) }
	}
	from := make([]int32, len(list))
	for i, bits := range at.Bits {
		from[i] = int32(clamped(bits, n.In[0].Dim(n.Attr.Axis)))
	}
	return p.at(n.In[0], n.Attr.Axis, from)
}

// fromReshape is fromOperands for an axis that merges several of the operand's. It subsets the first of them.
func (p *subsetter) fromReshape(n *tensor.Node, axis int, list []int32) emitter {
	from, inner := reshaped(n, axis)
	if from < 0 {
		return nil
	}
	g := p.groupsOf(n.In[0], from)
	outer, number := []int32{}, map[int]int{} // the indices needed, and each group's position among them
	to := make([]int32, len(list))
	for i, at := range list {
		place := int(at) / inner
		kind := place
		if g != nil {
			kind = g.groupOf(place)
		}
		k, ok := number[kind]
		if !ok {
			k = len(outer)
			number[kind] = k
			outer = append(outer, int32(place))
		}
		to[i] = int32(k*inner + int(at)%inner)
	}
	shape := slices.Clone(n.Shape)
	shape[axis] = len(outer) * inner
	operand := p.at(n.In[0], from, outer)
	whole := func(e *emission) tensor.Value { return operand(e).Reshape(shape...) }
	if isWhole(to, shape[axis]) {
		return whole
	}
	return p.gather(whole, axis, to)
}
