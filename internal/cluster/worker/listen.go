package worker

import (
	"context"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// listen returns a loop that handles the coordinator's messages on a channel. Any of them may be lost: renewal replies
// repeat the information.
func (w *worker) listen(channel transport.Channel) func(ctx context.Context) error {
	filter := transport.Filter{Channel: channel}
	if channel == transport.Notices {
		filter.Party = w.cfg.Name
	}
	return func(ctx context.Context) error {
		for pause := minBackoff; ctx.Err() == nil; pause = min(2*pause, maxBackoff) {
			s, err := w.transport.Subscribe(ctx, filter)
			if err == nil {
				pause = minBackoff
				err = errors.Join(w.consume(ctx, s), s.Close())
			}
			if ctx.Err() != nil {
				return nil
			}
			w.cfg.Log.Warn("failed to receive notifications", "channel", channel.String(), "error", err)
			if concurrent.Sleep(ctx, pause) != nil {
				return nil
			}
		}
		return nil
	}
}

// consume handles messages until the subscription ends.
func (w *worker) consume(ctx context.Context, s transport.Subscription) error {
	for {
		r, err := s.Next(ctx)
		if err != nil {
			return err
		}
		m, err := transport.Open(r.Envelope())
		if err != nil {
			w.cfg.Log.Warn("message refused", "subject", r.Envelope().Subject.String(), "error", err)
			continue
		}
		w.handle(m)
	}
}

// handle handles one message.
func (w *worker) handle(m transport.Sealed) {
	switch m := m.(type) {
	case *transport.Committed:
		if l := w.find(m.Lease); l != nil {
			l.raiseTarget(m.Target)
			l.observeLedger(m.Committed, m.Head)
		}
	case *transport.LeaseExpired:
		if l := w.find(m.Lease); l != nil {
			l.end(fmt.Errorf("the coordinator revoked it: %s", m.Reason))
		}
	case *transport.Drain:
		w.drain("drained")
	case *transport.Decision:
		if m.Version == 0 { // it announces a run
			w.signals.offered.Store(true)
			concurrent.Signal(w.signals.acquire)
			return
		}
		w.runs.addDecision(m)
		for _, l := range w.held() {
			if l.Run == m.Run {
				l.decided(m.Version)
			}
		}
	case *transport.RunEnd:
		for _, l := range w.held() {
			if l.Run == m.Run {
				l.end(fmt.Errorf("the run is %s", m.State))
			}
		}
	}
}
