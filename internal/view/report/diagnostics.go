package report

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/internal/view/runplot"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/diag"
)

// diagnostics returns what the checks of a run found, and a table of their values.
func diagnostics(s *results.Summary) []Block {
	return append(verdict(s), convergenceTable(s), checksTable(s))
}

// checksTable says which checks of the posterior passed, failed or were not made.
func checksTable(s *results.Summary) Block {
	t := &Table{Header: []string{"Check", "Result", "Reason"}, Prose: true}
	for _, c := range s.Checks() {
		result := strings.ReplaceAll(string(c.Status), "_", " ")
		if c.Coarse {
			result += " (coarse)"
		}
		t.Rows = append(t.Rows, []string{strings.ToUpper(c.Title[:1]) + c.Title[1:], result, c.Reason})
	}
	return Block{Table: t, Caption: "Checks of the posterior."}
}

// verdict returns the warnings about a run. If there are none it says which checks were made and which were not, since
// only the former are evidence.
func verdict(s *results.Summary) []Block {
	priors := summary.PriorCheck(s)
	// These are in the estimates, in priors and in the section on the model.
	elsewhere := append(summary.JumpNotes(s), "Note: "+summary.UncheckedPriors(s), "Note: "+summary.DroppedRows(s))
	if notes := slices.DeleteFunc(summary.NotesWithHelp(s), func(note string) bool { return slices.Contains(elsewhere, note) }); len(notes) > 0 {
		out := []Block{{Text: "The diagnostics found problems:"}, {Warnings: notes}}
		if !hasProblems(s) && s.Fit != nil {
			out[0].Text = "The posterior was approximated, not sampled:"
		}
		if priors != "" {
			out = append(out, Block{Text: priors})
		}
		return out
	}
	names := samplerChecks(s)
	for _, c := range s.Checks() {
		if c.Status == results.Passed {
			names = append(names, c.Title)
		}
	}
	if names == nil {
		return []Block{{Text: sentences("No check applies to these draws.", priors)}}
	}
	text := fmt.Sprintf("These checks found no problems: %s.", phrase.List(names))
	return []Block{{Text: sentences(text, priors, "These checks do not show whether the model suits the data.")}}
}

// maxParetoK is the largest Pareto k at which importance weights are reliable (Vehtari et al. 2024).
const maxParetoK = 0.7

// hasProblems reports whether a run has warnings. An approximation always has one on its accuracy, even a good one.
func hasProblems(s *results.Summary) bool {
	return slices.ContainsFunc(summary.Warnings(s), func(w message.Warning) bool {
		return w.Kind != message.VariationalAccuracy || s.Fit != nil && s.Fit.ParetoK > maxParetoK
	})
}

// isMode reports whether a run is a point estimate, which has no intervals.
func isMode(s *results.Summary) bool { return s.Fit != nil && s.Fit.Guide == svi.GuideDelta }

// extremes are the worst diagnostics among a run's parameters. Each is NaN if it does not apply.
type extremes struct {
	rHat, essBulk, essTail, ebfmi, paretoK float64
	divergences                            bool // the kernel detects them
}

func extremesOf(s *results.Summary) extremes {
	nan := math.NaN()
	e := extremes{rHat: nan, essBulk: nan, essTail: nan, ebfmi: nan, paretoK: nan}
	if s.Fit != nil { // draws of a guide are independent: R-hat and ESS say nothing about them
		e.paretoK = float64(s.Fit.ParetoK)
		return e
	}
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if !math.IsNaN(p.RHat) && !(p.RHat <= e.rHat) {
			e.rHat = max(1, p.RHat)
		}
		if p.Kind != store.Auxiliary && p.SD != 0 && !math.IsNaN(p.ESSTail) && !(p.ESSTail >= e.essTail) {
			e.essTail = p.ESSTail
		}
	}
	traits := settings.TraitsOf(s.Run.Settings.Kernel)
	if len(s.EBFMI) > 0 && traits.Trajectory == settings.TreeTrajectory {
		e.ebfmi = slices.Min(s.EBFMI)
	}
	e.essBulk, e.divergences = s.MinESS(), !traits.NoDivergenceCheck
	return e
}

// samplerChecks returns the names of the sampler's diagnostics that apply to a run.
func samplerChecks(s *results.Summary) (names []string) {
	e := extremesOf(s)
	for _, check := range []struct {
		name    string
		applies bool
	}{
		{"Pareto k", !math.IsNaN(e.paretoK)}, {"R-hat", !math.IsNaN(e.rHat)}, {"effective sample size", !math.IsNaN(e.essBulk)},
		{"divergences", e.divergences}, {"step halving", s.Fit == nil && s.Halving != nil},
	} {
		if check.applies {
			names = append(names, check.name)
		}
	}
	return names
}

// convergenceTable has the worst value of each diagnostic beside its threshold. It is empty if none applies.
func convergenceTable(s *results.Summary) Block {
	e, t := extremesOf(s), &Table{Header: []string{"Diagnostic", "Value", "Should be"}}
	add := func(name string, value float64, decimals int, wanted string) {
		if !math.IsNaN(value) {
			t.Rows = append(t.Rows, []string{name, strconv.FormatFloat(value, 'f', decimals, 64), wanted})
		}
	}
	enough := fmt.Sprintf("at least %.0f", s.ESSThreshold())
	if s.Superchains > 0 { // many short chains have other thresholds, which the warnings apply
		add("Largest nested R-hat", e.rHat, 3, "near 1")
		enough = ""
	} else {
		add("Largest R-hat", e.rHat, 3, fmt.Sprintf("at most %.4g", s.RHatThreshold()))
	}
	add("Smallest bulk effective sample size (ESS)", e.essBulk, 0, enough)
	add("Smallest tail ESS", e.essTail, 0, enough)
	if e.divergences {
		add("Divergent transitions", float64(s.Divergences), 0, "0")
	}
	if s.Fit == nil && s.Halving != nil {
		add("Transitions with halved steps", float64(s.Halving.Transitions), 0, "not in one narrow region")
	}
	name, ebfmi := "Smallest E-BFMI of a chain", e.ebfmi
	if s.ShortChains() && !math.IsNaN(ebfmi) {
		name, ebfmi = "E-BFMI of all chains", s.PooledEBFMI
	}
	add(name, ebfmi, 2, fmt.Sprint("at least ", diag.MinEBFMI))
	add("Pareto k of the importance weights", e.paretoK, 2, fmt.Sprint("well below ", maxParetoK))
	if t.Rows == nil {
		return Block{}
	}
	return Block{Table: t, Caption: "Diagnostics of the draws."}
}

// chainPlots returns the trace plots, and the other diagnostic plots collapsed.
func (b *builder) chainPlots(ctx context.Context) (out []Block) {
	if b.summary.Fit != nil { // its draws are independent
		if p, err := runplot.Draw(ctx, b.run, runplot.Options{Kind: runplot.Loss}); err == nil {
			out = append(out, figure(p, "The loss during the optimisation. It should level off."))
		}
		return out
	}
	more := Block{Summary: "More diagnostic plots"}
	for _, kind := range []struct{ name, caption string }{
		{runplot.Trace, "Trace plots of the parameters with the worst diagnostics. Chains that agree look alike."},
		{runplot.Rank, "Rank plots: how each chain's draws rank among all draws. If the chains agree, the bars are near the line."},
		{runplot.Pair, "Pair plots: draws of two parameters. Red ones mark divergent transitions."},
		{runplot.Energy, "Energy plot: transitions much narrower than the marginal energy mean that chains explore the tails slowly."},
	} {
		if kind.name == runplot.Pair && b.summary.Divergences == 0 {
			continue
		}
		// Not every kind applies: a model with one parameter has no pairs.
		options := runplot.Options{Kind: kind.name, Prob: b.Prob, Quiet: true, Summary: b.summary}
		if p, err := runplot.Draw(ctx, b.run, options); err == nil && kind.name == runplot.Trace {
			out = append(out, figure(p, kind.caption))
		} else if err == nil {
			more.Details = append(more.Details, figure(p, kind.caption))
		}
	}
	return append(out, more)
}
