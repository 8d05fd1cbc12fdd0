package results

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/store"
)

// Fit says how a guide was found, and how near the posterior it is. Of several chains, each a fit of its own, it has the worst.
type Fit struct {
	Guide   string `json:"guide"`
	Steps   int    `json:"steps"`
	Skipped int    `json:"skipped_steps"` // whose loss or gradient was not finite
	Settled bool   `json:"settled"`
	// Loss is the negative ELBO, estimated from the draws, with its standard error; of a point the negative log density.
	Loss      store.Float `json:"loss"`
	LossError store.Float `json:"loss_se"`
	// ParetoK is the shape of the tail of the guide's importance weights. Source: Yao, Vehtari, Simpson & Gelman (2018), "Yes, but did it work?" It is NaN
	// where there are no weights, or too few.
	ParetoK store.Float `json:"pareto_k"`
	// Efficiency is what a draw of the guide is worth once it is weighted, 0 to 1.
	Efficiency store.Float `json:"efficiency"`
	// Outside is the part of the guide's draws at which the model's density is not finite.
	Outside float64 `json:"outside"`
	// Losses are the means of the first chain's rounds of steps, and Ends the steps that were done after each.
	Losses []store.Float `json:"losses"`
	Ends   []int         `json:"loss_steps"`

	// Repeats is the longest run of equal draws after importance resampling, and 0 without resampling. A candidate stays
	// for a time proportional to its weight, so Repeats over the number of draws estimates the largest normalised weight
	// among all candidates. ParetoK sees only one candidate of each draw.
	Repeats int `json:"longest_repeat,omitempty"`

	Weighed bool `json:"-"` // its draws have weights
}

// FitOf reads what a fit's statistics tell.
func FitOf(d Draws) (*Fit, error) {
	nan := store.Float(math.NaN())
	f := &Fit{Guide: d.Run().Settings.Guide, Settled: true, Loss: nan, LossError: nan, ParetoK: nan, Efficiency: nan, Losses: []store.Float{}, Ends: []int{}}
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
		f.Steps, f.Skipped, f.Settled = max(f.Steps, int(draws[1][c][0])), max(f.Skipped, int(draws[2][c][0])), f.Settled && draws[3][c][0] != 0
		finite := slices.DeleteFunc(slices.Clone(losses), func(x float64) bool { return x-x != 0 })
		f.Outside = max(f.Outside, 1-float64(len(finite))/float64(len(losses)))
		mean, sd := moments(finite)
		if !(store.Float(mean) <= f.Loss) {
			f.Loss, f.LossError = store.Float(mean), store.Float(sd/math.Sqrt(float64(len(finite))))
		}
		if weights := draws[4][c]; !math.IsNaN(weights[0]) && len(finite) > 0 {
			f.weigh(weights, sd)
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

// even is the standard deviation of log weights below which they count as equal: the shape of their tail would be that of rounding errors.
const even = 0.01

// weigh takes note of a chain's log weights, the finite ones of which have a standard deviation.
func (f *Fit) weigh(logWeights []float64, sd float64) {
	smoothed, k := diag.PSIS(logWeights, 1)
	squares := 0.0
	for _, x := range smoothed {
		squares += math.Exp(2 * x)
	}
	if sd < even {
		k = 0
	}
	if f.Weighed = true; !math.IsInf(k, 0) && !math.IsNaN(k) && !(store.Float(k) <= f.ParetoK) {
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
		a, err := d.Stat(name, phase)
		if err != nil {
			return nil, err
		}
		chains, err := a.Element(0)
		if err != nil {
			return nil, err
		}
		out = append(out, chains)
	}
	return out, nil
}

func moments(x []float64) (mean, sd float64) {
	for _, v := range x {
		mean += v
	}
	mean /= float64(len(x))
	for _, v := range x {
		sd += (v - mean) * (v - mean)
	}
	return mean, math.Sqrt(sd / float64(len(x)-1))
}
