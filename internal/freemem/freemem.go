// Package freemem tells how much memory a process may take, so that what can't fit is refused before it is read.
package freemem

import (
	"sync"
	"time"
)

// Unknown is what Bytes returns where the system doesn't tell.
const Unknown = 16 << 30

// fresh is how long an answer is given again. To find it takes a dozen files on Linux, and ten times as long as to read a small one of data.
const fresh = 50 * time.Millisecond

var last struct {
	sync.Mutex // guards what follows
	at         time.Time
	bytes      int64
}

// Bytes returns the memory that is free for this process.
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
