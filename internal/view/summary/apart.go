package summary

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/store"
)

// apart says how to sample sites that are drawn around others apart from these, where that helps; else "". It does where the data tell less of an element than the
// others do: chains in the elements themselves converge at the rate V/(V+W), for the variance V that the data leave and W that the elements have, and those in the
// other coordinates at W/(V+W) (Papaspiliopoulos, Roberts and Sköld 2007, Statistical Science 22, 59).
func apart(s *results.Summary) string {
	var sites []*store.Site
	for i := range s.Run.Schema.Sites {
		if site := &s.Run.Schema.Sites[i]; site.Centred && pulled(s, site) > 0.5 {
			sites = append(sites, site)
		}
	}
	if len(sites) == 0 {
		return ""
	}
	return nonCentre(s, sites)
}

// pulled returns how far the elements of a site are drawn to their common mean, 0 to 1: V/(V+W), of the effect for which it is largest. In the posterior each has
// the variance V·W/(V+W), and their means that of W²/(V+W).
func pulled(s *results.Summary, site *store.Site) float64 {
	effects := 1 // vectors have several for each group
	if len(site.Shape) > 1 {
		effects = site.Shape[len(site.Shape)-1]
	}
	own, means := make([]float64, effects), make([][]float64, effects)
	k := 0
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Site == site.Name {
			own[k%effects] += p.SD * p.SD
			means[k%effects] = append(means[k%effects], p.Mean)
			k++
		}
	}
	most := 0.0
	for e, all := range means {
		if n := float64(len(all)); n < 3 { // they say nothing of a spread
			most = 1
		} else {
			most = max(most, own[e]/n/(own[e]/n+variance(all)))
		}
	}
	return most
}

// heavy says what to do about a latent parameter that is drawn far beyond where nearly all of its draws are; "" where there is none.
func heavy(s *results.Summary) string {
	const (
		normal = 3.29 // standard deviations between the 5 % and the 95 % quantile
		times  = 2.5
	)
	if s.Prob != 0.9 {
		return ""
	}
	var worst *results.Parameter
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if p.Kind == store.Latent && p.SD > times*(p.QHigh-p.QLow)/normal && (worst == nil || p.SD > worst.SD) {
			worst = p
		}
	}
	if worst == nil {
		return ""
	}
	return fmt.Sprintf("%s has heavy tails (sd %.3g, and 90 %% of its draws from %.3g to %.3g): use a lighter-tailed prior, such as %s",
		worst.Label, worst.SD, worst.QLow, worst.QHigh, priorOf(s, worst.Site, "StudentT", lightTails))
}

func variance(x []float64) (out float64) {
	mean := 0.0
	for _, v := range x {
		mean += v / float64(len(x))
	}
	for _, v := range x {
		out += (v - mean) * (v - mean) / float64(len(x)-1)
	}
	return out
}

// symptoms says what a cause that is known has led to.
func symptoms(s *results.Summary) string {
	if text := symptomList(s); text != "" {
		return "As a result, " + text + "."
	}
	return ""
}

// symptomList lists the diagnostics that a run fails.
func symptomList(s *results.Summary) string {
	var parts []string
	if s.Divergences > 0 {
		parts = append(parts, Count(s.Divergences, "transition")+" diverged")
	}
	if part(s, s.Saturated) >= manySaturated {
		parts = append(parts, Count(s.Saturated, "draw")+" hit the maximum tree depth")
	}
	if names := failing(s, func(p *results.Parameter) bool { return p.RHat > maxRHat }); names != "" {
		parts = append(parts, fmt.Sprintf("R-hat is above %g for %s", maxRHat, names))
	} else if names, _ := short(s); names != "" {
		parts = append(parts, fmt.Sprintf("the effective sample size is below %g for %s", wanted(s), names))
	}
	return strings.Join(parts, ", ")
}
