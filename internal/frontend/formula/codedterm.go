package formula

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// codedTerm is a term whose factors have been coded with contrasts. Its coefficients form an array with a dimension for
// each factor and a last one for a basis. No design matrix is built: each row indexes that array.
type codedTerm struct {
	name       string
	at         int
	factors    []factor
	covariates []covariate // their product multiplies the coefficient
	basis      *covariate
	// The moments of each coefficient's column of the design matrix.
	mean, sd []float64
	sumSD    float64 // of the sum of those columns
	// For autoscaled priors; see setScales. scale is the root mean square of a column, about its mean if it is centred,
	// and inflation is the square root of its variance inflation factor.
	scale, inflation []float64
	centred          bool
}

// codeTerms codes a list of terms by R's rule: a factor gets contrasts if an earlier term contains the rest of its
// term, and otherwise one coefficient per level. Without an intercept, the first factor gets all its levels.
func (b *builder) codeTerms(terms termList, p *linearPredictor) []*codedTerm {
	var out []*codedTerm
	whole := !terms.has(nil)
	for k, t := range terms {
		if len(t) == 0 || t.isStrata() && p.name == "" {
			continue
		}
		e := &codedTerm{at: t[0].at}
		var names []string
		for i, f := range t {
			c, ok := b.factor(f)
			if !ok {
				x := b.covariate(f, p)
				names = append(names, x.name)
				b.multiply(e, x)
				continue
			}
			if whole || len(t) > 1 && !slices.ContainsFunc(terms[:k], t.without(i).within) {
				c.contrast = cellMeans
			} else if len(c.levels) > 1 {
				c = b.withFileContrasts(c, f)
			}
			if whole = false; len(c.labels()) == 0 {
				fail(f.at, "%s is %q in all rows: a factor needs at least two levels", c.name, c.levels[0])
			}
			names, e.factors = append(names, c.name), append(e.factors, c)
		}
		e.name = strings.Join(names, ":")
		out = append(out, e)
		b.requestMoments(e)
		b.noteReferences(e, p.prefix)
	}
	for _, e := range out {
		b.withMoments(e)
	}
	return out
}

// isCellMeans reports whether the term has exactly one coefficient per combination of levels, so that its columns sum
// to 1.
func (e *codedTerm) isCellMeans() bool {
	return e.covariates == nil && e.basis == nil && !slices.ContainsFunc(e.factors, func(c factor) bool { return c.contrast != cellMeans })
}

// multiply multiplies a term by a covariate. Two bases are combined into their tensor product.
func (b *builder) multiply(e *codedTerm, x covariate) {
	switch {
	case x.labels == nil:
		e.covariates = append(e.covariates, x)
	case e.basis == nil:
		e.basis = &x
	default:
		a, both := e.basis, covariate{name: e.basis.name + ":" + x.name}
		product := call("regress.TensorProduct", a.expr, x.expr)
		both.expr = b.standsFor(b.defineOnce(both.name+" basis", product), product)
		for _, first := range a.labels {
			for _, second := range x.labels {
				both.labels = append(both.labels, first+","+second)
			}
		}
		for i, v := range a.values {
			for _, w := range x.values[i/len(a.labels)*len(x.labels):][:len(x.labels)] {
				both.values = append(both.values, v*w)
			}
		}
		e.basis = &both
	}
}

// axes returns the labels along each dimension of the coefficients.
func (e *codedTerm) axes() (labels [][]string) {
	for _, c := range e.factors {
		labels = append(labels, c.labels())
	}
	if e.basis != nil {
		labels = append(labels, e.basis.labels)
	}
	return labels
}

func (e *codedTerm) shape() (shape []int) {
	for _, labels := range e.axes() {
		shape = append(shape, len(labels))
	}
	return shape
}

// multiIndex returns the index of a coefficient along each dimension.
func (e *codedTerm) multiIndex(cell int) []int {
	place := e.shape()
	for k := len(place) - 1; k >= 0; k-- {
		place[k], cell = cell%place[k], cell/place[k]
	}
	return place
}

// label names a coefficient: price, or variant[b].
func (e *codedTerm) label(cell int) string {
	var parts []string
	for k, i := range e.multiIndex(cell) {
		parts = append(parts, e.axes()[k][i])
	}
	if parts == nil {
		return e.name
	}
	return e.name + "[" + strings.Join(parts, ",") + "]"
}

// maxCoefficients limits the size of a term. More suggest a mistake, such as a column of customer numbers.
const maxCoefficients = 100_000

// size returns the number of the term's basis functions, and their product with its combinations of levels.
func (e *codedTerm) size() (width, cells int) {
	width = 1
	if e.basis != nil {
		width = len(e.basis.labels)
	}
	cells = width
	for _, c := range e.factors {
		if cells *= len(c.levels); cells > maxCoefficients {
			fail(e.at, "%s has more than %d coefficients: (1 | %s) has one only for each combination that occurs", e.name,
				maxCoefficients, e.name)
		}
	}
	return width, cells
}

// requestMoments announces what withMoments will ask of a survey, so that one pass serves several terms.
func (b *builder) requestMoments(e *codedTerm) {
	e.size() // fails for too many coefficients
	if m, ok := b.cellMeasure(e.columns()); ok {
		b.request(m, nil)
	} else if e.factors == nil && e.basis == nil && b.needsPass(e.designColumn(0)) {
		x, _, _ := unstandardised(e.designColumn(0))
		b.request(b.measureOf(x), nil)
	}
}

// withMoments computes the moments of the term's design matrix columns from sums over each combination of levels.
func (b *builder) withMoments(e *codedTerm) *codedTerm {
	width, cells := e.size()
	x := e.product(b.rows)
	if e.factors == nil && e.basis == nil { // two passes keep the precision of values far from 0
		m := b.momentsIn(e.designColumn(0), x)
		e.mean, e.sd, e.sumSD = []float64{m.mean}, []float64{m.sd}, m.sd
		return e
	}
	sums, squares := make([]float64, cells), make([]float64, cells)
	for i, v := range x {
		cell := 0
		for _, c := range e.factors {
			cell = cell*len(c.levels) + int(c.numbers[i])
		}
		for k := range width {
			w := v
			if e.basis != nil {
				w *= e.basis.values[i*width+k]
			}
			sums[cell*width+k] += float64(b.weight(i) * w)
			squares[cell*width+k] += float64(b.weight(i) * w * w)
		}
	}
	b.extrapolate(e, sums)
	b.extrapolate(e, squares)
	e.mean, e.sd = e.columnMoments(sums, squares, float64(b.total()), false)
	_, sd := e.columnMoments(sums, squares, float64(b.total()), true)
	e.sumSD = sd[0]
	return e
}

// columnMoments returns the moments of the columns, given sums and sums of squares for each combination of levels. With
// added, the columns of each factor are summed into one.
func (e *codedTerm) columnMoments(sums, squares []float64, rows float64, added bool) (mean, sd []float64) {
	outer := 1
	for _, c := range e.factors {
		levels, n, weights := len(c.levels), len(c.labels()), c.weights
		if added {
			total := make([]float64, levels)
			for j := range n {
				c.weights(j, func(level int, w float64) { total[level] += w })
			}
			n, weights = 1, func(_ int, f func(int, float64)) {
				for level, w := range total {
					f(level, w)
				}
			}
		}
		inner := len(sums) / outer / levels
		s, q := make([]float64, outer*n*inner), make([]float64, outer*n*inner)
		for i := range s {
			weights(i/inner%n, func(level int, w float64) {
				from := (i/inner/n*levels+level)*inner + i%inner
				s[i], q[i] = s[i]+float64(w*sums[from]), q[i]+float64(w*w*squares[from])
			})
		}
		sums, squares, outer = s, q, outer*n
	}
	for i := range sums {
		m := sums[i] / rows
		mean, sd = append(mean, m), append(sd, math.Sqrt(math.Max(0, squares[i]/rows-float64(m*m))))
	}
	return mean, sd
}

// plates returns a context with a plate for each dimension of the coefficients. Later plates are outer dimensions.
func (e *codedTerm) plates() expr { return e.platesIn(rootContext()) }

// platesIn is plates around the dimensions of another context.
func (e *codedTerm) platesIn(context expr) expr {
	if e.basis != nil {
		context = labelledPlate(context, fmt.Sprintf("%s_basis%d", e.basis.name, len(e.basis.labels)), e.basis.labels)
	}
	suffixes := map[string]string{treatment: "compared", sumToZero: "sum", helmert: "helmert", polynomial: "degree",
		fileMatrix: "contrast", cellMeans: "level"}
	for _, c := range slices.Backward(e.factors) {
		name := c.name + "_" + suffixes[c.contrast]
		if c.contrast == treatment && c.reference > 0 {
			name += fmt.Sprint(c.reference)
		}
		context = labelledPlate(context, name, c.labels())
	}
	return context
}

// contribution returns what the term adds to the linear predictor of each row, given its coefficients.
func (e *codedTerm) contribution(x expr) expr {
	var indices []expr
	for axis, c := range e.factors {
		switch c.contrast {
		case treatment:
			x = call("regress.Treatment", x, axis, c.reference)
		case sumToZero, helmert, polynomial:
			x = call("regress."+c.contrast, x, axis)
		case fileMatrix:
			x = call("regress.Contrasts", x, axis, slices.Concat(c.data.Declared.Contrasts.Columns...))
		}
		indices = append(indices, c.expr())
	}
	if indices != nil {
		x = method(x, "At", indices)
	}
	if e.basis != nil && indices != nil {
		x = method(x, "Mul", e.basis.expr).then("Sum", 1)
	} else if e.basis != nil {
		x = method(e.basis.expr, "Dot", x)
	}
	for _, f := range e.covariates {
		x = method(x, "Mul", f.expr)
	}
	return x
}

// designColumn returns the column of the design matrix that belongs to one coefficient.
func (e *codedTerm) designColumn(cell int) expr {
	var operands []expr
	index := e.multiIndex(cell)
	for k, c := range e.factors {
		weights := c.contrastColumn(index[k])
		if c.contrast == treatment || c.contrast == cellMeans {
			operands = append(operands, method(c.expr(), "Eq", slices.Index(weights, 1)).then("Float"))
		} else {
			operands = append(operands, call("tensor.Lift", weights).then("At", c.expr()))
		}
	}
	if e.basis != nil {
		operands = append(operands, method(e.basis.expr, "Take", index[len(e.factors)], 1))
	}
	for _, f := range e.covariates {
		operands = append(operands, f.expr)
	}
	product := operands[0]
	for _, x := range operands[1:] {
		product = method(product, "Mul", x)
	}
	return product
}
