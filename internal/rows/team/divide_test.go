package team

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/rows/pass"
)

// TestDivide checks that the ranges cover the shards in whole leaves, and follow the weights.
func TestDivide(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		count, total := random.IntN(1<<random.IntN(15)), 0
		weights := make([]int, 1+random.IntN(16))
		for i := range weights {
			weights[i] = 1 + random.IntN(8)
			total += weights[i]
		}
		leaf, next := pass.LeafShards(count), 0
		for i, r := range Divide(count, weights) {
			fair := float64(count*weights[i]) / float64(total)
			isWhole := r.Until%leaf == 0 || r.Until == count
			tolerance := float64(2*leaf) + fair/unitsPerShare // an end is rounded to a leaf, and so is the table's length
			if r.From != next || !isWhole || math.Abs(float64(r.Until-r.From)-fair) > tolerance {
				t.Fatalf("%d shards, weights %v: range %d is %v", count, weights, i, r)
			}
			next = r.Until
		}
		if next != count {
			t.Fatalf("%d of %d shards have an owner", next, count)
		}
	}
}
