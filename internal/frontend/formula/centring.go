package formula

import (
	"math"
	"slices"
)

// The choice between the centred and the non-centred parameterisation of random effects. Centring is better when a
// group's own rows are more informative about its effect than the population distribution is (Papaspiliopoulos, Roberts
// & Sköld 2007). An analysis of variance of the least squares residuals decides. The wrong choice samples the same
// posterior, with 10 to 100 times fewer effective draws per second.

// residuals holds the unexplained part of a response, roughly on the scale of the linear predictor.
type residuals []float64

// sweep removes from the rows of each cell their mean or, if x is given, their regression on x. It returns the
// explained sum of squares and the degrees of freedom used.
func (r residuals) sweep(cells []int, n int, x []float64) (explained, used float64) {
	rows, means, both, squares := make([]float64, n), make([]float64, n), make([]float64, n), make([]float64, n)
	for i, v := range x {
		rows[cells[i]]++
		means[cells[i]] += v
	}
	along := func(i int) float64 {
		if x == nil {
			return 1
		}
		return x[i] - means[cells[i]]/rows[cells[i]]
	}
	for i, v := range r {
		both[cells[i]] += float64(along(i) * v)
		squares[cells[i]] += float64(along(i) * along(i))
	}
	for k := range n {
		if squares[k] > 1e-20*means[k]*means[k] { // otherwise x is constant in the cell, up to rounding
			explained, used, both[k] = explained+both[k]*both[k]/squares[k], used+1, both[k]/squares[k]
		} else {
			both[k] = 0
		}
	}
	for i := range r {
		r[i] -= float64(both[cells[i]] * along(i))
	}
	return explained, used
}

// cellsOf returns each row's cell in the cross-classification by some factors, and the number of cells.
func cellsOf(rows int, columns ...*column) (cells []int, n int) {
	cells, n = make([]int, rows), 1
	for _, c := range columns {
		for i, level := range c.numbers {
			cells[i] = cells[i]*len(c.levels) + int(level)
		}
		n *= len(c.levels)
	}
	return cells, n
}

// workingResponse returns the current response minus its offsets, or nil unless p predicts its location. Counts are
// divided by their trials. logged says that the logarithm was taken.
func (b *builder) workingResponse(p *linearPredictor) (r residuals, logged bool) {
	o := b.current
	if p != o.mean || o.column.partial() || o.number != "" {
		return nil, false
	}
	r = residuals(slices.Clone(o.column.numbers))
	if n := o.additions["trials"]; n != nil {
		for i, trials := range b.compute(b.number(n.soleArgument()), n) {
			r[i] /= max(1, trials)
		}
	}
	if least := momentsOf(r).mean / 10; (o.link == "log" || o.family.name() == "lognormal") && least > 0 {
		for i := range r {
			r[i] = max(r[i], 0) + least
		}
		r, logged = logarithms(r...), true
	}
	for _, n := range p.offsets {
		for i, v := range b.compute(b.number(n), n) {
			r[i] -= v
		}
	}
	return r, logged
}

// sweepFixed removes the mean and the fixed effects of a linear predictor.
func (r residuals) sweepFixed(p *linearPredictor) {
	r.sweep(make([]int, len(r)), 1, nil)
	for _, e := range p.fixedEffects {
		cells, n := e.cells(len(r))
		r.sweep(cells, n, nil)
		if e.covariates != nil {
			r.sweep(cells, n, e.product(len(r)))
		}
	}
}

// cells is cellsOf for the factors of a term.
func (e *codedTerm) cells(rows int) (cells []int, n int) { return cellsOf(rows, e.columns()...) }

// columns returns those of the term's factors.
func (e *codedTerm) columns() (columns []*column) {
	for _, c := range e.factors {
		columns = append(columns, c.column)
	}
	return columns
}

// preferCentred reports whether the data show clearly that the groups differ in every one of their random effects.
func (b *builder) preferCentred(p *linearPredictor, by *column, effects []*codedTerm) bool {
	r, _ := b.workingResponse(p)
	if r == nil || by.field.Index != "" {
		return false
	}
	r.sweepFixed(p)
	cells, n := cellsOf(b.rows, by)
	free := float64(b.rows)
	for _, g := range p.random {
		if other, _ := b.grouping(g); !nestedIn(other, by) {
			theirs, m := cellsOf(b.rows, other)
			_, used := r.sweep(theirs, m, nil)
			free -= used
		}
	}
	explained, used := r.sweep(cells, n, nil)
	sums, counts := []float64{explained}, []float64{used}
	for _, e := range effects {
		if e.basis != nil {
			return false
		}
		for cell := range e.sd {
			explained, used := r.sweep(cells, n, e.column(cell, b.rows))
			sums, counts = append(sums, explained), append(counts, used)
		}
	}
	for _, used := range counts {
		free -= used
	}
	left := momentsOf(r).sd
	noise := left * left * float64(b.rows) / free
	for i, sum := range sums {
		// F is 1 + the ratio of the information in a group's rows to that in the population distribution. If the groups
		// do not differ, it is 1 ± √(2/groups).
		f := sum / (counts[i] - 1) / noise
		inAllRows := f
		if b.isSample() { // the information in a group grows with its rows
			inAllRows = 1 + (f-1)*float64(b.total())/float64(b.rows)
		}
		if !(free > 0 && inAllRows > 2.5 && (f-1)*math.Sqrt((counts[i]-1)/2) > 6) {
			return false
		}
	}
	return true
}

// nestedIn reports whether each level of inner occurs with only one level of outer.
func nestedIn(inner, outer *column) bool {
	in := make([]float64, len(inner.levels))
	for i, level := range inner.numbers {
		if was := in[int(level)]; was != 0 && was != outer.numbers[i]+1 {
			return false
		}
		in[int(level)] = outer.numbers[i] + 1
	}
	return true
}

// product returns the product of the term's covariates in each row.
func (e *codedTerm) product(rows int) []float64 {
	x := slices.Repeat([]float64{1}, rows)
	for _, f := range e.covariates {
		for i, v := range f.values {
			x[i] *= v
		}
	}
	return x
}

// column returns the values of one column of the design matrix. The term must have no basis.
func (e *codedTerm) column(cell, rows int) []float64 {
	x := e.product(rows)
	for k, c := range e.factors {
		weights := c.contrastColumn(e.multiIndex(cell)[k])
		for i, level := range c.numbers {
			x[i] *= weights[int(level)]
		}
	}
	return x
}
