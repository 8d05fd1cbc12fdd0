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
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
)

// Thresholds of advice.
const (
	maxRHat     = 1.01 // Vehtari, Gelman, Simpson, Carpenter & Bürkner (2021), section 1
	essPerChain = 100  // of bulk and tail, for diagnostics to be trusted: ibid., section 4
	minEBFMI    = 0.3  // Betancourt (2016), arXiv 1604.00695; Stan's threshold
	namesShown  = 3

	// From these parts of all transitions on divergences, or trees of the largest depth, are a reason for chains not to mix; fewer of these are
	// no matter.
	manyDivergences = 0.001
	manySaturated   = 0.01

	// A density that is cut off within the support has about half of all trajectories end there; funnels have some hundredths.
	atAWall = 0.2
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
	all := []message.Warning{warn(message.NonFiniteDraws, unknown(s))}
	switch {
	case s.Fit != nil:
		all = fitAdvice(s)
	case !s.Run.Schema.SampleStats: // predictive draws are not a Markov chain
	case s.Cause.Text != "":
		all = append(all, s.Cause, warn(s.Cause.Kind, symptoms(s)), warn(message.RHat, single(s)),
			warn(message.WarmupDeadline, timing(s)))
	default:
		all = append(all, samplerWarnings(s)...)
	}
	all = append(all, warn(message.PriorDataConflict, priorConflict(s)))
	all = append(all, evidenceAdvice(s)...)
	return slices.DeleteFunc(all, func(w message.Warning) bool { return w.Text == "" })
}

func warn(kind message.Kind, text string) message.Warning {
	return message.Warning{Kind: kind, Text: text}
}

// samplerWarnings returns the warnings about an MCMC run without a known cause in the data. Some may have no text.
func samplerWarnings(s *results.Summary) []message.Warning {
	diverged, saturated := divergences(s), depth(s)
	first := "" // the problem that explains poor mixing
	switch {
	case divergenceRate(s) >= manyDivergences || s.Divergences > 0 && apart(s) != "":
		first = "the divergences"
	case saturated != "":
		first = "the truncated trajectories"
	case neck(s) != "":
		first = "the narrow region"
	}
	mixed := mixing(s, first)
	if stuck := lost(s); stuck != "" { // the other chains may be fine
		saturated, mixed = "", warn(message.StuckChains, stuck)
	}
	if text := unadapted(s); text != "" {
		diverged, saturated, mixed = "", "", warn(message.PoorAdaptation, text)
	}
	all := []message.Warning{
		warn(message.Divergences, diverged), warn(message.StepHalving, neck(s)), warn(message.LowAcceptance, rejections(s)),
		warn(message.TreeDepth, saturated), warn(message.RHat, single(s)),
		warn(message.Subsampling, misfit(s)), warn(message.Subsampling, approximate(s)),
		warn(message.Tempering, ladder(s)), warn(message.Tempering, lagged(s)), mixed,
	}
	if diverged == "" && mixed.Text == "" {
		all = append(all, warn(message.EBFMI, energy(s)))
	}
	return append(all, warn(message.WarmupDeadline, timing(s)))
}

// part returns which part of a run's draws so many are.
func part[T int | int64](s *results.Summary, n T) float64 {
	return float64(n) / math.Max(1, float64(s.Draws*s.Run.Settings.Chains))
}

// divergenceRate returns the share of transitions that diverged. Those that thinning drops are counted too.
func divergenceRate(s *results.Summary) float64 {
	return part(s, s.Divergences) / float64(max(1, s.Run.Settings.Thin))
}

// unknown says which sites have no summary, because they are NaN or infinite in some draws: a line a site, however many elements it has.
func unknown(s *results.Summary) string {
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
			nans = append(nans, fmt.Sprintf("%s (%d of %d)", elements(without), most, s.Draws*s.Run.Settings.Chains))
		}
		if len(unbounded) > 0 {
			infinite = append(infinite, elements(unbounded))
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

// elements names some of a site.
func elements(some []*results.Parameter) string {
	if len(some) == 1 {
		return some[0].Label
	}
	return fmt.Sprintf("%d elements of %s", len(some), some[0].Site)
}

// single says what can't be known of one chain.
func single(s *results.Summary) string {
	if s.Run.Settings.Chains > 1 {
		return ""
	}
	return "There is only one chain: R-hat can't be computed, and the chain may have missed part of the posterior; run several (--chains 4)."
}

func divergences(s *results.Summary) string {
	if s.Divergences == 0 {
		return ""
	}
	set := &s.Run.Settings
	var do []string
	switch most := 0.99; {
	case set.Gibbs != "" && set.Traits().GradientFree: // the settings are not of the kernel that diverged
		do = append(do, fmt.Sprintf("assign the * block to a gradient-based kernel and run again with --target-accept %v", most))
	case set.StepSize > 0: // which no target changes
		do = append(do, fmt.Sprintf("run again with --step-size %.2g", set.StepSize/2))
	case set.ShortenSteps: // which has brought the rate above the target
		do = append(do, fmt.Sprintf("run again with --target-accept %v", most))
	case set.TargetAccept < most:
		do = append(do, fmt.Sprintf("run again with --target-accept %.3g", set.TargetAccept+(1-set.TargetAccept)*3/4)) // 0.8 → 0.95
	}
	if apart := apart(s); apart != "" && set.StepSize == 0 {
		do = []string{apart} // smaller steps only come nearer to the neck of the funnel
	} else if divergenceRate(s) >= atAWall && set.StepSize > 0 {
		do = append(do, "omit --step-size")
	} else if divergenceRate(s) >= atAWall && !longSteps(set) {
		return fmt.Sprintf("%s diverged, which suggests a hard boundary or a discontinuity in the density that no step size can fix: %s, or use --kernel slice.",
			Count(s.Divergences, "transition"), constrain(s))
	} else if len(do) == 0 {
		do = append(do, "use narrower priors")
	}
	where, there := gathered(s), ""
	if where != "" {
		where, there = ", mostly where "+where, " there"
	}
	return fmt.Sprintf("%s diverged%s: the curvature%s is too high for the step size, so the draws may be biased; %s.",
		Count(s.Divergences, "transition"), where, there, strings.Join(do, ", or "))
}

// longSteps reports whether trajectories aim at so low an acceptance rate that many diverge on smooth densities too.
func longSteps(set *store.Settings) bool {
	return set.TargetAccept < set.Traits().DivergesBelow
}

// latents returns how many elements of latent sites the summary has.
func latents(s *results.Summary) (n int) {
	for i := range s.Parameters {
		if s.Parameters[i].Kind == store.Latent {
			n++
		}
	}
	return n
}

// gathered says where divergent trajectories begin, if anywhere in particular.
func gathered(s *results.Summary) string {
	var where []string
	var told []diag.Place
	for _, p := range s.Gathered() {
		if len(told) == namesShown || slices.Contains(told, p.Begins) {
			continue // one in the same place is a function of the other
		}
		told = append(told, p.Begins)
		where = append(where, Tail(p.Label, p.Begins.Count, p.Begins.Low, p.Begins.High))
	}
	return strings.Join(where, ", ")
}

// Tail says in which tail of a parameter how many divergent trajectories begin.
func Tail(name string, count, low, high int) string {
	size, n, where := "small", low, "below its 10 % quantile"
	if high > low {
		size, n, where = "large", high, "above its 90 % quantile"
	}
	share := fmt.Sprintf("%d of %d", n, count)
	if count > mostCounted { // a running summary looks at some only
		share = fmt.Sprintf("%.0f %%", 100*float64(n)/float64(count))
	}
	return fmt.Sprintf("%s is %s (%s start %s)", name, size, share, where)
}

// mostCounted is up to how many divergences are given as numbers, not as shares.
const mostCounted = 100

// timing says that the clock had a say in warmup, and how.
func timing(s *results.Summary) string {
	if !s.Run.TimingDependent {
		return ""
	}
	late := s.Late()
	packs := map[int]bool{}
	for _, d := range late {
		for _, p := range d.Excluded {
			packs[p] = true
		}
	}
	return fmt.Sprintf("--warmup-deadline expired: %s excluded %s, so the run is not exactly reproducible; the draws of all chains are valid.",
		Count(len(late), "adaptation window"), Count(len(packs), "late pack"))
}

// numbers writes the first of some numbers and how many there are more.
func numbers(all []int) string {
	var out []string
	for _, n := range all {
		out = append(out, fmt.Sprint(n))
	}
	return list(out)
}

// What an expansion of the rows should reach: below, one pass over all rows a draw buys less than nuts does with some ten.
const (
	minAccepted = 0.2
	maxParetoK  = 0.7 // Vehtari et al. (2024), section 3
)

// mostVariance is the variance of an estimated log likelihood from which on chains under it move badly: Dang et al. (2019), section 5.
const mostVariance = 2.0

// approximate says how far draws under an estimated likelihood are off.
func approximate(s *results.Summary) string {
	c := s.Subsampled
	if c == nil || c.Weighed == 0 {
		return ""
	}
	more := ""
	if c.Variance > mostVariance {
		more = fmt.Sprintf(" The variance of the estimated log likelihood is %.2g, and should be about 1: %s.", c.Variance, enough(s.Run, c.Variance))
	}
	if c.ParetoK > maxParetoK || math.IsNaN(c.Shift) {
		if more == "" {
			more = " Compare with --kernel surrogate, whose draws are exact."
		}
		return fmt.Sprintf("The draws are approximate, and reweighting %s with the full data gives no reliable estimate of the bias.%s", Count(c.Weighed, "draw"), more)
	}
	return fmt.Sprintf("The draws are approximate: reweighting %s with the full data shifts no mean by more than %.2g sd.%s", Count(c.Weighed, "draw"), c.Shift, more)
}

// enough says which subsample would have a variance of about 1: it falls as the rows grow more. Of a plate that has no more rows, all are to be read. By nuts, for
// the expansion that is off here is the one that surrogate proposes from.
func enough(run *store.Run, variance float64) string {
	plate, size, _ := strings.Cut(run.Settings.Subsample, "=")
	m, err := strconv.Atoi(size)
	if err != nil {
		return "use a larger subsample (--subsample), or --kernel nuts, which reads all data"
	}
	need := float64(m) * variance
	unit := math.Pow(10, math.Floor(math.Log10(need))-1)
	need = math.Ceil(need/unit) * unit
	if all := run.SubsampleOf; all > 0 && need >= float64(all) || need >= 1e9 {
		return "use --kernel nuts, which reads all data"
	}
	return fmt.Sprintf("use a larger subsample (--subsample %s=%.0f), or --kernel nuts, which reads all data", plate, need)
}

// misfit says where an expansion is a bad stand-in for the rows.
func misfit(s *results.Summary) string {
	c := s.Corrected
	switch {
	case c == nil:
	case c.Accepted < minAccepted:
		return fmt.Sprintf("Only %.2g %% of the surrogate's proposals were accepted, so many draws are repeated: use --kernel nuts.", 100*c.Accepted)
	case c.ParetoK > maxParetoK:
		return fmt.Sprintf("The surrogate likelihood may miss part of the posterior (Pareto k %.2f, above %g): compare with --kernel nuts.", c.ParetoK, maxParetoK)
	}
	return ""
}

func energy(s *results.Summary) string {
	var low []string
	for i, x := range s.EBFMI {
		if x < minEBFMI {
			low = append(low, fmt.Sprintf("%d (%.2f)", i, x))
		}
	}
	if len(low) == 0 || few(s) {
		return ""
	}
	do := cmp.Or(apart(s), heavy(s), "non-centre the parameters that share a scale, or run with a longer --warmup")
	return fmt.Sprintf("E-BFMI is below %g in chain %s: the sampler may explore the tails poorly; %s.", minEBFMI, list(low), do)
}

// deepest is the most that --max-tree-depth can be.
const deepest = 20

// allSaturated is the share of draws at the largest depth above which the metric is wrong everywhere, and not in some corner.
const allSaturated = 0.9

func depth(s *results.Summary) string {
	set := &s.Run.Settings
	if s.Cut > 0 {
		return fmt.Sprintf("%s hit hmc's limit on leapfrog steps before the trajectory length of %.4g, because the step size is very small; set a shorter --trajectory-length, use --kernel nuts, or rescale the parameters to similar scales.",
			Count(s.Cut, "draw"), set.TrajectoryLength)
	}
	if s.Saturated == 0 || part(s, s.Saturated) < manySaturated {
		return ""
	}
	do := cmp.Or(apart(s), heavy(s))
	metric := string(adapt.CorrelationMetric(latents(s)))
	switch {
	case do != "":
	case latents(s) > 1 && set.Metric != metric && set.Metric != string(adapt.MetricDense):
		do = "use --metric " + adapt.MetricKind(metric).Name() + ", which adapts to correlated parameters"
	case set.MaxTreeDepth >= settings.Default().MaxTreeDepth && part(s, s.Saturated) > allSaturated && set.Warmup > 0 && set.StepSize == 0:
		do = fmt.Sprintf("the chains may have converged too late to adapt the metric: run with a longer warmup (--warmup %d)", 2*max(set.Warmup, settings.Default().Warmup))
	case set.MaxTreeDepth < deepest:
		do = "raise --max-tree-depth"
	default:
		do = "rescale the parameters to similar scales"
	}
	return fmt.Sprintf("%s hit the maximum tree depth of %d: trajectories are truncated, which reduces efficiency; %s.",
		Count(s.Saturated, "draw"), set.MaxTreeDepth, do)
}

// list writes the first names and how many there are more.
func list(names []string) string {
	return phrase.Some(names, namesShown)
}

// Count writes how many there are of what a noun names, one or several: 1 chain, 4 chains.
func Count[T ~int | ~int64 | ~uint32](n T, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
