package results

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/diag"
)

// Subsampled says how near the posterior the draws are that chains have made under a likelihood that some of the rows estimate.
type Subsampled struct {
	Variance float64 // of the estimated log likelihood, on average; about 1 is the most that is any good
	Taken    float64 // part of the blocks that were taken
	Weighed  int     // draws that were compared with all rows
	ParetoK  float64 // of their importance weights; NaN where they are few
	// Shift is the largest |Parameter.Shift|, and Of names that parameter.
	Shift float64
	Of    string

	weights [][]float64 // by chain and draw, smoothed; NaN for those that were not compared
}

func subsampledOf(element func(name string) ([][]float64, error)) (*Subsampled, error) {
	s := &Subsampled{}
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
	s.Variance, s.Taken, s.Weighed = s.Variance/float64(draws), float64(total(taken))/float64(draws), len(known)
	if s.ParetoK = math.NaN(); len(known) > 0 {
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

// shift returns the mean of the draws that were compared with all rows, weighted by those, less their plain mean.
func (s *Subsampled) shift(draws [][]float64) float64 {
	weighted, plain, sum := 0.0, 0.0, 0.0
	for i, chain := range draws {
		for k, x := range chain {
			if w := s.weights[i][k]; !math.IsNaN(w) {
				weighted, plain, sum = weighted+w*x, plain+x, sum+w
			}
		}
	}
	return weighted/sum - plain/float64(s.Weighed)
}

// largest sets Shift and Of.
func (s *Subsampled) largest(all []Parameter) {
	for i := range all {
		if x := math.Abs(all[i].Shift); x > s.Shift {
			s.Shift, s.Of = x, all[i].Label
		}
	}
}
