package diag

import (
	"context"
	"math"
	"slices"
)

// This file gives the tests the single estimators that a Workspace and a Stream combine.

// BatchDraws returns the mean number of draws of the batches that the ESS of a parameter comes from.
func (s *Stream) BatchDraws(i int) float64 {
	_, length := s.scatter(i)
	return length
}

// Batches returns how many batches of a chain are kept.
func (s *Stream) Batches(chain int) int { return len(s.chains[chain]) }

// ESSSD returns the effective sample size of the standard deviation: of the draws' squared distances from the mean.
func ESSSD(draws [][]float64) float64 {
	p := newPool(draws)
	if !p.estimable(1) {
		return math.NaN()
	}
	return p.essHalves(p.squares(quickMean(p.measured)))
}

// ESSQuantile returns the effective sample size of the quantile at prob: of the indicator that a draw is not above it
// (Vehtari et al. 2021, section 4). It panics unless prob is in [0, 1].
func ESSQuantile(draws [][]float64, prob float64) float64 {
	checkProbability(prob)
	p := newPool(draws)
	if !p.estimable(1) {
		return math.NaN()
	}
	return p.essQuantile(prob)
}

// RHatBulk returns the split R-hat of the draws' normal scores: it sees chains that differ in location.
func RHatBulk(draws [][]float64) float64 { return newPool(draws).rhatBulk() }

// RHatFolded returns the split R-hat of the normal scores of the draws' distances from their median: it sees chains that
// differ in scale.
func RHatFolded(draws [][]float64) float64 { return newPool(draws).rhatFolded() }

// GelmanRubin returns the classic R-hat of whole chains, without splitting or ranks: Gelman and Rubin (1992), "Inference
// from iterative simulation using multiple sequences", as NumPyro's gelman_rubin. NaN for fewer than two chains or draws.
func GelmanRubin(draws [][]float64) float64 {
	chains, n := shape(draws)
	if chains < 2 || n < 2 {
		return math.NaN()
	}
	return potentialScaleReduction(inUnit(draws))
}

// NestedRHat is NestedRHatOf for draws [chain][draw].
func NestedRHat(draws [][]float64, superchains int) float64 {
	_, n := shape(draws)
	means, variances := rowMoments(inUnit(draws))
	if n == 1 {
		variances = nil
	}
	return NestedRHatOf(means, variances, superchains)
}

// Autocovariance returns the autocovariances of one chain at lags 0 … len(chain)−1, each sum divided by len(chain) (the
// biased estimate, whose spectrum is not negative: Geyer 1992, "Practical Markov chain Monte Carlo", section 3.1). A
// chain with a NaN or an infinity gives NaNs.
func Autocovariance(chain []float64) []float64 {
	if len(chain) == 0 {
		return nil
	}
	var g correlogram
	if !g.load([][]float64{chain}) {
		out := make([]float64, len(chain))
		for lag := range out {
			out[lag] = math.NaN()
		}
		return out
	}
	g.transform(len(chain))
	return g.lags
}

// Autocorrelation returns Autocovariance divided by its first element: NaNs where all draws are equal.
func Autocorrelation(chain []float64) []float64 {
	r := Autocovariance(inUnit([][]float64{chain})[0])
	if len(r) == 0 {
		return r
	}
	variance := r[0]
	for lag := range r {
		r[lag] /= variance
	}
	return r
}

// Convergence returns the diagnostics that a stop rule tests for draws [chain][draw]: RHat and the smaller of ESSBulk
// and ESSTail, bit for bit. For a single chain, where RHat is NaN, it returns the R-hat of the chain's halves. The
// draws are copied and sorted only once. It returns ctx's error soon after ctx is cancelled.
func Convergence(ctx context.Context, draws [][]float64) (rhat, ess float64, err error) {
	return new(Workspace).Convergence(ctx, draws)
}

// Convergence is like the function Convergence but reuses w's buffers.
func (w *Workspace) Convergence(ctx context.Context, draws [][]float64) (rhat, ess float64, err error) {
	f, err := w.Meet(ctx, draws, Bound{})
	return f.RHat, f.ESS, err
}

// Blocks returns the number of blocks per chain that the diagnostics cover: those completed by every chain, rounded
// down to whole batches. Until the first merge a batch is one block.
func (s *Stream) Blocks() int { return s.blocks >> s.level << s.level }

// WorstTailAcceptance is Workspace.WorstTailAcceptance for draws [chain][draw].
func WorstTailAcceptance(draws, acceptance [][]float64) TailAcceptance {
	var rates []float64 // the chains may differ in length, so they become one
	for c, chain := range draws {
		rates = append(rates, acceptance[c][:len(chain)]...)
	}
	return newPool([][]float64{slices.Concat(draws...)}).worstTailAcceptance([][]float64{rates})
}

// Modes is Workspace.Modes for draws [chain][draw].
func Modes(draws [][]float64) []Mode { return newPool(draws).modes() }
