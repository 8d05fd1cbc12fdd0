package pass

import (
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor"
)

func pairwise(x []float64) float64 {
	if len(x) == 1 {
		return x[0]
	}
	half := 1 << (bits.Len(uint(len(x)-1)) - 1)
	return pairwise(x[:half]) + pairwise(x[half:])
}

// TestTreeIsPairwiseSummation: in any order of arrival, and in shard order with a logarithmic number of vectors.
func TestTreeIsPairwiseSummation(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, count := range []int{1, 2, 3, 4, 5, 31, 32, 33, 6000} {
		x := make([]float64, count)
		for i := range x {
			x[i] = random.NormFloat64()
		}
		for _, order := range [][]int{Range{Until: count}.List(), random.Perm(count)} {
			tree := newSumTree(count, 8, tensor.F64)
			for _, i := range order {
				sum := tree.vector()
				asFloats[float64](sum)[0] = x[i]
				tree.add(Node{Index: i}, sum)
			}
			if got, want := asFloats[float64](tree.total())[0], pairwise(x); got != want {
				t.Errorf("%d shards: got %v, want %v", count, got, want)
			}
			if slices.IsSorted(order) && len(tree.spare) > bits.Len(uint(count)) {
				t.Errorf("%d vectors for %d shards", len(tree.spare), count)
			}
		}
	}
}
