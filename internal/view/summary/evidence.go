package summary

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/bridge"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/verdict"
)

// logEvidence formats the log evidence. The error is no smaller than the last digit.
func logEvidence(t *results.Tempering) string {
	text := fmt.Sprintf("log evidence %.2f ± %.2f", t.LogEvidence, max(t.Error, 0.01))
	return strings.Replace(text, " -0.00 ", " 0.00 ", 1)
}

// evidenceWarnings returns the warnings about the log evidence and the weights of modes; some may be "".
func evidenceWarnings(s *results.Summary) []message.Warning {
	t := s.Tempering
	if t == nil || math.IsNaN(t.LogEvidence) {
		return nil
	}
	all := []message.Warning{warn(message.Tempering, modeWeightWarning(s))}
	if s.Transient { // tables of many data sets have no evidence
		return all
	}
	for _, text := range append([]string{unreliableEvidence(s)}, unnormalisedPriors(t.Bridge)...) {
		all = append(all, warn(message.LogEvidence, text))
	}
	return all
}

// modeWeightWarning names the mode that the draws under-represent most.
func modeWeightWarning(s *results.Summary) string {
	if s.Tempering == nil || !s.Tempering.Bridged() {
		return ""
	}
	wrong := verdict.Misweighted(s.Tempering.Bridge.Modes)
	if len(wrong) == 0 {
		return ""
	}
	m := slices.MaxFunc(wrong, func(a, b store.ModeMass) int { return cmp.Compare(a.Mass-a.Draws, b.Mass-b.Draws) })
	return fmt.Sprintf("The mode near %s has %s of the posterior mass but %s of the draws, so means and intervals are biased "+
		"(the log evidence does include its mass). %s.", m.Near, sharePercent(m.Mass), sharePercent(m.Draws), modeWeightRemedy(s))
}

// sharePercent formats a share without rounding it to none or all.
func sharePercent(share store.Float) string {
	switch {
	case share > 0 && share < 0.01:
		return "under 1 %"
	case share > 0.99 && share < 1:
		return "over 99 %"
	}
	return fmt.Sprintf("%.0f %%", 100*share)
}

// modeWeightRemedy says why jumps did not correct the weights of the modes, and what to do.
func modeWeightRemedy(s *results.Summary) string {
	transported := func(f store.Input) bool { return f.Name == store.TransportFile && f.Role != plan.MapRole }
	switch {
	case slices.ContainsFunc(s.Run.Files, transported):
		return s.Style.Sprintf("Chains don't jump between modes under a transport: run again without --transport")
	case s.Transient:
		return "Chains don't jump between modes when many data sets are fitted at once: fit this one on its own"
	case settings.TraitsOf(s.Run.Settings.Kernel).Tempering == settings.SequentialTempering:
		return s.Style.Sprintf("Run again with --kernel tempering, and check that this mode gets its share")
	}
	return "Tempering does not weight these modes: " + separateFitsRemedy("the parameters")
}

// unreliableEvidence says why the log evidence may be further off than its error.
func unreliableEvidence(s *results.Summary) string {
	t := s.Tempering
	switch {
	case !t.Bridged():
		why := s.Style.Sprintf("it needs the model: %s computes it when the model is available", message.Command("summary"))
		if t.Bridge != nil {
			why = t.Bridge.Unavailable
		}
		constants := ""
		stan := func(f store.Input) bool { return f.Name == store.ModelText+"stan" }
		if !s.Run.Normalised && slices.ContainsFunc(s.Run.Files, stan) {
			constants = ", and it lacks the constants that ~ drops"
		}
		return fmt.Sprintf("The log evidence is the sampler's own estimate, which can be off by far more than its standard error%s; "+
			"bridge sampling was not possible (%s).", constants, why)
	case t.Bridge.Inconsistent:
		return "The mean gradient of the log density over the draws is not 0: unless the density has jumps, the draws miss part of the " +
			"posterior, such as the neck of a funnel, and the log evidence is biased. Non-centre hierarchical parameters, or compare tempering with smc."
	case !(t.Error <= bridge.MaxError):
		return s.Style.Sprintf("The log evidence may be off by more than its standard error, because the posterior is too far from normal for bridge "+
			"sampling with so few draws: run again with ten times the --draws, or non-centre hierarchical parameters.") + ruleProviso(s, 10)
	case s.Divergences > 0 || slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return p.RHat > s.RHatThreshold() }):
		return "The log evidence is estimated from these draws: while they have divergences or a high R-hat, it may be off by more than its standard error."
	case tailWarning(s) != "":
		return "The log evidence may be too low, because the draws miss mass in a tail or a peak."
	}
	return ""
}

// unnormalisedPriors warns of priors that don't integrate to 1.
func unnormalisedPriors(e *store.Evidence) (out []string) {
	if e == nil {
		return nil
	}
	if len(e.Improper) > 0 {
		out = append(out, fmt.Sprintf("The log evidence is undefined with the improper flat prior of %s, unless terms added by hand "+
			"are a normalised prior: give every parameter a proper prior before comparing models by it.", list(e.Improper)))
	}
	if len(e.Bounded) > 0 {
		out = append(out, fmt.Sprintf("The log evidence is off by a constant, unless the program corrects for it: the prior of %s does "+
			"not integrate to 1 within the declared constraints. Truncate it, as in sigma ~ normal(0, 1) T[0, ], or add the missing "+
			"constant to target.", list(e.Bounded)))
	}
	return out
}
