package worker

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// lease is a pack that the worker holds. One goroutine samples its blocks, one publishes them, and others deliver the
// coordinator's messages.
type lease struct {
	transport.LeaseRef
	grant    *transport.Grant
	ctx      context.Context // cancelled when the lease ends; its cause says why
	end      context.CancelCauseFunc
	onChange func()   // wakes the acquire loop
	backlog  *backlog // shared by the run's leases
	adopt    bool     // the run has migrated from another replay class

	countsLostDevices bool // the coordinator supports feature.LostDevices

	mu           sync.Mutex       // guards the fields below
	expiry       *time.Timer      // expires the lease
	deadline     time.Time        // when it expires
	committed    uint64           // committed blocks among those sampled here or before this lease
	ledger       uint64           // blocks in the ledger: more than committed if the last checkpoints were lost and are being recomputed
	head         transport.Digest // digest of the ledger's last block
	decision     uint64           // version of the decision in force
	target       uint64           // draws per chain
	pending      []*outgoingBlock // sampled but uncommitted blocks, in order
	lastProgress time.Time        // when a pending block was last committed or sent
	waiting      bool             // nothing to sample until something changes
	progress     transport.PackProgress
	agreement    float64 // of the chains of a lockstep warmup that it drives
	changed      chan struct{}
}

// outgoingBlock is a block awaiting publication and commit.
type outgoingBlock struct {
	block    *transport.Block
	moments  *transport.Moments // the pack's report after the block, or nil
	objects  [][]byte           // contents of either that are too large to send inline
	sent     bool
	resent   bool      // it has been published before
	doubted  time.Time // when the bus may have lost it; zero if there is no sign of that since it was last sent
	warmup   bool
	first    uint64     // index of its first draw
	onCommit func()     // if not nil, called once the block is committed
	engine   *runEngine // that made it; nil for a job's result
}

// newLease returns the lease for a grant that was requested at the time asked.
func newLease(ctx context.Context, g *transport.Grant, asked time.Time, duration time.Duration, tell func()) *lease {
	l := &lease{
		LeaseRef: g.Lease, grant: g, onChange: tell, committed: g.Next, decision: g.Decision, target: g.Target, changed: make(chan struct{}),
	}
	l.ctx, l.end = context.WithCancelCause(ctx)
	l.deadline = asked.Add(duration * 3 / 4)
	l.expiry = time.AfterFunc(time.Until(l.deadline), func() { l.end(errExpired) })
	return l
}

// errExpired is the cause of a lease that expired locally and may belong to another worker by now.
var errExpired = fmt.Errorf("not renewed within three quarters of its time")

// notify wakes all waiters. The caller holds mu.
func (l *lease) notify() {
	close(l.changed)
	l.changed = make(chan struct{})
	l.onChange()
}

// wake makes all waiters recheck their conditions.
func (l *lease) wake() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.notify()
}

// decided records that a decision is in force.
func (l *lease) decided(version uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.decision = max(l.decision, version)
	l.notify()
}

// wait blocks until is, which is called with mu held, returns true, or until the timeout. If the lease ends first, it
// returns the cause.
func (l *lease) wait(limit time.Duration, is func() bool) (bool, error) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for {
		l.mu.Lock()
		ok, changed := is(), l.changed
		l.mu.Unlock()
		if l.ctx.Err() != nil {
			return false, context.Cause(l.ctx)
		}
		if ok {
			return true, nil
		}
		select {
		case <-changed:
		case <-timer.C:
			return false, nil
		case <-l.ctx.Done():
		}
	}
}

// held reports whether the lease is certainly still valid. It reads the clock, because a process that was suspended can
// get here before the expiry timer fires.
func (l *lease) held() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !time.Now().Before(l.deadline) {
		l.end(errExpired)
	}
	return l.ctx.Err() == nil
}

// ledgerLen returns the number of the pack's committed blocks, as far as the worker knows.
func (l *lease) ledgerLen() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return max(l.ledger, l.committed)
}

// renewed applies the reply to a renewal that was sent at the time asked, when the ledger was known to have had blocks.
func (l *lease) renewed(s *transport.LeaseState, asked time.Time, duration time.Duration, had uint64) {
	if !s.Held {
		l.end(fmt.Errorf("the coordinator reassigned it"))
		return
	}
	if s.Committed < had { // the coordinator's disk was restored from a backup: the pack resumes from there under a new lease
		l.end(fmt.Errorf("the ledger had %d blocks, and has %d", had, s.Committed))
		return
	}
	l.mu.Lock()
	if until := asked.Add(duration * 3 / 4); until.After(l.deadline) && l.ctx.Err() == nil {
		l.deadline = until
		l.expiry.Reset(time.Until(until))
	}
	l.setTarget(s.Target)
	l.decision = max(l.decision, s.Decision)
	l.notify()
	l.mu.Unlock()
	l.observeLedger(s.Committed, s.Head)
}

// setTarget sets the number of draws wanted. Blocks beyond the old target that are now wanted are resent, since the
// ledger may have rejected them. The caller holds mu.
func (l *lease) setTarget(target uint64) {
	for _, p := range l.pending {
		if !l.wants(p) && p.first < target {
			p.resent, p.sent = p.resent || p.sent, false
		}
	}
	l.target = target
}

// raiseTarget increases the target. Only a renewal can lower it, because notifications may arrive late.
func (l *lease) raiseTarget(target uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if target > l.target {
		l.setTarget(target)
		l.notify()
	}
}

// observeLedger records that the ledger has the given number of blocks, the last of which has the digest head.
func (l *lease) observeLedger(committed uint64, head transport.Digest) {
	l.mu.Lock()
	if committed > l.ledger {
		l.ledger, l.head = committed, head
	}
	gone := l.dropCommitted()
	l.mu.Unlock()
	if gone > 0 {
		l.backlog.release(gone)
	}
}

// dropCommitted removes committed blocks from pending and returns how many it removed. The caller holds mu.
func (l *lease) dropCommitted() (gone int) {
	for ; len(l.pending) > 0 && l.committed < l.ledger; gone++ {
		p := l.pending[0]
		if b := p.block; b.Index == l.ledger-1 {
			if b.Digest != l.head {
				l.end(fmt.Errorf("the ledger has another block %d, %s, than was made here, %s", b.Index, l.head, b.Digest))
				break
			}
			if !p.sent && !p.resent { // it was recomputed, and the coordinator needs its final state
				break
			}
		}
		if p.onCommit != nil {
			p.onCommit()
		}
		l.pending[0] = nil // the backing array would otherwise retain the block
		l.pending = l.pending[1:]
		l.committed++
	}
	if gone > 0 {
		l.lastProgress = time.Now()
		l.notify()
	}
	return gone
}

// add queues a newly sampled block.
func (l *lease) add(p *outgoingBlock) {
	l.mu.Lock()
	l.pending = append(l.pending, p)
	gone := l.dropCommitted()
	l.notify()
	l.mu.Unlock()
	if gone > 0 {
		l.backlog.release(gone)
	}
}

// waitWhileIdle blocks while idle, which is called with mu held, returns true. During that time the lease may become
// settled.
func (l *lease) waitWhileIdle(idle func() bool) error {
	for {
		l.mu.Lock()
		was, changed := l.waiting, l.changed
		if l.waiting = idle(); l.waiting != was {
			l.notify()
			changed = l.changed
		}
		waiting := l.waiting
		l.mu.Unlock()
		if l.ctx.Err() != nil {
			return context.Cause(l.ctx)
		}
		if !waiting {
			return nil
		}
		select {
		case <-changed:
		case <-l.ctx.Done():
		}
	}
}

// stop records that no more blocks will be sampled.
func (l *lease) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waiting = true
	l.notify()
}

// settled reports whether there is nothing to sample or commit, so that the lease could be released without losing
// work.
func (l *lease) settled() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.waiting && !l.hasUncommitted()
}

// hasUncommitted reports whether a sampled block is wanted but not yet committed. A stopped run does not want blocks
// beyond its last draw. The caller holds mu.
func (l *lease) hasUncommitted() bool { return len(l.pending) > 0 && l.wants(l.pending[0]) }

// wants reports whether the run wants a block under its current target. The caller holds mu.
func (l *lease) wants(p *outgoingBlock) bool { return p.warmup || p.first < l.target }
