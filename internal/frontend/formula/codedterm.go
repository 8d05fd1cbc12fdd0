package formula

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// codedTerm is a term with what the data say of it: an array of coefficients, with a dimension for each factor that has names, and a last one for a basis. No
// design matrix is made of it: rows look their coefficients up.
type codedTerm struct {
	name       string
	at         int
	factors    []factor
	covariates []covariate // which multiply the coefficient
	basis      *covariate
	// Of each coefficient's column of the design matrix.
	mean, sd []float64
	sumSD    float64 // of the sum of those columns
	// For autoscaled priors: see setScales. A scale is the root mean square of a column, about its mean if it is centred; an inflation is the root of its
	// variance inflation factor.
	scale, inflation []float64
	centred          bool
}

// codeTerms returns those of a sum of terms. As in R, a factor has contrasts where an earlier term has the rest of its term, and else a coefficient for each
// level. Where there is no intercept, the first factor has all levels in its place.
func (b *builder) codeTerms(terms termList, p *linearPredictor) []*codedTerm {
	var out []*codedTerm
	whole := !terms.has(nil)
	for k, t := range terms {
		if len(t) == 0 {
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
			}
			if whole = false; len(c.labels()) == 0 {
				fail(f.at, "%s is %q in all rows: there is nothing to compare", c.name, c.levels[0])
			}
			names, e.factors = append(names, c.name), append(e.factors, c)
		}
		e.name = strings.Join(names, ":")
		out = append(out, b.withMoments(e))
		b.noteReferences(e, p.prefix)
	}
	return out
}

// isCellMeans reports whether an effect has a coefficient for each level, or each combination of levels, and nothing else: its columns add up to 1.
func (e *codedTerm) isCellMeans() bool {
	return e.covariates == nil && e.basis == nil && !slices.ContainsFunc(e.factors, func(c factor) bool { return c.contrast != cellMeans })
}

// multiply multiplies an effect by numbers. Two bases make one, of all products.
func (b *builder) multiply(e *codedTerm, x covariate) {
	switch {
	case x.labels == nil:
		e.covariates = append(e.covariates, x)
	case e.basis == nil:
		e.basis = &x
	default:
		a, both := e.basis, covariate{name: e.basis.name + ":" + x.name}
		both.code = b.defineOnce(both.name+" basis", fmt.Sprintf("regress.Cross(%s, %s)", a.code, x.code))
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

// axes returns the names of the elements of each dimension.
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

// maxCoefficients is how many coefficients a term may have: more are a slip, such as a column of customers' numbers.
const maxCoefficients = 100_000

// withMoments computes the moments of the columns that a design matrix would have, from sums for each combination of levels.
func (b *builder) withMoments(e *codedTerm) *codedTerm {
	width := 1
	if e.basis != nil {
		width = len(e.basis.labels)
	}
	cells := width
	for _, c := range e.factors {
		if cells *= len(c.levels); cells > maxCoefficients {
			fail(e.at, "%s has more than %d coefficients: (1 | %s) has one for each that occurs", e.name, maxCoefficients, e.name)
		}
	}
	x := e.product(b.rows)
	if e.factors == nil && e.basis == nil { // numbers far from 0 keep their digits this way
		m := momentsOf(x)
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
			sums[cell*width+k] += w
			squares[cell*width+k] += float64(w * w)
		}
	}
	e.mean, e.sd = e.columnMoments(sums, squares, float64(b.rows), false)
	_, sd := e.columnMoments(sums, squares, float64(b.rows), true)
	e.sumSD = sd[0]
	return e
}

// columnMoments returns the moments of the columns, given the sums and the sums of squares for each combination of levels. With added those of a factor's
// coefficients are added up to one.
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

// plates returns the Go of a Context with a plate for each dimension of an effect. Later plates stand further left.
func (e *codedTerm) plates() string {
	code := "c"
	if e.basis != nil {
		code += fmt.Sprintf(".Plate(%q, %d, model.Coords(%s))", fmt.Sprintf("%s_basis%d", e.basis.name, len(e.basis.labels)), len(e.basis.labels), quoted(e.basis.labels))
	}
	for _, c := range slices.Backward(e.factors) {
		name := c.name + "_" + map[string]string{treatment: "compared", sumToZero: "sum", helmert: "helmert", cellMeans: "level"}[c.contrast]
		if c.contrast == treatment && c.reference > 0 {
			name += fmt.Sprint(c.reference)
		}
		code += fmt.Sprintf(".Plate(%q, %d, model.Coords(%s))", name, len(c.labels()), quoted(c.labels()))
	}
	return code
}

// contribution returns the Go of what each row has of an effect, given that of its coefficients.
func (e *codedTerm) contribution(code string) string {
	var at []string
	for axis, c := range e.factors {
		switch c.contrast {
		case treatment:
			code = fmt.Sprintf("regress.Treatment(%s, %d, %d)", code, axis, c.reference)
		case sumToZero, helmert:
			code = fmt.Sprintf("regress.%s(%s, %d)", c.contrast, code, axis)
		}
		at = append(at, c.expr())
	}
	if at != nil {
		code += ".At(" + strings.Join(at, ", ") + ")"
	}
	if e.basis != nil && at != nil {
		code += ".Mul(" + e.basis.code + ").Sum(1)"
	} else if e.basis != nil {
		code = e.basis.code + ".Dot(" + code + ")"
	}
	for _, f := range e.covariates {
		code += ".Mul(" + f.code + ")"
	}
	return code
}

// designColumn returns the Go of the column that one coefficient has in the design matrix.
func (e *codedTerm) designColumn(cell int) string {
	var factors []string
	place := e.multiIndex(cell)
	for k, c := range e.factors {
		weights := c.contrastColumn(place[k])
		if c.contrast == treatment || c.contrast == cellMeans {
			factors = append(factors, fmt.Sprintf("%s.Eq(%d).Float()", c.expr(), slices.Index(weights, 1)))
		} else {
			factors = append(factors, fmt.Sprintf("tensor.Lift(%s).At(%s)", slice(weights), c.expr()))
		}
	}
	if e.basis != nil {
		factors = append(factors, fmt.Sprintf("%s.Take(%d, 1)", e.basis.code, place[len(e.factors)]))
	}
	for _, f := range e.covariates {
		factors = append(factors, f.code)
	}
	code := factors[0]
	for _, f := range factors[1:] {
		code += ".Mul(" + f + ")"
	}
	return code
}
