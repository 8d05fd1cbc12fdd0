// Package heap tunes Go's allocator and garbage collector for a process that runs drey's command line.
package heap

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
)

// By default the heap doubles between two garbage collections. A collection costs time only for memory that holds
// pointers, and the heap of a large model is mostly arrays of numbers. So the heap is allowed to grow by half of what the
// collector has to scan, which keeps its share of the time, but at least by these amounts.
const (
	minHeapGrowth = 48 << 20 // bytes
	minGCPercent  = 12
)

// gcPercent returns the setting of GOGC for a live heap of which scanned bytes may hold pointers.
func gcPercent(live, scanned uint64) int {
	return int(min(max(100*max(scanned/2, minHeapGrowth)/max(live, 1), minGCPercent), 100))
}

// startBytes is about as much as it takes to compile and sample a small model.
const startBytes = 32 << 20

// ballast is never touched, and so takes no physical memory. The garbage collector runs when the heap doubles, starting
// at 4 MB: nine times during a compilation, which adds a fifth to its time. The ballast delays it by startBytes.
//
//lint:ignore U1000 it only has to stay reachable
var ballast []byte

// Prepare makes the first startBytes of allocations cheap, and applies gcPercent after every garbage collection unless
// the user has set GOGC. Only the first call has an effect.
//
// Page faults on fresh memory would take a quarter of a small model's CPU time. So Prepare marks a block for huge pages
// and drops it. Allocating the ballast starts a collection, which frees the block for the allocations that follow.
var Prepare = sync.OnceFunc(func() {
	percent := debug.SetGCPercent(-1) // the block would survive a collection that it started itself
	adviseHugePages(make([]byte, startBytes))
	debug.SetGCPercent(percent)
	ballast = make([]byte, startBytes)
	if os.Getenv("GOGC") == "" {
		afterCollection(100)
	}
})

// afterCollection updates GOGC after the next collection, unless it is no longer current: other code may change it for a
// while.
func afterCollection(current int) {
	runtime.AddCleanup(new(*byte), func(current int) {
		s := []metrics.Sample{{Name: "/gc/gogc:percent"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/scan/heap:bytes"}}
		metrics.Read(s)
		if next := gcPercent(s[1].Value.Uint64(), s[2].Value.Uint64()); next != current && s[0].Value.Uint64() == uint64(current) {
			debug.SetGCPercent(next)
			current = next
		}
		afterCollection(current)
	}, current)
}
