package subjects

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file divides gathers and scatters along the axis of the subjects. vmap turns tape[step] into such a gather from the
// flattened tape, at step·subjects + lane. An index is read as three digits,
//
//	(outer·subjects + subject)·step + inner,
//
// and must be a sum of non-negative terms that cause no carry, with the element's own subject as the middle digit.
// A part then computes the same sum in the base of its width.

// maxIndexDepth bounds the recursion through an index. Those of vmap and of StableHLO's gathers are half as deep.
const maxIndexDepth = 20

// indexTerm is a Value times a factor, as a term of an index.
type indexTerm struct {
	use
	factor int
	step   int
	terms  []*indexTerm // the operands of a sum, a view or a selection; nil for a leaf

	outer, inner int // upper bounds of the digits
	subjects     int // how many times the middle digit has the element's own subject
}

// indexRule is linkRule for a gather or scatter in which each subject touches only its own elements.
func (b *batch) indexRule(n *tensor.Node, i int, l layout) *rule {
	gathers := n.Op == tensor.OpTake
	scatters := (n.Op == tensor.OpScatter || n.Op == tensor.OpScatterAdd) && n.In[1].Rank() == 1
	if !(gathers || scatters) || n.In[0].Size() == 0 || n.In[1].Size() == 0 {
		return nil
	}
	x, indices, axis := n.In[0], n.In[1], n.Attr.Axis
	row := along(x.Shape(), axis, 1)
	for _, step := range b.strides(x.Dim(axis)) {
		for _, stride := range b.strides(indices.Size()) {
			layouts := []layout{step * row, stride, stride * row, step * row}[:len(n.In)+1]
			if layouts[i] != l || !b.fits(indices, stride) {
				continue
			}
			t := b.readIndex(use{indices, stride}, int(step), scatters)
			if t != nil && t.subjects == 1 && t.inner < int(step) && t.outer < x.Dim(axis)/(b.subjects*int(step)) {
				return &rule{in: layouts[:len(n.In)], out: layouts[len(n.In)], index: t}
			}
		}
	}
	return nil
}

// strides returns the strides that subjects can have among some elements.
func (b *batch) strides(elements int) (strides []layout) {
	if elements%b.subjects != 0 {
		return nil
	}
	for s, each := 1, elements/b.subjects; s*s <= each; s++ {
		if each%s == 0 {
			strides = append(strides, layout(s), layout(each/s))
		}
	}
	return strides
}

// readIndex returns the terms of an index, or nil. If drops is set, it may be select(valid, index, -1).
func (b *batch) readIndex(u use, step int, drops bool) *indexTerm {
	n, t := u.v.Node(), &indexTerm{use: u, factor: 1, step: step}
	if drops && n.Op == tensor.OpReshape && !b.fixed[n] && b.fits(n.In[0], u.as) {
		return t.sumOf(b.readIndex(use{n.In[0], u.as}, step, drops))
	}
	if drops && n.Op == tensor.OpSelect {
		if c, ok := uniform(n.In[2]); ok && c < 0 {
			return t.sumOf(b.readIndex(use{n.In[1], u.as}, step, drops))
		}
	}
	return b.readTerm(t, maxIndexDepth)
}

// readTerm completes a term of which the Value, factor and step are given. It returns nil if the digits are unknown.
func (b *batch) readTerm(t *indexTerm, depth int) *indexTerm {
	n := t.v.Node()
	operand := func(u use, factor int) *indexTerm {
		return b.readTerm(&indexTerm{use: u, factor: t.factor * factor, step: t.step}, depth-1)
	}
	switch {
	case depth == 0 || t.factor > math.MaxInt32 || !b.fits(t.v, t.as):
		return nil
	case n.Op == tensor.OpBroadcast:
		return t.sumOf(operand(b.operandOf(t.use), 1))
	case b.fixed[n]:
		return b.readFixed(t)
	case n.Op == tensor.OpReshape:
		return t.sumOf(operand(use{n.In[0], t.as}, 1))
	case n.Op == tensor.OpAdd:
		if first := operand(use{n.In[0], t.as}, 1); first != nil {
			return t.sumOf(first, operand(use{n.In[1], t.as}, 1))
		}
		return nil
	}
	if x, c, ok := withConstant(n); ok && n.Op == tensor.OpMul && c > 0 {
		return operand(use{x, t.as}, c)
	} else if ok && (n.Op == tensor.OpMin || (n.Op == tensor.OpMax && c <= 0)) { // a clamp may do nothing
		inner := operand(use{x, t.as}, 1)
		if inner != nil && (n.Op == tensor.OpMax || inner.largest(b.subjects) <= c*t.factor) {
			return inner
		}
	}
	low, high := bounds(t.v, depth)
	if low < 0 || high*float64(t.factor) > math.MaxInt32 {
		return nil
	}
	if base := b.subjects * t.step; t.factor%base == 0 {
		t.outer = int(high) * t.factor / base
	} else {
		t.inner = int(high) * t.factor
	}
	return t
}

// readFixed examines each element of a term that depends only on the data.
func (b *batch) readFixed(t *indexTerm) *indexTerm {
	own, none := t.as.isDivided(), true
	for i, bits := range b.array(t.v).Bits {
		x := int(int32(bits)) * t.factor
		subject := x / t.step % b.subjects
		own = own && subject == i/int(t.as)%b.subjects
		none = none && subject == 0
		if x < 0 || x > math.MaxInt32 || !(own || none) {
			return nil
		}
		t.outer, t.inner = max(t.outer, x/t.step/b.subjects), max(t.inner, x%t.step)
	}
	if own {
		t.subjects = 1
	}
	return t
}

// sumOf completes t with its operands. It returns nil if one of them is nil.
func (t *indexTerm) sumOf(terms ...*indexTerm) *indexTerm {
	if slices.Contains(terms, nil) {
		return nil
	}
	t.terms = terms
	for _, s := range terms {
		t.outer += s.outer
		t.inner += s.inner
		t.subjects += s.subjects
	}
	return t
}

// largest returns an upper bound of the term.
func (t *indexTerm) largest(subjects int) int {
	return (t.outer*subjects+t.subjects*(subjects-1))*t.step + t.inner
}

// uses returns what a part needs to compute the term.
func (t *indexTerm) uses() (uses []use) {
	if t.terms == nil {
		return []use{t.use}
	}
	if n := t.v.Node(); n.Op == tensor.OpSelect {
		uses = append(uses, use{n.In[0], t.as})
	}
	for _, s := range t.terms {
		uses = append(uses, s.uses()...)
	}
	return uses
}

// withConstant returns the operands of a binary instruction on integers, in either order, if one is a constant.
func withConstant(n *tensor.Node) (other tensor.Value, constant int, ok bool) {
	for k := 0; n.Op.IsBinary() && k < 2; k++ {
		if c, ok := uniform(n.In[k]); ok && math.Abs(c) <= math.MaxInt32 {
			return n.In[1-k], int(c), true
		}
	}
	return tensor.Value{}, 0, false
}

// bounds returns the range to which the integers v are clamped.
func bounds(v tensor.Value, depth int) (low, high float64) {
	if c, ok := uniform(v); ok {
		return c, c
	}
	switch n := v.Node(); {
	case depth == 0 || n.DType.IsFloat():
	case n.Op == tensor.OpMin || n.Op == tensor.OpMax:
		lowA, highA := bounds(n.In[0], depth-1)
		lowB, highB := bounds(n.In[1], depth-1)
		if n.Op == tensor.OpMin {
			return min(lowA, lowB), min(highA, highB)
		}
		return max(lowA, lowB), max(highA, highB)
	case slices.Contains([]tensor.Op{tensor.OpBroadcast, tensor.OpReshape, tensor.OpSlice, tensor.OpConvert}, n.Op):
		if low, high := bounds(n.In[0], depth-1); low >= 0 && high <= math.MaxInt32 && n.DType.Size() >= 4 {
			return low, high
		}
	}
	return math.Inf(-1), math.Inf(1)
}

// index emits a term for the elements of a part.
func (e *emitter) index(t *indexTerm) tensor.Value {
	n := t.v.Node()
	switch {
	case t.terms == nil && e.fixed[n]:
		return e.fixedIndex(t)
	case t.terms == nil && t.factor%(e.subjects*t.step) == 0:
		return e.get(t.use).Mul(t.factor / e.subjects * e.width)
	case t.terms == nil:
		return e.get(t.use).Mul(t.factor)
	case n.Op == tensor.OpAdd:
		return e.index(t.terms[0]).Add(e.index(t.terms[1]))
	case n.Op == tensor.OpSelect:
		return tensor.Select(e.get(use{n.In[0], t.as}), e.index(t.terms[0]), -1)
	}
	return tensor.Emit(n.Op, e.attributes(n, t.as), e.index(t.terms[0]))
}

// fixedIndex converts a term that depends only on the data ahead of time.
func (e *emitter) fixedIndex(t *indexTerm) tensor.Value {
	a := e.array(t.v)
	if t.as.isDivided() {
		a = e.splitArray(a, t.as)
	}
	out := tensor.NewArray(tensor.I32, a.Shape)
	for i, bits := range a.Bits {
		x, lane := int(int32(bits))*t.factor, 0
		if t.subjects == 1 {
			lane = i / int(t.as) % e.width
		}
		outer := x / t.step / e.subjects
		out.Bits[i] = uint64((outer*e.width+lane)*t.step + x%t.step)
	}
	if t.as.isDivided() {
		return e.dataRow(out)
	}
	return tensor.In(e.anchor, out)
}
