package marginal

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// A factor without the entries between crossed groups, or without a dense constraint, leaves a few directions too wide
// or too narrow. The Lanczos method finds them as the extreme eigenvectors of the whitened Hessian.
const (
	maxLanczos, lanczosRound = 80, 16
	maxDirections            = 32
	// Eigenvalues within this range are left as they are.
	minEigenvalue, maxEigenvalue = 0.6, 1.6
)

// FindDirections returns orthonormal directions in z, and the stretch along each. It overwrites start, a vector of signs.
func (p *Problem) FindDirections(g *Normal, start []float64) (directions [][]float64, stretches []float64) {
	basis, pairs := p.lanczos(g, start)
	for _, pair := range pairs {
		d := make([]float64, len(p.Z))
		for i, b := range basis {
			vec.AddScaled(d, pair.vector[i], b)
		}
		directions, stretches = append(directions, d), append(stretches, 1/math.Sqrt(pair.value)-1)
	}
	return directions, stretches
}

// leastEigenvalue estimates that of the whitened Hessian. It is at most 1.
func (p *Problem) leastEigenvalue(g *Normal) float64 {
	least := 1.0
	if !p.Exact() && p.NeedsLocalMap() {
		_, pairs := p.lanczos(g, slices.Clone(p.Z))
		for _, pair := range pairs {
			least = min(least, pair.value)
		}
	}
	return least
}

// lanczos returns an orthonormal basis that starts with v, and the extreme eigenpairs of the whitened Hessian in it.
func (p *Problem) lanczos(g *Normal, v []float64) (basis [][]float64, found []ritzPair) {
	a := p.average(g.Theta, g.Mean, p.offset(g))
	var diagonal, beside []float64
	orthogonal := func(v []float64) []float64 {
		for _, b := range slices.Backward(basis) {
			vec.AddScaled(v, -vec.Dot(b, v), b)
		}
		return v
	}
	for known := 0; len(basis) < min(maxLanczos, len(v)); {
		length := vec.Norm(v)
		// One start shows only one direction of a repeated eigenvalue, such as that of the level and the slope of a
		// second-order random walk. So when its space is exhausted another start follows, until one adds nothing.
		if !(length > 1e-4) {
			count := len(outliers(diagonal, beside))
			if count <= known {
				break
			}
			v, length, known = orthogonal(slices.Concat(p.Noise[count:], p.Noise[:count])), 0, count
		}
		basis, beside = append(basis, vec.Scale(v, 1/vec.Norm(v))), append(beside, length)
		v = p.product(a, g, v)
		diagonal = append(diagonal, vec.Dot(v, basis[len(basis)-1]))
		v = orthogonal(v)
		if len(basis)%lanczosRound == 0 {
			before := len(found)
			if found = outliers(diagonal, beside); len(found) <= before || 4*len(found) <= len(basis) {
				break
			}
		}
	}
	return basis, outliers(diagonal, beside)
}

// ritzPair is an eigenvalue with its eigenvector in the Lanczos basis.
type ritzPair struct {
	value  float64
	vector []float64
}

// outliers returns the eigenpairs of a tridiagonal matrix that are furthest from 1. beside[i] lies left of diagonal[i].
func outliers(diagonal, beside []float64) (pairs []ritzPair) {
	n := len(diagonal)
	t := make([]float64, n*n)
	for i := range n {
		if t[i*n+i] = diagonal[i]; i > 0 {
			t[i*n+i-1], t[(i-1)*n+i] = beside[i], beside[i]
		}
	}
	values, vectors := dense.Eigen(n, t)
	for k, vector := range vectors {
		if value := max(math.Abs(values[k]), 1e-8); value < minEigenvalue || value > maxEigenvalue {
			pairs = append(pairs, ritzPair{value, vector})
		}
	}
	ratio := func(p ritzPair) float64 { return max(p.value, 1/p.value) }
	slices.SortStableFunc(pairs, func(a, b ritzPair) int { return cmp.Compare(ratio(b), ratio(a)) })
	return pairs[:min(len(pairs), maxDirections)]
}
