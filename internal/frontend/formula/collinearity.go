package formula

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// The scale of a column of the design matrix, by which the prior of its coefficient is divided.
//
// rstanarm uses the column's standard deviation. That is too large for collinear columns: in y ~ g * year the
// coefficient of g is the difference in the year 0. So the standard deviation is divided by the square root of the
// column's variance inflation factor (VIF), which gives the residual standard deviation of the column given the others.
// A least squares coefficient is at most sd(y) divided by that, under any coding of the same model.

const (
	// maxVIFColumns limits the columns that get a VIF. The cost is cubic: a third of a second at this limit.
	maxVIFColumns = 1000
	// maxCrossProducts limits the cost of the cross products to about half a second. Beyond it, rows are subsampled.
	maxCrossProducts = 3e8
	// aliasTolerance is the unexplained fraction of a column's variance below which the column is aliased.
	aliasTolerance = 1e-11
)

// setScales sets the scales and inflations of some terms. If the design spans a constant, columns are centred first,
// except those of levels, the cell-means term that replaces the intercept (nil if there is none). It reports
// whether some column is aliased.
func (b *builder) setScales(effects []*codedTerm, constant bool, levels *codedTerm) (aliased bool) {
	for _, e := range effects {
		e.centred, e.scale = constant && e != levels, slices.Clone(e.sd)
		for i := range e.scale {
			if !e.centred {
				e.scale[i] = moments{e.mean[i], e.sd[i]}.rms()
			}
		}
		if b.isSample() && e.covariates != nil {
			fillScales(e.scale)
		}
		e.inflation = slices.Repeat([]float64{1}, len(e.sd))
	}
	compared, columns := comparedTerms(effects)
	if columns < 2 {
		return false
	}
	products, rows := crossProducts(compared, columns, b.rows, b.rowWeights())
	factors, rank := varianceInflation(products)
	if constant && levels == nil {
		rank, columns = rank+1, columns+1
	}
	if rank >= rows && rank < columns { // more coefficients than rows: only the priors identify them
		return false
	}
	chance := float64(rows) / float64(max(1, rows-rank+1)) // the VIF expected of independent columns
	for _, e := range compared {
		for i := range e.inflation {
			e.inflation[i] = math.Sqrt(max(1, factors[i]/chance))
		}
		factors = factors[len(e.sd):]
	}
	return rank < columns
}

// fillScales replaces scales of 0 by the least other one. A sample may lack the few rows of a cell in which a sparse
// covariate is not 0, and that cell's prior must still follow the covariate's units.
func fillScales(scales []float64) {
	known := slices.DeleteFunc(slices.Clone(scales), func(scale float64) bool { return scale == 0 })
	if len(known) == 0 {
		return
	}
	least := slices.Min(known)
	for i := range scales {
		scales[i] = max(scales[i], least)
	}
}

// comparedTerms returns the terms that fit within maxVIFColumns, and the number of their columns.
func comparedTerms(effects []*codedTerm) (compared []*codedTerm, columns int) {
	for _, e := range effects {
		if columns+len(e.sd) <= maxVIFColumns {
			compared, columns = append(compared, e), columns+len(e.sd)
		}
	}
	return compared, columns
}

// entry is a structural nonzero in a row of the design matrix.
type entry struct {
	column int
	value  float64
}

// sparseRows returns a function that appends the term's entries in a row, numbering its columns from first, and the
// largest number of entries that it appends.
func (e *codedTerm) sparseRows(first, rows int) (appendRow func(to []entry, row int) []entry, most int) {
	x, shape, most := e.product(rows), e.shape(), 1
	ofLevel := make([][][]entry, len(e.factors)) // by factor and level: the nonzero contrast weights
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
			if e.centred && e.factors == nil { // centring first keeps the precision of values far from 0
				value -= e.mean[cell]
			}
			to = append(to, entry{first + cell, value})
		}
		return to
	}
	return func(to []entry, row int) []entry { return expand(to, row, 0, entry{0, x[row]}) }, most * width
}

// crossProducts returns the lower triangle of X'X/n for the terms' columns, centred where the terms are, and n, the
// number of rows used. weights are those of a sample's rows, or nil.
func crossProducts(effects []*codedTerm, columns, rows int, weights []float64) (products [][]float64, used int) {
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
	n := 0.0
	for i := range rows {
		// Multiples of the golden ratio are equidistributed and share no period with a designed experiment.
		if _, u := math.Modf(float64(float64(i) * math.Phi)); u >= share {
			continue
		}
		row, used = row[:0], used+1
		for _, part := range parts {
			row = part(row, i)
		}
		weight := 1.0
		if weights != nil {
			weight = weights[i]
		}
		n += weight
		for k, a := range row { // sorted by column
			a.value = float64(weight * a.value)
			means[a.column] += a.value
			for _, c := range row[:k+1] {
				products[a.column][c.column] += float64(a.value * c.value)
			}
		}
	}
	for j, line := range products {
		for k := range line {
			if line[k] /= n; centred[j] || centred[k] {
				line[k] -= float64((means[j] / n) * (means[k] / n))
			}
		}
	}
	return products, used
}

// varianceInflation returns the VIF of each column, which is the diagonal of the inverse correlation matrix, and the
// rank. As in R's lm, a column that is aliased with earlier ones is dropped; its VIF is 1. The cross products in l are
// overwritten with the Cholesky factor of the correlation matrix.
func varianceInflation(l [][]float64) (factors []float64, rank int) {
	norms := make([]float64, len(l))
	for j, row := range l {
		norms[j], row[j] = math.Sqrt(row[j]), 0
		for k := range j {
			if l[k][k] == 0 {
				row[k] = 0
			} else {
				row[k] = (row[k]/(norms[j]*norms[k]) - numeric.Dot(row[:k], l[k])) / l[k][k]
			}
		}
		if left := 1 - numeric.Dot(row[:j], row); norms[j] > 0 && left > aliasTolerance {
			row[j], rank = math.Sqrt(left), rank+1
		}
	}
	factors = slices.Repeat([]float64{1}, len(l))
	x := make([]float64, len(l)) // a column of the inverse Cholesky factor
	for j := range l {
		if l[j][j] == 0 {
			continue
		}
		x[j] = 1 / l[j][j]
		for i := j + 1; i < len(l); i++ {
			if x[i] = 0; l[i][i] != 0 {
				x[i] = -numeric.Dot(l[i][j:i], x[j:]) / l[i][i]
			}
		}
		factors[j] = numeric.Dot(x[j:], x[j:])
	}
	return factors, rank
}
