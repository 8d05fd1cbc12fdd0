package summary

import (
	"fmt"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/model"
)

// halvingWarning warns where step halving marks a region that the chains cannot enter. It yields to divergences, which
// report the same problem.
func halvingWarning(s *results.Summary) string {
	h := s.Halving
	if !h.Warns() || s.Divergences > 0 {
		return ""
	}
	if h.Funnel != nil {
		return fmt.Sprintf("The chains may miss a narrow region, like the neck of a funnel: %s. R-hat can't detect the missing mass; %s.",
			h.Symptom(), nonCentringRemedy(s))
	}
	if h.Neck == nil {
		return s.Style.Sprintf("%s: the density has a spike or a steep wall that the chains may cross too rarely; compare with a run ten times as long (%s).",
			h.Symptom(), lengthFlags(s, float64(10*s.Draws)))
	}
	return fmt.Sprintf("The chains may miss a narrow region, like the neck of a funnel: %s. Any mass beyond that is missing, which R-hat can't detect; %s.",
		h.Symptom(), neckRemedy(s))
}

// neckRemedy says how to remove a neck. A higher acceptance rate is no remedy: it hides the symptom and keeps the bias.
func neckRemedy(s *results.Summary) string {
	if do := nonCentringRemedy(s); do != "" {
		return do
	}
	return mapFirst(s, neckModelChange(s))
}

// neckModelChange says how to change the model so that it has no neck.
func neckModelChange(s *results.Summary) string {
	n := s.Halving.Neck
	if languageOf(s) == model.Formula { // which can change priors, but not the parameterisation
		site, _, _ := strings.Cut(n.Parameter, "[")
		if n.Scale && scaleOf(s, site) == "" { // an effect has no prior of its own
			return fmt.Sprintf("give %s a prior that keeps it away from 0, as in %s", site, priorOf(s, site, "Gamma", "20, …"))
		}
		return "use narrower priors, or fewer terms"
	}
	if n.Scale {
		return fmt.Sprintf("give %s a prior that keeps it away from 0, or non-centre the parameters that it scales", n.Label)
	}
	return fmt.Sprintf("reparameterise the model so that its scales depend less on %s, or give %[1]s a narrower prior", n.Label)
}
