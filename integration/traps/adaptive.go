package main

import (
	"math"
	"slices"
	"sort"
)

// This file has adaptive quadrature, for densities that are too slow for the fixed grid of quadrature.go.

// density is a log density, up to a constant, whose mass lies between lo and hi.
type density struct {
	lo, hi float64
	cells  int // of the first grid, on which every mode must show as a bend
	log    func(x float64) float64
}

const (
	// A cell is halved while the log density departs from its chord by more than a tolerance. Integrals are corrected
	// for that curvature, so they allow more than quantiles do. TestAdaptiveQuadrature measures the errors.
	integralTolerance, quantileTolerance = 0.05, 0.002
	// negligible is the depth below the peak, in log density, from which a cell is not refined.
	negligible = 16
	// mostHalvings ends the refinement at a kink.
	mostHalvings = 24
)

// grid is a tabulated log density.
type grid struct{ x, log []float64 }

// sag returns two estimates of how far the log density lies above its chord in the middle of cell i, from the second
// differences at the cell's ends.
func (g grid) sag(i int) (left, right float64) {
	width := g.x[i+1] - g.x[i]
	at := func(k int) float64 {
		k = min(max(k, 1), len(g.x)-2)
		before, after := (g.log[k]-g.log[k-1])/(g.x[k]-g.x[k-1]), (g.log[k+1]-g.log[k])/(g.x[k+1]-g.x[k])
		return (before - after) / (g.x[k+1] - g.x[k-1]) * width * width / 4
	}
	return at(i), at(i + 1)
}

// tabulate returns a grid that is fine wherever the density may have mass.
func (d density) tabulate(tolerance float64) (g grid) {
	for i := range d.cells + 1 {
		x := d.lo + (d.hi-d.lo)*float64(i)/float64(d.cells)
		g.x, g.log = append(g.x, x), append(g.log, d.log(x))
	}
	for range mostHalvings {
		finer, peak := grid{make([]float64, 0, 2*len(g.x)), make([]float64, 0, 2*len(g.x))}, slices.Max(g.log)
		for i, x := range g.x {
			finer.x, finer.log = append(finer.x, x), append(finer.log, g.log[i])
			if i+1 == len(g.x) {
				break
			}
			left, right := g.sag(i)
			sag := max(math.Abs(left), math.Abs(right))
			if sag > tolerance && max(g.log[i], g.log[i+1])+2*sag > peak-negligible {
				middle := (x + g.x[i+1]) / 2
				finer.x, finer.log = append(finer.x, middle), append(finer.log, d.log(middle))
			}
		}
		if len(finer.x) == len(g.x) {
			break
		}
		g = finer
	}
	return g
}

// cumulative returns the mass below each point, in units of exp(peak).
func (g grid) cumulative() (mass []float64, peak float64) {
	mass, peak = make([]float64, len(g.x)), slices.Max(g.log)
	for i := range len(g.x) - 1 {
		mass[i+1] = mass[i]
		if top := max(g.log[i], g.log[i+1]); top > peak-negligible {
			left, right := g.sag(i)
			fall := max(math.Abs(g.log[i+1]-g.log[i]), 1e-9)
			mass[i+1] += (g.x[i+1] - g.x[i]) * math.Exp(top-peak+(left+right)/3) * -math.Expm1(-fall) / fall
		}
	}
	return mass, peak
}

// logIntegral returns the logarithm of the density's mass.
func (d density) logIntegral() float64 {
	mass, peak := d.tabulate(integralTolerance).cumulative()
	return peak + math.Log(mass[len(mass)-1])
}

// quantiles returns the quantiles at the package's probabilities.
func (d density) quantiles() []float64 {
	g := d.tabulate(quantileTolerance)
	mass, _ := g.cumulative()
	out := make([]float64, len(probabilities))
	for k, p := range probabilities {
		p *= mass[len(mass)-1]
		i := sort.SearchFloat64s(mass, p)
		within := (p - mass[i-1]) / (mass[i] - mass[i-1])
		if rise := g.log[i] - g.log[i-1]; rise != 0 { // the density is exponential within a cell
			within = math.Log1p(within*math.Expm1(rise)) / rise
		}
		out[k] = g.x[i-1] + within*(g.x[i]-g.x[i-1])
	}
	return out
}

// truths returns the quantiles of a site's first element, which has this density.
func (d density) truths(site string) []truth { return quantileTruths(site, d.quantiles()) }

// truthsOf is truths for a site that is an increasing function of the variable.
func (d density) truthsOf(site string, f func(float64) float64) []truth {
	q := d.quantiles()
	for i := range q {
		q[i] = f(q[i])
	}
	return quantileTruths(site, q)
}

// logOdds returns the log odds of lying above x.
func (d density) logOdds(x float64) float64 {
	below, above := d, d
	below.hi, above.lo = x, x
	return above.logIntegral() - below.logIntegral()
}

// withWeight returns the x between lo and hi at which increasing log odds give a mode the wanted weight, by bisection.
// It lets a target keep its modes' weights, to which the noise of new data would give any value.
func withWeight(weight, lo, hi float64, logOdds func(x float64) float64) float64 {
	for range 10 {
		if middle := (lo + hi) / 2; logOdds(middle) < math.Log(weight/(1-weight)) {
			lo = middle
		} else {
			hi = middle
		}
	}
	return (lo + hi) / 2
}
