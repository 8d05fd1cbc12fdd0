package grad

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// hazard describes where the partial derivative of an instruction with respect to one operand may be infinite or NaN.
//
// A zero cotangent must stay zero whatever the partial derivative. Such zeros come from selections: a masked row, an
// element that Select does not choose, exp at -Inf. The discarded computation may have infinite or NaN derivatives, and
// zero times those would be NaN. A guard costs a select, so it is emitted only where both can occur. A cotangent that
// has passed no selection since the program's result is dense, and most functions have finite derivatives.

// hazard says where the slope of an instruction by one operand may be infinite or NaN.
type hazard uint8

const (
	tame     hazard = iota
	singular        // only where the result is also not finite, so a selection must have discarded it
	steep           // also where the result is finite, as for √0, so any zero cotangent needs a guard
)

// hazardOf returns the hazard of n with respect to operand i.
func (f *facts) hazardOf(n *tensor.Node, i int) hazard {
	if !n.Op.IsElementwise() && n.Op != tensor.OpReduceProd && !matrices(n.Op) {
		return tame
	}
	in := n.In
	unless := func(ok bool, h hazard) hazard {
		if ok {
			return tame
		}
		return h
	}
	switch n.Op {
	case tensor.OpNeg, tensor.OpConvert, tensor.OpAdd, tensor.OpSub, tensor.OpMin, tensor.OpMax, tensor.OpSelect:
		return tame
	case tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve: // even for finite matrices
		return singular
	case tensor.OpMul:
		return unless(f.of(in[1-i]).has(finite), singular)
	case tensor.OpDiv:
		return unless(f.of(in[1]).has(positive) && (i == 0 || f.of(in[0]).has(finite)), singular)
	case tensor.OpLog, tensor.OpDigamma, tensor.OpLgamma, tensor.OpTrigamma, tensor.OpRsqrt:
		return unless(f.of(in[0]).has(positive), singular)
	case tensor.OpLog1p:
		return unless(f.of(in[0]).has(finite|nonNegative) || f.isNegated(in[0], fraction|steady), singular)
	case tensor.OpExp, tensor.OpExpm1:
		return unless(f.of(in[0]).has(steady), singular)
	case tensor.OpTan, tensor.OpErfInv:
		return singular
	case tensor.OpSqrt:
		return unless(f.of(in[0]).has(positive), steep)
	case tensor.OpPow:
		return f.hazardOfPow(n, i)
	case tensor.OpAtan2:
		return unless(f.of(in[0]).has(positive) || f.of(in[1]).has(positive), steep)
	}
	return unless(f.all(n).has(finite), singular)
}

func (f *facts) hazardOfPow(n *tensor.Node, i int) hazard {
	switch p, static := constant(n.In[1]); {
	case f.all(n).has(finite) && f.of(n.In[0]).has(positive), static && p == 0:
		return tame
	case i == 1 || static && (p >= 1 || p < 0):
		return singular
	}
	return steep
}

// closes reports whether n may produce zero cotangents for elements of operand i that are not finite or that it
// discards.
func (f *facts) closes(n *tensor.Node, i int) bool {
	switch n.Op {
	case tensor.OpNeg, tensor.OpAbs, tensor.OpConvert, tensor.OpAdd, tensor.OpSub, tensor.OpMul, tensor.OpRem,
		tensor.OpSqrt, tensor.OpLog, tensor.OpLog1p, tensor.OpLgamma, tensor.OpDigamma, // these map infinities to infinities
		tensor.OpReduceSum, tensor.OpReduceProd, tensor.OpCumsum, tensor.OpSort,
		tensor.OpReshape, tensor.OpTranspose, tensor.OpBroadcast, tensor.OpReverse, tensor.OpConcat, tensor.OpPad,
		tensor.OpDot, tensor.OpCholesky, tensor.OpCholeskyVJP, tensor.OpTriangularSolve:
		return false
	case tensor.OpDiv:
		return i == 1 && !f.of(n.In[1]).has(finite)
	case tensor.OpScatterAdd:
		return i == 2
	case tensor.OpTake:
		return !takesAll(n)
	}
	nonlinear := n.Op.IsElementwise() && n.Op != tensor.OpMin && n.Op != tensor.OpMax && n.Op != tensor.OpSelect
	return !nonlinear || !f.all(n).has(finite)
}

// takesAll reports whether a gather has constant indices that include every element, as a permutation does.
func takesAll(n *tensor.Node) bool {
	size := n.In[0].Dim(n.Attr.Axis)
	if size == 0 || n.In[1].Size() < size {
		return false
	}
	indices, _ := tensor.Static(n.In[1])
	taken := make([]bool, size)
	for _, i := range indices {
		taken[min(max(int(i), 0), size-1)] = true
	}
	return !slices.Contains(taken, false)
}

// isZero returns where l is zero; an absent Value means nowhere.
func (l lin) isZero() lin {
	at := func(v tensor.Value) tensor.Value { return v.Eq(number(v.DType(), 0)) }
	hole := lin{dtype: tensor.Bool, shape: l.shape, scale: 1, axes: l.axes}
	if l.v.IsValid() {
		hole.v = at(l.v)
	}
	if l.factor.IsValid() {
		hole.v = hole.v.Or(at(l.factor))
	}
	return hole
}

// isZeroMatrix returns where all elements of a matrix are zero, for operands of the given shape.
func (l lin) isZeroMatrix(shape []int) lin {
	batch := allAxes(len(shape) - 2)
	return lin{dtype: tensor.Bool, shape: shape, scale: 1, axes: batch, v: l.value().Ne(number(l.dtype, 0)).Any(-2, -1).Not()}
}

// or returns where either holds.
func (l lin) or(m lin) lin {
	switch {
	case !l.v.IsValid():
		return m
	case !m.v.IsValid():
		return l
	}
	axes := unionAxes(l.axes, m.axes)
	l.v = l.onAxes(axes).Or(m.onAxes(axes))
	l.axes = axes
	return l
}

// zeroWhere returns l with zeros where hole is true. Other elements are unchanged bit for bit.
func (l lin) zeroWhere(hole lin) lin {
	if l.zero || !l.v.IsValid() || !hole.v.IsValid() {
		return l
	}
	axes := unionAxes(l.axes, hole.axes)
	v := l.onAxes(axes)
	l.v = tensor.Select(hole.onAxes(axes), number(l.dtype, 0), v)
	l.axes = axes
	return l
}

// guarded applies the guards to l, the cotangent that a rule sends to operand i given the result's cotangent ct. It
// zeroes l where ct is zero and the derivative may be infinite, and where the operand of a root is flat and zero.
func (f *frame) guarded(s *site, i int, ct, l lin, dense bool) lin {
	l = f.shared(s, ct, l)
	var hole lin
	switch h := f.facts.hazardOf(s.Node, i); {
	case l.zero || h == tame:
		return l
	case h == steep && f.facts.of(s.In[i]).has(flat):
		hole = fullLin(s.x[i]).isZero()
	case h == singular && dense:
		return l
	}
	switch {
	case matrices(s.Op):
		return l.zeroWhere(ct.isZeroMatrix(l.shape))
	case s.Op == tensor.OpReduceProd:
		hole = s.spread(ct).isZero()
	case !dense || !hole.v.IsValid():
		hole = hole.or(ct.isZero())
	}
	if l.factor.IsValid() && l.factor != ct.factor { // one derivative for all elements: if it is infinite, so are their results
		l.factor = tensor.Select(l.factor.IsFinite(), l.factor, number(l.dtype, 0))
	}
	if f.again && hole.v.IsValid() && l.v.IsValid() {
		hole = hole.whereWild(l)
	}
	return l.zeroWhere(hole)
}

// whereWild returns where l holds and m is infinite or NaN.
func (l lin) whereWild(m lin) lin {
	axes := unionAxes(l.axes, m.axes)
	l.v = l.onAxes(axes).And(m.onAxes(axes).IsFinite().Not())
	l.axes = axes
	return l
}

// matrices reports whether op operates on whole matrices.
func matrices(op tensor.Op) bool {
	return op == tensor.OpCholesky || op == tensor.OpCholeskyVJP || op == tensor.OpTriangularSolve
}

// clean zeroes the non-finite elements of a matrix product's operands before they multiply the zeros of a cotangent.
// Wherever they meet a nonzero cotangent, the product itself is not finite.
func (f *frame) clean(s *site) {
	for i, v := range s.In {
		if s.want[1-i] && !f.facts.of(v).has(finite) {
			s.x[i] = tensor.Select(s.x[i].IsFinite(), s.x[i], number(v.DType(), 0))
		}
	}
}

// guarded applies the JVP rule of an instruction. For elementwise instructions, a zero tangent or zero derivative times
// an infinite factor gives zero, as in reverse mode.
func (f *forward) guarded(d rule, s *site) lin {
	hazards := make([]hazard, len(s.In))
	wild, calm := false, true
	for i, v := range s.In {
		if !s.t[i].zero {
			hazards[i] = f.facts.hazardOf(s.Node, i)
			wild = wild || f.wild[v]
			calm = calm && hazards[i] == tame
		}
	}
	f.wild[s.Results()[0]] = wild || !calm
	if !s.Op.IsElementwise() || s.Op == tensor.OpSelect || calm && !wild {
		return d.jvp(s)
	}
	sum := zeroLike(s.y)
	for i, v := range s.In {
		if s.t[i].zero || i == 1 && v == s.In[0] {
			continue
		}
		part := s.along(i, s.t[i])
		l := d.jvp(part)
		var hole lin
		if hazards[i] != tame {
			hole = s.t[i].isZero()
		}
		if f.wild[v] {
			hole = hole.or(d.jvp(s.along(i, constantLin(s.DType, s.Shape, 1))).isZero())
		}
		sum = sum.plus(fullLin(l.value()).zeroWhere(hole))
	}
	return f.shared(s, sum)
}

// along returns s with a tangent only for operand i, and for the other operand if it is the same Value.
func (s *site) along(i int, t lin) *site {
	part := *s
	part.t = make([]lin, len(s.t))
	for k, v := range s.In {
		part.t[k] = t
		if v != s.In[i] {
			part.t[k] = zeroLike(s.x[k])
		}
	}
	return &part
}
