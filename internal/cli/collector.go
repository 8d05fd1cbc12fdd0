package cli

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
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

// paceCollector applies gcPercent after every garbage collection, unless the user has set GOGC.
func paceCollector() {
	if os.Getenv("GOGC") == "" {
		afterCollection(100)
	}
}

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
