package surrogate

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/sparse"
)

// maxEigenDim is the largest Hessian that every step of the search may diagonalise. Larger ones would take minutes.
const maxEigenDim = 300

// positivePart returns the part of hessian − diag(penalty) that has positive eigenvalues.
func positivePart(hessian matrix, penalty []float64) matrix {
	n, a := hessian.N, matrix{N: hessian.N}.plus(-1, hessian).dense()
	for i, x := range penalty {
		a[i*n+i] += x
	}
	out := matrix{N: n}
	if lanes.Factor(slices.Clone(a), n) {
		return out
	}
	values, vectors := dense.Eigen(n, a)
	part := make([]float64, n*n)
	for k, v := range vectors {
		for i := 0; i < n && values[k] < 0; i++ {
			for j := range i + 1 {
				part[i*n+j] -= float64(values[k] * float64(v[i]*v[j]))
			}
		}
	}
	for at, x := range part {
		if x != 0 {
			out.push(int64(at), x)
		}
	}
	return out
}

// solver factorises sorted matrices. It keeps the symbolic factorisation of the last pattern, which seldom changes.
type solver struct {
	positions []int64
	layout    *sparse.Layout
	source    []int32 // for each entry of the factor, that of the matrix; -1 for fill
}

// analyse prepares for matrices with the pattern of m. It returns errTooDense if their factor is too large.
func (s *solver) analyse(m matrix) error {
	if s.layout != nil && slices.Equal(s.positions, m.Positions) {
		return nil
	}
	graph := sparse.NewBuilder(m.N)
	for c := range m.all() {
		graph.Add(int32(c.i), int32(c.j))
	}
	layout := sparse.AnalyseWithin(graph.Graph(), 2*maxEntries)
	if layout == nil {
		return errTooDense
	}
	*s = solver{positions: m.Positions, layout: layout, source: make([]int32, len(layout.Row))}
	for k, i := range layout.Row {
		j := layout.Col[k]
		at, found := slices.BinarySearch(m.Positions, int64(max(i, j))*int64(m.N)+int64(min(i, j)))
		if !found {
			at = -1
		}
		s.source[k] = int32(at)
	}
	return nil
}

// cholesky is the factorisation (I+N) D (I+N)ᵀ of a precision matrix.
type cholesky struct {
	layout   *sparse.Layout
	n, d     []float64
	definite bool // otherwise it is that of a modified matrix
}

// factor factorises diag(ridge) − hessian.
func (s *solver) factor(hessian matrix, ridge []float64) (*cholesky, error) {
	if err := s.analyse(hessian); err != nil {
		return nil, err
	}
	offDiagonal := make([]float64, len(s.source))
	for k, at := range s.source {
		if at >= 0 {
			offDiagonal[k] = -hessian.Entries[at]
		}
	}
	diagonal := hessian.diagonal()
	for i, x := range diagonal {
		diagonal[i] = ridge[i] - x
		if diagonal[i] == 0 { // a level without rows
			diagonal[i] = maxPenalty
		}
	}
	n, d, repaired := s.layout.Factor(offDiagonal, diagonal)
	return &cholesky{layout: s.layout, n: n, d: d, definite: repaired == 0}, nil
}

// solve returns the product of the matrix's inverse with b.
func (c *cholesky) solve(b []float64) []float64 {
	x := slices.Clone(b)
	c.layout.SolveLower(c.n, x)
	for i := range x {
		x[i] /= c.d[i]
	}
	c.layout.SolveUpper(c.n, x)
	return x
}

// correlate transforms white noise in place, so that its covariance is the matrix's inverse.
func (c *cholesky) correlate(z []float64) []float64 {
	for i := range z {
		z[i] /= math.Sqrt(c.d[i])
	}
	c.layout.SolveUpper(c.n, z)
	return z
}
