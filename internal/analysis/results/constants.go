package results

import (
	"math"

	"github.com/drey-sampler/drey/internal/store"
)

// markFixed marks structural constants: the diagonal of a correlation matrix, and the zeros and leading 1 of a
// triangular factor. Any other constant is a result, such as a difference that is positive in all draws.
func markFixed(site *store.Site, elements []Parameter) {
	axes := len(site.Shape)
	if axes < 2 || site.Kind == store.Discrete || site.Shape[axes-1] != site.Shape[axes-2] || site.Shape[axes-1] < 2 || site.DType != store.F64 && site.DType != store.F32 {
		return
	}
	n := site.Shape[axes-1]
	for ; len(elements) >= n*n; elements = elements[n*n:] {
		m := square{n, elements[:n*n]}
		if m.indicators() {
			continue
		}
		upper, lower, ones := true, true, true
		for i := range n {
			ones = ones && m.is(i, i, 1)
			for k := range i {
				upper, lower = upper && m.is(k, i, 0), lower && m.is(i, k, 0)
			}
		}
		for i := range n {
			m.at(i, i).Fixed = ones && m.symmetric()
			for k := range i {
				m.at(k, i).Fixed, m.at(i, k).Fixed = upper, lower
			}
		}
		if upper && m.is(0, 0, 1) { // the Cholesky factor of a correlation matrix has rows of unit length
			m.at(0, 0).Fixed = true
		}
	}
}

// square is a square matrix of parameters.
type square struct {
	n        int
	elements []Parameter
}

func (m square) at(i, k int) *Parameter { return &m.elements[i*m.n+k] }

// is reports whether an element equals x in all draws, up to rounding.
func (m square) is(i, k int, x float64) bool {
	p := m.at(i, k)
	return p.SD == 0 && math.Abs(p.Mean-x) <= p.rounding*x
}

// indicators reports whether all quantiles are 0 or 1. A matrix of pairwise comparisons can have a zero triangle too.
func (m square) indicators() bool {
	for i := range m.elements {
		p := &m.elements[i]
		for _, x := range []float64{p.QLow, p.Median, p.QHigh} {
			if x != 0 && x != 1 {
				return false
			}
		}
	}
	return true
}

// symmetric reports whether the matrix is symmetric, up to rounding.
func (m square) symmetric() bool {
	for i := range m.n {
		for k := range i {
			a, b := m.at(i, k), m.at(k, i)
			if math.Abs(a.Mean-b.Mean) > 1e-6*(a.SD+b.SD) {
				return false
			}
		}
	}
	return true
}
