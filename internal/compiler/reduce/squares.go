package reduce

import (
	"math"

	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// maxGroupParams limits the parameters per group, because a group's block grows with their square.
	maxGroupParams = 12
	// overhead is the fixed cost of the rewritten sum, in row elements. With two parameters it breaks even at 62 rows.
	overhead = 250
)

// squares evaluates the sum of squares of a linear predictor from its QR decomposition.
type squares struct {
	rows        *rowwise
	factor      term
	groups      groups
	own, shared []parameter
	weighted    bool // the factor differs between groups

	matrix             matrix // R
	mixture            []mixing
	left, centre       []emitter
	last, sharedCentre emitter
	rss                []float64
	groupRSS           emitter // rss by group, if weighted
}

// sumOfSquares rewrites a quadratic addend. It returns nil if evaluating the rows is cheaper.
func (w *rewriter) sumOfSquares(r *rowwise, a addend) *squares {
	root, sign := rootOf(r.rows, a.factor.coef)
	if sign == 0 {
		return nil
	}
	s := &squares{rows: r, factor: a.factor}
	s.factor.by = float64(s.factor.by * sign)
	s.weighted = len(r.indices(a.factor)) > 0
	all, offset := r.parameters(a.linear)
	by := r.indices(a.factor)
	for _, p := range all {
		if own := r.indices(p.terms...); s.weighted || len(own) > 0 {
			s.own, by = append(s.own, p), union(by, own...)
		} else {
			s.shared = append(s.shared, p)
		}
	}
	q, n := len(s.own), len(s.shared)
	each, once := q*(q+1)/2+q*n+q, n*n
	most := ((r.rows*(q+n+2)-overhead)/2 - once) / max(1, each) // with this many groups, the time is halved
	if q > maxGroupParams || most < 1 {
		return nil
	}
	var ok bool
	if s.groups, ok = r.groupsOf(by, most); !ok {
		return nil
	}
	d := &design{rows: r.rows, float: w.float, root: root, group: s.groups.of, groups: s.groups.count, offset: offset}
	for i, p := range s.own {
		s.own[i] = p.positive()
		d.own = append(d.own, s.own[i].coef)
	}
	for i, p := range s.shared {
		s.shared[i] = p.positive()
		d.shared = append(d.shared, s.shared[i].coef)
	}
	f := newLeastSquares(d)
	if f == nil || !f.finite() {
		return nil
	}
	s.groups.store(w)
	s.store(w, f)
	return s
}

// rootOf returns the square roots of the absolute weights and their common sign, or 0 if their signs differ.
func rootOf(rows int, c column) (root column, sign float64) {
	if c.step == 0 {
		return c, 1 // a term keeps its scalar separate from its column
	}
	x := make([]float64, rows)
	for i := range x {
		v := c.at(i)
		if v != 0 && sign == 0 {
			sign = math.Copysign(1, v)
		}
		if x[i] = math.Sqrt(float64(sign * v)); x[i] != x[i] {
			return c, 0
		}
	}
	if sign == 0 {
		sign = 1
	}
	return column{x: x, step: 1}, sign
}

// store adds the decomposition to the new program's data.
func (s *squares) store(w *rewriter, f *leastSquares) {
	c, n := s.groups.count, len(s.shared)
	s.matrix = w.matrix(f.factor, c, n)
	if f.mixture != nil {
		s.mixture = w.mixture(f.mixture, c, n)
	}
	for r := range s.own {
		s.left, s.centre = append(s.left, w.array(f.left[r], c)), append(s.centre, w.array(f.centre[r], c))
	}
	if n > 0 {
		s.last, s.sharedCentre = w.array(f.last, n), w.array(f.sharedCentre, n)
	}
	if s.rss = f.rss; s.weighted {
		s.groupRSS = w.array(f.rss, c)
	}
}

// emit returns the sum.
func (s *squares) emit(e *emission) tensor.Value {
	one, each := e.all(s.rows), s.groups.picked(s.rows, e)
	t := s.matrix.times(e, s.point(e, one, each))
	var squares, sum tensor.Value // by group, and in total
	for r, v := range t.own {
		if v = plus(v, e.value(s.left[r])); v.IsValid() {
			squares = plus(squares, v.Square())
		}
	}
	if s.weighted {
		if squares = plus(squares, e.value(s.groupRSS)); !squares.IsValid() {
			return tensor.Lift(0.0)
		}
		return each.product(s.factor).Mul(squares).Sum()
	}
	if squares.IsValid() {
		sum = squares.Sum()
	}
	if v := plus(t.shared, e.value(s.last)); v.IsValid() {
		sum = plus(sum, v.Square().Sum())
	}
	rest := compensatedSum{}
	for _, x := range s.rss {
		rest.add(x)
	}
	sum = plus(sum, tensor.Lift(rest.value()))
	if f := one.product(s.factor); f.IsValid() {
		sum = sum.Mul(f.Reshape())
	}
	return sum
}

// point returns φ: the parameters transformed by C, minus the centre.
func (s *squares) point(e *emission, one, each *rowSubset) point {
	plain, out := point{own: make([]tensor.Value, len(s.own))}, point{own: make([]tensor.Value, len(s.own))}
	for k, p := range s.own {
		plain.own[k] = each.parameter(p).BroadcastTo(s.groups.count)
		out.own[k] = e.subtract(plain.own[k], s.centre[k])
	}
	if len(s.shared) > 0 {
		plain.shared = one.vector(s.shared)
		out.shared = e.subtract(plain.shared, s.sharedCentre)
	}
	for all := s.mixture; len(all) > 0; {
		n := 1
		for n < len(all) && all[n].to == all[0].to {
			n++
		}
		if to := all[0].to; to < len(s.own) {
			v := mixed(e, all[:n], each, s.own[to], s.centre[to], plain)
			out.own[to] = v.BroadcastTo(s.groups.count)
		} else {
			k := to - len(s.own)
			v := mixed(e, all[:n], one, s.shared[k], element(s.sharedCentre, k), plain)
			out.shared = tensor.Concat(0, out.shared.Slice(0, 0, k), v.Reshape(1), out.shared.Slice(0, k+1, len(s.shared)))
		}
		all = all[n:]
	}
	return out
}

// mixed evaluates one element of φ for the rows of p, with compensated summation.
func mixed(e *emission, add []mixing, p *rowSubset, x parameter, centre emitter, plain point) tensor.Value {
	var sum tracedSum
	for _, t := range x.terms {
		sum.add(p.product(t))
	}
	for _, m := range add {
		if m.from < len(plain.own) {
			sum.addProduct(m.by(e), plain.own[m.from])
		} else {
			k := m.from - len(plain.own)
			sum.addProduct(m.by(e), plain.shared.Slice(0, k, k+1).Reshape())
		}
	}
	if centre != nil {
		sum.add(centre(e).Neg())
	}
	return sum.value()
}

// element returns element k of an array, which may be nil.
func element(p emitter, k int) emitter {
	if p == nil {
		return nil
	}
	return func(e *emission) tensor.Value { return p(e).Slice(0, k, k+1).Reshape() }
}
