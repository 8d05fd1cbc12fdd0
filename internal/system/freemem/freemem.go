// Package freemem reports how much memory the process can use, so that oversized input is rejected before it is read.
package freemem

import (
	"runtime/debug"
	"sync"
	"time"
)

// Unknown is what Bytes returns if the system does not report its free memory.
const Unknown = 16 << 30

// fresh is how long a result is cached. On Linux a query reads a dozen files, which takes ten times as long as reading
// a small data file.
const fresh = 50 * time.Millisecond

var last struct {
	sync.Mutex // guards what follows
	at         time.Time
	bytes      int64
}

// Bytes returns the memory available to this process.
func Bytes() int64 {
	last.Lock()
	defer last.Unlock()
	if time.Since(last.at) >= fresh {
		n, ok := free()
		if !ok {
			n = Unknown
		}
		last.at, last.bytes = time.Now(), n
	}
	return last.bytes
}

// For returns the memory available for an allocation of need bytes. If Bytes is too little, it first returns the
// process's garbage to the system, such as that of compiling a program.
func For(need int64) int64 {
	if n := Bytes(); n >= need {
		return n
	}
	debug.FreeOSMemory()
	last.Lock()
	last.at = time.Time{}
	last.Unlock()
	return Bytes()
}

// Total returns the memory limit of this process, its container or its machine, or 0 if the system does not report it.
func Total() int64 { return total() }
