package summary

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/store"
)

// nonCentringRemedy says how to non-centre the sites that would gain from it, or returns "". A site gains if the data
// say less about each element than the population distribution does. With the variance V of the likelihood and W of the
// population, the centred chain converges at the rate V/(V+W) and the non-centred one at W/(V+W) (Papaspiliopoulos,
// Roberts and Sköld 2007, Statistical Science 22, 59).
func nonCentringRemedy(s *results.Summary) string {
	var sites []*store.Site
	for i := range s.Run.Schema.Sites {
		if site := &s.Run.Schema.Sites[i]; site.Centred && shrinkage(s, site) > 0.5 {
			sites = append(sites, site)
		}
	}
	if len(sites) == 0 {
		return ""
	}
	return nonCentre(s, sites)
}

// shrinkage estimates the pooling factor V/(V+W) of a site, from 0 to 1; for vector-valued effects, the largest. Each
// element has the posterior variance V·W/(V+W), and the posterior means have the variance W²/(V+W).
func shrinkage(s *results.Summary, site *store.Site) float64 {
	effects := 1 // vector-valued sites have several per group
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
		if n := float64(len(all)); n < 3 { // too few groups to estimate a variance
			most = 1
		} else {
			most = max(most, own[e]/n/(own[e]/n+variance(all)))
		}
	}
	return most
}

// heavyTailRemedy suggests a lighter-tailed prior for a latent parameter whose standard deviation is far larger than
// its quantiles imply, or returns "".
func heavyTailRemedy(s *results.Summary) string {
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

// symptoms attributes the failed diagnostics to the cause that was just stated.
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
	if shareOfDraws(s, s.Saturated) >= manySaturated {
		parts = append(parts, Count(s.Saturated, "draw")+" hit the maximum tree depth")
	}
	if names := failing(s, func(p *results.Parameter) bool { return p.RHat > maxRHat }); names != "" {
		parts = append(parts, fmt.Sprintf("R-hat is above %g for %s", maxRHat, names))
	} else if names, _ := lowESS(s); names != "" {
		parts = append(parts, fmt.Sprintf("the effective sample size is below %g for %s", essThreshold(s), names))
	}
	return strings.Join(parts, ", ")
}
