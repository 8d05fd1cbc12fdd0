package verdict

import (
	"context"
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// indexDraws has no values, but gives each element's index as its only draw.
type indexDraws struct {
	Draws
	run store.Run
}

func (d *indexDraws) Run() *store.Run { return &d.run }

func (d *indexDraws) Elements(_ context.Context, _ store.Phase, _ int, wanted []store.Element) (out [][][]float64, _ error) {
	for _, e := range wanted {
		out = append(out, [][]float64{{float64(e.Index)}})
	}
	return out, nil
}

// TestBatchesAreBounded: every element is visited once and in order, and no number of draws makes a batch too large.
func TestBatchesAreBounded(t *testing.T) {
	const first, second = 30_000, 7
	sites := []store.Site{{Name: "a", Shape: []int{first}}, {Name: "b", Shape: []int{second}}}
	d := &indexDraws{run: store.Run{Settings: store.Settings{Chains: 4}}}
	for draws, limit := range map[int]int{0: MinHeldBytes, 10: MinHeldBytes, 1000: MinHeldBytes, 10_000: MaxHeldBytes} {
		seen := 0
		err := EachBatch(t.Context(), d, ElementsOf(sites), draws, func(at int, batch [][][]float64) error {
			if bytes := 8 * 4 * draws * len(batch); at != seen || bytes > limit {
				t.Fatalf("%d draws: a batch of %d bytes from element %d, after %d elements", draws, bytes, at, seen)
			}
			for _, x := range batch {
				if int(x[0][0]) != seen%first {
					t.Fatalf("%d draws: element %v in place %d", draws, x[0][0], seen)
				}
				seen++
			}
			return nil
		})
		if err != nil || seen != first+second {
			t.Errorf("%d draws: %d elements, error %v", draws, seen, err)
		}
	}
}
