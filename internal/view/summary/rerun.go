package summary

import (
	"math"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// This file has the advice that keeps the model, and runs it again for longer or with another sampler.

// highestTarget is the highest target acceptance rate that advice names.
const highestTarget = 0.99

// hasStopRule reports whether --draws was only a limit. Earlier versions recorded no rule, but --chains auto implies one.
func hasStopRule(s *results.Summary) bool {
	return s.Run.StopRule != nil || s.Run.Defaults["chains"] != ""
}

// lengthFlags returns the flags that give each chain about the given number of draws.
func lengthFlags(s *results.Summary, draws float64) string {
	if !hasStopRule(s) {
		return s.Style.Sprintf("--draws %.0f", draws)
	}
	return s.Style.Sprintf("--draws %.0f --stop-ess %.0f", draws, stopESS(s, draws/float64(max(1, s.Draws))))
}

// ruleProviso returns what to add to advice that names no number of draws, for a run longer by the given factor. It is ""
// without a stop rule.
func ruleProviso(s *results.Summary, times float64) string {
	if !hasStopRule(s) {
		return ""
	}
	return s.Style.Sprintf(" The stop rule allows more draws only with a higher target (--stop-ess %.0f).", stopESS(s, times))
}

// stopESS returns a target that the stop rule reaches no sooner than in a run longer by the given factor. It scales the ESS that
// the run has, which may be far above its target.
func stopESS(s *results.Summary, times float64) float64 {
	ess := essTarget(s)
	if rule := s.Run.StopRule; rule != nil {
		ess = max(ess, float64(rule.ESS))
	}
	if reached := s.MinESS(); reached > ess && !math.IsInf(reached, 1) {
		ess = reached
	}
	return roundUp(times * ess)
}

// mapFirst puts the advice to try a transport map before a remedy that changes the posterior, unless the run has tried
// one or cannot have one.
func mapFirst(s *results.Summary, change string) string {
	if s.Run.Plan == nil || !s.Run.Plan.MapUntried {
		return change
	}
	return s.Style.Sprintf("run again with --kernel split, which fits a transport map") + "; only if that fails, " + change
}

// mapStepRemedy says what to do if the steps under a transport map are too long somewhere, and is "" without a map. NUTS
// comes last, because it meets the funnels that the map removes. The kernel is named, or the plan might drop a map whose
// steps have become short.
func mapStepRemedy(s *results.Summary) string {
	set := &s.Run.Settings
	switch {
	case !plan.HasMap(s.Run):
		return ""
	case set.StepSize > 0 && s.Run.Defaults["step_size"] == "": // it was given, so the target has no effect
		return s.Style.Sprintf("run again with --step-size %.2g", set.StepSize/2)
	case set.TargetAccept < highestTarget:
		return s.Style.Sprintf("run again with --kernel %s --target-accept %v", set.Kernel, highestTarget)
	}
	return mapRemedy(s)
}

// mapRemedy says what to do if a run's transport map may be inaccurate, and is "" without one.
func mapRemedy(s *results.Summary) string {
	if !plan.HasMap(s.Run) {
		return ""
	}
	return s.Style.Sprintf("run again with --kernel nuts, which needs no transport map")
}
