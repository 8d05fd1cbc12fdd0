package shell

import (
	"context"
	"strconv"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// perform carries out a command's actions without blocking: messages go to the outbox, and decisions and run
// completions to goroutines.
func (r *leaderTerm) perform(ctx context.Context, actions []coordinator.Action) {
	committed := map[coordinator.Tenure]bool{} // packs, with a zero epoch
	for _, a := range actions {
		r.leases.placement.observe(a)
		switch a := a.(type) {
		case coordinator.LeaseGranted:
			r.out.event(transport.RunID(a.Run), "lease granted", "pack", number(a.Pack), "worker", string(a.Worker), "epoch", number(a.Epoch))
		case coordinator.LeaseEnded:
			r.leases.leaseEnded(a)
		case coordinator.BlockCommitted:
			at := coordinator.Tenure{Run: a.Run, Pack: a.Pack}
			committed[at] = true
			r.temp.releaseStates(at)
		case coordinator.DecisionDue:
			r.decider.decide(ctx, a)
		case coordinator.Decided:
			r.decider.decided(a)
			if len(a.Payload) == 0 { // a stop-rule check, which moves the packs' horizon
				r.leases.addPacks(committed, a.Run)
			}
		case coordinator.RunChanged:
			r.changed(ctx, a)
			r.requests.Changed()
		case coordinator.Moved:
			if task.HoldsNoSlot(transport.RunID(a.Run)) { // it has no draws
				continue
			}
			r.out.event(transport.RunID(a.Run), "run migrated to workers of another version: its draws may not be reproducible", "from", a.From, "to", a.To)
		case coordinator.RunRemoved:
			r.decider.cancel(a.Run)
			r.temp.releaseRun(a.Run)
			r.storage.startCleanup(ctx, a.Run)
		case coordinator.DrainAsked:
			r.out.put(&transport.Drain{Worker: transport.PartyID(a.Worker), Reason: "drained"})
		}
	}
	r.leases.notifyHolders(committed)
}

func number[T ~uint32 | ~uint64](n T) string { return strconv.FormatUint(uint64(n), 10) }

func (d *leaseService) leaseEnded(a coordinator.LeaseEnded) {
	run := transport.RunID(a.Run)
	text := "lease " + a.Why.String()
	if a.Why == coordinator.RunEnded {
		text = "lease ended"
	}
	d.out.event(run, text, "pack", number(a.Pack), "worker", string(a.Worker), "epoch", number(a.Epoch))
	d.out.put(&transport.LeaseExpired{
		Worker: transport.PartyID(a.Worker), Reason: a.Why.String(),
		Lease: transport.LeaseRef{Run: run, Pack: transport.PackID(a.Pack), Epoch: transport.Epoch(a.Epoch)},
	})
}

// addPacks adds all packs of a run to a set.
func (d *leaseService) addPacks(packs map[coordinator.Tenure]bool, run coordinator.RunID) {
	d.proposer.View(func(m *coordinator.Machine) {
		p, _ := m.Progress(run)
		for i := range p.Packs {
			packs[coordinator.Tenure{Run: run, Pack: i}] = true
		}
	})
}

// notifyHolders sends the ledger's head to the leaseholders of the given packs.
func (d *leaseService) notifyHolders(packs map[coordinator.Tenure]bool) {
	if len(packs) == 0 {
		return
	}
	d.proposer.View(func(m *coordinator.Machine) {
		for t := range packs {
			for _, l := range m.Leases(t.Run, t.Pack) {
				s, _ := m.Standing(t)
				d.out.put(&transport.Committed{
					Worker: transport.PartyID(l.Worker), Committed: uint64(s.Blocks), Head: transport.Digest(s.Prev), Target: s.Draws,
					Lease: transport.LeaseRef{Run: transport.RunID(t.Run), Pack: transport.PackID(t.Pack), Epoch: transport.Epoch(l.Epoch)},
				})
			}
		}
	})
}

// decided broadcasts a warmup decision.
func (w *decisionService) decided(a coordinator.Decided) {
	if len(a.Payload) == 0 {
		return
	}
	d, err := decodeAs[*transport.Decision](a.Payload)
	if err != nil {
		w.out.log.Error("failed to read a warmup decision", "run", string(a.Run), "block", a.K, "reason", err.Error())
		return
	}
	w.out.event(d.Run, "warmup decided", "version", number(d.Version), "step_size", strconv.FormatFloat(d.StepSize, 'g', -1, 64), "next", number(d.Next),
		"included", included(d), "excluded", excluded(d))
	w.out.put(d)
}

// endMessages has the log message for each state in which a run ends. "run stopped" logs the request to stop.
var endMessages = map[coordinator.Status]string{
	coordinator.Done:    "run finished",
	coordinator.Stopped: "run ended early",
	coordinator.Failed:  "run failed",
}

// changed announces a run's new state. The run's directory is updated before its end is announced.
func (r *leaderTerm) changed(ctx context.Context, a coordinator.RunChanged) {
	run := transport.RunID(a.Run)
	if a.Status == coordinator.Running {
		r.out.event(run, "draw target set", "draws", number(a.Draws))
		r.leases.announce(run)
		return
	}
	var p coordinator.Progress
	r.proposer.View(func(m *coordinator.Machine) { p, _ = m.Progress(a.Run) })
	r.out.event(run, endMessages[a.Status], "draws", number(a.Draws), "reason", a.Reason, "after", spanMillis(p.Over))
	r.decider.cancel(a.Run)
	r.temp.releaseRun(a.Run)
	end := &transport.RunEnd{Run: run, State: stateOf(a.Status), Reason: a.Reason}
	r.proposer.work.Go(func() {
		for {
			err := r.cfg.Sink.Note(ctx, r, run)
			if err == nil || ctx.Err() != nil || transport.KindOf(err) == transport.NotFound { // the run was removed
				break
			}
			r.cfg.Log.Error("failed to record a run's final status; will retry", "run", string(run), "reason", err.Error())
			if concurrent.Sleep(ctx, restartDelay) != nil {
				return
			}
		}
		r.out.put(end)
		r.status.broadcast(ctx, run)
		r.status.broadcastVerdict(ctx, run)
	})
}

// noteEnded finishes the directories of runs that ended just before the previous term did.
func (r *leaderTerm) noteEnded(ctx context.Context) error {
	for {
		err := r.cfg.Sink.NoteEnded(ctx, r)
		if err == nil || ctx.Err() != nil {
			return nil
		}
		r.cfg.Log.Error("failed to record a run's final status; will retry", "reason", err.Error())
		_ = concurrent.Sleep(ctx, time.Minute) // the next attempt checks ctx
	}
}

func stateOf(s coordinator.Status) transport.RunState {
	switch s {
	case coordinator.Done:
		return transport.Complete
	case coordinator.Stopped:
		return transport.Stopped
	}
	return transport.Failed
}
