package replica

import (
	"sync"

	"github.com/hashicorp/raft"
)

// A coordinator starts from its disk, which may be old. This file says when its state machine is no longer outdated.

// catchUp is a coordinator's progress towards the log that the group had when it started.
type catchUp struct {
	mu     sync.Mutex // guards the fields below
	target uint64     // where a leader's log ended; 0 if none has been received whole
	done   bool
}

// received notes that the log holds a leader's whole log, which ends at last. The lowest end counts: a higher one either
// came later, or includes entries that a new leader has discarded.
func (c *catchUp) received(last uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.target == 0 || last < c.target {
		c.target = last
	}
}

// finish notes that the state machine is up to date.
func (c *catchUp) finish() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done = true
}

// CaughtUp reports whether this coordinator has applied a leader's whole log since it started, or Lead has returned.
// Until then Members and View may be as old as its disk.
func (r *Replica) CaughtUp() bool {
	c := &r.catchUp
	c.mu.Lock()
	defer c.mu.Unlock()
	c.done = c.done || c.target > 0 && r.hasApplied(c.target)
	return c.done
}

// hasApplied reports whether the log is committed up to last, and the state machine reflects all commands up to there.
// Raft's AppliedIndex counts entries that are only queued, and the state machine sees no entries other than commands.
func (r *Replica) hasApplied(last uint64) bool {
	if r.raft.AppliedIndex() < last {
		return false
	}
	applied := max(r.fsm.lastCommand.Load(), r.recordedSnapshot().index)
	for index := last; index > applied; index-- {
		var entry raft.Log
		if r.store.GetLog(index, &entry) != nil || entry.Type == raft.LogCommand {
			return false
		}
	}
	return true
}
