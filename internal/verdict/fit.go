package verdict

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/diag"
)

// Fit holds the convergence and accuracy diagnostics of a variational fit. With several chains, each an independent
// fit, it has the worst values.
type Fit struct {
	Guide     string `json:"guide"`
	Steps     int    `json:"steps"`
	Skipped   int    `json:"skipped_steps"` // whose loss or gradient was not finite
	Converged bool   `json:"settled"`
	// Loss is the negative ELBO estimated from the draws, with its standard error; for a point estimate, the negative
	// log density.
	Loss      store.Float `json:"loss"`
	LossError store.Float `json:"loss_se"`
	// ParetoK is the tail shape of the guide's importance weights (Yao, Vehtari, Simpson & Gelman 2018, "Yes, but did
	// it work?"). It is NaN if there are no weights, or too few.
	ParetoK store.Float `json:"pareto_k"`
	// Efficiency is the importance-sampling ESS per draw, from 0 to 1.
	Efficiency store.Float `json:"efficiency"`
	// Outside is the share of the guide's draws at which the model's log density is not finite.
	Outside float64 `json:"outside"`
	// Losses are the mean losses of the first chain's rounds of steps, and Ends the step counts after each round.
	Losses []store.Float `json:"losses"`
	Ends   []int         `json:"loss_steps"`

	// Repeats is the longest run of equal draws after importance resampling, and 0 without resampling. A candidate stays
	// for a time proportional to its weight, so Repeats over the number of draws estimates the largest normalised weight
	// among all candidates. ParetoK sees only one candidate of each draw.
	Repeats int `json:"longest_repeat,omitempty"`

	HasWeights bool `json:"-"` // the draws have importance weights
}

// FitOf computes Fit from the statistics of a variational run.
func FitOf(d Draws) (*Fit, error) {
	nan := store.Float(math.NaN())
	f := &Fit{Guide: d.Run().Settings.Guide, Converged: true, Loss: nan, LossError: nan, ParetoK: nan, Efficiency: nan, Losses: []store.Float{}, Ends: []int{}}
	rounds, err := stats(d, store.Warmup, "loss", "fit_steps")
	if err != nil {
		return nil, err
	}
	for i := 0; rounds != nil && i < len(rounds[0][0]); i++ {
		if loss := rounds[0][0][i]; !math.IsNaN(loss) {
			f.Losses, f.Ends = append(f.Losses, store.Float(loss)), append(f.Ends, int(rounds[1][0][i]))
		}
	}
	draws, err := stats(d, store.Sampling, "loss", "fit_steps", "skipped_steps", "settled", "log_weight", "acceptance_rate")
	if draws == nil {
		return f, err
	}
	for c, losses := range draws[0] {
		f.Steps, f.Skipped, f.Converged = max(f.Steps, int(draws[1][c][0])), max(f.Skipped, int(draws[2][c][0])), f.Converged && draws[3][c][0] != 0
		finite := slices.DeleteFunc(slices.Clone(losses), numeric.NotFinite)
		f.Outside = max(f.Outside, 1-float64(len(finite))/float64(len(losses)))
		mean, sd := numeric.Mean(finite), numeric.SD(finite)
		if !(store.Float(mean) <= f.Loss) {
			f.Loss, f.LossError = store.Float(mean), store.Float(sd/math.Sqrt(float64(len(finite))))
		}
		if weights := draws[4][c]; !math.IsNaN(weights[0]) && len(finite) > 0 {
			f.addWeights(weights, sd)
		}
		if d.Run().Settings.Importance > 1 {
			f.Repeats = max(f.Repeats, longestRepeat(draws[5][c]))
		}
	}
	return f, nil
}

// longestRepeat returns the length of a chain's longest run of equal draws, given whether each transition moved.
func longestRepeat(moved []float64) (longest int) {
	length := 0
	for _, x := range moved {
		if length++; x != 0 {
			length = 1
		}
		longest = max(longest, length)
	}
	return longest
}

// equalWeightsSD is the standard deviation of log weights below which they count as equal. Pareto k would then only
// describe rounding errors.
const equalWeightsSD = 0.01

// addWeights updates ParetoK and Efficiency with a chain's log weights. sd is the standard deviation of the finite
// ones.
func (f *Fit) addWeights(logWeights []float64, sd float64) {
	smoothed, k := diag.PSIS(logWeights, 1)
	squares := 0.0
	for _, x := range smoothed {
		squares += math.Exp(2 * x)
	}
	if sd < equalWeightsSD {
		k = 0
	}
	if f.HasWeights = true; !math.IsInf(k, 0) && !math.IsNaN(k) && !(store.Float(k) <= f.ParetoK) {
		f.ParetoK = store.Float(k)
	}
	if share := store.Float(1 / squares / float64(len(smoothed))); !(share >= f.Efficiency) {
		f.Efficiency = share
	}
}

// stats returns some statistics, [statistic][chain][draw]; nil where the phase has no draws.
func stats(d Draws, phase store.Phase, names ...string) (out [][][]float64, err error) {
	if d.Len(phase) == 0 {
		return nil, nil
	}
	for _, name := range names {
		chains, err := d.Statistic(name, phase)
		if err != nil {
			return nil, err
		}
		out = append(out, chains)
	}
	return out, nil
}
