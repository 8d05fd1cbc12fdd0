package formula

// Statistics and checks of all rows. A frame that holds them answers directly. One that holds a sample asks its survey,
// and defers what it can, so that many questions share a pass.

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// total returns the number of rows that the model is fitted to.
func (t *modelFrame) total() int {
	if t.table != nil {
		return t.table.total
	}
	return t.rows
}

// isSample reports whether the columns lack some of those rows.
func (t *modelFrame) isSample() bool { return t.rows < t.total() }

// needsPass reports whether e may have other values in the table than in the frame.
func (t *modelFrame) needsPass(e expr) bool {
	return t.isSample() && leaves[columnRef](t.inlined(e)) != nil
}

// inlined returns e with its variables replaced by their values in each row.
func (t *modelFrame) inlined(e expr) expr {
	for _, v := range leaves[variable](e) {
		if value := t.rowValues[v.name]; value != nil {
			e = replaced(e, v.name, t.inlined(value))
		}
	}
	return e
}

// standsFor records the value of a variable in each row, or a typical one if it is latent, and returns the variable.
func (t *modelFrame) standsFor(v, value expr) expr {
	if t.rowValues == nil {
		t.rowValues = map[string]expr{}
	}
	t.rowValues[v.String()] = value
	return v
}

// expressionOf returns e as a plain value. It rounds the table's numbers to the given type first.
func (t *modelFrame) expressionOf(e expr, float tensor.DType) dataset.Expression {
	e = t.inlined(e)
	var inputs []string
	for _, ref := range leaves[columnRef](e) {
		if name := ref.column.field.Name; !slices.Contains(inputs, name) {
			inputs = append(inputs, name)
		}
	}
	if _, ok := e.(columnRef); ok && float == tensor.F64 {
		return dataset.Expression{Inputs: inputs}
	}
	return must(dataset.NewExpression(inputs, func(in []tensor.Value) tensor.Value {
		return tensor.In(in[0], e.eval(&scope{column: func(c *column) any {
			x := in[slices.Index(inputs, c.field.Name)]
			if c.levels != nil {
				return x.Convert(tensor.I32)
			} else if c.derive != nil {
				return x
			}
			return x.Convert(float).Convert(tensor.F64)
		}}))
	}))
}

func (t *modelFrame) measureOf(e expr) dataset.Measure {
	return dataset.Measure{Expression: t.expressionOf(e, t.float)}
}

func keyOf(m dataset.Measure) string { return fmt.Sprintf("%#v", m) }

// request is a measure that waits for the next pass.
type request struct {
	measure dataset.Measure
	use     func(*dataset.Statistics) // may be nil
}

// request asks for statistics. It passes them to use at once if they are known, and otherwise after the next pass.
func (t *modelFrame) request(m dataset.Measure, use func(*dataset.Statistics)) {
	if s := t.table.measured[keyOf(m)]; s == nil {
		t.table.pending = append(t.table.pending, request{measure: m, use: use})
	} else if use != nil {
		use(s)
	}
}

// flush answers all requests in one pass.
func (t *modelFrame) flush() {
	if t.table == nil || t.table.pending == nil {
		return
	}
	pending := t.table.pending
	t.table.pending = nil
	var measures []dataset.Measure
	var keys []string
	for _, r := range pending {
		if key := keyOf(r.measure); !slices.Contains(keys, key) {
			measures, keys = append(measures, r.measure), append(keys, key)
		}
	}
	for i, s := range must(t.table.survey.Measure(t.encoding(), measures)) {
		t.table.measured[keys[i]] = s
	}
	for _, r := range pending {
		t.request(r.measure, r.use)
	}
}

// measure returns statistics, by a pass unless they are known.
func (t *modelFrame) measure(m dataset.Measure) (s *dataset.Statistics) {
	if t.request(m, func(answer *dataset.Statistics) { s = answer }); s == nil {
		t.flush()
	}
	return s
}

// checkBeyondSample calls reject with a value of e that is not valid and its place, if the table has one. The valid
// values must be an interval of the reals or of the integers. The caller checks the frame's own rows.
func (t *modelFrame) checkBeyondSample(e expr, isValid func(float64) bool, reject func(x float64, place string)) {
	if !t.needsPass(e) {
		return
	}
	t.request(t.measureOf(e), func(s *dataset.Statistics) {
		for _, x := range s.Examples() {
			if !isValid(x.Value()) {
				reject(x.Value(), t.locate(x.Row))
			}
		}
	})
}

// checkRows is checkBeyondSample, and also checks values, which are those of e in the frame.
func (t *modelFrame) checkRows(e expr, values []float64, isValid func(float64) bool, reject func(x float64, place string)) {
	for i, x := range values {
		if !isValid(x) {
			reject(x, t.columns[0].rowName(i))
		}
	}
	t.checkBeyondSample(e, isValid, reject)
}

// forbidBeyondSample fails if a condition holds in some row of the table. The caller checks the frame's own rows.
func (t *modelFrame) forbidBeyondSample(condition expr, at int, format string, args ...any) {
	t.checkBeyondSample(condition, func(x float64) bool { return x == 0 }, func(_ float64, place string) {
		fail(at, "in %s, %s", place, fmt.Sprintf(format, args...))
	})
}

// unstandardised returns x, shift and scale such that e is (x - shift) / scale. The statistics of x are often known.
func unstandardised(e expr) (x expr, shift, scale float64) {
	peel := func(operation string, identity float64) float64 {
		if c := asCall(e, operation); c != nil {
			l, _ := c.args[0].(literal)
			switch operand := l.value.(type) {
			case int:
				e = c.receiver
				return float64(operand)
			case float64:
				e = c.receiver
				return operand
			}
		}
		return identity
	}
	scale = peel("Div", 1)
	shift = peel("Sub", 0)
	return e, shift, scale
}

// momentsIn returns the moments of e in all rows, given its values in the frame.
func (t *modelFrame) momentsIn(e expr, values []float64) moments {
	if !t.needsPass(e) {
		return momentsOf(values)
	}
	x, shift, scale := unstandardised(e)
	mean, variance := t.measure(t.measureOf(x)).Moments()
	return moments{mean: (mean - shift) / scale, sd: math.Sqrt(variance) / math.Abs(scale)}
}

// extremes returns values of e that have its minimum and maximum in all rows, and a fraction if any row has one, given
// its values in the frame.
func (t *modelFrame) extremes(e expr, values []float64) (out []float64) {
	if !t.needsPass(e) {
		return values
	}
	for _, x := range t.measure(t.measureOf(e)).Examples() {
		out = append(out, x.Value())
	}
	return out
}

// extremes is modelFrame.extremes for a column.
func (c *column) extremes() []float64 {
	if c.frame == nil {
		return c.numbers
	}
	return c.frame.extremes(c.expr(), c.numbers)
}

// moments is modelFrame.momentsIn for a column.
func (c *column) moments() moments {
	if c.frame == nil {
		return momentsOf(c.numbers)
	}
	return c.frame.momentsIn(c.expr(), c.numbers)
}

// distinct returns the distinct values of e in all rows in increasing order, given its values in the frame. It may
// return nil if there are more than limit.
func (t *modelFrame) distinct(e expr, values []float64, limit int) []float64 {
	if !t.needsPass(e) {
		return slices.Compact(slices.Sorted(slices.Values(values)))
	}
	m := t.measureOf(e)
	m.Distinct = limit
	values, _ = t.measure(m).Distinct()
	return values
}

// cellIndex returns the expression for the cells of cellsOf. There must be a factor.
func cellIndex(factors []*column) expr {
	index := method(factors[0].expr(), "Float")
	for _, c := range factors[1:] {
		index = index.then("Mul", len(c.levels)).then("Add", method(c.expr(), "Float"))
	}
	return index
}

// cellMeasure returns the measure that counts the rows in each cell of some factors, if that takes a pass.
func (t *modelFrame) cellMeasure(factors []*column) (m dataset.Measure, ok bool) {
	if len(factors) == 0 || (len(factors) == 1 && factors[0].counts != nil) || !t.needsPass(cellIndex(factors)) {
		return m, false
	}
	m = t.measureOf(cellIndex(factors))
	m.Distinct = math.MaxInt32 // callers limit the cells
	return m, true
}

// cellCounts returns how many of all rows lie in each cell of cellsOf.
func (t *modelFrame) cellCounts(factors ...*column) []int {
	if len(factors) == 1 && factors[0].counts != nil {
		return factors[0].counts
	}
	cells, n := cellsOf(t.rows, factors...)
	if n == 1 {
		return []int{t.total()}
	}
	m, ok := t.cellMeasure(factors)
	if !ok {
		return histogram(cells, n)
	}
	out := make([]int, n)
	values, counts := t.measure(m).Distinct()
	for i, cell := range values {
		out[int(cell)] = counts[i]
	}
	return out
}

func histogram(cells []int, n int) []int {
	counts := make([]int, n)
	for _, cell := range cells {
		counts[cell]++
	}
	return counts
}

// quantiles returns R's quantiles of e in all rows, given its sorted values in the frame.
func (t *modelFrame) quantiles(e expr, sorted, probabilities []float64) (out []float64) {
	if !t.needsPass(e) || len(probabilities) == 0 {
		for _, p := range probabilities {
			out = append(out, numeric.Quantile(sorted, p))
		}
		return out
	}
	var ranks []int
	var fractions []float64
	last := t.total() - 1
	for _, p := range probabilities {
		rank, fraction := math.Modf(float64(p * float64(last)))
		ranks, fractions = append(ranks, int(rank), min(int(rank)+1, last)), append(fractions, fraction)
	}
	values := t.orderStatistics(e, sorted, ranks)
	for i, fraction := range fractions {
		out = append(out, numeric.Quantile(values[2*i:2*i+2], fraction))
	}
	return out
}

// orderStatistics returns the values of e with the given ranks, from 0. As in Floyd & Rivest's (1975) selection, the
// sample brackets them: one pass counts the rows between its values, and one lists those in the bins that hold a rank.
func (t *modelFrame) orderStatistics(e expr, sorted []float64, ranks []int) []float64 {
	const stride = 16 // a bin then has about 25,000 of 100 million rows
	m := t.measureOf(e)
	for i := 0; i < len(sorted); i += stride {
		m.Breaks = append(m.Breaks, sorted[i])
	}
	m.Distinct = len(m.Breaks) + 1
	bins, counts := t.measure(m).Distinct()
	edges := slices.Concat([]float64{-math.MaxFloat64}, m.Breaks, []float64{math.MaxFloat64})
	out := make([]float64, len(ranks))
	for i, rank := range ranks {
		bin := int(valueOfRank(bins, counts, rank))
		// Clamping keeps the ranks of the values inside the bin.
		inside := t.measureOf(method(e, "Max", floatLiteral(edges[bin])).then("Min", floatLiteral(edges[bin+1])))
		inside.Distinct = math.MaxInt32
		t.request(inside, func(s *dataset.Statistics) {
			values, counts := s.Distinct()
			out[i] = valueOfRank(values, counts, rank)
		})
	}
	t.flush()
	return out
}

func valueOfRank(values []float64, counts []int, rank int) float64 {
	i := 0
	for ; rank >= counts[i]; i++ {
		rank -= counts[i]
	}
	return values[i]
}

// recurrence is regress.Recurrence for x in all rows, given its values in the frame. Each degree takes a pass.
func (t *modelFrame) recurrence(x expr, values []float64, degree int) (centres, squares []float64) {
	if !t.needsPass(x) {
		return regress.Recurrence(values, degree)
	}
	rows := float64(t.total())
	centres, squares = []float64{t.momentsIn(x, nil).mean}, []float64{rows}
	for k := range degree {
		// With a norm of 1, the last column of Poly is the monic polynomial.
		square := call("regress.Poly", x, centres, append(slices.Clone(squares), 1)).then("Take", k, 1).then("Square")
		weighted := square.then("Mul", x)
		isLast := k == degree-1
		if !isLast {
			t.request(t.measureOf(weighted), nil)
		}
		mean := t.momentsIn(square, nil).mean
		if squares = append(squares, mean*rows); !isLast {
			centres = append(centres, t.momentsIn(weighted, nil).mean/mean)
		}
	}
	return centres, squares
}
