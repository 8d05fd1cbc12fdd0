package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// diagnostics returns the warnings about a run. If there are none it says which checks were made and which were
// not, since only the former are evidence.
func diagnostics(s *results.Summary) []Block {
	priors := summary.PriorCheck(s)
	dropped := "Note: " + summary.DroppedRows(s) // the section on the data has it
	if notes := slices.DeleteFunc(summary.NotesWithHelp(s), func(note string) bool { return note == dropped }); len(notes) > 0 {
		out := []Block{{Text: "The diagnostics found problems:"}, {Warnings: notes}}
		if priors != "" {
			out = append(out, Block{Text: priors})
		}
		return out
	}
	names, findings := samplerChecks(s)
	if s.TailCheck() != nil {
		names = append(names, "unexplored tails")
	}
	if check := s.PriorCheck(); check.Checked {
		names = append(names, "prior-data conflict")
	}
	text := "No check applies to these draws."
	if len(names) > 0 {
		text = fmt.Sprintf("These checks found no problems: %s.", phrase.List(names))
	}
	return []Block{
		{Text: strings.Join(slices.Concat([]string{text}, findings, []string{priors}), " ")},
		{Text: "They do not show whether the model suits the data."},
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
		add("effective sample size", "The smallest effective sample size is %.0f.", ess)
	}
	if !settings.TraitsOf(s.Run.Settings.Kernel).NoDivergenceCheck {
		add("divergences", "No trajectory diverged.")
	}
	if h := s.Halving; h != nil {
		add("step halving", "%s needed halved steps, but they do not cluster in a narrow region.", summary.Count(h.Transitions, "transition"))
	}
	return names, findings
}
