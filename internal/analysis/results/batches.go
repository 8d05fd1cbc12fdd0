package results

import (
	"context"
	"runtime"

	"github.com/drey-sampler/drey/pkg/store"
)

// A batch of elements takes heldPerElement bytes for each element of a draw, within these bounds. Every batch visits all
// files of a run, so a model with more elements, and so more files, gets larger ones.
const (
	minHeldBytes   = 8 << 20
	maxHeldBytes   = 128 << 20
	heldPerElement = 256

	minRowBytes  = 2 << 10 // of each draw, within maxHeldBytes: shorter pieces waste most of each page that is touched
	elementBytes = 128     // bookkeeping for an element of a batch
)

// countElements returns the number of scalar elements of sites.
func countElements(sites []store.Site) (n int) {
	for i := range sites {
		n += sites[i].Size()
	}
	return n
}

// eachBatch passes the first post-warmup draws of all elements of sites to visit, as [element][chain][draw], in batches
// of bounded size. first is the number of elements before the batch. The draws are valid until visit returns.
func eachBatch(d Draws, sites []store.Site, draws int, visit func(first int, draws [][][]float64) error) error {
	const sliceBytes = 24
	all, chains := countElements(sites), d.Run().Settings.Chains
	held := min(max(heldPerElement*all, minHeldBytes, minRowBytes*chains*draws), maxHeldBytes)
	size := min(all, max(runtime.GOMAXPROCS(0), held/(chains*(8*draws+sliceBytes)+elementBytes)))
	read := func(wanted []store.Element) ([][][]float64, error) {
		return d.Elements(context.Background(), store.Sampling, draws, wanted)
	}
	if r := ReaderOf(d); r != nil {
		buffer := make([]float64, size*chains*draws)
		read = func(wanted []store.Element) ([][][]float64, error) {
			return r.ElementsInto(context.Background(), buffer, store.Sampling, draws, wanted)
		}
	}
	batch, first := make([]store.Element, 0, size), 0
	for _, site := range sites {
		for k := range site.Size() {
			if batch = append(batch, store.Element{Site: site.Name, Index: k}); len(batch) < size && first+len(batch) < all {
				continue
			}
			values, err := read(batch)
			if err == nil {
				err = visit(first, values)
			}
			if err != nil {
				return err
			}
			batch, first = batch[:0], first+len(batch)
		}
	}
	return nil
}
