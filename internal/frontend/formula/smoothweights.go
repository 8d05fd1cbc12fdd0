package formula

import (
	"math"
	"slices"
)

// The parameterisation of a smooth's weights. The data usually determine its first few weights and say little about the
// rest, so both the centred and the non-centred form have a funnel. regress.SmoothWeights has none, given a rough
// estimate of the information about each weight. A poor estimate samples the same posterior, more slowly.

// penalisedTerm is a smooth, or a component of one.
type penalisedTerm struct {
	*codedTerm
	information *forwardExpr
}

// forwardExpr is an argument whose value is set after its call has been emitted.
type forwardExpr struct{ expr }

// hasSpline reports whether an expression contains a penalised spline.
func hasSpline(n *node) bool {
	return n.isCall(smoothCalls...) && !n.isCall("gp") || slices.ContainsFunc(n.args, hasSpline)
}

// declareWeights declares the weights of a smooth, whose prior has the standard deviations scales, and adds the smooth
// to the linear predictor.
func (b *builder) declareWeights(p *linearPredictor, e *codedTerm, scales expr) {
	name := p.prefix + e.name
	if !b.rescaled {
		weights := b.define(name+" weights", method(e.plates(), "Sample", name, call("dist.Normal", 0, 1)))
		p.summands = append(p.summands, e.contribution(method(weights, "Mul", scales)))
		return
	}
	t := penalisedTerm{e, &forwardExpr{numberLiteral(0)}}
	weights := b.define(name+" weights", call("regress.SmoothWeights", e.plates(), name, scales, t.information))
	p.penalised, p.summands = append(p.penalised, t), append(p.summands, e.contribution(weights))
}

// estimateInformation sets the information about the weights of a linear predictor's smooths: the sum of squares of each
// weight's column, times the precision of a row. That depends on all smooths, through the residuals.
func (b *builder) estimateInformation(p *linearPredictor) {
	if p.penalised == nil {
		return
	}
	columns := make([][]residuals, len(p.penalised))
	for i, t := range p.penalised {
		columns[i] = t.orthogonalColumns(p, b.rows)
	}
	precision := b.rowPrecision(p, columns)
	for i, t := range p.penalised {
		cells, n := t.cells(b.rows)
		k := len(columns[i])
		information := make([]float64, n*k)
		for j, x := range columns[i] {
			for row, v := range x {
				information[cells[row]*k+j] += float64(b.weight(row) * v * v)
			}
		}
		b.extrapolate(t.codedTerm, information)
		for j, squares := range information {
			information[j] = significantDigits(2).rounded(squares * precision)
		}
		t.information.expr = array(information, t.shape())
	}
}

// maxOrthogonal bounds the quadratic cost of orthogonalisation. It covers a te() of two covariates with the default k.
const maxOrthogonal = 25

// orthogonalColumns returns the basis functions of a smooth without what the fixed effects and the earlier, smoother
// functions explain: Gram-Schmidt orthogonalisation within each level of its by factor.
func (e *codedTerm) orthogonalColumns(p *linearPredictor, rows int) []residuals {
	cells, n := e.cells(rows)
	by, columns := e.product(rows), make([]residuals, len(e.basis.labels))
	for j := range columns {
		x := make(residuals, rows)
		for i := range x {
			x[i] = by[i] * e.basis.values[i*len(columns)+j]
		}
		x.sweepFixed(p)
		for _, earlier := range columns[:min(j, maxOrthogonal)] {
			x.sweep(cells, n, earlier)
		}
		columns[j] = x
	}
	return columns
}

// rowPrecision estimates the Fisher information of one row about the linear predictor, from the least squares residuals
// after its smooths, whose columns are given.
func (b *builder) rowPrecision(p *linearPredictor, columns [][]residuals) float64 {
	// Without residuals, a row is taken to be as informative as a fair coin is about its log odds.
	fallback := 1 / (4 * p.scale.unit * p.scale.unit)
	r, logged := b.workingResponse(p)
	if r == nil || b.current.family.support == categories {
		return fallback
	}
	slope := 1.0 // of the link at the mean, by the delta method
	if link := linkFunctionOf(b.current.link).apply; link != nil && !logged {
		const step = 1e-4
		mean := b.estimate(r).mean
		ends := mapValues([]float64{mean * (1 - step), mean}, link)
		slope = (ends[1] - ends[0]) / (mean * step)
	}
	const passes = 3 // of backfitting (Hastie & Tibshirani 1990); one is exact for a single smooth
	free := 0.0
	for range passes {
		r.sweepFixed(p)
		free = float64(b.rows - 1 - len(p.fixedEffects))
		for i, t := range p.penalised {
			cells, n := t.cells(b.rows)
			for _, x := range columns[i] {
				_, used := r.sweep(cells, n, x)
				free -= used
			}
		}
	}
	noise := slope * b.estimate(r).sd
	const fewestFree = 5 // degrees of freedom, for a variance that is right to a factor of about 4
	if precision := free / float64(b.rows) / (noise * noise); free >= fewestFree && precision > 0 && !math.IsInf(precision, 0) {
		return precision
	}
	return fallback
}
