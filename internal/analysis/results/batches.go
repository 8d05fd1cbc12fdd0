package results

import (
	"context"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// countElements returns the number of scalar elements of sites.
func countElements(sites []store.Site) (n int) {
	for i := range sites {
		n += sites[i].Size()
	}
	return n
}

// eachBatch is verdict.EachBatch for all elements of sites.
func eachBatch(d Draws, sites []store.Site, draws int, visit func(first int, draws [][][]float64) error) error {
	return verdict.EachBatch(context.Background(), d, verdict.ElementsOf(sites), draws, visit)
}
