package summary

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/model"
)

// Warning thresholds.
const (
	maxRHat     = diag.MaxRHat
	essPerChain = diag.MinESSPerChain
	minEBFMI    = diag.MinEBFMI
	namesShown  = 3

	// From these shares of all transitions on, divergences and saturated trees can explain poor mixing. Fewer saturated
	// trees get no warning.
	manyDivergences = 0.001
	manySaturated   = 0.01

	// At a hard boundary inside the support about half of all trajectories diverge; in a funnel, a few percent.
	boundaryDivergences = 0.2
)

// Advice returns the texts of Warnings.
func Advice(s *results.Summary) []string { return texts(Warnings(s)) }

func texts(warnings []message.Warning) (all []string) {
	for _, w := range warnings {
		all = append(all, w.Text)
	}
	return all
}

// Warnings returns one warning for each problem of a run, with its remedy. A symptom of another problem gets no remedy
// of its own, so that no two warnings give conflicting advice.
func Warnings(s *results.Summary) []message.Warning {
	all := []message.Warning{warn(message.NonFiniteDraws, nonFiniteWarning(s))}
	switch {
	case s.Fit != nil:
		all = fitWarnings(s)
	case !s.Run.Schema.SampleStats: // predictive draws are not a Markov chain
	case s.Cause.Text != "":
		all = append(all, s.Cause, warn(s.Cause.Kind, symptoms(s)), warn(message.RHat, singleChainWarning(s)),
			warn(message.Subsampling, subsamplingWarning(s)), warn(message.WarmupDeadline, deadlineWarning(s)))
	default:
		all = append(all, samplerWarnings(s)...)
	}
	// If the draws themselves show all the modes, their warning says more: which chains are where, and how often they switch.
	seenInDraws := visitsAllModes(s) && slices.ContainsFunc(all, func(w message.Warning) bool {
		return w.Kind == message.Multimodality && w.Text != ""
	})
	if modes := foundModesWarning(s); modes != "" && !seenInDraws { // they explain poor mixing
		all = append(slices.DeleteFunc(all, func(w message.Warning) bool {
			return w.Kind == message.Multimodality || w.Kind == message.RHat || w.Kind == message.ESS
		}), warn(message.Multimodality, modes))
	}
	if !slices.ContainsFunc(all, func(w message.Warning) bool { return w.Kind == message.Multimodality && w.Text != "" }) {
		all = append(all, warn(message.CoarseSearch, coarseSearchWarning(s)))
	}
	all = append(all, warn(message.SolverTolerance, results.SolverWarning(s.SolverCheck())))
	all = append(all, warn(message.PriorDataConflict, priorConflict(s)))
	for _, w := range s.Run.Weights {
		if s.Run.Schema.SampleStats {
			all = append(all, warn(message.SamplingWeights, model.Weights(w).Warning()))
		}
	}
	all = append(all, evidenceWarnings(s)...)
	return slices.DeleteFunc(all, func(w message.Warning) bool { return w.Text == "" })
}

func warn(kind message.Kind, text string) message.Warning {
	return message.Warning{Kind: kind, Text: text}
}

// samplerWarnings returns the warnings about an MCMC run without a known cause in the data. Some may have no text.
func samplerWarnings(s *results.Summary) []message.Warning {
	diverged, saturated := divergenceWarning(s), treeDepthWarning(s)
	first := "" // the problem that explains poor mixing
	switch {
	case divergenceRate(s) >= manyDivergences || s.Divergences > 0 && nonCentringRemedy(s) != "":
		first = "the divergences"
	case saturated != "":
		first = "the truncated trajectories"
	case halvingWarning(s) != "":
		first = "the narrow region"
	}
	mixed := mixingWarning(s, first)
	if stuck := stuckWarning(s); stuck != "" { // the other chains may be fine
		saturated, mixed = "", warn(message.StuckChains, stuck)
	}
	if text := adaptationWarning(s); text != "" {
		diverged, saturated, mixed = "", "", warn(message.PoorAdaptation, text)
	}
	all := []message.Warning{
		warn(message.Divergences, diverged), warn(message.StepHalving, halvingWarning(s)), warn(message.LowAcceptance, lowAcceptanceWarning(s)),
		warn(message.TreeDepth, saturated), warn(message.RHat, singleChainWarning(s)),
		warn(message.Subsampling, drawbackWarning(s)),
		warn(message.Subsampling, surrogateWarning(s)), warn(message.Subsampling, subsamplingWarning(s)),
		warn(message.Tempering, arrivalsWarning(s)), warn(message.Tempering, laggingWarning(s)), mixed,
	}
	if diverged == "" && mixed.Text == "" {
		all = append(all, warn(message.EBFMI, ebfmiWarning(s)))
	}
	if !slices.ContainsFunc(all, func(w message.Warning) bool { return explainsTails(s, w) }) {
		all = append(all, warn(message.UnexploredTails, tailWarning(s)))
	}
	return append(all, warn(message.WarmupDeadline, deadlineWarning(s)))
}

// shareOfDraws returns n as a fraction of the draws of all chains.
func shareOfDraws[T int | int64](s *results.Summary, n T) float64 {
	return float64(n) / math.Max(1, float64(s.Draws*s.Run.Settings.Chains))
}

// divergenceRate returns the share of transitions that diverged. Those that thinning drops are counted too.
func divergenceRate(s *results.Summary) float64 {
	return shareOfDraws(s, s.Divergences) / float64(max(1, s.Run.Settings.Thin))
}

// nonFiniteWarning names the sites that are NaN or infinite in some draws, each site once.
func nonFiniteWarning(s *results.Summary) string {
	var nans, infinite []string
	for first := 0; first < len(s.Parameters); {
		site, end := s.Parameters[first].Site, first
		var without, unbounded []*results.Parameter
		most := 0
		for ; end < len(s.Parameters) && s.Parameters[end].Site == site; end++ {
			switch p := &s.Parameters[end]; {
			case p.NaNs > 0:
				without, most = append(without, p), max(most, p.NaNs)
			case math.IsInf(p.Mean, 0) || math.IsNaN(p.Mean):
				unbounded = append(unbounded, p)
			}
		}
		first = end
		if len(without) > 0 {
			nans = append(nans, fmt.Sprintf("%s (%d of %d)", describeElements(without), most, s.Draws*s.Run.Settings.Chains))
		}
		if len(unbounded) > 0 {
			infinite = append(infinite, describeElements(unbounded))
		}
	}
	var parts []string
	if len(nans) > 0 {
		parts = append(parts, fmt.Sprintf("some draws are NaN, so there is no summary for %s; typical causes are 0/0 and the log or root of a negative number", list(nans)))
	}
	if len(infinite) > 0 {
		parts = append(parts, fmt.Sprintf("some draws are infinite, so there is no mean for %s; typical causes are 1/0 and log(0)", list(infinite)))
	}
	if len(parts) == 0 {
		return ""
	}
	text := strings.Join(parts, "; ")
	return strings.ToUpper(text[:1]) + text[1:] + "."
}

// describeElements names one element of a site, or counts several.
func describeElements(some []*results.Parameter) string {
	if len(some) == 1 {
		return some[0].Label
	}
	return fmt.Sprintf("%d elements of %s", len(some), some[0].Site)
}

// singleChainWarning warns that one chain has no R-hat.
func singleChainWarning(s *results.Summary) string {
	if s.Run.Settings.Chains > 1 {
		return ""
	}
	return s.Style.Sprintf("There is only one chain: R-hat can't be computed, and the chain may have missed part of the posterior; run several (--chains 4).")
}

func divergenceWarning(s *results.Summary) string {
	if s.Divergences == 0 {
		return ""
	}
	set := &s.Run.Settings
	var do []string
	switch most := highestTarget; {
	case set.Gibbs != "" && settings.TraitsOf(set.Kernel).GradientFree: // the settings apply to another kernel than the one that diverged
		do = append(do, s.Style.Sprintf("assign the * block to a gradient-based kernel and run again with --target-accept %v", most))
	case plan.HasMap(s.Run):
		do = append(do, mapStepRemedy(s))
	case set.StepSize > 0: // --target-accept has no effect on a fixed step size
		do = append(do, s.Style.Sprintf("run again with --step-size %.2g", set.StepSize/2))
	case set.ShortenSteps: // shortening has already raised the acceptance rate above the target
		do = append(do, s.Style.Sprintf("run again with --target-accept %v", most))
	case set.TargetAccept < most:
		do = append(do, s.Style.Sprintf("run again with --target-accept %.3g", set.TargetAccept+float64((1-set.TargetAccept)*3/4))) // 0.8 → 0.95
	}
	if apart := nonCentringRemedy(s); apart != "" && set.StepSize == 0 {
		do = []string{apart} // smaller steps only reach a little further into the neck
	} else if divergenceRate(s) >= boundaryDivergences && set.StepSize > 0 && s.Run.Defaults["step_size"] == "" {
		do = append(do, s.Style.Sprintf("omit --step-size"))
	} else if divergenceRate(s) >= boundaryDivergences && !lowTargetAccept(set) {
		return s.Style.Sprintf("%s diverged, which suggests a hard boundary or a discontinuity in the density that no step size can fix: %s, or use --kernel slice.",
			Count(s.Divergences, "transition"), constrain(s))
	} else if len(do) == 0 {
		do = append(do, mapFirst(s, "use narrower priors"))
	}
	where, there := divergenceLocation(s), ""
	if where != "" {
		where, there = ", mostly where "+where, " there"
	}
	return fmt.Sprintf("%s diverged%s: the curvature%s is too high for the step size, so the draws may be biased; %s.",
		Count(s.Divergences, "transition"), where, there, strings.Join(do, ", or "))
}

// lowTargetAccept reports whether the target acceptance rate is so low that trajectories diverge on smooth densities
// too.
func lowTargetAccept(set *store.Settings) bool {
	return set.TargetAccept < settings.TraitsOf(set.Kernel).DivergesBelow
}

// countLatent returns the number of elements of latent sites.
func countLatent(s *results.Summary) (n int) {
	for i := range s.Parameters {
		if s.Parameters[i].Kind == store.Latent {
			n++
		}
	}
	return n
}

// divergenceLocation names the tails in which divergent transitions start, or returns "".
func divergenceLocation(s *results.Summary) string {
	var where []string
	var told []diag.Place
	for _, p := range s.DivergenceClusters() {
		if len(told) == namesShown || slices.Contains(told, p.DivergenceStarts) {
			continue // identical counts mean that one parameter is a function of the other
		}
		told = append(told, p.DivergenceStarts)
		where = append(where, DescribeTail(p.Label, p.DivergenceStarts.Count, p.DivergenceStarts.Low, p.DivergenceStarts.High))
	}
	return strings.Join(where, ", ")
}

// DescribeTail says how many of count divergent transitions start in the low or the high tail of a parameter.
func DescribeTail(name string, count, low, high int) string {
	size, n, where := "small", low, "below its 10th percentile"
	if high > low {
		size, n, where = "large", high, "above its 90th percentile"
	}
	share := fmt.Sprintf("%d of %d", n, count)
	if count > maxCounted { // a live summary sees only a sample of them
		share = fmt.Sprintf("%.0f %%", 100*float64(n)/float64(count))
	}
	return fmt.Sprintf("%s is %s (%s start %s)", name, size, share, where)
}

// maxCounted is the largest number of divergences that is reported as a count rather than a percentage.
const maxCounted = 100

// deadlineWarning reports that --warmup-deadline excluded packs from pooled adaptation.
func deadlineWarning(s *results.Summary) string {
	late := s.Late()
	if len(late) == 0 {
		return ""
	}
	packs := map[int]bool{}
	for _, d := range late {
		for _, p := range d.Excluded {
			packs[p] = true
		}
	}
	return s.Style.Sprintf("--warmup-deadline expired: %s excluded %s, so the run is not exactly reproducible; the draws of all chains are valid.",
		Count(len(late), "adaptation window"), Count(len(packs), "late pack"))
}

// listInts lists the first few numbers and counts the rest.
func listInts(all []int) string {
	var out []string
	for _, n := range all {
		out = append(out, fmt.Sprint(n))
	}
	return list(out)
}

func ebfmiWarning(s *results.Summary) string {
	var low []string
	for i, x := range s.EBFMI {
		if x < minEBFMI {
			low = append(low, fmt.Sprintf("%d (%.2f)", i, x))
		}
	}
	where, found := "in chain "+list(low), len(low) > 0
	if s.ShortChains() {
		where, found = fmt.Sprintf("over all chains (%.2f)", s.PooledEBFMI), s.PooledEBFMI < minEBFMI
	}
	if !found || tooFewDraws(s) {
		return ""
	}
	general := "non-centre the parameters that share a scale, or run with " + longerWarmup(s)
	if languageOf(s) == model.Formula { // which has no say in its parameterisation
		general = mapFirst(s, "give the scales narrower priors, or run with "+longerWarmup(s))
	}
	do := cmp.Or(nonCentringRemedy(s), heavyTailRemedy(s), mapRemedy(s), general)
	return fmt.Sprintf("E-BFMI is below %g %s: the sampler may explore the tails poorly; %s.", minEBFMI, where, do)
}

// treeDepthLimit is the largest valid --max-tree-depth.
const treeDepthLimit = 20

// allSaturated is the share of saturated trees above which the metric is wrong everywhere, not just in one region.
const allSaturated = 0.9

func treeDepthWarning(s *results.Summary) string {
	set := &s.Run.Settings
	if s.Truncated > 0 {
		return s.Style.Sprintf("%s hit hmc's limit on leapfrog steps before the trajectory length of %.4g, because the step size is very small; set a shorter --trajectory-length, use --kernel nuts, or rescale the parameters to similar scales.",
			Count(s.Truncated, "draw"), set.TrajectoryLength)
	}
	if s.Saturated == 0 || shareOfDraws(s, s.Saturated) < manySaturated {
		return ""
	}
	do := cmp.Or(nonCentringRemedy(s), heavyTailRemedy(s))
	metric := string(adapt.CorrelationMetric(countLatent(s)))
	switch {
	case do != "":
	case countLatent(s) > 1 && set.Metric != metric && set.Metric != string(adapt.MetricDense):
		do = s.Style.Sprintf("use --metric %s, which adapts to correlated parameters", adapt.MetricKind(metric).Name())
	case set.MaxTreeDepth >= settings.Default().MaxTreeDepth && shareOfDraws(s, s.Saturated) > allSaturated && set.Warmup > 0 && set.StepSize == 0 && !inLockstep(s):
		do = s.Style.Sprintf("the chains may have converged too late to adapt the metric: run with a longer warmup (--warmup %d)", 2*max(set.Warmup, settings.Default().Warmup))
	case set.MaxTreeDepth < treeDepthLimit:
		do = s.Style.Sprintf("raise --max-tree-depth")
	default:
		do = "rescale the parameters to similar scales"
	}
	return fmt.Sprintf("%s hit the maximum tree depth of %d: trajectories are truncated, which reduces efficiency; %s.",
		Count(s.Saturated, "draw"), set.MaxTreeDepth, do)
}

// list lists the first few names and counts the rest.
func list(names []string) string {
	return phrase.Some(names, namesShown)
}

// Count is phrase.Count.
func Count[T ~int | ~int64 | ~uint32](n T, what string) string { return phrase.Count(n, what) }
