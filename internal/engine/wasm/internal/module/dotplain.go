package module

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file writes dot-generals of any layout as scalar loops.

// maxUnrolledDot bounds both the results that are summed side by side, and the terms of a sum that has no loop.
const maxUnrolledDot = 8

// offset is the distance, in bytes, to an element of each operand and of the result.
type offset struct{ a, b, out int }

// unroll splits axes into the offsets of at most maxUnrolledDot elements, from the last axes, and the loops around them.
func (x axes) unroll() (loops axes, offsets []offset) {
	offsets = []offset{{}}
	k, factor := len(x.dims)-1, 1
	for ; k >= 0; k-- {
		factor = max(1, min(x.dims[k], maxUnrolledDot/len(offsets)))
		for x.dims[k]%factor != 0 {
			factor--
		}
		inner := offsets
		for i := 1; i < factor; i++ {
			for _, o := range inner {
				offsets = append(offsets, offset{o.a + i*x.a[k], o.b + i*x.b[k], o.out + i*x.out[k]})
			}
		}
		if factor != x.dims[k] {
			break
		}
	}
	for i := range k {
		loops.add(x.dims[i], x.a[i], x.b[i], x.out[i])
	}
	if k >= 0 {
		loops.add(x.dims[k]/factor, factor*x.a[k], factor*x.b[k], factor*x.out[k])
	}
	return loops, offsets
}

func (p *dotPlan) plain() {
	outer := axes{
		slices.Concat(p.batch.dims, p.rows.dims, p.cols.dims), slices.Concat(p.batch.a, p.rows.a, p.cols.a),
		slices.Concat(p.batch.b, p.rows.b, p.cols.b), slices.Concat(p.batch.out, p.rows.out, p.cols.out),
	}
	sums := p.laneSum
	if p.n.Attr.Dot.Order == tensor.SumIndex || len(p.inner.dims) == 0 { // a single product is the same in both orders
		var results []offset
		outer, results = outer.unroll()
		sums = func(pa, pb, po local) { p.indexSums(pa, pb, po, results) }
	}
	p.e.nested(outer.dims, func(is []local) {
		sums(p.e.affine(p.a.Dyn, is, outer.a), p.e.affine(p.b.Dyn, is, outer.b), p.e.affine(p.out.Dyn, is, outer.out))
	})
}

// laneSum writes one result by the lane rule.
func (p *dotPlan) laneSum(pa, pb, po local) {
	a, d := p.e.a, p.n.DType
	n, sum := a.newLocal(tI32), a.newLocal(typeOf(d))
	a.setI32(n, p.inner.dims[0])
	p.e.laneDot(d, pa, p.a.Addr, p.inner.a[0], pb, p.b.Addr, p.inner.b[0], n)
	a.set(sum)
	a.get(po)
	a.get(sum)
	a.store(d, p.out.Addr)
}

// indexSums writes several results in index order. Their additions overlap, whereas each sum must wait for its own.
func (p *dotPlan) indexSums(pa, pb, po local, results []offset) {
	a, d := p.e.a, p.n.DType
	sums := make([]local, len(results))
	for i := range sums {
		sums[i] = a.newLocal(typeOf(d))
		p.e.constant(d, 0)
		a.set(sums[i])
	}
	loops, terms := p.inner.unroll()
	p.e.nested(loops.dims, func(ks []local) {
		qa, qb := p.e.affine(pa, ks, loops.a), p.e.affine(pb, ks, loops.b)
		for _, term := range terms {
			for i, r := range results {
				a.get(sums[i])
				p.e.loadFrom(d, qa, p.a.Addr+r.a+term.a)
				p.e.loadFrom(d, qb, p.b.Addr+r.b+term.b)
				p.e.mul(d)
				p.e.add(d)
				a.set(sums[i])
			}
		}
	})
	for i, r := range results {
		a.get(po)
		a.get(sums[i])
		a.store(d, p.out.Addr+r.out)
	}
}
