package sparse

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestBuilder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct{ nodes, edges int }{{0, 0}, {1, 3}, {2, 9}, {50, 100}, {300, 3 * minPending}} {
		b := NewBuilder(c.nodes)
		want := make([][]int32, c.nodes)
		for range c.edges {
			i, j := int32(r.IntN(c.nodes)), int32(r.IntN(c.nodes))
			b.Add(i, j)
			if i != j {
				want[i], want[j] = append(want[i], j), append(want[j], i)
			}
		}
		g := b.Graph()
		if g.Len() != c.nodes {
			t.Fatalf("%d nodes, want %d", g.Len(), c.nodes)
		}
		for i, w := range want {
			slices.Sort(w)
			if w = slices.Compact(w); !slices.Equal(g.Neighbours(i), w) {
				t.Fatalf("node %d of %d has the neighbours %v, want %v", i, c.nodes, g.Neighbours(i), w)
			}
		}
	}
}
