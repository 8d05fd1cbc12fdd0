package loo

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// threshold returns the shift from which a prior with the given number of elements conflicts with the data: a two-sided
// test with Bonferroni's correction. It is 0.98 for one element, 1.2 for three and 1.7 for a hundred.
func threshold(elements int) float64 {
	return widestShift * math.Sqrt2 * math.Erfcinv(falseAlarms/float64(elements))
}

// priorShifts are the draws of some elements of a site, and how far a prior shifts each.
type priorShifts struct {
	elements []int
	values   [][]float64 // [element][draw]
	shifts   []float64   // in posterior standard deviations
}

// largest returns the place of the element that is shifted most.
func (p *priorShifts) largest() (at int) {
	for j, shift := range p.shifts {
		if math.Abs(shift) > math.Abs(p.shifts[at]) || math.IsNaN(p.shifts[at]) {
			at = j
		}
	}
	return at
}

// constant reports whether no element varies between draws.
func (p *priorShifts) constant() bool {
	return !slices.ContainsFunc(p.values, func(x []float64) bool { return slices.Min(x) != slices.Max(x) })
}

// shifts returns how far a prior shifts the elements of a site, given its log density in evenly spaced draws.
//
// Power-scaling depends on the parameterisation. Gamma(0.001, 0.001) is vague because it is flat on the log scale, and
// yet its density falls as 1/x. So for a bounded site a shift is the smallest by the prior's density on the site's own
// scale, and on the log and logit scales where the draws have them.
func (k *priorChecker) shifts(site string, logPrior []float64) (out priorShifts, err error) {
	out.elements = evenly(k.draws.Run().Schema.Site(site).Size(), mostScreened)
	if out.values, err = k.values(site, out.elements, len(logPrior)); err != nil {
		return out, err
	}
	largest := 0.0
	for _, x := range out.values {
		shift := diag.PowerShift(x, logPrior)
		out.shifts, largest = append(out.shifts, shift), max(largest, math.Abs(shift))
	}
	if largest < screeningShare*threshold(1) || k.bundle.Manifest.Site(site).IsReal() {
		return out, nil
	}
	others := onOtherScales(out.values, logPrior)
	if s := k.bundle.Manifest.Site(site); s.Constraint == structure.PackedCholesky && len(s.Shape) == 1 && len(out.values) == s.Shape[0] {
		others = append(others, onScaleOfDeviations(out.values, logPrior))
	}
	for _, logs := range others {
		for j, x := range out.values {
			if other := diag.PowerShift(x, logs); other*out.shifts[j] <= 0 {
				out.shifts[j] = 0
			} else if math.Abs(other) < math.Abs(out.shifts[j]) {
				out.shifts[j] = other
			}
		}
	}
	return out, nil
}

// onOtherScales returns a log density of some elements with the Jacobian of the log scale, and with that of the logit
// scale, leaving out a scale that the values don't have.
func onOtherScales(values [][]float64, logDensity []float64) [][]float64 {
	onLog, onLogit := slices.Clone(logDensity), slices.Clone(logDensity)
	for _, element := range values {
		for i, x := range element {
			log := math.Log(x)
			onLog[i], onLogit[i] = onLog[i]+log, onLogit[i]+log+math.Log1p(-x)
		}
	}
	return slices.DeleteFunc([][]float64{onLog, onLogit}, func(logs []float64) bool { return !imputeNonFinite(logs) })
}

// onScaleOfDeviations returns the log density of a packed Cholesky factor as that of its standard deviations and
// correlations, for which users state their priors. Row k, counted from 0, is a sphere whose area grows as sdᵏ.
func onScaleOfDeviations(packed [][]float64, logDensity []float64) []float64 {
	out := slices.Clone(logDensity)
	for k := 0; k < len(packed); packed, k = packed[k+1:], k+1 {
		for i := range out {
			sd := 0.0
			for _, element := range packed[:k+1] {
				sd = math.Hypot(sd, element[i])
			}
			out[i] += float64(float64(k) * math.Log(sd))
		}
	}
	return out
}

// values returns some elements of a site in the n draws that terms.evaluate takes: [element][draw].
func (k *priorChecker) values(site string, elements []int, n int) ([][]float64, error) {
	a, err := k.draws.Site(site, store.Sampling)
	if err != nil {
		return nil, err
	}
	about, length := a.Site(), k.draws.Len(store.Sampling)
	row, out := make([]float64, about.Size()), make([][]float64, len(elements))
	for j := range out {
		out[j] = make([]float64, n)
	}
	for i, draw := range evenly(k.total, n) {
		if err := a.Draw(row, draw/length, draw%length); err != nil {
			return nil, err
		}
		for j, at := range elements {
			out[j][i] = row[at]
		}
	}
	return out, nil
}

// evenly returns at most most of the numbers 0, …, n-1, evenly spaced.
func evenly(n, most int) []int {
	out := make([]int, min(n, most))
	for i := range out {
		out[i] = i * n / len(out)
	}
	return out
}
