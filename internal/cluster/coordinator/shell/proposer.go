package shell

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// proposer submits commands during one term of leadership. It timestamps them and performs the resulting actions.
type proposer struct {
	Machine
	term    uint64
	began   time.Time
	perform func(context.Context, []coordinator.Action) // must not block
	work    sync.WaitGroup                              // background work: decisions, uploads and run completions
}

// elapsed returns the milliseconds since this term began.
func (t *proposer) elapsed() uint64 { return uint64(time.Since(t.began).Milliseconds()) }

// propose applies a command and performs its actions.
func (t *proposer) propose(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error) {
	out, err := t.apply(ctx, cmd)
	t.perform(ctx, out.Actions)
	return out, err
}

// apply applies a command and leaves its actions for the caller to perform.
func (t *proposer) apply(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error) {
	if _, tick := cmd.(*coordinator.Tick); !tick {
		cmd = &coordinator.Timed{Term: t.term, Total: t.elapsed(), Command: cmd}
	}
	out, err := t.Machine.Propose(ctx, cmd)
	if err != nil {
		return coordinator.Result{}, transport.Errorf(transport.Unavailable, "coordinator", "%w", err)
	}
	return out, nil
}

// performDue performs the pending actions that must not be lost.
func (t *proposer) performDue(ctx context.Context) {
	var actions []coordinator.Action
	t.View(func(m *coordinator.Machine) { actions = m.Due() })
	t.perform(ctx, actions)
}
