package multilevel

// This file has the sparse precision matrix of the levels, and its factorisation.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// levelMatrix is a symmetric matrix over the levels, with entries on the diagonal and along the links.
type levelMatrix struct {
	*layout
	diagonal []float64
	entries  [][]float64 // for each link, and each level of its child
}

// eachLink calls visit for each link of a factor, with the entries and the parent factor.
func (a *levelMatrix) eachLink(f *factor, visit func(k *link, entries []float64, parent *factor)) {
	for i := range f.links {
		k := &f.links[i]
		visit(k, a.entries[k.index], &a.factors[k.parent])
	}
}

// times returns the product with a vector.
func (a *levelMatrix) times(x []float64) []float64 {
	out := vec.Multiply(slices.Clone(x), a.diagonal)
	for _, f := range a.factors {
		a.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			for i, p := range k.parents {
				out[f.from+i] += float64(entries[i] * x[parent.from+int(p)])
				out[parent.from+int(p)] += float64(entries[i] * x[f.from+i])
			}
		})
	}
	return out
}

// block returns the places of one level's entries in some twins, row-major. They are nil where two twins have no link.
func (a *levelMatrix) block(twins []int, level int) []*float64 {
	n := len(twins)
	places := make([]*float64, n*n)
	for i, twin := range twins {
		f := &a.factors[twin]
		places[i*n+i] = &a.diagonal[f.from+level]
		for j := i + 1; j < n; j++ {
			if k := f.linkTo(twins[j]); k != nil {
				places[i*n+j] = &a.entries[k.index][level]
				places[j*n+i] = places[i*n+j]
			}
		}
	}
	return places
}

// A level is a saddle if its likelihood curves upwards by the share clearSaddle of the posterior's curvature. That exceeds the
// error of the differences, which decides the sign where a level has fewer rows than twins.
const clearSaddle = 0.01

// flattenSaddles makes a likelihood's curvature positive semidefinite in each level of some twins, by adding to its diagonal
// until the least eigenvalue is 0. A product of effects, such as an item's slope and difficulty, is a saddle far from the
// mode. The posterior's curvature grows by as much. It returns the number of clear saddles.
func (a *levelMatrix) flattenSaddles(twins []int, posterior *levelMatrix) (saddles int) {
	n, first := len(twins), a.factors[twins[0]]
	scaled := make([]float64, n*n)
	for level := range first.to - first.from {
		own, whole := a.block(twins, level), posterior.block(twins, level)
		for i, place := range own {
			if scaled[i] = 0; place != nil {
				scaled[i] = *place / math.Sqrt(*whole[i/n*(n+1)]**whole[i%n*(n+1)])
			}
		}
		if !numeric.IsFinite(numeric.Sum(scaled)) || lanes.Factor(slices.Clone(scaled), n) {
			continue
		}
		values, _ := dense.Eigen(n, scaled)
		lift := max(0, -slices.Min(values))
		if lift > clearSaddle {
			saddles++
		}
		for i := range n {
			added := float64(lift * *whole[i*(n+1)])
			*own[i*(n+1)] += added
			*whole[i*(n+1)] += added
		}
	}
	return saddles
}

// levelFactor is a Cholesky factor L, with the pattern of a levelMatrix. Children are eliminated before their parents, which
// creates no entries unless two parents are crossed. Those are dropped.
type levelFactor struct{ levelMatrix }

// factorise overwrites a. The factor has NaN if a is not positive definite. conditional.go traces the same steps.
func (a *levelMatrix) factorise() *levelFactor {
	for _, f := range a.factors {
		roots := vec.Each(f.of(a.diagonal), math.Sqrt)
		copy(f.of(a.diagonal), roots)
		a.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			for i, p := range k.parents {
				entries[i] /= roots[i]
				a.diagonal[parent.from+int(p)] -= vec.Square(entries[i])
			}
		})
		a.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			a.eachLink(&f, func(other *link, otherEntries []float64, _ *factor) {
				if between := parent.linkTo(other.parent); between != nil {
					for i, p := range k.parents {
						a.entries[between.index][p] -= float64(entries[i] * otherEntries[i])
					}
				}
			})
		})
	}
	return &levelFactor{*a}
}

// whiten returns L⁻¹·gradient, which is the gradient in the coordinates z of spread.
func (l *levelFactor) whiten(gradient []float64) []float64 {
	out := slices.Clone(gradient)
	for _, f := range l.factors {
		for i := f.from; i < f.to; i++ {
			out[i] /= l.diagonal[i]
		}
		l.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			for i, p := range k.parents {
				out[parent.from+int(p)] -= float64(entries[i] * out[f.from+i])
			}
		})
	}
	return out
}

// unwhiten is the inverse of whiten.
func (l *levelFactor) unwhiten(z []float64) []float64 {
	out := vec.Multiply(slices.Clone(z), l.diagonal)
	for _, f := range l.factors {
		l.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			for i, p := range k.parents {
				out[parent.from+int(p)] += float64(entries[i] * z[f.from+i])
			}
		})
	}
	return out
}

// spread returns L⁻ᵀ·z, which has the matrix as its precision if z is standard normal.
func (l *levelFactor) spread(z []float64) []float64 {
	out := slices.Clone(z)
	for _, f := range slices.Backward(l.factors) {
		l.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			for i, p := range k.parents {
				out[f.from+i] -= float64(entries[i] * out[parent.from+int(p)])
			}
		})
		for i := f.from; i < f.to; i++ {
			out[i] /= l.diagonal[i]
		}
	}
	return out
}

// unspread is the inverse of spread.
func (l *levelFactor) unspread(x []float64) []float64 {
	out := vec.Multiply(slices.Clone(x), l.diagonal)
	for _, f := range l.factors {
		l.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			for i, p := range k.parents {
				out[f.from+i] += float64(entries[i] * x[parent.from+int(p)])
			}
		})
	}
	return out
}

// conditionalSD returns the standard deviation of each level given all others. That of a parent can be far below its
// marginal one, which is a small difference of large entries.
func (l *levelFactor) conditionalSD() []float64 {
	precisions := vec.Each(l.diagonal, vec.Square)
	for _, f := range l.factors {
		l.eachLink(&f, func(k *link, entries []float64, parent *factor) {
			for i, p := range k.parents {
				precisions[parent.from+int(p)] += vec.Square(entries[i])
			}
		})
	}
	return vec.Each(precisions, func(precision float64) float64 { return 1 / math.Sqrt(precision) })
}

// levelHessian returns the negative Hessian in the levels, averaged over position ± offset. The levels of a factor share no
// row, so one difference of gradients moves them all (Curtis, Powell & Reid 1974). sd is about that of each level.
func (m *posterior) levelHessian(position, offset, sd []float64) *levelMatrix {
	points := [][]float64{position}
	for _, f := range m.factors {
		points = append(points, moved(position, m.levels[f.from:f.to], differenceStep, f.of(sd)))
	}
	_, gradients := m.average(m.pass, offset, points...)
	fall := func(moved, level int) float64 {
		element := m.levels[level]
		return (gradients[0][element] - gradients[1+moved][element]) / differenceStep
	}
	a := &levelMatrix{layout: m.layout}
	for i, f := range m.factors {
		for level := f.from; level < f.to; level++ {
			a.diagonal = append(a.diagonal, fall(i, level)/sd[level])
		}
		for _, k := range f.links {
			parentSD := m.factors[k.parent].of(sd)
			entries := make([]float64, len(k.parents))
			for j, p := range k.parents {
				entries[j] = fall(k.parent, f.from+j) / parentSD[p]
			}
			for _, j := range k.absent {
				entries[j] = 0
			}
			a.entries = append(a.entries, entries)
		}
	}
	return a
}
