package summary

import (
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/svi"
)

const (
	// mostK is the Pareto k up to which importance weights can be trusted, given enough draws: Vehtari, Simpson, Gelman, Yao & Gabry (2024).
	mostK = 0.7
	// From this efficiency on a guide is as good as its weighted draws: the mean of a normal one is then off by less than half a standard deviation.
	closeGuide = 0.8
	// The shape of a tail doesn't depend on its size: where weights differ by less than a third, a large k is about next to nothing.
	evenGuide   = 0.9
	manySkipped = 0.01
	// Below finiteVariance the weights have a finite variance. Between it and mostK the estimate of k, whose standard error
	// is about 0.13 at 4,000 draws, can't rule out k = 1: the value for a guide that is far too narrow in one direction.
	finiteVariance = 0.5
	// Resampling has failed if one draw makes up more than heaviestShare of a chain, and repeats more than chanceRepeats
	// times. For a normal posterior and a mean-field guide, that happens from a correlation of about 0.7 on, where the
	// resampled standard deviations begin to be off by a tenth (integration/variational, TestImportanceVerdict).
	heaviestShare, chanceRepeats = 0.005, 10
	// fewCandidates is the --importance below which long repeats may also come from a rough guide with light tails.
	fewCandidates = 20
)

// chained reports whether the draws are those of chains, which may mix badly: a fit's are independent, unless importance chooses them, and several fits may differ.
func chained(s *results.Summary) bool {
	set := &s.Run.Settings
	return s.Run.Schema.SampleStats && (s.Fit == nil || set.Guide != svi.GuideDelta && (set.Importance > 1 || set.Chains > 1))
}

// fitAdvice is Advice of a fit.
func fitAdvice(s *results.Summary) []string {
	f := s.Fit
	switch set := &s.Run.Settings; {
	case rose(s): // all else that is wrong follows from that
		return []string{fmt.Sprintf("The fit has diverged: its loss has risen, since the steps were too long. Don't use these numbers: try --learning-rate %.2g.", set.LearningRate/5)}
	case f.Outside < 1:
	case f.Guide == svi.GuideLaplace:
		return []string{"There are no draws: where the search ended, the density is not curved downwards in all directions. A model with levels often has no mode: try --guide pathfinder or multivariate."}
	case set.LearningRate == 0:
		return []string{"The fit has failed: the density is finite at none of its draws. Try another --init, or another --guide."}
	default:
		return []string{"The fit has failed: the density is finite at none of its draws. Try a smaller --learning-rate, or another --init."}
	}
	all := []string{unknown(s), unsettled(s)}
	if float64(f.Skipped) > manySkipped*float64(f.Steps) || f.Outside > manySkipped {
		all = append(all, fmt.Sprintf("The density or its gradient was not finite in %d of %s and at %.0f %% of the draws: the guide reaches where the model can't be. To keep it out, %s.",
			f.Skipped, Count(f.Steps, "step"), 100*f.Outside, constrain(s)))
	}
	if s.Run.Settings.Chains > 1 && slices.ContainsFunc(s.Parameters, func(p results.Parameter) bool { return p.RHat > maxRHat }) {
		all = append(all, "The fits of the chains differ (r_hat): the posterior has several modes, or they need more --steps.")
	}
	return append(all, trust(s))
}

// unsettled says what to do about a search that has not come to an end.
func unsettled(s *results.Summary) string {
	f, set := s.Fit, &s.Run.Settings
	switch {
	case f.Settled:
		return ""
	case f.Guide == svi.GuideCoupling:
		return fmt.Sprintf("The chain that the flow learns from was still on its way after %s: take more --steps.", Count(f.Steps, "step"))
	case set.Optimiser != svi.LBFGS:
		return fmt.Sprintf("The loss was still falling after %s: take more --steps, or a larger --learning-rate than %g.", Count(f.Steps, "step"), set.LearningRate)
	case f.Guide == svi.GuidePathfinder:
		return fmt.Sprintf("A path was cut off after %s, or none found a guide: take more --steps, or another --init.", Count(set.Steps, "step"))
	case f.Steps >= set.Steps:
		return fmt.Sprintf("No mode was reached in %s: take more --steps. A model with levels often has none: try --guide pathfinder.", Count(f.Steps, "step"))
	}
	return "The search ended where there is no mode: the density rises without end, as in many models with levels, or it has an edge. Don't use these numbers: try --guide pathfinder."
}

// lostAgain is how far above its least a loss is where it has risen by more than the noise of a round.
const lostAgain = 10

// rose reports whether a fit by stochastic gradients has ended worse than it began, or has lost again as much for each of its parameters.
func rose(s *results.Summary) bool {
	f := s.Fit
	if len(f.Losses) == 0 || s.Run.Settings.LearningRate == 0 || !f.Weighed && f.Skipped == 0 {
		return false
	}
	last := f.Losses[len(f.Losses)-1]
	lost := float64(last - slices.Min(f.Losses))
	return lost > lostAgain && last > f.Losses[0] || f.Weighed && lost > lostAgain*math.Max(lostAgain, float64(len(s.Parameters)))
}

// trust says whether the guide can be taken for the posterior.
func trust(s *results.Summary) string {
	f, set := s.Fit, &s.Run.Settings
	k := math.Max(0, float64(f.ParetoK)) // below 0 tails are bounded: as good
	switch {
	case f.Guide == svi.GuideDelta:
		return ""
	case svi.Config(set.Fit).Atoms():
		return fmt.Sprintf("The draws repeat %d points, which have no weights to tell how near the posterior they are. With many parameters they lie too close together: --guide stein is wider.", set.Particles)
	case !f.Weighed:
		return "How near the posterior the guide is can't be told from subsamples: check its predictions."
	case math.IsNaN(k):
		return "There are too few draws to tell how near the posterior the guide is: take more --draws."
	case k > mostK && f.Efficiency >= evenGuide:
		return fmt.Sprintf("Pareto k is %.2f, but nearly all weights are even: the guide can be trusted, except far out in the tails.", k)
	case f.Efficiency < evenGuide && k > math.Min(mostK, 1-1/math.Log10(float64(s.Draws))):
		return fmt.Sprintf("Pareto k is %.2f: the guide misses a part of the posterior, so don't trust its intervals. %s", k, richer(f.Guide))
	case heavyWeights(s) && set.Importance >= fewCandidates:
		return fmt.Sprintf("Pareto k is %.2f, but one resampled draw repeats %d times: the importance weights have a heavy tail, so don't trust the intervals. %s",
			k, f.Repeats, richer(f.Guide))
	case heavyWeights(s):
		return fmt.Sprintf("Pareto k is %.2f, but one resampled draw repeats %d times, so the intervals may be too narrow. Try --importance %d, or sample with drey run.",
			k, f.Repeats, 10*set.Importance)
	case set.Importance > 1 && s.MinESS() < essPerChain:
		return fmt.Sprintf("Pareto k is %.2f, but a few draws have such weights that they repeat, and leave an ess_bulk of %.0f. Try --importance %d, or sample with drey run.", k, s.MinESS(), 10*set.Importance)
	case set.Importance > 1:
		return fmt.Sprintf("Pareto k is %.2f: importance has corrected the draws, and they can be trusted as far as ess_bulk says.", k)
	case f.Efficiency >= closeGuide:
		return fmt.Sprintf("Pareto k is %.2f and the weights are even: the guide can be trusted, unless the posterior has other modes.", k)
	case k > finiteVariance:
		return fmt.Sprintf("Pareto k is %.2f: the guide is rough, so don't trust its intervals. --importance %.0f or more may correct its draws, and reports whether it did.",
			k, math.Max(fewCandidates, math.Ceil(4/float64(f.Efficiency))))
	}
	return fmt.Sprintf("Pareto k is %.2f: the guide is rough. --importance %.0f or more can correct its draws.", k, math.Ceil(4/float64(f.Efficiency)))
}

// heavyWeights reports whether a single candidate dominates the draws after importance resampling.
func heavyWeights(s *results.Summary) bool {
	return float64(s.Fit.Repeats) > math.Max(chanceRepeats, heaviestShare*float64(s.Draws))
}

// richer names what may do better than a guide.
func richer(guide string) string {
	switch guide {
	case svi.GuideIAF, svi.GuideBNAF:
		return "Sample with drey run."
	case svi.GuideCoupling:
		return "drey run --transport samples the posterior with its help."
	case svi.GuideDAIS:
		return "Try more --annealing steps, or sample with drey run."
	case svi.GuideMultivariate:
		return "Try --guide iaf, or sample with drey run."
	}
	return "Try --guide multivariate, or sample with drey run."
}

// aboutFit says what a fit was.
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
	case s.Draws == 1 && f.Guide != svi.GuideDelta || rose(s):
		return append(parts, Count(f.Steps, "step"))
	case f.Guide == svi.GuideDelta || svi.Config(run.Settings.Fit).Atoms():
		return append(parts, Count(f.Steps, "step"), "log density "+Loss(-float64(f.Loss)))
	}
	return append(parts, Count(f.Steps, "step"), fmt.Sprintf("ELBO %s ± %.2f", Loss(-float64(f.Loss)), f.LossError))
}

// Loss writes a loss, of which differences count.
func Loss(x float64) string {
	if math.Abs(x) >= 1e9 {
		return fmt.Sprintf("%.4g", x)
	}
	return fmt.Sprintf("%.2f", x)
}

// sparks is how long the picture of the loss is at most.
const sparks = 40

// lossLine draws how the loss fell, on a logarithmic scale above its least; "" where it has no course.
func lossLine(f *results.Fit) string {
	if f == nil || len(f.Losses) < 2 {
		return ""
	}
	least, most, n := float64(slices.Min(f.Losses)), float64(slices.Max(f.Losses)), min(sparks, len(f.Losses))
	bars := []rune("▁▂▃▄▅▆▇█")
	line := make([]rune, n)
	for i := range line {
		height := math.Log1p(float64(f.Losses[i*(len(f.Losses)-1)/(n-1)])-least) / math.Max(1, math.Log1p(most-least))
		line[i] = bars[int(math.Round(height*float64(len(bars)-1)))]
	}
	return fmt.Sprintf("loss %s %s %s", Loss(float64(f.Losses[0])), string(line), Loss(float64(f.Losses[len(f.Losses)-1])))
}
