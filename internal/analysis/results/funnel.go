package results

import (
	"context"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// Funnel is a weakly identified centred site, in a run with unstable leapfrog steps. Such a site always forms a funnel
// with its scale. Trajectories reach into its neck further than any draw does, so an unstable step is evidence of the
// neck even when the tails of the draws show nothing.
type Funnel struct {
	Site        string `json:"site"`
	Transitions int    `json:"unstable_transitions"` // with an energy error above a limit in one step

	marks []drawIndex
}

const (
	// unstableError is below divergentError because halving catches an instability at its first step, before it has
	// grown into a divergence. The value is empirical: see ADR 0035.
	unstableError = 100.0
	// One unstable transition in unstablePart is a warning: one in a run of the default length.
	unstablePart = 4000
)

// findFunnel returns the first weakly identified centred site if enough transitions had a step with an energy error above
// limit, or nil.
func findFunnel(d Draws, stepError [][]float64, limit float64) (*Funnel, error) {
	var marks []drawIndex
	total := 0
	for c, chain := range stepError {
		for i, x := range chain {
			if !(x <= limit) {
				marks = append(marks, drawIndex{c, i})
			}
		}
		total += len(chain)
	}
	if len(marks) < max(1, total/unstablePart) || d.Len(store.Sampling) < fewestInTail {
		return nil, nil
	}
	for _, site := range d.Run().Schema.Sites {
		if !site.Centred {
			continue
		}
		means, sds, err := momentsOf(d, site)
		if err != nil {
			return nil, err
		}
		if WeaklyIdentified(&site, means, sds) {
			return &Funnel{Site: site.Name, Transitions: len(marks), marks: marks}, nil
		}
	}
	return nil, nil
}

// momentsOf returns the posterior mean and standard deviation of each element of a site.
func momentsOf(d Draws, site store.Site) (means, sds []float64, err error) {
	elements := make([]store.Element, site.Size())
	for k := range elements {
		elements[k] = store.Element{Site: site.Name, Index: k}
	}
	draws := d.Len(store.Sampling)
	for batch := range slices.Chunk(elements, max(1, verdict.MaxHeldBytes/(8*draws*d.Run().Settings.Chains))) {
		some, err := d.Elements(context.Background(), store.Sampling, draws, batch)
		if err != nil {
			return nil, nil, err
		}
		for _, chains := range some {
			mean, variance := meanAndVariance(slices.Concat(chains...))
			means, sds = append(means, mean), append(sds, math.Sqrt(variance))
		}
	}
	return means, sds, nil
}

// WeaklyIdentified reports whether the data say less about the elements of a centred site than its population
// distribution does, given their posterior means and standard deviations. For vector-valued effects, one such effect is
// enough.
//
// With the variance V of the likelihood and W of the population, the centred chain converges at the rate V/(V+W) and
// the non-centred one at W/(V+W) (Papaspiliopoulos, Roberts and Sköld 2007, Statistical Science 22, 59). Each element
// has the posterior variance V·W/(V+W), and the posterior means have the variance W²/(V+W).
func WeaklyIdentified(site *store.Site, means, sds []float64) bool {
	effects := 1 // vector-valued sites have several per group
	if len(site.Shape) > 1 {
		effects = site.Shape[len(site.Shape)-1]
	}
	for e := range effects {
		var groups []float64
		within := 0.0
		for k := e; k < len(means); k += effects {
			groups, within = append(groups, means[k]), within+float64(sds[k]*sds[k])
		}
		const fewestGroups = 3 // to estimate a variance
		if _, between := meanAndVariance(groups); len(groups) < fewestGroups || within/float64(len(groups)) > between {
			return true
		}
	}
	return false
}

// meanAndVariance returns the mean and the sample variance of x.
func meanAndVariance(x []float64) (mean, variance float64) {
	for _, v := range x {
		mean += v / float64(len(x))
	}
	for _, v := range x {
		variance += (v - mean) * (v - mean) / float64(len(x)-1)
	}
	return mean, variance
}
