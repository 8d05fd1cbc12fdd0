package results

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/diag"
)

// Subsampling measures the bias of draws made with a likelihood estimated from a subsample of the data.
type Subsampling struct {
	Variance        float64 // mean variance of the estimated log likelihood; should be at most about 1
	BlockAcceptance float64 // acceptance rate of the subsample's block updates
	Reweighted      int     // draws that were reweighted with the full data
	ParetoK         float64 // of their importance weights; NaN if there are too few
	Spread          float64 // standard deviation of their log weights
	// Shift is the largest |Parameter.Shift|, and Of names that parameter.
	Shift float64
	Of    string

	weights [][]float64 // smoothed, by chain and draw; NaN for draws that were not reweighted
}

func subsamplingOf(element func(name string) ([][]float64, error)) (*Subsampling, error) {
	s := &Subsampling{}
	variances, err := element("estimate_variance")
	if err != nil {
		return nil, err
	}
	taken, err := element("block_accepted")
	if err != nil {
		return nil, err
	}
	logs, err := element("log_weight")
	if err != nil {
		return nil, err
	}
	draws, known := 0, []float64(nil)
	for i, chain := range logs {
		for k, x := range chain {
			draws++
			s.Variance += variances[i][k]
			if !math.IsNaN(x) {
				known = append(known, x)
			}
		}
	}
	s.Variance, s.BlockAcceptance, s.Reweighted = s.Variance/float64(draws), float64(total(taken))/float64(draws), len(known)
	if s.ParetoK = math.NaN(); len(known) > 0 {
		s.Spread = new(diag.Workspace).Summarise([][]float64{known}, 0.9).SD
		known, s.ParetoK = diag.PSIS(known, 1)
	}
	for _, chain := range logs {
		w := slices.Clone(chain)
		for k, x := range chain {
			if !math.IsNaN(x) {
				w[k], known = math.Exp(known[0]), known[1:]
			}
		}
		s.weights = append(s.weights, w)
	}
	return s, nil
}

// shift returns the weighted minus the unweighted mean of the reweighted draws.
func (s *Subsampling) shift(draws [][]float64) float64 {
	weighted, plain, sum := 0.0, 0.0, 0.0
	for i, chain := range draws {
		for k, x := range chain {
			if w := s.weights[i][k]; !math.IsNaN(w) {
				weighted, plain, sum = weighted+float64(w*x), plain+x, sum+w
			}
		}
	}
	return weighted/sum - plain/float64(s.Reweighted)
}

// findLargestShift sets Shift and Of.
func (s *Subsampling) findLargestShift(all []Parameter) {
	for i := range all {
		if x := math.Abs(all[i].Shift); x > s.Shift {
			s.Shift, s.Of = x, all[i].Label
		}
	}
}
