package shell

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/requests"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/pkg/transport"
)

// unfetchedFactor multiplies the retention period of runs that nobody has downloaded.
const unfetchedFactor = 2

// markFetched records that a client has downloaded all of a run.
func (d *storageService) markFetched(ctx context.Context, run coordinator.RunID) {
	var p coordinator.Progress
	d.proposer.View(func(m *coordinator.Machine) { p, _ = m.Progress(run) })
	if _, err := d.proposer.propose(ctx, &coordinator.Fetched{Run: run, Blocks: p.Blocks}); err != nil && ctx.Err() == nil {
		d.out.log.Info("failed to record a run's download", "run", string(run), "reason", err.Error())
	}
}

// enforceRetention removes finished runs whose retention period has passed.
func (d *storageService) enforceRetention(ctx context.Context) error {
	if d.retention == 0 {
		return nil
	}
	var over []coordinator.RunID
	d.proposer.View(func(m *coordinator.Machine) {
		for _, listed := range requests.List(m) { // the jobs of a request go with it
			run := listed.ID
			millis, fetched, rests := m.SinceEnd(run)
			kept := d.retention
			if !fetched {
				kept *= unfetchedFactor
			}
			if rests && time.Duration(millis)*time.Millisecond >= kept {
				over = append(over, run)
			}
		}
	})
	for _, run := range over {
		if d.archived != nil && !d.archived(task.RunOf(transport.RunID(run))) {
			continue
		}
		out, err := d.proposer.propose(ctx, &coordinator.Remove{Run: run})
		if err != nil {
			return err
		}
		if out.Code == coordinator.OK {
			d.out.event(transport.NoRun, "run removed", "removed", string(run), "by", "--keep "+d.retention.String())
		}
	}
	return nil
}
