package diag

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// countedScores returns the normal score of each number, from how many are less and how many equal.
func countedScores(x []float64) []float64 {
	z := make([]float64, len(x))
	for i, v := range x {
		rank := 0.5
		for _, w := range x {
			if w < v {
				rank++
			} else if w == v {
				rank += 0.5
			}
		}
		z[i] = normalScore(rank, float64(len(x)))
	}
	return z
}

// TestScores: draws and their distances from the median have the scores of their ranks, whatever the ties, in memory that others have used.
func TestScores(t *testing.T) {
	r := rand.New(rand.NewPCG(49, 5))
	var p pool
	for _, n := range []int{2, 4, 6, 300, 4} {
		for _, stays := range []float64{0, 0.3, 0.9, 1} {
			for _, draw := range []func() float64{r.NormFloat64, r.ExpFloat64, func() float64 { return math.Round(r.NormFloat64()) }} {
				x := make([]float64, n)
				for i := range x {
					if x[i] = draw(); i > 0 && r.Float64() < stays {
						x[i] = x[i-1]
					}
				}
				p.load([][]float64{x})
				if got := p.bulkScores(); !slices.Equal(got, countedScores(x)) {
					t.Errorf("%v have the scores %v", x, got)
				}
				sorted, distances := slices.Sorted(slices.Values(x)), make([]float64, n)
				for i, v := range x {
					distances[i] = math.Abs(v - (0.5*sorted[n/2-1] + 0.5*sorted[n/2]))
				}
				if got, _ := p.foldedScores(); !slices.Equal(got, countedScores(distances)) {
					t.Errorf("%v have the folded scores %v", x, got)
				}
			}
		}
	}
}
