package formula

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// The pilot fit behind Breslow's baseline hazard: the fixed effects that maximise Cox's partial likelihood. It fixes
// only the proportions of the steps within each piece. Without it, pooling them would shrink strong effects by most of a
// standard error. As in risksets.go, no number here may change.

// pilotColumn is a sparse column of the design matrix, in units of its standard deviation.
type pilotColumn struct {
	rows   []int
	values []float64
}

// pilotPredictor returns the linear predictor of the pilot fit. Random effects and the penalised parts of smooths are 0.
func (b *builder) pilotPredictor(o *response, sets *riskSets, strata *column) []float64 {
	eta := b.constantColumn(0)
	if o.mean == nil {
		return eta
	}
	for _, n := range o.mean.offsets {
		for i, offset := range b.compute(b.number(n), n) {
			eta[i] += offset
		}
	}
	var columns []pilotColumn
	for _, e := range o.mean.fixedEffects {
		if len(strata.levels) > 1 && e.isConstantWithin(strata) {
			fail(e.at, "%s is constant within each stratum, so the baseline hazards absorb its effect: remove the term, or %s",
				e.name, o.mean.strata())
		}
		columns = append(columns, e.pilotColumns(b.rows)...)
	}
	sets.maximise(columns, eta)
	return eta
}

// basisValues returns the term's basis, row-major, and its width. Without a basis it is a column of ones.
func (e *codedTerm) basisValues(rows int) (values []float64, width int) {
	if e.basis == nil {
		return slices.Repeat([]float64{1}, rows), 1
	}
	return e.basis.values, len(e.basis.labels)
}

// isConstantWithin reports whether the term is the same in all rows of each level of a factor.
func (e *codedTerm) isConstantWithin(by *column) bool {
	rows := len(by.numbers)
	cells, _ := e.cells(rows)
	basis, width := e.basisValues(rows)
	x, latest := e.product(rows), map[float64]int{}
	for i, level := range by.numbers {
		if j, ok := latest[level]; ok && (cells[i] != cells[j] || x[i] != x[j] || !slices.Equal(basis[i*width:][:width], basis[j*width:][:width])) {
			return false
		}
		latest[level] = i
	}
	return true
}

// pilotColumns returns a column for each combination of the term's levels and each basis function. With the term's
// margins, these span the same space as its contrasts.
func (e *codedTerm) pilotColumns(rows int) (out []pilotColumn) {
	cells, n := e.cells(rows)
	basis, width := e.basisValues(rows)
	all := make([]pilotColumn, n*width)
	for i, x := range e.product(rows) {
		for j, v := range basis[i*width:][:width] {
			if c := &all[cells[i]*width+j]; x*v != 0 && x*v == x*v {
				c.rows, c.values = append(c.rows, i), append(c.values, x*v)
			}
		}
	}
	for _, c := range all {
		mean := 0.0
		for _, v := range c.values {
			mean += v / float64(rows)
		}
		squares := float64(float64(rows-len(c.rows)) * mean * mean)
		for _, v := range c.values {
			squares += float64((v - mean) * (v - mean))
		}
		const rounding = 1e-10
		if sd := math.Sqrt(squares / float64(rows)); sd > rounding*math.Abs(mean) {
			for i := range c.values {
				c.values[i] /= sd
			}
			out = append(out, c)
		}
	}
	return out
}

// pilotPrecision is that of the default priors, which keep the coefficients finite if a level has no events.
const pilotPrecision = 1 / (priorWidth * priorWidth)

// maximise adds the fitted columns to eta, by conjugate gradients (Polak & Ribière 1969) with one Newton step along each
// direction.
func (s *riskSets) maximise(columns []pilotColumn, eta []float64) {
	const (
		iterations = 200
		tolerance  = 1e-6 // of the gain in log likelihood: a step of a thousandth of a standard error
		furthest   = 3    // that a step moves a row's log hazard, since Newton's method may overshoot
	)
	beta, direction := make([]float64, len(columns)), make([]float64, len(columns))
	var before []float64
	for settled, i := 0, 0; i < iterations && settled < 3; i++ {
		risks := s.risks(eta)
		gradient, keep := s.gradient(columns, beta, risks), 0.0
		if before != nil {
			keep = max(0, (numeric.Dot(gradient, gradient)-numeric.Dot(gradient, before))/numeric.Dot(before, before))
		}
		change := make([]float64, len(eta))
		for k, c := range columns {
			direction[k] = gradient[k] + float64(keep*direction[k])
			for j, row := range c.rows {
				change[row] += float64(direction[k] * c.values[j])
			}
		}
		slope, spread := numeric.Dot(gradient, direction), centreOnMean(change)
		step := slope / (s.information(change, risks) + float64(pilotPrecision*numeric.Dot(direction, direction)))
		if step != step || spread == 0 {
			return
		}
		step = math.Copysign(min(math.Abs(step), furthest/spread), step)
		numeric.AddScaled(beta, step, direction)
		numeric.AddScaled(eta, step, change)
		if before, settled = gradient, settled+1; step*slope > tolerance {
			settled = 0
		}
	}
}

// gradient returns that of the log posterior: the columns times the martingale residuals, and the prior's.
func (s *riskSets) gradient(columns []pilotColumn, beta, risks []float64) []float64 {
	jump, tied := s.jumps(risks)
	cumulative, residuals := make([]float64, len(jump)+1), make([]float64, len(risks))
	for j, x := range jump {
		cumulative[j+1] = cumulative[j] + x
	}
	for i, risk := range risks {
		exposure := cumulative[s.to[i]] - cumulative[s.from[i]]
		if last := s.to[i] - 1; s.event[i] {
			residuals[i], exposure = s.weights[i], exposure-jump[last]+tied[last]
		}
		residuals[i] -= float64(risk * exposure)
	}
	out := make([]float64, len(columns))
	for k, c := range columns {
		out[k] = float64(-pilotPrecision * beta[k])
		for j, row := range c.rows {
			out[k] += float64(c.values[j] * residuals[row])
		}
	}
	return out
}

// information returns the curvature of the log partial likelihood along a covariate: its variance within the risk set,
// summed over the events.
func (s *riskSets) information(x, risks []float64) (total float64) {
	once, twice := make([]float64, len(x)), make([]float64, len(x))
	for i, v := range x {
		once[i], twice[i] = risks[i]*v, risks[i]*v*v
	}
	first, second := s.sum(once), s.sum(twice)
	s.eachEvent(risks, func(j int, gone, risk float64) {
		mean := first.remaining(j, gone) / risk
		total += float64(s.weight[j] * max(0, second.remaining(j, gone)/risk-float64(mean*mean)))
	})
	return total
}

// centreOnMean subtracts the mean from some values, and returns the largest absolute value that results.
func centreOnMean(x []float64) (largest float64) {
	mean := numeric.Mean(x)
	for i := range x {
		x[i] -= mean
		largest = max(largest, math.Abs(x[i]))
	}
	return largest
}
