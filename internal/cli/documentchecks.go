package cli

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/view/report"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// trustBlocks returns the warnings about a run. Where there are none it names the checks that were made, and those that
// were not, since only the former speak for the run.
func trustBlocks(s *results.Summary) []report.Block {
	priors := summary.PriorCheck(s)
	dropped := "Note: " + summary.DroppedRows(s) // the part on the data has it
	if notes := slices.DeleteFunc(summary.Notes(s), func(note string) bool { return note == dropped }); len(notes) > 0 {
		out := []report.Block{{Text: "Not without reserve:"}, {Warnings: notes}}
		if priors != "" {
			out = append(out, report.Block{Text: priors})
		}
		return out
	}
	names, findings := samplerChecks(s)
	if check := s.PriorCheck(); check.Checked {
		names = append(names, "prior-data conflict")
	}
	text := "No check applies to these draws."
	if len(names) > 0 {
		text = fmt.Sprintf("Nothing speaks against it in the checks that were made: %s.", join(names))
	}
	return []report.Block{
		{Text: strings.Join(slices.Concat([]string{text}, findings, []string{priors}), " ")},
		{Text: "These checks don't tell whether the model suits the data."},
	}
}

// samplerChecks returns the names of the sampler's diagnostics that apply to a run without warnings, and a sentence on
// each.
func samplerChecks(s *results.Summary) (names, findings []string) {
	add := func(name, format string, args ...any) {
		names, findings = append(names, name), append(findings, fmt.Sprintf(format, args...))
	}
	if f := s.Fit; f != nil { // draws of a guide are independent: R-hat and ESS say nothing about them
		if k := float64(f.ParetoK); !math.IsNaN(k) {
			add("Pareto k", "The importance weights of the approximation have a Pareto k of %.2f.", k)
		}
		return names, findings
	}
	worst := math.NaN()
	for i := range s.Parameters {
		if rHat := s.Parameters[i].RHat; !math.IsNaN(rHat) && !(rHat <= worst) {
			worst = rHat
		}
	}
	if !math.IsNaN(worst) {
		add("R-hat", "%s agree (R-hat is at most %.3f).", summary.Count(s.Run.Settings.Chains, "chain"), max(1, worst))
	}
	if ess := s.MinESS(); !math.IsNaN(ess) {
		add("effective sample size", "The least certain quantity has as much as %.0f independent draws.", ess)
	}
	if !s.Run.Settings.Traits().NoDivergenceCheck {
		add("divergences", "No trajectory diverged.")
	}
	if h := s.Halving; h != nil {
		add("step halving", "%s needed halved steps, which mark no narrow region.", summary.Count(h.Transitions, "transition"))
	}
	return names, findings
}
