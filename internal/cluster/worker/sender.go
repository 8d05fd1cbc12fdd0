package worker

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// send publishes a lease's blocks in order until the lease ends. Blocks that stay uncommitted for too long are
// republished, since their messages may have been lost.
func (w *worker) send(l *lease) error {
	for {
		var next *outgoingBlock
		again := false
		_, err := l.wait(resendTimeout, func() bool {
			if next = l.next(); next != nil {
				again = next.resent
			}
			return next != nil
		})
		if err != nil {
			return err
		}
		if next == nil {
			continue
		}
		if again {
			w.cfg.Log.Warn("resending a block", "run", l.Run, "pack", l.Pack, "epoch", l.Epoch, "block", next.block.Index)
		}
		w.reportUsage(l.ctx, l.Run, next.engine) // first, since the block may end the run
		if err := w.publish(l, next, again); err != nil {
			return err
		}
		l.mu.Lock()
		next.sent, l.lastProgress = true, time.Now()
		l.mu.Unlock()
	}
}

// next returns the first block to publish, or nil. The caller holds mu.
func (l *lease) next() *outgoingBlock {
	if l.hasUncommitted() && l.pending[0].sent && l.overdue(l.pending[0]) {
		for _, p := range l.pending {
			p.resent, p.sent, p.doubted = p.resent || p.sent, false, time.Time{}
		}
	}
	for _, p := range l.pending {
		if !p.sent && l.wants(p) {
			return p
		}
	}
	return nil
}

// overdue reports whether a block that was sent should have been committed by now. The caller holds mu.
func (l *lease) overdue(p *outgoingBlock) bool {
	return time.Since(l.lastProgress) >= resendTimeout || !p.doubted.IsZero() && time.Since(p.doubted) >= doubtTimeout
}

// doubtSent records that the blocks sent so far may be lost, because the coordinator has restarted or changed.
func (l *lease) doubtSent() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.pending {
		if p.sent {
			p.doubted = time.Now()
		}
	}
}

// publish sends a block's report, if it has one, and then the block, which is committed at once if its report has
// arrived. When republishing, it also stores their objects again.
func (w *worker) publish(l *lease, p *outgoingBlock, again bool) error {
	for _, raw := range p.objects {
		if !again {
			break
		}
		_, err := retry(l.ctx, func(ctx context.Context) (transport.Digest, error) {
			return w.transport.Objects(transport.Results).Put(ctx, raw)
		})
		if err != nil {
			return err
		}
	}
	if p.moments != nil {
		if err := w.store(l, p.moments, again); err != nil {
			return err
		}
	}
	return w.store(l, p.block, again)
}

// store publishes a message, retrying until it is stored or the lease ends. A republished message has no ID, so that it
// is not discarded as a duplicate.
func (w *worker) store(l *lease, m transport.Sealed, again bool) error {
	e, err := transport.Hand(w.transport, m)
	if err != nil {
		return err
	}
	if again {
		e.ID = ""
	}
	_, err = retry(l.ctx, func(ctx context.Context) (struct{}, error) {
		if !l.held() {
			return struct{}{}, context.Cause(l.ctx)
		}
		return struct{}{}, w.transport.Publish(ctx, e)
	})
	return err
}
