package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// addend is one summand of a sum over rows. Its value is factor, times the square of the sum of linear if that is set,
// or times element at of each row of rest if that is set.
type addend struct {
	factor term
	linear []term
	rest   tensor.Value
	at     int
}

// addends decomposes factor times element at of each row of v into addends.
func (r *rowwise) addends(v tensor.Value, at int, factor term) []addend {
	r.work += len(factor.of)
	if r.isFixed(v) {
		return []addend{{factor: r.weigh(factor, one.times(r.rows, r.column(v, at)))}}
	}
	if r.groupingOf(v).grouped {
		return []addend{{factor: factor.times(r.rows, constant(1), leaf{v: v, at: at})}}
	}
	if _, ok := byRow(v.Node()); ok && r.step() {
		if all := r.split(v, at, factor); all != nil {
			return all
		}
	}
	if terms, ok := r.linear(v, at); ok {
		all := make([]addend, len(terms))
		for i, t := range terms {
			all[i] = addend{factor: r.weigh(factor, t)}
		}
		return all
	}
	return []addend{{factor: factor, rest: v, at: at}}
}

// descend decomposes an operand of v into addends, and records that they occur in v.
func (r *rowwise) descend(v tensor.Value, operand, at int, factor term) []addend {
	if !slices.Contains(r.within[v], operand) {
		r.within[v] = append(r.within[v], operand)
	}
	return r.addends(v.Node().In[operand], at, factor)
}

// split decomposes v by its outermost operation. It returns nil if that operation does not distribute over addends.
func (r *rowwise) split(v tensor.Value, at int, factor term) []addend {
	n := v.Node()
	switch n.Op {
	case tensor.OpNeg:
		return r.descend(v, 0, at, factor.with(r.rows, number(-1)))
	case tensor.OpAdd:
		return append(r.descend(v, 0, at, factor), r.descend(v, 1, at, factor)...)
	case tensor.OpSub:
		return append(r.descend(v, 0, at, factor), r.descend(v, 1, at, factor.with(r.rows, number(-1)))...)
	case tensor.OpReshape:
		return r.descend(v, 0, at, factor)
	case tensor.OpConvert:
		if n.In[0].DType().IsFloat() {
			return r.descend(v, 0, at, factor)
		}
	case tensor.OpSelect:
		if r.isFixed(n.In[0]) {
			return r.splitSelect(v, at, factor)
		}
	case tensor.OpPow:
		if r.isFixed(n.In[1]) {
			if c := r.column(n.In[1], at); c.step == 0 && c.at(0) == 2 {
				return r.squared(n.In[0], at, factor)
			}
		}
	case tensor.OpMul:
		if n.In[0] == n.In[1] {
			return r.squared(n.In[0], at, factor)
		}
		for i, x := range n.In {
			if f, ok := r.factor(x, at, false); ok {
				return r.descend(v, 1-i, at, r.weigh(factor, f))
			}
		}
	case tensor.OpDiv:
		if f, ok := r.factor(n.In[1], at, true); ok {
			return r.descend(v, 0, at, r.weigh(factor, f))
		}
	}
	return nil
}

// weigh is like term.with for factors that may mask rows: 0 times anything is 0, even a missing value or the -Inf of an
// observation outside its support. That value may be a scalar shared by all rows.
func (r *rowwise) weigh(t, f term) term {
	if t.coef.step != 0 && (f.coef.step != 0 || isNaNOrInf(f.by)) {
		if isNaNOrInf(f.by) {
			f.coef, f.by = join(r.rows, f.coef, constant(f.by), times), 1
		}
		t.coef = join(r.rows, t.coef, f.coef, maskedTimes)
		f.coef = constant(1)
	}
	return t.with(r.rows, f)
}

// splitSelect is split for a select whose condition is fixed.
func (r *rowwise) splitSelect(v tensor.Value, at int, factor term) []addend {
	if r.position.IsValid() {
		return r.symbolicSelect(v, at, factor)
	}
	n := v.Node()
	which, chosen := r.column(n.In[0], at), 0
	masks := [2][]float64{make([]float64, r.rows), make([]float64, r.rows)}
	for i := range r.rows {
		if which.at(i) != 0 {
			masks[0][i] = 1
			chosen++
		} else {
			masks[1][i] = 1
		}
	}
	switch chosen {
	case 0:
		return r.descend(v, 2, at, factor)
	case r.rows:
		return r.descend(v, 1, at, factor)
	}
	var all []addend
	for i, mask := range masks {
		all = append(all, r.descend(v, 1+i, at, r.weigh(factor, one.times(r.rows, column{x: mask, step: 1})))...)
	}
	return all
}

// squared returns factor·z² if z is linear, and nil otherwise. Group-level scale factors are pulled out of z.
func (r *rowwise) squared(z tensor.Value, at int, factor term) []addend {
	scale := one // the fixed part of the factors that were pulled out
	for {
		n := z.Node()
		var s term
		ok := false
		switch n.Op {
		case tensor.OpNeg:
			z = n.In[0]
			continue
		case tensor.OpMul, tensor.OpDiv:
			if s, ok = r.factor(n.In[1], at, n.Op == tensor.OpDiv); ok {
				z = n.In[0]
			} else if s, ok = r.factor(n.In[0], at, false); ok && n.Op == tensor.OpMul {
				z = n.In[1]
			} else {
				ok = false
			}
		}
		if !ok {
			break
		}
		factor = factor.times(r.rows, constant(1), append(s.of, s.of...)...)
		r.work += len(factor.of)
		s.of = nil
		scale = scale.with(r.rows, s)
	}
	if r.position.IsValid() { // as a weight, it causes no rounding before the subtraction
		factor, scale = r.weigh(factor, scale.with(r.rows, scale)), one
	}
	terms, ok := r.scaled(z, at, scale)
	if !ok {
		return nil
	}
	return []addend{{factor: factor, linear: terms}}
}
