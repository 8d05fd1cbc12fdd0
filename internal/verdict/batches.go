package verdict

import (
	"context"
	"runtime"

	"github.com/drey-sampler/drey/internal/store"
)

// A batch of elements takes heldPerElement bytes for each element of a draw, within these bounds. Every batch visits all
// files of a run, so a model with more elements, and so more files, gets larger ones.
const (
	MinHeldBytes   = 8 << 20
	MaxHeldBytes   = 128 << 20
	heldPerElement = 256

	minRowBytes  = 2 << 10 // of each draw, within MaxHeldBytes: shorter pieces waste most of each page that is touched
	elementBytes = 128     // bookkeeping for an element of a batch
)

// ElementsOf returns the scalar elements of sites.
func ElementsOf(sites []store.Site) (all []store.Element) {
	for i := range sites {
		for k := range sites[i].Size() {
			all = append(all, store.Element{Site: sites[i].Name, Index: k})
		}
	}
	return all
}

// bufferedElements are Elements that can reuse memory, as a store.Reader does.
type bufferedElements interface {
	ElementsInto(ctx context.Context, buffer []float64, phase store.Phase, draws int, wanted []store.Element) ([][][]float64, error)
}

// EachBatch passes the first post-warmup draws of some elements to visit, as [element][chain][draw], in batches of bounded
// size. first is the number of elements before the batch. The draws are valid until visit returns.
func EachBatch(ctx context.Context, d Elements, wanted []store.Element, draws int, visit func(first int, draws [][][]float64) error) error {
	const sliceBytes = 24
	all, chains := len(wanted), d.Run().Settings.Chains
	held := min(max(heldPerElement*all, MinHeldBytes, minRowBytes*chains*draws), MaxHeldBytes)
	size := min(all, max(runtime.GOMAXPROCS(0), held/(chains*(8*draws+sliceBytes)+elementBytes)))
	read := func(some []store.Element) ([][][]float64, error) { return d.Elements(ctx, store.Sampling, draws, some) }
	if r, ok := d.(bufferedElements); ok {
		buffer := make([]float64, size*chains*draws)
		read = func(some []store.Element) ([][][]float64, error) {
			return r.ElementsInto(ctx, buffer, store.Sampling, draws, some)
		}
	}
	for first := 0; first < all; first += size {
		values, err := read(wanted[first:min(first+size, all)])
		if err == nil {
			err = visit(first, values)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
