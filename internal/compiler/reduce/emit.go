package reduce

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// emitter traces one part of the new program.
type emitter func(e *emission) tensor.Value

// emission is the state of tracing the new program.
type emission struct {
	shared tensor.Env     // maps Values of the old program to the new one
	data   []tensor.Value // the parameters for rewriter.data
}

// rewriter collects the precomputed arrays that the new program reads.
type rewriter struct {
	float tensor.DType
	data  []*tensor.Array
}

// array returns an emitter for a precomputed array, or nil if the array is all zeros.
func (w *rewriter) array(x []float64, shape ...int) emitter {
	if !slices.ContainsFunc(x, func(v float64) bool { return v != 0 }) {
		return nil
	}
	if !slices.ContainsFunc(x, func(v float64) bool { return v != x[0] }) {
		return func(e *emission) tensor.Value { return tensor.Full(x[0], shape...) }
	}
	return w.add(tensor.ArrayOf(w.float, shape, x))
}

func (w *rewriter) add(a *tensor.Array) emitter {
	i := len(w.data)
	w.data = append(w.data, a)
	return func(e *emission) tensor.Value { return e.data[i] }
}

// plus returns a + b, treating an invalid Value as zero.
func plus(a, b tensor.Value) tensor.Value {
	switch {
	case !a.IsValid():
		return b
	case !b.IsValid():
		return a
	}
	return a.Add(b)
}

// subtract returns v minus an array, treating nil as zero.
func (e *emission) subtract(v tensor.Value, p emitter) tensor.Value {
	if p == nil {
		return v
	}
	return v.Sub(p(e))
}

// value emits p, or returns an invalid Value if p is nil.
func (e *emission) value(p emitter) tensor.Value {
	if p == nil {
		return tensor.Value{}
	}
	return p(e)
}

// leaf evaluates l for the rows of p. The result is f[p.size], or f[] if all rows share it.
func (p *rowSubset) leaf(l leaf) tensor.Value {
	var x tensor.Value
	if l.shared {
		x = p.shared[l.v]
		x = x.Reshape(x.Size()).Slice(0, l.at, l.at+1).Reshape()
	} else {
		x = p.value(l.v)
		each := x.Size() / p.size
		x = x.Reshape(p.size, each).Slice(1, l.at, l.at+1).Reshape(p.size)
	}
	if l.inverse {
		return x.Reciprocal()
	}
	return x
}

// product evaluates t without its column for the rows of p. It returns an invalid Value for the constant 1.
func (p *rowSubset) product(t term) tensor.Value {
	var v tensor.Value
	for _, l := range t.of {
		if x := p.leaf(l); v.IsValid() {
			v = v.Mul(x)
		} else {
			v = x
		}
	}
	switch {
	case t.by == 1:
	case !v.IsValid():
		v = tensor.Lift(t.by)
	case t.by == -1:
		v = v.Neg()
	default:
		v = v.Mul(t.by)
	}
	return v
}

// parameter is the coefficient of a data column: the sum of its terms' scalars times their leaves.
type parameter struct {
	coef  column
	terms []term
}

// parameters merges terms with equal columns. It returns the sum of the fixed terms separately, as the offset.
func (r *rowwise) parameters(terms []term) (all []parameter, offset column) {
	offset = constant(0)
	for _, t := range terms {
		if len(t.of) == 0 {
			offset = join(r.rows, offset, join(r.rows, t.coef, constant(t.by), times), adding)
			continue
		}
		i := slices.IndexFunc(all, func(p parameter) bool { return p.coef.same(t.coef) })
		if i < 0 {
			i, all = len(all), append(all, parameter{coef: t.coef})
		}
		all[i].terms = append(all[i].terms, t)
	}
	return all, offset
}

// positive moves the sign from the terms to the column if all terms are negative.
func (p parameter) positive() parameter {
	if slices.ContainsFunc(p.terms, func(t term) bool { return t.by >= 0 }) {
		return p
	}
	p.terms = slices.Clone(p.terms)
	for i := range p.terms {
		p.terms[i].by = -p.terms[i].by
	}
	p.coef.negative = !p.coef.negative
	return p
}

// parameter evaluates x for the rows of p.
func (p *rowSubset) parameter(x parameter) tensor.Value {
	var sum tensor.Value
	for _, t := range x.terms {
		sum = plus(sum, p.product(t))
	}
	return sum
}

// vector concatenates shared parameters into one vector.
func (p *rowSubset) vector(all []parameter) tensor.Value {
	var parts []any
	for len(all) > 0 {
		if v, n := p.run(all); n > 0 {
			parts, all = append(parts, v), all[n:]
			continue
		}
		parts, all = append(parts, p.parameter(all[0]).Reshape(1)), all[1:]
	}
	if len(parts) == 1 {
		return tensor.Lift(parts[0])
	}
	return tensor.Concat(0, parts...)
}

// run returns the longest prefix of all that consists of consecutive elements of one array, and its length.
func (p *rowSubset) run(all []parameter) (v tensor.Value, n int) {
	element := func(x parameter) (leaf, bool) {
		t := x.terms[0]
		return t.of[0], len(x.terms) == 1 && len(t.of) == 1 && t.by == 1 && t.of[0].shared && !t.of[0].inverse
	}
	first, ok := element(all[0])
	if !ok {
		return v, 0
	}
	for n = 1; n < len(all); n++ {
		if l, ok := element(all[n]); !ok || l.v != first.v || l.at != first.at+n {
			break
		}
	}
	v = p.shared[first.v]
	return v.Reshape(v.Size()).Slice(0, first.at, first.at+n), n
}
