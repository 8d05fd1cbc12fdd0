package worker

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/transport"
)

// decided returns the decision with the given version, or nil if the worker does not have it.
func (r *run) decided(version uint64) *transport.Decision {
	r.mu.Lock()
	defer r.mu.Unlock()
	if version < 1 || version > uint64(len(r.decisions)) {
		return nil
	}
	return r.decisions[version-1]
}

// inLedger reports whether a decision exists and is stored whole in the ledger, so that it is as durable as the blocks
// and checkpoints may omit it. A larger one is an object, which NATS can lose.
func (r *run) inLedger(version uint64) bool {
	d := r.decided(version)
	return d != nil && len(d.Metric.Inline) > 0
}

// parsedDecision is the decision whose content a run's packs last asked for.
type parsedDecision struct {
	turn    chan struct{} // semaphore that guards the fields below
	version uint64
	content *adapt.Decision
}

// decisionContent returns a decision's content, which is fetched and parsed once for all packs. They must not modify it.
func (w *worker) decisionContent(l *lease, r *run, d *transport.Decision) (*adapt.Decision, error) {
	last := &r.parsed
	select {
	case last.turn <- struct{}{}:
		defer func() { <-last.turn }()
	case <-l.ctx.Done():
		return nil, context.Cause(l.ctx)
	}
	if last.version == d.Version {
		return last.content, nil
	}
	raw, err := fetchResumeData(l.ctx, fmt.Sprintf("decision %d", d.Version), func(ctx context.Context) ([]byte, error) {
		return d.Metric.Unpack(ctx, w.transport.Objects(transport.Outcome), transport.MaxContent)
	})
	if err != nil {
		return nil, err
	}
	content, err := adapt.ParseDecision(raw)
	if err == nil {
		last.version, last.content = d.Version, content
	}
	return content, err
}

// addDecision appends a decision if it is the next in sequence. Others are dropped, and fetched when needed.
func (r *run) addDecision(d *transport.Decision) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if d.Version == uint64(len(r.decisions))+1 {
		r.decisions = append(r.decisions, d)
	}
}

// awaitDecision blocks until a decision has been made, and returns it.
func (w *worker) awaitDecision(l *lease, r *run, version uint64) (*transport.Decision, error) {
	for {
		if d := r.decided(version); d != nil {
			return d, nil
		}
		if err := l.waitWhileIdle(func() bool { return l.decision < version }); err != nil {
			return nil, err
		}
		if err := w.catchUp(l, r, version); err != nil {
			return nil, err
		}
	}
}

// catchUp fetches the missing decisions up to a version.
func (w *worker) catchUp(l *lease, r *run, version uint64) error {
	for have := uint64(1); have <= version; have++ {
		if r.decided(have) != nil {
			continue
		}
		reply, err := retry(l.ctx, func(ctx context.Context) (*transport.CatchupReply, error) {
			return ask[*transport.CatchupReply](ctx, w, &transport.Catchup{Command: w.command(), Run: l.Run, After: have - 1})
		})
		if err != nil {
			return err
		}
		if reply.Decision.Version != have {
			return transport.Errorf(transport.Corrupt, "catchup", "decision %d of run %s in the place of %d of %d", reply.Decision.Version, l.Run, have, reply.Latest)
		}
		r.addDecision(&reply.Decision)
	}
	return nil
}
