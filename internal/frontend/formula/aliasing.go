package formula

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Aliased coefficients, which R's lm reports as "not defined because of singularities". Their columns of the design matrix
// are linear combinations of earlier ones, as with nested factors or empty cells. The priors keep the posterior proper, so
// nothing in the draws shows which estimates rest on them alone. The null space of the design matrix does.

// design is the design matrix of a linear predictor's population-level terms, without its intercept.
type design struct {
	terms    []*codedTerm // copies whose columns are not centred
	columns  int
	rows     int
	frame    *modelFrame
	constant bool // an intercept, thresholds or a term of cell means absorb a constant
}

// findAliases notes the aliased coefficients of a linear predictor, unless notes on empty cells have explained them, and
// adds a direction in their null space to the model's description. intercept is as for declareFixedEffects.
func (b *builder) findAliases(p *linearPredictor, intercept, explained bool) {
	d := design{rows: b.rows, frame: b.modelFrame, constant: p.fixed.has(nil)}
	compared, _ := comparedTerms(p.fixedEffects)
	for _, e := range compared {
		c := b.coefficients(p, e)
		if n := b.userPrior(append([]string{c.name}, c.aliases...)...); n == nil || !n.isCall("constant") {
			term := *e
			term.centred = false
			d.terms, d.columns = append(d.terms, &term), d.columns+len(e.sd)
		}
	}
	aliased, direction, shift := d.nullDirection(cmp.Or(p.scale.unit, 1))
	if aliased == nil {
		return
	}
	if !explained {
		more := ""
		if len(aliased) > 1 {
			more = fmt.Sprintf(" (and %s)", phrase.Count(len(aliased)-1, "more coefficient"))
		}
		b.emptyCells = append(b.emptyCells, fmt.Sprintf("%s%s is aliased%s: its column is a linear combination of others, "+
			"so only the priors separate their coefficients. Remove the redundant term", p.prefix, aliased[0], more))
	}
	moves := map[string][]float64{}
	for _, e := range d.terms {
		moves[p.prefix+e.name], direction = direction[:len(e.sd)], direction[len(e.sd):]
	}
	switch o := b.current; {
	case !d.constant:
	case intercept:
		moves[p.prefix+"Intercept"] = []float64{-shift}
	case o.family.support == categories: // thresholds are subtracted from
		moves[o.prefix+"threshold"] = slices.Repeat([]float64{shift}, len(o.thresholdLabels()))
	default: // the ordered intercepts of a mixture
		return
	}
	if b.description.NullDirection == nil {
		b.description.NullDirection = map[string][]float64{}
	}
	maps.Copy(b.description.NullDirection, moves)
}

// maxVerified bounds the cost of the pass that tests the null vectors of a sample one by one.
const maxVerified = 16

// nullDirection returns the labels of the aliased coefficients, and a change of all coefficients that adds the same shift
// to every row. It combines a null vector for each aliased coefficient, with weights that no contrast cancels. Each moves
// its own column's contribution by about unit.
func (d design) nullDirection(unit float64) (aliased []string, direction []float64, shift float64) {
	vectors, labels := d.nullVectors()
	sum := func() []float64 {
		direction := make([]float64, d.columns)
		for k, v := range vectors {
			_, u := math.Modf(math.Sqrt(float64(k+1) * math.Pi))
			for j, x := range v {
				direction[j] += float64(unit * (0.5 + u) * x)
			}
		}
		return direction
	}
	if _, ok := d.shiftOf(sum()); !ok { // some column is only nearly aliased, or only in a subsample of the rows
		if d.frame.isSample() {
			vectors = vectors[:min(len(vectors), maxVerified)]
			labels = labels[:len(vectors)]
			for _, v := range vectors {
				d.frame.request(d.frame.measureOf(d.effectOf(v)), nil)
			}
		}
		for k := len(vectors) - 1; k >= 0; k-- {
			if _, ok := d.shiftOf(vectors[k]); !ok {
				vectors, labels = slices.Delete(vectors, k, k+1), slices.Delete(labels, k, k+1)
			}
		}
	}
	if len(vectors) == 0 {
		return nil, nil, 0
	}
	direction = sum()
	shift, _ = d.shiftOf(direction)
	return labels, direction, shift
}

// nullVectors returns a candidate for each column that the Cholesky factorisation of the cross products drops: the column
// minus its regression on the earlier ones, scaled to a standard deviation of 1. There are none if the coefficients
// outnumber the rows, where a shrinkage prior is the point of the model.
func (d design) nullVectors() (vectors [][]float64, labels []string) {
	var centred []*codedTerm
	var all []string
	var sds []float64
	for _, e := range d.terms {
		term := *e
		term.centred = d.constant
		centred, sds = append(centred, &term), append(sds, e.sd...)
		for cell := range e.sd {
			all = append(all, e.label(cell))
		}
	}
	if d.columns == 0 {
		return nil, nil
	}
	l, rows := crossProducts(centred, d.columns, d.rows, nil)
	norms := make([]float64, d.columns)
	for j, row := range l {
		norms[j] = math.Sqrt(row[j])
	}
	if _, rank := varianceInflation(l); rank+1 >= rows {
		return nil, nil
	}
	for j, row := range l {
		variesElsewhere := d.frame.isSample() && !(norms[j] > 0) && sds[j] > 0
		if row[j] != 0 || variesElsewhere {
			continue
		}
		v := make([]float64, d.columns)
		if v[j] = 1; norms[j] > 0 { // otherwise the column is constant
			regression := slices.Clone(row[:j])
			for k := j - 1; k >= 0; k-- { // back substitution
				if l[k][k] != 0 {
					c := regression[k] / l[k][k]
					for i, x := range l[k][:k] {
						regression[i] -= float64(c * x)
					}
					v[k] = -c / norms[k]
				}
			}
			v[j] = 1 / norms[j]
		}
		vectors, labels = append(vectors, v), append(labels, all[j])
	}
	return vectors, labels
}

// shiftOf returns what a change of the coefficients adds to the first row, and whether the constant term can undo that in
// all rows.
func (d design) shiftOf(change []float64) (shift float64, ok bool) {
	added, size, first := make([]float64, d.rows), make([]float64, d.rows), 0
	for _, e := range d.terms {
		appendRow, _ := e.sparseRows(first, d.rows)
		var row []entry
		for i := range added {
			row = appendRow(row[:0], i)
			for _, x := range row {
				term := float64(x.value * change[x.column])
				added[i], size[i] = added[i]+term, size[i]+math.Abs(term)
			}
		}
		first += len(e.sd)
	}
	if d.constant {
		shift = added[0]
	}
	tolerance := 1e-7 * max(numeric.SD(size), 1e-4*slices.Max(size)) // lm's, or the rounding of columns far from 0
	differs := func(x float64) bool { return math.Abs(x-shift) > tolerance }
	ok = !slices.ContainsFunc(added, differs)
	if ok && d.frame.isSample() && slices.ContainsFunc(change, func(x float64) bool { return x != 0 }) {
		ok = !slices.ContainsFunc(d.frame.extremes(d.effectOf(change), added), differs)
	}
	return shift, ok
}

// effectOf returns what a change of the coefficients adds to each row.
func (d design) effectOf(change []float64) expr {
	sum := method(d.frame.columns[0].expr(), "Float").then("Mul", 0)
	zero := sum.then("Take", 0, 0) // brings the constants into the trace
	for _, e := range d.terms {
		coefficients := call("tensor.Lift", change[:len(e.sd)]).then("Reshape", e.shape())
		sum = sum.then("Add", e.contribution(zero.then("Add", coefficients)))
		change = change[len(e.sd):]
	}
	return sum
}
