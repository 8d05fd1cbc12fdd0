package shell

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// unfetched is how many times as long runs stay that nobody has fetched.
const unfetched = 2

// fetched writes down that somebody has all that a run has.
func (d *fileDesk) fetched(ctx context.Context, run coordinator.RunID) {
	if !d.reads() {
		return
	}
	var p coordinator.Progress
	d.term.View(func(m *coordinator.Machine) { p, _ = m.Progress(run) })
	if _, err := d.term.propose(ctx, &coordinator.Fetched{Run: run, Blocks: p.Blocks}); err != nil && ctx.Err() == nil {
		d.out.log.Info("that a run was fetched is not written down", "run", string(run), "reason", err.Error())
	}
}

// expire removes runs that ended longer ago than they are kept.
func (d *fileDesk) expire(ctx context.Context) error {
	if d.keep == 0 {
		return nil
	}
	var over []coordinator.RunID
	d.term.View(func(m *coordinator.Machine) {
		for _, run := range m.Runs() {
			millis, fetched, rests := m.Resting(run)
			kept := d.keep
			if !fetched {
				kept *= unfetched
			}
			if rests && time.Duration(millis)*time.Millisecond >= kept {
				over = append(over, run)
			}
		}
	})
	for _, run := range over {
		out, err := d.term.propose(ctx, &coordinator.Remove{Run: run})
		if err != nil {
			return err
		}
		if out.Code == coordinator.OK {
			d.out.event(transport.NoRun, "run removed", "removed", string(run), "by", "--keep "+d.keep.String())
		}
	}
	return nil
}
