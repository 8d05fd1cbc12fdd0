package summary

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
)

// tooFewDraws reports whether the chains are too short for R-hat and ESS.
func tooFewDraws(s *results.Summary) bool {
	return (&verdict.Evidence{Run: s.Run, Draws: s.Draws, Superchains: s.Superchains}).TooFewDraws()
}

// mixingWarning returns the most fundamental mixing problem: multimodality explains a high R-hat, which explains a low
// ESS. first names a problem to address before this one, or is "".
func mixingWarning(s *results.Summary, first string) message.Warning {
	if tooFewDraws(s) {
		least := diag.FewestDraws(s.Run.Settings.Chains)
		return warn(message.ESS, fmt.Sprintf("Only %s per chain: R-hat and ESS are unreliable with fewer than %d; %s.",
			Count(s.Draws, "draw"), least, moreDrawsRemedy(s, float64(10*least-s.Draws))))
	}
	if text := multimodalityWarning(s); text != "" {
		return warn(message.Multimodality, text)
	}
	if names := failing(s, func(p *results.Parameter) bool { return p.RHat > s.RHatThreshold() }); names != "" {
		return warn(message.RHat, highRHat(s, names, first))
	}
	names, least := lowESS(s)
	if names == "" {
		return warn(message.Multimodality, suspectsWarning(s))
	}
	remedy := moreDrawsRemedy(s, drawsNeeded(s, least))
	if first != "" {
		remedy = "address " + first + " first"
	} else if do := nonCentringRemedy(s); do != "" && mixesSlowly(s, least) {
		remedy = do + ", or " + remedy
	}
	return warn(message.ESS, fmt.Sprintf("The effective sample size is below %g for %s: means and quantiles may be unreliable; %s.",
		essTarget(s), names, remedy))
}

// highRHat returns the warning about the named parameters. first is as for mixingWarning.
func highRHat(s *results.Summary, names, first string) string {
	text := fmt.Sprintf("The chains have not mixed, R-hat is above %g for %s", maxRHat, names)
	if s.Run.Settings.Chains > diag.FewChains && slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return math.IsInf(p.RHat, 1) }) {
		text += "; some chains never move"
	}
	if list := s.Suspects(); len(list) > 0 {
		text += fmt.Sprintf("; %s ended warmup at an outlying log density (%s)", Count(len(list), "chain"), listInts(list))
	}
	if first != "" {
		return text + ": address " + first + " first."
	}
	if do := cmp.Or(nonCentringRemedy(s), heavyTailRemedy(s)); do != "" {
		return text + ": " + do + "."
	}
	length := lengthFlags(s, float64(2*max(s.Run.Settings.Draws, s.Draws)))
	if plan.HasMap(s.Run) || inLockstep(s) { // a longer warmup would change nothing
		return text + s.Style.Sprintf(": run longer (%s).", length)
	}
	return text + s.Style.Sprintf(": run longer (--warmup %d %s).", 2*s.Run.Settings.Warmup, length)
}

// moreDrawsRemedy says how to get more additional draws per chain. A single chain must be rerun in any case.
func moreDrawsRemedy(s *results.Summary, more float64) string {
	if s.Run.Settings.Chains == 1 {
		return s.Style.Sprintf("run longer as well (%s)", lengthFlags(s, float64(s.Draws)+more))
	}
	// Callers such as Python can't extend a run. They turn that advice into a larger --draws, which a stop rule ignores.
	if languageOf(s) != model.Go || s.Transient || hasStopRule(s) {
		return s.Style.Sprintf("draw more (%s)", lengthFlags(s, float64(s.Draws)+more))
	}
	extend := message.Command("extend").With("draws", fmt.Sprintf("%.0f", more))
	extend.Text = fmt.Sprintf("drey extend DIR --draws %.0f", more)
	return s.Style.Sprintf("draw more (%s)", extend)
}

// minArrivals independent draws give the weights of two similar modes to about 0.1.
const minArrivals = 25

// arrivalsWarning warns that few draws originate from the reference distribution. All chains may then miss the same
// mode.
func arrivalsWarning(s *results.Summary) string {
	if s.Tempering == nil || tooFewDraws(s) || s.Tempering.Arrivals >= minArrivals {
		return ""
	}
	if settings.TraitsOf(s.Run.Settings.Kernel).Tempering == settings.SequentialTempering {
		return s.Style.Sprintf("The draws descend from %s, too few to find all modes and their weights: run again with a larger --population and as many --draws, or with a --reach closer to the scale of the priors.",
			Count(s.Tempering.Arrivals, "initial particle"))
	}
	return s.Style.Sprintf("%s travelled from the hottest replica to the posterior, too few to find all modes and their weights: run again with more --replicas, or with more --draws.",
		Count(s.Tempering.Arrivals, "draw")) + ruleProviso(s, minArrivals/float64(max(1, s.Tempering.Arrivals)))
}

// laggingWarning warns that the SMC particles fell behind the tempering schedule.
func laggingWarning(s *results.Summary) string {
	if s.Tempering == nil || !s.Tempering.Lagged {
		return ""
	}
	return s.Style.Sprintf("The particles lagged behind the tempering schedule, so the draws may miss part of the posterior and the log evidence may be too low: narrower priors help most, then a larger --population.")
}

// stuckWarning names the chains that never found the typical set, and suggests other initial values.
func stuckWarning(s *results.Summary) string {
	l := s.Stuck
	if l == nil {
		return ""
	}
	start := "prior"
	if s.Run.Settings.InitStrategy == start {
		start = "median"
	}
	values := s.Style.Sprintf("--init %s", start)
	// Stan's priors can't be sampled, so both strategies are uniform there. Program files have no median.
	if l := languageOf(s); l == model.Stan || start == "median" && l != model.Go && l != model.Formula {
		values = s.Style.Sprintf("--init FILE, with values near the other chains' draws")
	}
	which, is, are := listChains(diag.Mode{Chains: l.Chains}), "is", "its draws are"
	if len(l.Chains) > 1 {
		is, are = "are", "their draws are"
	}
	return fmt.Sprintf("%s %s stuck far from the posterior mass, at a log density of %s instead of %s: %s not valid; run again with other initial values (%s), or with narrower priors.",
		strings.ToUpper(which[:1])+which[1:], is, formatLogDensity(l.LogDensity), formatLogDensity(l.BestLogDensity), are, values)
}

// formatLogDensity rounds a log density to an integer.
func formatLogDensity(x float64) string {
	if math.Abs(x) >= 1e9 { // the model overflows
		return strconv.FormatFloat(x, 'g', 3, 64)
	}
	return strconv.FormatFloat(math.Round(x), 'f', -1, 64)
}

// listChains names the chains in a mode.
func listChains(m diag.Mode) string {
	if len(m.Chains) == 1 {
		return fmt.Sprintf("chain %d", m.Chains[0])
	}
	return "chains " + listInts(m.Chains)
}

// suspectsWarning names chains whose log density was an outlier in pooled warmup, although R-hat and ESS pass.
func suspectsWarning(s *results.Summary) string {
	list := s.Suspects()
	if len(list) == 0 {
		return ""
	}
	return s.Style.Sprintf("%s ended warmup at an outlying log density (%s), possibly in a separate mode; compare the traces, and run again with another seed or a longer --warmup.",
		Count(len(list), "chain"), listInts(list))
}

// essTarget returns the total ESS that a run should have.
func essTarget(s *results.Summary) float64 { return diag.MinESS(s.Run.Settings.Chains) }

// lowESS names the parameters whose ESS is below the threshold, and returns the smallest such ESS.
func lowESS(s *results.Summary) (names string, least float64) {
	least = math.Inf(1)
	threshold := s.ESSThreshold()
	return failing(s, func(p *results.Parameter) bool {
		low := math.Min(p.ESSBulk, p.ESSTail)
		if p.SD == 0 || !(low < threshold) { // a constant has no Monte Carlo error
			return false
		}
		least = math.Min(least, low)
		return true
	}), least
}

// mixesSlowly reports whether the ESS would be too low even with the default number of draws.
func mixesSlowly(s *results.Summary, ess float64) bool {
	return ess/float64(s.Draws*s.Run.Settings.Chains) < essPerChain/float64(settings.Default().Draws)
}

// drawsNeeded estimates the additional draws per chain that reach the ESS threshold, with a margin of 20 %.
func drawsNeeded(s *results.Summary, ess float64) float64 {
	factor := math.Min(essTarget(s)/math.Max(ess, 1), 100)
	return roundUp(math.Ceil(1.2 * (factor - 1) * float64(s.Draws)))
}

// roundUp returns x with two significant digits, rounded up.
func roundUp(x float64) float64 {
	unit := math.Pow(10, math.Max(0, math.Floor(math.Log10(math.Max(x, 1)))-1))
	return math.Ceil(x/unit) * unit
}

// failing names the non-auxiliary parameters for which bad holds, the worst first as in the table.
func failing(s *results.Summary, bad func(p *results.Parameter) bool) string {
	var some []*results.Parameter
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Kind != store.Auxiliary && bad(p) {
			some = append(some, p)
		}
	}
	worstFirst(s, some, func(*results.Parameter) float64 { return 0 })
	var names []string
	for _, p := range some {
		names = append(names, p.Label)
	}
	return list(names)
}
