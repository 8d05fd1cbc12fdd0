package summary

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/text/message"
)

const (
	// maxGoodK is the largest Pareto k at which importance weights are reliable, given enough draws: Vehtari, Simpson,
	// Gelman, Yao & Gabry (2024).
	maxGoodK = 0.7
	// From this importance-sampling efficiency on, reweighting gains little: the mean of a normal guide is then off by
	// less than half a standard deviation.
	closeGuide = 0.8
	// Pareto k is scale-free, so a large k means little when the weights differ by less than a third.
	evenGuide = 0.9
	// Below finiteVariance the weights have a finite variance. Between it and mostK the estimate of k, whose standard error
	// is about 0.13 at 4,000 draws, can't rule out k = 1: the value for a guide that is far too narrow in one direction.
	finiteVariance = 0.5
	// Resampling has failed if one draw makes up more than heaviestShare of a chain, and repeats more than chanceRepeats
	// times. For a normal posterior and a mean-field guide, that happens from a correlation of about 0.7 on, where the
	// resampled standard deviations begin to be off by a tenth (integration/variational, TestImportanceVerdict).
	heaviestShare, chanceRepeats = 0.005, 10
	// fewCandidates is the --importance below which long repeats may also come from a rough guide with light tails.
	fewCandidates = 20
	// enoughForK draws always give an estimate of Pareto k, unless the weights are degenerate.
	enoughForK = 100
)

// hasChainDiagnostics reports whether ESS and R-hat apply. The draws of a variational fit are independent, unless they
// are resampled or come from several fits.
func hasChainDiagnostics(s *results.Summary) bool {
	set := &s.Run.Settings
	return s.Run.Schema.SampleStats && (s.Fit == nil || set.Guide != svi.GuideDelta && (set.Importance > 1 || set.Chains > 1))
}

// fitWarnings returns the warnings about a variational fit. Some may have no text.
func fitWarnings(s *results.Summary) []message.Warning {
	if text := fitFailure(s); text != "" { // every other problem follows from it
		return []message.Warning{warn(message.VariationalConvergence, text)}
	}
	f := s.Fit
	all := []message.Warning{warn(message.NonFiniteDraws, nonFiniteWarning(s)), warn(message.VariationalConvergence, convergenceWarning(s))}
	if f.LeavesSupport() {
		all = append(all, warn(message.VariationalConvergence, fmt.Sprintf(
			"The log density or its gradient was not finite in %d of %s and at %.0f %% of the draws: "+
				"the guide extends beyond the model's support. To prevent that, %s.",
			f.Skipped, Count(f.Steps, "step"), 100*f.Outside, constrain(s))))
	}
	if s.Evidence().FitsDisagree() {
		all = append(all, warn(message.VariationalConvergence,
			s.Style.Sprintf("The independent fits disagree (r_hat): the posterior is multimodal, or they need more --steps.")))
	}
	verdict, _ := accuracyVerdict(s)
	return append(all, warn(message.VariationalAccuracy, verdict))
}

// fitFailure explains a fit whose results are useless, or returns "".
func fitFailure(s *results.Summary) string {
	switch set := &s.Run.Settings; {
	case s.Evidence().LossDiverged():
		return s.Style.Sprintf("The optimiser has diverged: the loss increased because the learning rate is too large. "+
			"Don't use these results: try --learning-rate %.2g.", set.LearningRate/5)
	case s.Fit.Outside < 1:
		return ""
	case s.Fit.Guide == svi.GuideLaplace:
		return s.Style.Sprintf("There are no draws: the Hessian is not negative definite where the optimiser stopped. " +
			"Multilevel models often have no mode: try --guide pathfinder or --guide multivariate.")
	case set.LearningRate == 0:
		return s.Style.Sprintf("The fit has failed: the log density is not finite at any of its draws. Try another --init, or another --guide.")
	}
	return s.Style.Sprintf("The fit has failed: the log density is not finite at any of its draws. Try a smaller --learning-rate, or another --init.")
}

// convergenceWarning warns that the optimiser has not converged.
func convergenceWarning(s *results.Summary) string {
	f, set := s.Fit, &s.Run.Settings
	switch {
	case s.Evidence().Stalled():
		return s.Style.Sprintf("The loss did not decrease beyond its noise in %s, so the learning rate may be too small: try a --learning-rate above %g.",
			Count(f.Steps, "step"), set.LearningRate)
	case f.Converged:
		return ""
	case f.Guide == svi.GuideCoupling:
		return s.Style.Sprintf("The chain that trains the flow had not converged after %s: increase --steps.", Count(f.Steps, "step"))
	case set.Optimiser != svi.LBFGS:
		return s.Style.Sprintf("The loss was still decreasing after %s: increase --steps, or use a --learning-rate above %g.", Count(f.Steps, "step"), set.LearningRate)
	case f.Guide == svi.GuidePathfinder:
		return s.Style.Sprintf("A Pathfinder path did not converge in %s, or none gave an approximation: increase --steps, or try another --init.", Count(set.Steps, "step"))
	case f.Steps >= set.Steps:
		return s.Style.Sprintf("No mode was reached in %s: increase --steps. Multilevel models often have none: try --guide pathfinder.", Count(f.Steps, "step"))
	}
	return s.Style.Sprintf("The optimiser did not stop at a mode: the density is unbounded, as in many multilevel models, or highest at a boundary. Don't use these results: try --guide pathfinder.")
}

// accuracyVerdict says whether the guide approximates the posterior well enough, from its importance weights.
func accuracyVerdict(s *results.Summary) (text string, trusted bool) {
	f, set := s.Fit, &s.Run.Settings
	k := math.Max(0, float64(f.ParetoK)) // a negative k means bounded weights, which is as good as 0
	switch {
	case f.Guide == svi.GuideDelta:
		return "", false
	case svi.Config(set.Fit).Atoms():
		return s.Style.Sprintf("The draws repeat %d particles, which have no importance weights to check their accuracy. In high dimensions they underestimate the variance: --guide stein does so less.", set.Particles), false
	case !f.HasWeights:
		return "The accuracy of the guide can't be estimated from subsamples: check its predictions.", false
	case math.IsNaN(k) && s.Draws >= enoughForK && f.Efficiency < evenGuide: // the other weights have underflowed
		return "A few draws have all the importance weight: the guide is far from the posterior, so don't trust it. " + richerGuideRemedy(s.Style, f.Guide), false
	case math.IsNaN(k):
		return s.Style.Sprintf("There are too few draws to estimate the accuracy of the guide: increase --draws."), false
	case k > maxGoodK && f.Efficiency >= evenGuide:
		return fmt.Sprintf("Pareto k is %.2f, but nearly all importance weights are equal: the guide can be trusted, except far out in the tails.", k), true
	case f.Efficiency < evenGuide && k > math.Min(maxGoodK, 1-1/math.Log10(float64(s.Draws))):
		return fmt.Sprintf("Pareto k is %.2f: the guide misses part of the posterior, so don't trust its intervals. %s", k, richerGuideRemedy(s.Style, f.Guide)), false
	case heavyWeights(s) && set.Importance >= fewCandidates:
		return fmt.Sprintf("Pareto k is %.2f, but one resampled draw repeats %d times: the importance weights have a heavy tail, so don't trust the intervals. %s",
			k, f.Repeats, richerGuideRemedy(s.Style, f.Guide)), false
	case heavyWeights(s):
		return s.Style.Sprintf("Pareto k is %.2f, but one resampled draw repeats %d times, so the intervals may be too narrow. Try --importance %d, or sample with %s.",
			k, f.Repeats, 10*set.Importance, message.Command("run")), false
	case set.Importance > 1 && s.MinESS() < essPerChain:
		return s.Style.Sprintf("Pareto k is %.2f, but a few heavily weighted draws repeat, which leaves an ess_bulk of %.0f. Try --importance %d, or sample with %s.", k, s.MinESS(), 10*set.Importance, message.Command("run")), false
	case set.Importance > 1:
		return fmt.Sprintf("Pareto k is %.2f: importance resampling has corrected the draws, and they can be trusted to the precision that ess_bulk implies.", k), true
	case f.Efficiency >= closeGuide:
		return fmt.Sprintf("Pareto k is %.2f and the importance weights are nearly equal: the guide can be trusted, unless the posterior has other modes.", k), true
	case k > finiteVariance:
		return s.Style.Sprintf("Pareto k is %.2f: the guide is only a rough approximation, so don't trust its intervals. --importance %.0f or more may correct its draws, and reports whether it did.",
			k, math.Max(fewCandidates, math.Ceil(4/float64(f.Efficiency)))), false
	}
	return s.Style.Sprintf("Pareto k is %.2f: the guide is only a rough approximation. --importance %.0f or more can correct its draws.", k, math.Ceil(4/float64(f.Efficiency))), false
}

// heavyWeights reports whether a single candidate dominates the draws after importance resampling.
func heavyWeights(s *results.Summary) bool {
	return float64(s.Fit.Repeats) > math.Max(chanceRepeats, heaviestShare*float64(s.Draws))
}

// richerGuideRemedy suggests a more flexible approximation than guide.
func richerGuideRemedy(style message.Style, guide string) string {
	switch guide {
	case svi.GuideIAF, svi.GuideBNAF:
		return style.Sprintf("Sample with %s.", message.Command("run"))
	case svi.GuideCoupling:
		return style.Sprintf("%s samples the posterior with this flow as a transport map.", message.Command("run").With("transport", ""))
	case svi.GuideDAIS:
		return style.Sprintf("Try more --annealing steps, or sample with %s.", message.Command("run"))
	case svi.GuideMultivariate:
		return style.Sprintf("Try --guide iaf, or sample with %s.", message.Command("run"))
	}
	return style.Sprintf("Try --guide multivariate, or sample with %s.", message.Command("run"))
}

// aboutFit returns the parts of the last line of a variational fit's summary.
func aboutFit(s *results.Summary) []string {
	f, run := s.Fit, s.Run
	draws := Count(s.Draws, "draw")
	if run.Settings.Chains > 1 {
		draws = Count(run.Settings.Chains, "fit") + " × " + draws
	}
	parts := []string{fmt.Sprintf("%s: guide %s", run.Model, f.Guide), draws, fmt.Sprintf("seed %d", run.Seed)}
	switch {
	case s.Draws == 0 || f.Outside == 1:
		return parts
	case s.Draws == 1 && f.Guide != svi.GuideDelta || s.Evidence().LossDiverged():
		return append(parts, Count(f.Steps, "step"))
	case f.Guide == svi.GuideDelta || svi.Config(run.Settings.Fit).Atoms():
		return append(parts, Count(f.Steps, "step"), "log density "+Loss(-float64(f.Loss)))
	}
	return append(parts, Count(f.Steps, "step"), fmt.Sprintf("ELBO %s ± %.2f", Loss(-float64(f.Loss)), f.LossError))
}

// Loss formats a loss with fixed decimals, because only its differences matter.
func Loss(x float64) string {
	if math.Abs(x) >= 1e9 {
		return fmt.Sprintf("%.4g", x)
	}
	return fmt.Sprintf("%.2f", x)
}

// sparklineWidth is the maximum length of the sparkline of the loss.
const sparklineWidth = 40

// lossLine draws a sparkline of the loss, on a log scale above its minimum. It is "" for fewer than two values.
func lossLine(f *results.Fit) string {
	if f == nil || len(f.Losses) < 2 {
		return ""
	}
	least, most, n := float64(slices.Min(f.Losses)), float64(slices.Max(f.Losses)), min(sparklineWidth, len(f.Losses))
	bars := []rune("▁▂▃▄▅▆▇█")
	line := make([]rune, n)
	for i := range line {
		height := math.Log1p(float64(f.Losses[i*(len(f.Losses)-1)/(n-1)])-least) / math.Max(1, math.Log1p(most-least))
		line[i] = bars[int(math.Round(height*float64(len(bars)-1)))]
	}
	return fmt.Sprintf("loss %s %s %s", Loss(float64(f.Losses[0])), string(line), Loss(float64(f.Losses[len(f.Losses)-1])))
}
