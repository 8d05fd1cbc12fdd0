package shell

import (
	"context"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// term is the machine for as long as this coordinator leads: commands reach it with the time, and what comes of them is done.
type term struct {
	Machine
	number  uint64
	began   time.Time
	perform func(context.Context, []coordinator.Action) // it does not wait
	work    sync.WaitGroup                              // what goes on besides: decisions, files that are put, ends of runs
}

// total returns for how long this coordinator has led, in ms.
func (t *term) total() uint64 { return uint64(time.Since(t.began).Milliseconds()) }

// propose has a command applied and does what comes of it.
func (t *term) propose(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error) {
	out, err := t.apply(ctx, cmd)
	t.perform(ctx, out.Actions)
	return out, err
}

// apply has a command applied; what comes of it is the caller's to perform.
func (t *term) apply(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error) {
	if _, tick := cmd.(*coordinator.Tick); !tick {
		cmd = &coordinator.Timed{Term: t.number, Total: t.total(), Command: cmd}
	}
	out, err := t.Machine.Propose(ctx, cmd)
	if err != nil {
		return coordinator.Result{}, transport.Errorf(transport.Unavailable, "coordinator", "%w", err)
	}
	return out, nil
}

// due does what must not be lost.
func (t *term) due(ctx context.Context) {
	var actions []coordinator.Action
	t.View(func(m *coordinator.Machine) { actions = m.Due() })
	t.perform(ctx, actions)
}
