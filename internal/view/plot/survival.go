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
	p.y = axisOf(p.y.from, p.y.to, []float64{0, 1})
	p.x = axisOf(left+yLabelWidth(c, p.y), p.x.to, []float64{low, high})
	p.drawXAxis(c)
	p.drawYAxis(c)
	for _, set := range k.Predicted[:min(len(k.Predicted), maxOverlays)] {
		c.Path(canvas.Style{Ink: canvas.FirstSeries, Width: 0.8, Alpha: 0.3}, p.polyline(x, k.fractionAbove(set, x))...)
	}
	c.Path(canvas.Style{Ink: canvas.Text, Width: 2}, p.polyline(x, estimateSurvival(k.Lower, k.Upper, k.Weights).above(x))...)
	name := "Kaplan-Meier"
	for i, upper := range k.Upper {
		if upper != k.Lower[i] && finite(upper) {
			name = "Turnbull"
		}
	}
	font := canvas.Font{Ink: canvas.Muted, Size: small, Anchor: canvas.Middle}
	c.Text((p.left()+p.right())/2, p.bottom()+2*canvas.LineHeight, "survival probability ("+name+")", font)
	return p.bottom() + 2*canvas.LineHeight + gap(c, 4)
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
