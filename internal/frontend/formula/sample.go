package formula

// The sample of a surveyed frame. It oversamples rare levels and rare values, so estimates from it weight each row by
// its inverse probability.

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
)

// sampledPerLevel is the least expected number of rows that the sample has of a level, or all if it has fewer. A level
// is then absent with a probability below e⁻¹⁶, so rare ones don't look aliased.
const sampledPerLevel = 16

// tailSDs is the distance from a column's mean, in standard deviations, at which its tail begins. A sparse column lies
// there if fewer than 1 in tailSDs² rows are nonzero. Oversampling a tail enlarges the sample by at most that fraction.
const tailSDs = 16

// drawSample fills the columns with a sample of the rows, and measures them in the same pass. Rare values take
// a second pass.
func (t *modelFrame) drawSample(all columnUses, size int) {
	design := dataset.SampleDesign{Share: float64(size) / float64(t.table.total), ByLevel: map[string][]float64{}}
	var measures []dataset.Measure
	for i, c := range t.columns {
		if c.levels == nil || all[i].isResponse {
			measures = append(measures, t.measureOf(c.expr()))
		}
		if all[i].isResponse && design.Outcome == "" {
			design.Outcome = c.field.Name
		}
		if occupied(c.counts) <= maxVIFColumns {
			for _, n := range c.counts {
				design.ByLevel[c.field.Name] = append(design.ByLevel[c.field.Name], sampledPerLevel/float64(max(n, 1)))
			}
		}
	}
	t.fillSample(design, nil, measures)
	if byRow := t.tailShare(all, design.Share); byRow != nil {
		t.fillSample(design, byRow, nil)
	}
}

// fillSample makes a pass of drawSample. byRow is the expression for design.ByRow, or nil.
func (t *modelFrame) fillSample(design dataset.SampleDesign, byRow expr, measures []dataset.Measure) {
	if byRow != nil {
		design.ByRow = new(t.expressionOf(byRow, t.float))
	}
	statistics, sample, positions, err := t.table.survey.Sample(t.encoding(), measures, design)
	for i, s := range must(statistics, err) {
		t.table.measured[keyOf(measures[i])] = s
	}
	t.table.sample, t.table.positions, t.rows = sample, positions, len(positions)
	for i, c := range t.columns {
		c.numbers, c.frame = sample[i].Array().Float64s(), t
		for k := 0; c.levels == nil && k < t.rows; k++ {
			c.numbers[k] = t.stored32(c.numbers[k])
		}
	}
	shares := make([]float64, t.rows)
	if byRow != nil {
		shares = evalRows(byRow, t.rows, func(c *column) []float64 { return c.numbers })
	}
	for _, c := range t.columns {
		if byLevel := design.ByLevel[c.field.Name]; byLevel != nil {
			for row, level := range c.numbers {
				shares[row] = max(shares[row], byLevel[int(level)])
			}
		}
	}
	t.table.weights = slices.Repeat([]float64{1}, t.rows)
	for row, share := range shares {
		if t.isSample() && share > design.Share {
			t.table.weights[row] = design.Share / min(share, 1)
		}
	}
}

// tailShare returns a probability for each row that is proportional to its leverage, and exceeds share only in a tail.
// It covers the columns with most of their variance in the tail, which a uniform sample may miss. It is nil if there are none.
func (t *modelFrame) tailShare(all columnUses, share float64) (probability expr) {
	for i, c := range t.columns {
		if c.levels != nil || !t.isSample() {
			continue
		}
		m := c.moments()
		isBinary := !slices.ContainsFunc(c.extremes(), func(x float64) bool { return !binary.contains(x) })
		if !(m.sd > 0) || math.IsInf(m.sd, 0) || (all[i].isResponse && isBinary) { // the rate of events is known exactly
			continue
		}
		inBody := make([]float64, t.rows)
		for row, x := range c.numbers {
			if z := (x - m.mean) / m.sd; math.Abs(z) < tailSDs {
				inBody[row] = z * z
			}
		}
		hasTail := slices.ContainsFunc(c.extremes(), func(x float64) bool { return math.Abs(x-m.mean) > tailSDs*m.sd })
		if !hasTail || t.estimate(inBody).mean > 0.5 {
			continue
		}
		own := method(c.expr(), "Sub", m.mean).then("Div", tailSDs*m.sd).then("Square").then("Mul", share)
		if probability != nil {
			own = own.then("Max", probability)
		}
		probability = own
	}
	return probability
}

// weight returns the inverse probability of a row of the frame, relative to that of a row which is not oversampled.
// t may be nil.
func (t *modelFrame) weight(row int) float64 {
	if t == nil || t.table == nil {
		return 1
	}
	return t.table.weights[row]
}

// estimate estimates the moments in all rows from a value, or NaN, for each row of the frame. t may be nil.
func (t *modelFrame) estimate(values []float64) moments { return weightedMoments(values, t.weight) }

// extrapolate turns weighted sums over the frame's rows, with a run of equal length for each cell of a term, into estimates for all
// rows, by post-stratification. A cell that the sample lacks gets the sample's mean.
func (t *modelFrame) extrapolate(e *codedTerm, sums []float64) {
	if !t.isSample() {
		return
	}
	counts := t.cellCounts(e.columns()...)
	cells, _ := e.cells(t.rows)
	sampled, allSampled := make([]float64, len(counts)), 0.0
	for row, cell := range cells {
		sampled[cell] += t.weight(row)
		allSampled += t.weight(row)
	}
	width := len(sums) / len(counts)
	overall := make([]float64, width)
	for i, sum := range sums {
		overall[i%width] += sum
	}
	for i := range sums {
		mean := overall[i%width] / allSampled
		if n := sampled[i/width]; n > 0 {
			mean = sums[i] / n
		}
		sums[i] = mean * float64(counts[i/width])
	}
}

// rowWeights returns the relative weights of a sample's rows, raked to the counts of the levels (iterative proportional
// fitting). It returns nil if the frame has all rows.
func (t *modelFrame) rowWeights() []float64 {
	if !t.isSample() {
		return nil
	}
	const sweeps = 8
	weights := slices.Clone(t.table.weights)
	for range sweeps {
		for _, c := range t.columns {
			if c.counts == nil || occupied(c.counts) > maxVIFColumns {
				continue
			}
			sums := make([]float64, len(c.counts))
			for i, level := range c.numbers {
				sums[int(level)] += weights[i]
			}
			for i, level := range c.numbers {
				weights[i] *= float64(c.counts[int(level)]) / sums[int(level)]
			}
		}
	}
	return weights
}
