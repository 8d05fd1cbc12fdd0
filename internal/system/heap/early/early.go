// Package early prepares the heap as soon as possible during package initialisation, which allocates 4 MB.
// Only a main package imports it.
package early

import (
	"runtime"

	"github.com/drey-sampler/drey/internal/system/heap"
)

func init() {
	runtime.MemProfileRate = 0 // sampling allocations takes 2 % of a short run; --pprof turns it on again
	heap.Prepare()
}
