package summary

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/store"
)

const (
	// The error of bridge sampling is a first-order one. It levels off near 1 however little the proposal overlaps the
	// posterior, and is not trusted beyond maxBridgeError.
	maxBridgeError = 0.2
	// A mode has the wrong weight if its share of the draws is off by leastModeGap, and by modeGapErrors standard errors:
	// there may be 32 modes to compare.
	minModeGap, modeGapErrors = 0.01, 4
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
	all := []message.Warning{warn(message.Tempering, modeWeightWarning(s.Style, t))}
	if s.Transient { // tables of many data sets have no evidence
		return all
	}
	for _, text := range append([]string{unreliableEvidence(s)}, unnormalisedPriors(t.Bridge)...) {
		all = append(all, warn(message.LogEvidence, text))
	}
	return all
}

// modeWeightWarning names the mode that the draws under-represent most.
func modeWeightWarning(style message.Style, t *results.Tempering) string {
	if !t.Bridged() {
		return ""
	}
	wrong := slices.DeleteFunc(slices.Clone(t.Bridge.Modes), func(m store.ModeMass) bool {
		return !(math.Abs(float64(m.Mass-m.Draws)) > max(minModeGap, modeGapErrors*float64(m.Error)))
	})
	if len(wrong) == 0 {
		return ""
	}
	m := slices.MaxFunc(wrong, func(a, b store.ModeMass) int { return cmp.Compare(a.Mass-a.Draws, b.Mass-b.Draws) })
	return style.Sprintf("The mode near %s has %.0f %% of the posterior mass but %.0f %% of the draws, so means and intervals are biased "+
		"(the log evidence does include its mass). Chains jump only between the modes found by the initial search: "+
		"run again without --transport or --each, or with a longer --warmup.", m.Near, 100*m.Mass, 100*m.Draws)
}

// unreliableEvidence says why the log evidence may be further off than its error.
func unreliableEvidence(s *results.Summary) string {
	t := s.Tempering
	switch {
	case !t.Bridged():
		why := "it needs the model: drey summary computes it when the model is available"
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
	case !(t.Error <= maxBridgeError):
		return s.Style.Sprintf("The log evidence may be off by more than its standard error, because the posterior is too far from normal for bridge " +
			"sampling with so few draws: run again with ten times the --draws, or non-centre hierarchical parameters.")
	case s.Divergences > 0 || slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return p.RHat > maxRHat }):
		return "The log evidence is estimated from these draws: while they have divergences or a high R-hat, it may be off by more than its standard error."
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
