package plot

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/drey-sampler/drey/internal/view/canvas"
)

// The posterior predictive check of censored data, as bayesplot's ppc_km_overlay draws it: predictions are not censored,
// so that they can be compared only with an estimate of the survival function that accounts for the censoring.

// survivalCurve is a nonparametric maximum likelihood estimate of a distribution: probabilities of the disjoint
// intervals (lower, upper], in order.
type survivalCurve struct{ lower, upper, mass []float64 }

// estimateSurvival returns the estimate of Turnbull (1976), which is Kaplan and Meier's for right-censored data.
// Observation i lies in (lower[i], upper[i]], or is known where the two are equal. Weights are positive.
func estimateSurvival(lower, upper, weights []float64) (s survivalCurve) {
	type end struct {
		x    float64
		open int // 1 for a lower end, which sorts after an upper end of the same value
	}
	lower = slices.Clone(lower)
	var all []end
	rightOnly := true
	for i := range lower {
		if lower[i] == upper[i] {
			lower[i] = math.Nextafter(upper[i], math.Inf(-1))
		} else if !math.IsInf(upper[i], 1) {
			rightOnly = false
		}
		all = append(all, end{lower[i], 1}, end{upper[i], 0})
	}
	slices.SortFunc(all, func(a, b end) int { return cmp.Or(cmp.Compare(a.x, b.x), a.open-b.open) })
	for i := 1; i < len(all); i++ { // only the innermost intervals have probability
		if all[i-1].open == 1 && all[i].open == 0 {
			s.lower, s.upper = append(s.lower, all[i-1].x), append(s.upper, all[i].x)
		}
	}
	spans := make([]span, len(lower))
	for i := range spans {
		end := sort.Search(len(s.upper), func(k int) bool { return s.upper[k] > upper[i] })
		spans[i] = span{sort.SearchFloat64s(s.lower, lower[i]), end, weights[i], math.IsInf(upper[i], 1)}
	}
	if rightOnly {
		s.mass = kaplanMeier(spans, len(s.upper))
	} else {
		s.mass = selfConsistent(spans, len(s.upper))
	}
	return s
}

// span is an observation that lies in one of the innermost intervals from first to end-1.
type span struct {
	first, end int
	weight     float64
	right      bool // right-censored
}

// kaplanMeier returns the product-limit probabilities of n intervals.
func kaplanMeier(spans []span, n int) []float64 {
	mass, lost := make([]float64, n), make([]float64, n) // mass has the events at first
	atRisk, alive := 0.0, 1.0
	for _, o := range spans {
		if atRisk += o.weight; o.right {
			lost[o.first] += o.weight
		} else {
			mass[o.first] += o.weight
		}
	}
	for k, events := range mass {
		if atRisk -= lost[k]; k == n-1 {
			mass[k] = alive
			break
		}
		mass[k] = alive * events / atRisk
		alive, atRisk = alive-mass[k], atRisk-events
	}
	return mass
}

// selfConsistent returns the probabilities of n intervals by Turnbull's EM algorithm.
func selfConsistent(spans []span, n int) []float64 {
	// The tolerance is far below a pixel, and the limit on the work is about a second.
	const tolerance, mostWork = 1e-8, 200_000_000
	mass, below, factor := slices.Repeat([]float64{1 / float64(n)}, n), make([]float64, n+1), make([]float64, n+1)
	total := 0.0
	for _, o := range spans {
		total += o.weight
	}
	for range min(100_000, max(100, mostWork/max(1, len(spans)))) {
		for k, p := range mass {
			below[k+1] = below[k] + p
		}
		clear(factor) // as differences from the element before
		for _, o := range spans {
			share := o.weight / total / (below[o.end] - below[o.first])
			factor[o.first] += share
			factor[o.end] -= share
		}
		moved, sum := 0.0, 0.0
		for k, p := range mass {
			sum += factor[k]
			mass[k] = p * sum
			moved += math.Abs(mass[k] - p)
		}
		if moved < tolerance {
			break
		}
	}
	return mass
}

// above returns the survival function at sorted points. The data do not say where within an interval its probability
// lies, so it is spread evenly.
func (s survivalCurve) above(places []float64) []float64 {
	out, k, rest := make([]float64, len(places)), 0, 1.0
	for i, x := range places {
		for ; k < len(s.mass) && s.upper[k] <= x; k++ {
			rest -= s.mass[k]
		}
		if out[i] = rest; k < len(s.mass) && x > s.lower[k] && finite(s.lower[k], s.upper[k]) {
			out[i] -= s.mass[k] * (x - s.lower[k]) / (s.upper[k] - s.lower[k])
		}
	}
	return out
}

// censored reports whether any observation is censored.
func (k *CheckData) censored() bool { return !slices.Equal(k.Lower, k.Upper) }

// survival draws the estimate of the data's survival function over those of predicted data sets.
func (k *CheckData) survival(c *canvas.Canvas, p panel, left float64) float64 {
	low, high := finiteRange(pooled([][]float64{k.Lower, k.Upper}))
	x := make([]float64, gridPoints)
	for i := range x {
		x[i] = low + (high-low)*float64(i)/(gridPoints-1)
	}
	name, rightOnly := "Kaplan-Meier", true
	for i, upper := range k.Upper {
		if upper != k.Lower[i] && finite(upper) {
			name, rightOnly = "Turnbull", false
		}
	}
	font, width := canvas.Font{Ink: canvas.Muted, Size: small}, p.right()-left
	c.Text(left, p.top()+canvas.LineHeight-2, c.Truncate("survival probability ("+name+")", small, width), font)
	p.y = axisOf(p.y.from, p.y.to+canvas.LineHeight+gap(c, 8), []float64{0, 1})
	p.x = axisOf(left+yLabelWidth(c, p.y), p.x.to, []float64{low, high})
	p.drawXAxis(c)
	p.drawYAxis(c)
	observed, predicted := k.survivalCurves(x, rightOnly)
	for _, curve := range predicted {
		c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 0.8, Alpha: 0.3}, p.polyline(x, curve)...)
	}
	c.Path(canvas.Style{Ink: canvas.Text, Width: 2}, p.polyline(x, observed)...)
	font.Anchor = canvas.Middle
	c.Text((p.left()+p.right())/2, p.bottom()+2*canvas.LineHeight, c.Truncate(k.Name, small, width), font)
	return p.bottom() + 2*canvas.LineHeight + gap(c, 4)
}

// survivalCurves returns the survival functions of the data and of some replicates at sorted points. Replicates are
// conditional on each row's entry, so with right censoring both estimates allow for it.
func (k *CheckData) survivalCurves(places []float64, rightOnly bool) (observed []float64, predicted [][]float64) {
	delayed := k.Entry != nil && rightOnly
	for _, set := range k.Predicted[:min(len(k.Predicted), maxOverlays)] {
		if delayed {
			predicted = append(predicted, k.afterEntry(set, set, places))
		} else {
			predicted = append(predicted, k.fractionAbove(set, places))
		}
	}
	if delayed {
		return k.afterEntry(k.Lower, k.Upper, places), predicted
	}
	return estimateSurvival(k.Lower, k.Upper, k.Weights).above(places), predicted
}

// afterEntry returns the product-limit estimate at sorted points, for rows that are at risk in (Entry, exit]. A row has
// an event if its upper bound equals its exit.
func (k *CheckData) afterEntry(exit, upper, places []float64) []float64 {
	const event, leaves, enters = 0, 1, 2 // their order at one time
	type change struct {
		time, weight float64
		kind         int
	}
	var all []change
	for row, t := range exit {
		if kind := leaves; t > k.Entry[row] {
			if upper[row] == t {
				kind = event
			}
			all = append(all, change{k.Entry[row], k.Weights[row], enters}, change{t, k.Weights[row], kind})
		}
	}
	slices.SortFunc(all, func(a, b change) int { return cmp.Or(cmp.Compare(a.time, b.time), a.kind-b.kind) })
	out, atRisk, alive := make([]float64, len(places)), 0.0, 1.0
	for i, x := range places {
		for ; len(all) > 0 && all[0].time <= x; all = all[1:] {
			switch c := all[0]; c.kind {
			case enters:
				atRisk += c.weight
			case event:
				alive *= max(0, 1-c.weight/atRisk)
				fallthrough
			default:
				atRisk -= c.weight
			}
		}
		out[i] = alive
	}
	return out
}

// fractionAbove returns the weighted survival function of a replicated data set at sorted points.
func (k *CheckData) fractionAbove(set, places []float64) []float64 {
	out, total := make([]float64, len(places)), 0.0
	for row, y := range set {
		if math.IsNaN(y) {
			continue
		}
		total += k.Weights[row]
		if n := sort.SearchFloat64s(places, y); n > 0 {
			out[n-1] += k.Weights[row]
		}
	}
	sum := 0.0
	for i := len(out) - 1; i >= 0; i-- {
		sum += out[i]
		out[i] = sum / total
	}
	return out
}
