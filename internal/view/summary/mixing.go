package summary

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/store"
)

// few reports whether there are too few draws for R-hat and effective sample sizes to mean something.
func few(s *results.Summary) bool { return s.Draws < essPerChain && s.Superchains == 0 }

// mixing says whether the draws of the chains are enough, in one sentence: what keeps chains apart explains a large R-hat, and that a
// small effective sample size. first is what is to be seen to before, if anything is.
func mixing(s *results.Summary, first string) message.Warning {
	if few(s) {
		return warn(message.ESS, fmt.Sprintf("Only %s per chain: R-hat and ESS are unreliable with fewer than %d; %s.",
			Count(s.Draws, "draw"), essPerChain, lengthen(s, float64(10*essPerChain-s.Draws))))
	}
	if text := modes(s); text != "" {
		return warn(message.Multimodality, text)
	}
	if names := failing(s, func(p *results.Parameter) bool { return p.RHat > maxRHat }); names != "" {
		return warn(message.RHat, highRHat(s, names, first))
	}
	names, least := short(s)
	if names == "" {
		return warn(message.Multimodality, suspects(s))
	}
	remedy := lengthen(s, more(s, least))
	if first != "" {
		remedy = "address " + first + " first"
	} else if do := apart(s); do != "" && slow(s, least) {
		remedy = do + ", or " + remedy
	}
	return warn(message.ESS, fmt.Sprintf("The effective sample size is below %g for %s: means and quantiles may be unreliable; %s.",
		wanted(s), names, remedy))
}

// highRHat returns the warning about the named parameters. first is as for mixing.
func highRHat(s *results.Summary, names, first string) string {
	text := fmt.Sprintf("The chains have not mixed, R-hat is above %g for %s", maxRHat, names)
	if list := s.Suspects(); len(list) > 0 {
		text += fmt.Sprintf("; %s ended warmup at an outlying log density (%s)", Count(len(list), "chain"), numbers(list))
	}
	if first != "" {
		return text + ": address " + first + " first."
	}
	if do := cmp.Or(apart(s), heavy(s)); do != "" {
		return text + ": " + do + "."
	}
	return text + fmt.Sprintf(": run longer (--warmup %d --draws %d).", 2*s.Run.Settings.Warmup, 2*max(s.Run.Settings.Draws, s.Draws))
}

// lengthen says how to come to so many draws more of each chain. One chain is to be run again in any case.
func lengthen(s *results.Summary, more float64) string {
	if s.Run.Settings.Chains == 1 {
		return fmt.Sprintf("run longer as well (--draws %.0f)", float64(s.Draws)+more)
	}
	if languageOf(s) != model.Go || s.Alone { // whose callers, such as Python, may have no way to extend a run
		return fmt.Sprintf("draw more (--draws %.0f)", float64(s.Draws)+more)
	}
	return fmt.Sprintf("draw more (drey extend DIR --draws %.0f)", more)
}

// modes says that chains are in different modes: the parameter with the most, and how many others are so.
func modes(s *results.Summary) string {
	var most *results.Parameter
	others := -1
	for i := range s.Parameters {
		p := &s.Parameters[i]
		if p.Kind == store.Auxiliary || p.Modes == nil {
			continue
		}
		others++
		if most == nil || len(p.Modes) > len(most.Modes) {
			most = p
		}
	}
	if most == nil {
		return ""
	}
	var where []string
	for _, m := range most.Modes {
		where = append(where, fmt.Sprintf("%s near %.3g", chains(m), m.Median))
	}
	name := most.Label
	if others > 0 {
		name += fmt.Sprintf(" (and of %s)", Count(others, "other parameter"))
	}
	return fmt.Sprintf("The chains are in different modes of %s (%s): more draws will not help, because the initial values decide the weight of each mode; if the modes differ only by label switching or a sign, constrain the order or the sign; otherwise %s.",
		name, list(where), crossing(s))
}

// crossing says how chains come from one mode to another.
func crossing(s *results.Summary) string {
	if sites := fewWithModes(s); s.Tempered == nil && sites != nil {
		return fmt.Sprintf("use --kernel 'gibbs(tempering: %s)', which moves between modes", strings.Join(sites, " "))
	}
	if s.Tempered == nil {
		return "use --kernel tempering or smc, which weight the modes that they find"
	}
	if s.Run.Settings.Traits().Tempering == settings.SequentialTempering {
		return fmt.Sprintf("widen the search (--reference wide --reach %g, and a larger --population)", 10*s.Run.Settings.Reach)
	}
	return fmt.Sprintf("widen the search and use more temperatures (--reach %g, and more --replicas)", 10*s.Run.Settings.Reach)
}

// mostTempered is about how many parameters a ladder holds for.
const mostTempered = 50

// fewWithModes returns the latent sites that have modes, where a ladder holds for these, but not for all; else nil.
func fewWithModes(s *results.Summary) (sites []string) {
	elements := map[string]int{}
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Kind == store.Latent {
			if elements[p.Site]++; p.Modes != nil && !slices.Contains(sites, p.Site) {
				sites = append(sites, p.Site)
			}
		}
	}
	n := 0
	for _, site := range sites {
		n += elements[site]
	}
	if latents(s) <= mostTempered || n > mostTempered {
		return nil
	}
	return sites
}

// fewestArrivals tell the weights of two like modes to about a tenth.
const fewestArrivals = 25

// ladder says where few draws came from the reference of the replicas: chains may then agree, and all lack a mode.
func ladder(s *results.Summary) string {
	if s.Tempered == nil || few(s) || s.Tempered.Arrivals >= fewestArrivals {
		return ""
	}
	if s.Run.Settings.Traits().Tempering == settings.SequentialTempering {
		return fmt.Sprintf("The draws descend from %s, too few to find all modes and their weights: run again with a larger --population and as many --draws, or with a --reach closer to the scale of the priors.",
			Count(s.Tempered.Arrivals, "initial particle"))
	}
	return fmt.Sprintf("%s travelled from the hottest replica to the posterior, too few to find all modes and their weights: run again with more --replicas, or with more --draws.",
		Count(s.Tempered.Arrivals, "draw"))
}

// lagged says where the particles of smc came to the posterior later than its stages did.
func lagged(s *results.Summary) string {
	if s.Tempered == nil || !s.Tempered.Lagged {
		return ""
	}
	return "The particles lagged behind the tempering schedule, so the draws may miss part of the posterior and the log evidence may be too low: narrower priors help most, then a larger --population."
}

// lost names chains that never came near the others, and says how to start elsewhere.
func lost(s *results.Summary) string {
	l := s.Lost
	if l == nil {
		return ""
	}
	start := "prior"
	if s.Run.Settings.InitStrategy == start {
		start = "median"
	}
	// Stan's priors can't be drawn from, so that both strategies are uniform. Program files have no median.
	if l := languageOf(s); l == model.Stan || start == "median" && l != model.Go && l != model.Formula {
		start = "FILE, with values near the other chains' draws"
	}
	which, is, are := chains(diag.Mode{Chains: l.Chains}), "is", "its draws are"
	if len(l.Chains) > 1 {
		is, are = "are", "their draws are"
	}
	return fmt.Sprintf("%s %s stuck far from the posterior mass, at a log density of %s instead of %s: %s not valid; run again with other initial values (--init %s), or with narrower priors.",
		strings.ToUpper(which[:1])+which[1:], is, density(l.Theirs), density(l.Other), are, start)
}

// density writes a log density without what is too small to matter.
func density(x float64) string {
	if math.Abs(x) >= 1e9 { // of a model whose numbers overflow
		return strconv.FormatFloat(x, 'g', 3, 64)
	}
	return strconv.FormatFloat(math.Round(x), 'f', -1, 64)
}

// chains names those of a mode.
func chains(m diag.Mode) string {
	if len(m.Chains) == 1 {
		return fmt.Sprintf("chain %d", m.Chains[0])
	}
	return "chains " + numbers(m.Chains)
}

// suspects says which chains pooled warmup found unlike the others, though their draws look alike.
func suspects(s *results.Summary) string {
	list := s.Suspects()
	if len(list) == 0 {
		return ""
	}
	return fmt.Sprintf("%s ended warmup at an outlying log density (%s), possibly in a separate mode; compare the traces, and run again with another seed or a longer --warmup.",
		Count(len(list), "chain"), numbers(list))
}

// wanted returns the effective sample size from which on diagnostics are trusted.
func wanted(s *results.Summary) float64 {
	if s.Superchains > 0 { // whose estimates rest on no one chain: as much as is asked of four
		return 4 * essPerChain
	}
	return float64(essPerChain * s.Run.Settings.Chains)
}

// short names the parameters whose effective sample size is smaller, and returns the smallest.
func short(s *results.Summary) (names string, least float64) {
	least = math.Inf(1)
	return failing(s, func(p *results.Parameter) bool {
		low := math.Min(p.ESSBulk, p.ESSTail)
		if p.SD == 0 || !(low < wanted(s)) { // a constant has no error
			return false
		}
		least = math.Min(least, low)
		return true
	}), least
}

// slow reports whether an effective sample size would fall short even with the default number of draws.
func slow(s *results.Summary, ess float64) bool {
	return ess/float64(s.Draws*s.Run.Settings.Chains) < essPerChain/float64(settings.Default().Draws)
}

// more returns how many draws of each chain an effective sample size lacks. It is itself an estimate: a fifth more.
func more(s *results.Summary, ess float64) float64 {
	factor := math.Min(wanted(s)/math.Max(ess, 1), 100)
	return roundUp(math.Ceil(1.2 * (factor - 1) * float64(s.Draws)))
}

// roundUp returns x with two significant digits, rounded up.
func roundUp(x float64) float64 {
	unit := math.Pow(10, math.Max(0, math.Floor(math.Log10(math.Max(x, 1)))-1))
	return math.Ceil(x/unit) * unit
}

// failing names the parameters of the model's own sites for which bad holds, the worst first as in the table.
func failing(s *results.Summary, bad func(p *results.Parameter) bool) string {
	var some []*results.Parameter
	for i := range s.Parameters {
		if p := &s.Parameters[i]; p.Kind != store.Auxiliary && bad(p) {
			some = append(some, p)
		}
	}
	slices.SortStableFunc(some, func(a, b *results.Parameter) int { return cmp.Compare(badness(s, b), badness(s, a)) })
	var names []string
	for _, p := range some {
		names = append(names, p.Label)
	}
	return list(names)
}
