package summary

import (
	"fmt"
	"math"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
)

// nonCentringRemedy says how to non-centre the sites that would gain from it, or returns "". A transport map
// undoes either parameterisation.
func nonCentringRemedy(s *results.Summary) string {
	if plan.HasMap(s.Run) {
		return ""
	}
	var sites []*store.Site
	for i := range s.Run.Schema.Sites {
		if site := &s.Run.Schema.Sites[i]; site.Centred && weaklyIdentified(s, site) {
			sites = append(sites, site)
		}
	}
	if len(sites) == 0 {
		return ""
	}
	return nonCentre(s, sites)
}

// weaklyIdentified is results.WeaklyIdentified for a site of a summary.
func weaklyIdentified(s *results.Summary, site *store.Site) bool {
	var means, sds []float64
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Site == site.Name {
			means, sds = append(means, p.Mean), append(sds, p.SD)
		}
	}
	return results.WeaklyIdentified(site, means, sds)
}

// heavyTailRemedy suggests a lighter-tailed prior for a latent parameter whose standard deviation is far larger than
// its quantiles imply, or returns "".
func heavyTailRemedy(s *results.Summary) string {
	const times = 2.5
	if s.Prob < 0.9 { // a narrower interval says little about the tails
		return ""
	}
	normal := 2 * math.Sqrt2 * math.Erfinv(s.Prob) // the width of a normal distribution's interval, in standard deviations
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
	return fmt.Sprintf("%s has heavy tails (sd %.3g, and %.4g %% of its draws from %.3g to %.3g): use a lighter-tailed prior, such as %s",
		worst.Label, worst.SD, 100*s.Prob, worst.QLow, worst.QHigh, priorOf(s, worst.Site, "StudentT", lightTails))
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
	if names := failing(s, func(p *results.Parameter) bool { return p.RHat > s.RHatThreshold() }); names != "" {
		parts = append(parts, fmt.Sprintf("R-hat is above %g for %s", maxRHat, names))
	} else if names, _ := lowESS(s); names != "" {
		parts = append(parts, fmt.Sprintf("the effective sample size is below %g for %s", essTarget(s), names))
	}
	return strings.Join(parts, ", ")
}
