package results

import (
	"math"

	"github.com/drey-sampler/drey/pkg/store"
)

// markFixed finds the elements of a site that its form fixes, whatever the draws: the 1s on the diagonal of a correlation matrix, and the zeros and
// the first 1 of a triangular factor. Every other constant is an answer, such as that a difference is positive in all draws.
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
		if upper && m.is(0, 0, 1) { // of a factor of correlations, whose rows have the length 1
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

// is reports whether an element is x in all draws, but for rounding.
func (m square) is(i, k int, x float64) bool {
	p := m.at(i, k)
	return p.SD == 0 && math.Abs(p.Mean-x) <= rounded*p.rounding*x
}

// indicators reports whether all draws are 0 or 1, as far as quantiles tell: a table of what is larger than what has zeros in a triangle, too.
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

// symmetric reports whether the matrix is its transpose, but for rounding.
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
