package natsclient

import (
	"errors"
	"sync"
	"time"

	client "github.com/nats-io/nats.go"
)

// leaderlessTime is how long a connection stays with a server through which no leader can be reached. That server may
// be cut off from a majority that has one. The time leaves room to try two more servers before a lease runs out.
const leaderlessTime = 3 * time.Second

// failover decides when a connection should move to another server, from the outcomes of its requests to the leader.
// Timeouts don't count: they mean that the leader is busy, and reconnecting would add to its load.
type failover struct {
	mu    sync.Mutex // guards the field below
	since time.Time  // of the first request in a row that nobody was there to receive; zero if there is none
}

// due records the outcome of a request, and reports whether to move now.
func (f *failover) due(err error) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case err == nil:
		f.since = time.Time{}
	case !errors.Is(err, client.ErrNoResponders):
	case f.since.IsZero():
		f.since = time.Now()
	case time.Since(f.since) >= leaderlessTime:
		f.since = time.Time{}
		return true
	}
	return false
}
