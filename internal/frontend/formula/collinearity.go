package formula

import (
	"math"
	"slices"
)

// The scale of a column of the design matrix, by which the prior of its coefficient is divided.
//
// rstanarm takes the column's standard deviation. That is too large where columns are collinear: in y ~ g * year the coefficient of g is the difference in the
// year 0. So the standard deviation is divided by the root of the column's variance inflation factor, which leaves that of the part of the column that the
// others don't explain. A least squares coefficient is at most sd(y) over that, under any coding of the same model.

const (
	// maxVIFColumns is how many columns are compared with each other: the cost is cubic, a third of a second for these.
	maxVIFColumns = 1000
	// maxCrossProducts bounds the cost of the cross products, to about half a second. Beyond it they are of a subset of the rows.
	maxCrossProducts = 3e8
	// aliasTolerance is the unexplained share of a column's variance below which it is rounding error.
	aliasTolerance = 1e-11
)

// setScales sets the scales of some effects. If the design spans a constant they are those of centred columns, except in levels, the effect that stands in
// for the intercept, if there is one.
func (b *builder) setScales(effects []*codedTerm, constant bool, levels *codedTerm) {
	for _, e := range effects {
		e.centred, e.scale = constant && e != levels, slices.Clone(e.sd)
		for i := range e.scale {
			if !e.centred {
				e.scale[i] = moments{e.mean[i], e.sd[i]}.rms()
			}
		}
		e.inflation = slices.Repeat([]float64{1}, len(e.sd))
	}
	compared, columns := []*codedTerm{}, 0
	for _, e := range effects {
		if columns+len(e.sd) <= maxVIFColumns {
			compared, columns = append(compared, e), columns+len(e.sd)
		}
	}
	if columns < 2 {
		return
	}
	products, rows := crossProducts(compared, columns, b.rows)
	factors, rank := varianceInflation(products)
	if constant && levels == nil {
		rank, columns = rank+1, columns+1
	}
	if rank >= rows && rank < columns { // more coefficients than rows: only the priors tell them apart
		return
	}
	chance := float64(rows) / float64(max(1, rows-rank+1)) // the factor that unrelated columns have
	for _, e := range compared {
		for i := range e.inflation {
			e.inflation[i] = math.Sqrt(max(1, factors[i]/chance))
		}
		factors = factors[len(e.sd):]
	}
}

// entry is an element of a row of the design matrix that is not known to be 0.
type entry struct {
	column int
	value  float64
}

// sparseRows returns a function that appends the entries of an effect in a row, counting its columns from first, and how many it appends at most.
func (e *codedTerm) sparseRows(first, rows int) (appendRow func(to []entry, row int) []entry, most int) {
	x, shape, most := e.product(rows), e.shape(), 1
	ofLevel := make([][][]entry, len(e.factors)) // by factor and level: the coefficients that count for it
	for k, c := range e.factors {
		ofLevel[k] = make([][]entry, len(c.levels))
		for j := range shape[k] {
			c.weights(j, func(level int, w float64) { ofLevel[k][level] = append(ofLevel[k][level], entry{j, w}) })
		}
		most *= len(slices.MaxFunc(ofLevel[k], func(a, b []entry) int { return len(a) - len(b) }))
	}
	width := 1
	if e.basis != nil {
		width = len(e.basis.labels)
	}
	var expand func(to []entry, row, k int, so entry) []entry
	expand = func(to []entry, row, k int, so entry) []entry {
		if k < len(e.factors) {
			for _, w := range ofLevel[k][int(e.factors[k].numbers[row])] {
				to = expand(to, row, k+1, entry{so.column*shape[k] + w.column, so.value * w.value})
			}
			return to
		}
		for j := range width {
			cell, value := so.column*width+j, so.value
			if e.basis != nil {
				value = float64(value * e.basis.values[row*width+j])
			}
			if e.centred && e.factors == nil { // numbers far from 0 keep their digits this way
				value -= e.mean[cell]
			}
			to = append(to, entry{first + cell, value})
		}
		return to
	}
	return func(to []entry, row int) []entry { return expand(to, row, 0, entry{0, x[row]}) }, most * width
}

// crossProducts returns the lower triangle of the mean cross products of the effects' columns, about their means where they are centred, and the number of
// rows that these are of.
func crossProducts(effects []*codedTerm, columns, rows int) (products [][]float64, used int) {
	var parts []func([]entry, int) []entry
	var centred []bool
	most := 0
	for _, e := range effects {
		part, n := e.sparseRows(len(centred), rows)
		parts, most, centred = append(parts, part), most+n, append(centred, slices.Repeat([]bool{e.centred}, len(e.sd))...)
	}
	means := make([]float64, columns)
	for j := range columns {
		products = append(products, make([]float64, j+1))
	}
	const rowsPerColumn = 4 // fewer would make columns look collinear
	share := max(2*maxCrossProducts/float64(most*most), rowsPerColumn*float64(columns)) / float64(rows)
	var row []entry
	for i := range rows {
		// Multiples of the golden ratio are spread evenly, and have no period in common with a designed experiment.
		if _, u := math.Modf(float64(i) * math.Phi); u >= share {
			continue
		}
		row, used = row[:0], used+1
		for _, part := range parts {
			row = part(row, i)
		}
		for k, a := range row { // in the order of their columns
			means[a.column] += a.value
			for _, c := range row[:k+1] {
				products[a.column][c.column] += float64(a.value * c.value)
			}
		}
	}
	n := float64(used)
	for j, line := range products {
		for k := range line {
			if line[k] /= n; centred[j] || centred[k] {
				line[k] -= float64((means[j] / n) * (means[k] / n))
			}
		}
	}
	return products, used
}

// varianceInflation returns the variance inflation factor of each column, the diagonal of the inverse correlation matrix, and the rank. A column that earlier
// ones determine is left out, as R's lm does, and has the factor 1. It overwrites the cross products with the Cholesky factor of the correlations.
func varianceInflation(l [][]float64) (factors []float64, rank int) {
	dot := func(a, b []float64) (sum float64) {
		for i, x := range a {
			sum += float64(x * b[i])
		}
		return sum
	}
	norms := make([]float64, len(l))
	for j, row := range l {
		norms[j], row[j] = math.Sqrt(row[j]), 0
		for k := range j {
			if l[k][k] == 0 {
				row[k] = 0
			} else {
				row[k] = (row[k]/(norms[j]*norms[k]) - dot(row[:k], l[k])) / l[k][k]
			}
		}
		if left := 1 - dot(row[:j], row); norms[j] > 0 && left > aliasTolerance {
			row[j], rank = math.Sqrt(left), rank+1
		}
	}
	factors = slices.Repeat([]float64{1}, len(l))
	x := make([]float64, len(l)) // a column of the factor's inverse
	for j := range l {
		if l[j][j] == 0 {
			continue
		}
		x[j] = 1 / l[j][j]
		for i := j + 1; i < len(l); i++ {
			if x[i] = 0; l[i][i] != 0 {
				x[i] = -dot(l[i][j:i], x[j:]) / l[i][i]
			}
		}
		factors[j] = dot(x[j:], x[j:])
	}
	return factors, rank
}
