package shell

// This file stops a run that has waited for workers for as long as its submitter allowed. A stopped run demands no workers, keeps
// its draws and can be resumed. The ID of the Stop command records the cause, so the log needs no new command.

import (
	"bytes"
	"context"
	"maps"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// maxWaitMark begins the IDs of those commands: see requests.OwnStop.
const maxWaitMark = "max-wait"

// maxWaitOf returns the limit in a run's description, or 0.
func maxWaitOf(about *store.Run) time.Duration {
	limit, _ := time.ParseDuration(about.MaxWait)
	return max(0, limit)
}

// waitClocks measures the time that runs spend without a lease. It is soft state: a new leader starts the clock of a run
// that has begun again, and does not know what a stopped one waited for.
type waitClocks struct {
	mu      sync.Mutex // guards the fields below
	marks   map[coordinator.RunID]waitMark
	reasons map[coordinator.RunID]string // for which runs had waited when they were stopped
}

// waitMark is a run's last progress or command. Leases that end without a block, as in a crash loop, don't restart the clock.
type waitMark struct {
	blocks   uint64
	commands int
	idle     uint64 // coordinator.Times.Idle at that time
}

// waited returns how long a run has been without a lease since its last block or command.
func (c *waitClocks) waited(run coordinator.RunID, now waitMark) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	mark := c.marks[run]
	if mark.blocks != now.blocks || mark.commands != now.commands {
		mark = now
		c.marks[run] = mark
	}
	return time.Duration(now.idle-mark.idle) * time.Millisecond
}

func (c *waitClocks) setReason(run coordinator.RunID, reason string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reasons[run] = reason
}

func (c *waitClocks) reason(run coordinator.RunID) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.reasons[run]
}

// keep forgets the runs that have been removed.
func (c *waitClocks) keep(m *coordinator.Machine) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.marks, func(run coordinator.RunID, _ waitMark) bool { return m.Manifest(run) == nil })
	maps.DeleteFunc(c.reasons, func(run coordinator.RunID, _ string) bool { return m.Manifest(run) == nil })
}

// endLongWaits stops the runs that have reached their limits.
func (r *leaderTerm) endLongWaits(ctx context.Context) {
	var running []coordinator.RunID
	r.proposer.View(func(m *coordinator.Machine) {
		running = m.Running()
		r.waits.keep(m)
	})
	for _, id := range running {
		run := transport.RunID(id)
		s, err := r.catalog.submission(ctx, run)
		if err != nil || s.maxWait == 0 {
			continue
		}
		var p coordinator.Progress
		var commands int
		r.proposer.View(func(m *coordinator.Machine) {
			p, _ = m.Progress(id)
			commands = len(m.Controls(id))
		})
		waited := r.waits.waited(id, waitMark{blocks: p.Blocks, commands: commands, idle: p.Times.Idle})
		hasWork := p.Status == coordinator.Running && !p.Stopping
		if waited < s.maxWait || p.Leases > 0 || !hasWork {
			continue
		}
		var state coordinator.RunState
		r.proposer.View(func(m *coordinator.Machine) { state, _ = m.Run(id) })
		reason := r.status.withFailedWorkers(ctx, &state, r.status.notice(ctx, run, &p).text)
		r.waits.setReason(id, reason)
		by := transport.Command{Party: r.cfg.Name}
		// After an error the next tick tries again.
		_, _ = r.control(ctx, run, waitError(s.maxWait, reason), by, requests.OwnStop(r.view, run, maxWaitMark))
	}
}

func waitError(limit time.Duration, reason string) string {
	text := "it waited " + Span(limit) + " for a worker (--max-wait)"
	if reason != "" {
		text += ": " + shortened(reason, maxNotice)
	}
	return text
}

// waitedTooLong returns why a stopped run waited, or "" if that is not what stopped it.
func (d *statusService) waitedTooLong(ctx context.Context, run transport.RunID) string {
	s, err := d.catalog.submission(ctx, run)
	if err != nil || s.maxWait == 0 {
		return ""
	}
	id := coordinator.RunID(run)
	var last coordinator.CommandID
	d.view(func(m *coordinator.Machine) {
		if all := m.Controls(id); len(all) > 0 {
			last = all[len(all)-1]
		}
	})
	if !bytes.HasPrefix(last[:], []byte(maxWaitMark)) {
		return ""
	}
	return waitError(s.maxWait, d.waits.reason(id))
}
