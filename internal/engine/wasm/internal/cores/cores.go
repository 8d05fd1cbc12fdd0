// Package cores lends the CPU cores that other sessions leave idle to the independent parts of a program.
package cores

import (
	"sync"
	"sync/atomic"
)

// busy counts the goroutines of this process that are running a program with parts, helpers included.
var busy atomic.Int32

// Enter counts the caller as busy until it calls Leave.
func Enter() { busy.Add(1) }

// Leave undoes Enter.
func Leave() { busy.Add(-1) }

// A Part is work on a session's memory that is independent of the other parts.
type Part interface{ Run(mem []byte) }

// Run runs all parts and returns the number of helper goroutines that it started. The caller must have called Enter. It
// gets helpers only while fewer than limit goroutines are busy; without any, Run does not allocate. Helpers do not
// spin between calls, which would cost CPU time for little gain on parts of 100 µs or more.
func Run(parts []Part, mem []byte, limit int) (helpers int) {
	for helpers < len(parts)-1 && reserve(limit) {
		helpers++
	}
	if helpers > 0 {
		share(parts, mem, helpers)
		return helpers
	}
	for _, p := range parts {
		p.Run(mem)
	}
	return 0
}

// reserve counts one more goroutine as busy if that leaves at most limit.
func reserve(limit int) bool {
	n := busy.Load()
	return int(n) < limit && busy.CompareAndSwap(n, n+1)
}

// share runs the parts on the caller and on reserved helpers, each of which takes the next part that is left.
func share(parts []Part, mem []byte, helpers int) {
	var next atomic.Int32
	work := func() {
		for i := int(next.Add(1)); i <= len(parts); i = int(next.Add(1)) {
			parts[i-1].Run(mem)
		}
	}
	var wg sync.WaitGroup
	for range helpers {
		wg.Go(func() {
			defer Leave()
			work()
		})
	}
	work()
	wg.Wait()
}
