package reduce

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// leaf is a varying number: element at of each row of v, or of v itself if all rows share it.
type leaf struct {
	v       tensor.Value
	at      int
	shared  bool // v has no row axis
	inverse bool // take the reciprocal
}

// term is the per-row product of a scalar, a data column and leaves.
type term struct {
	by   float64
	coef column
	of   []leaf
}

// times returns t multiplied by a column and more leaves.
func (t term) times(rows int, c column, more ...leaf) term {
	switch {
	case c.step == 0:
		t.by = float64(t.by * c.at(0))
	case t.coef.step == 0: // a constant column is always 1
		t.coef = c
	default:
		t.coef = join(rows, t.coef, c, times)
	}
	t.of = append(t.of[:len(t.of):len(t.of)], more...)
	return t
}

// with returns the product of two terms.
func (t term) with(rows int, f term) term {
	t = t.times(rows, f.coef, f.of...)
	t.by = float64(t.by * f.by)
	return t
}

// number returns a constant term.
func number(x float64) term { return term{by: x, coef: constant(1)} }

// one is the empty product.
var one = term{by: 1, coef: constant(1)}

// linear expresses element at of each row of v as a sum of terms, if possible.
func (r *rowwise) linear(v tensor.Value, at int) ([]term, bool) {
	if r.isFixed(v) {
		return []term{one.times(r.rows, r.column(v, at))}, true
	}
	if r.groupingOf(v).grouped {
		return []term{one.times(r.rows, constant(1), leaf{v: v, at: at})}, true
	}
	n := v.Node()
	by, ok := byRow(n)
	if !ok || !r.step() {
		return nil, false
	}
	switch n.Op {
	case tensor.OpNeg:
		return r.scaled(n.In[0], at, number(-1))
	case tensor.OpAdd, tensor.OpSub:
		a, ok := r.linear(n.In[0], at)
		if !ok {
			return nil, false
		}
		sign := 1.0
		if n.Op == tensor.OpSub {
			sign = -1
		}
		b, ok := r.scaled(n.In[1], at, number(sign))
		return append(a, b...), ok
	case tensor.OpMul, tensor.OpDiv:
		return r.product(n, at)
	case tensor.OpConvert:
		if n.In[0].DType().IsFloat() {
			return r.linear(n.In[0], at)
		}
	case tensor.OpReshape:
		return r.linear(n.In[0], at)
	case tensor.OpBroadcast:
		return r.linear(n.In[0], broadcastIndex(n, at))
	case tensor.OpReduceSum:
		return r.sumWithin(n, at)
	case tensor.OpDot:
		return r.dot(n, by[0])
	}
	return nil, false
}

// scaled is linear times a factor.
func (r *rowwise) scaled(v tensor.Value, at int, f term) ([]term, bool) {
	terms, ok := r.linear(v, at)
	for i := range terms {
		terms[i] = terms[i].with(r.rows, f)
		r.work += len(terms[i].of)
	}
	return terms, ok
}

// product is linear for a product or quotient in which one factor is a single term.
func (r *rowwise) product(n *tensor.Node, at int) ([]term, bool) {
	if f, ok := r.factor(n.In[1], at, n.Op == tensor.OpDiv); ok {
		return r.scaled(n.In[0], at, f)
	}
	if f, ok := r.factor(n.In[0], at, false); ok && n.Op == tensor.OpMul {
		return r.scaled(n.In[1], at, f)
	}
	return nil, false
}

// factor expresses element at of each row of v, or its reciprocal, as a single term. That is possible for products and
// quotients of data and group-level values.
func (r *rowwise) factor(v tensor.Value, at int, inverse bool) (term, bool) {
	if r.isFixed(v) {
		c := r.column(v, at)
		if inverse {
			c = join(r.rows, constant(1), c, over)
		}
		return one.times(r.rows, c), true
	}
	if r.groupingOf(v).grouped {
		return one.times(r.rows, constant(1), leaf{v: v, at: at, inverse: inverse}), true
	}
	n := v.Node()
	if n.Op != tensor.OpMul && n.Op != tensor.OpDiv || !r.step() {
		return term{}, false
	}
	a, ok := r.factor(n.In[0], at, inverse)
	if !ok {
		return term{}, false
	}
	b, ok := r.factor(n.In[1], at, inverse != (n.Op == tensor.OpDiv))
	if !ok {
		return term{}, false
	}
	return a.with(r.rows, b), true
}

// sumWithin is linear for a sum within each row.
func (r *rowwise) sumWithin(n *tensor.Node, at int) ([]term, bool) {
	shape := n.In[0].Shape()
	inner := tensor.NumElements(shape[n.Attr.Axis2:])
	length := tensor.NumElements(shape[n.Attr.Axis:n.Attr.Axis2])
	var all []term
	for i := range length {
		part, ok := r.linear(n.In[0], (at/inner*length+i)*inner+at%inner)
		if !ok {
			return nil, false
		}
		all = append(all, part...)
	}
	return all, true
}

// dot is linear for the product of a data matrix and a shared vector.
func (r *rowwise) dot(n *tensor.Node, first bool) ([]term, bool) {
	x, b, along := n.In[0], n.In[1], n.Attr.Dot.ContractA
	if !first {
		x, b, along = b, x, n.Attr.Dot.ContractB
	}
	if !r.isFixed(x) || x.Rank() != 2 || b.Rank() != 1 || along[0] != 1 {
		return nil, false
	}
	all := make([]term, b.Size())
	for k := range all {
		all[k] = one.times(r.rows, r.column(x, k), leaf{v: b, at: k, shared: true})
	}
	return all, true
}

// column returns element at of each row of a fixed Value.
func (r *rowwise) column(v tensor.Value, at int) column {
	if r.position.IsValid() {
		return r.symbolicColumn(v, at)
	}
	x, ok := r.numbers[v]
	if !ok {
		if n := v.Node(); n.Op == tensor.OpBroadcast && n.In[0].Size() == 1 {
			return constant(r.array(n.In[0]).Float64s()[0])
		}
		x = r.array(v).Float64s()
		r.numbers[v] = x
	}
	return column{x: x, first: at, step: v.Size() / r.rows}
}
