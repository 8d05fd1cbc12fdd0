package shell

import (
	"context"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// verdicts maps the ledger's codes to the sink's verdicts. A block of a run that has ended counts as stale: nobody is
// waiting for it.
var verdicts = map[coordinator.Code]transport.Verdict{
	coordinator.OK: transport.Entered, coordinator.Duplicate: transport.Entered, coordinator.Invalid: transport.Forked,
	coordinator.NotFound: transport.Unknown, coordinator.StaleEpoch: transport.Stale, coordinator.Gap: transport.Wait,
	coordinator.Forked: transport.Forked, coordinator.Early: transport.Wait, coordinator.Ended: transport.Stale,
}

// Commit implements sink.Ledger. A block that ends at a barrier waits for its pack's report on the adaptation window,
// so that both are proposed in one command.
func (r *leaderTerm) Commit(ctx context.Context, entries []transport.LedgerEntry) ([]transport.Verdict, error) {
	out := make([]transport.Verdict, len(entries))
	cmd := &coordinator.Commit{}
	blocks, ready := make([]coordinator.Entry, len(entries)), make([]bool, len(entries))
	err := concurrent.For(maxRoundTrips, len(entries), func(_, i int) (err error) {
		if blocks[i], ready[i], err = r.ledgerEntry(ctx, &entries[i]); err != nil {
			r.stalls.failed(entries[i].Lease.Run, err)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var at []int // index in entries of each of the command's blocks
	for i, block := range blocks {
		if out[i] = transport.Wait; ready[i] {
			cmd.Entries, at = append(cmd.Entries, block), append(at, i)
		}
	}
	if len(cmd.Entries) == 0 {
		return out, nil
	}
	result, err := r.proposer.propose(ctx, cmd)
	if err != nil {
		return nil, err
	}
	var reported []transport.Received
	for k, code := range result.Blocks {
		i := at[k]
		out[i] = verdicts[code]
		if code == coordinator.Duplicate || code == coordinator.OK {
			reported = append(reported, r.reports.drop(&entries[i])...)
		} else if out[i] != transport.Wait {
			e := &entries[i]
			r.cfg.Log.Info("block refused by the ledger", "run", string(e.Lease.Run), "pack", uint32(e.Lease.Pack), "block", e.Index,
				"epoch", uint64(e.Lease.Epoch), "reason", code.String())
		}
	}
	r.proposer.work.Go(func() { r.reports.acknowledge(ctx, reported...) }) // each waits for a reply
	return out, nil
}

// ledgerEntry converts an entry for the state machine. ready is false if its report has not arrived yet.
func (r *leaderTerm) ledgerEntry(ctx context.Context, e *transport.LedgerEntry) (b coordinator.Entry, ready bool, err error) {
	b = coordinator.Entry{Tenure: leaseID(e.Lease), K: uint32(e.Index), Prev: coordinator.Digest(e.Previous), Digest: coordinator.Digest(e.Digest), Decisions: uint32(e.Decision)}
	var barrier, fresh bool
	r.proposer.View(func(m *coordinator.Machine) {
		s, ok := m.Standing(b.Tenure)
		barrier, fresh = m.Barrier(b.Run, b.K), ok && b.K >= s.Blocks
		if e.Index == 0 && e.Previous == (transport.Digest{}) {
			b.Prev = m.Genesis(b.Run, b.Pack)
		}
	})
	if e.Index > uint64(^uint32(0)) {
		b.K = ^uint32(0)
	}
	if !barrier || !fresh {
		return b, true, nil
	}
	b.Report, err = r.reports.encode(ctx, e)
	return b, b.Report != nil, err
}

// LedgerOf returns a run's committed blocks in the store's format, and the run's status. It returns false if the run
// does not exist.
func LedgerOf(m *coordinator.Machine, run coordinator.RunID) (store.Ledger, sink.Ending, bool) {
	out, end, found := ledgerOf(m, run)
	if end.Warmup == nil {
		return out, end, found
	}
	var decisions []*transport.Decision
	for _, x := range m.Decisions(run) {
		d, err := decodeAs[*transport.Decision](x.Payload)
		if err != nil {
			return out, end, found // already logged when the decision was made
		}
		decisions = append(decisions, d)
	}
	describeWarmup(end.Warmup, decisions)
	return out, end, found
}

// ledgerOf is LedgerOf without the details of the warmup decisions.
func ledgerOf(m *coordinator.Machine, run coordinator.RunID) (store.Ledger, sink.Ending, bool) {
	p, found := m.Progress(run)
	if !found {
		return store.Ledger{}, sink.Ending{}, false
	}
	out := store.Ledger{Draws: p.Draws, Heads: make([]store.Head, p.Packs)}
	for i := range out.Heads {
		if s, _ := m.Standing(coordinator.Tenure{Run: run, Pack: uint32(i)}); s.Blocks > 0 {
			out.Heads[i] = store.Head{Blocks: uint64(s.Blocks), Digest: s.Prev}
		}
	}
	end := sink.Ending{State: finalStates[p.Status], Error: p.Reason, Seconds: seconds(p.Times), MadeBy: makers(m, run), StoppedAfter: spanMillis(p.Over)}
	end.Classes = m.Classes(run)
	if p.Warm {
		end.Warmup = &store.Warmed{Transitions: int(p.Transitions)}
	}
	return out, end, true
}

// makers returns the replay classes that produced a run, if there was more than one.
func makers(m *coordinator.Machine, run coordinator.RunID) []store.Maker {
	former := m.PastClasses(run)
	if len(former) == 0 {
		return nil
	}
	var out []store.Maker
	for _, f := range former {
		out = append(out, store.Maker{Class: f.Class, Until: []int64{int64(f.Least), int64(f.Most)}})
	}
	state, _ := m.Run(run)
	return append(out, store.Maker{Class: state.Class})
}

// describeWarmup records in w the suspect chains and the decisions that excluded stragglers.
func describeWarmup(w *store.Warmed, decisions []*transport.Decision) {
	for _, c := range suspects(decisions) {
		w.Suspects = append(w.Suspects, int(c))
	}
	for _, d := range decisions {
		if len(d.Excluded) == 0 {
			continue
		}
		late := store.LateDecision{Window: int(d.Window), Included: len(d.Included)}
		for _, p := range d.Excluded {
			late.Excluded = append(late.Excluded, int(p.Pack))
		}
		w.Late = append(w.Late, late)
	}
}

// seconds converts a run's durations. Some workers compile while others sample, so the longest compile time overlaps
// the other phases. The plan and the checks are not included.
func seconds(t coordinator.Times) store.Seconds {
	of := func(ms uint64) store.Float { return store.Float(float64(ms) / 1000) }
	return store.Seconds{Compile: of(t.Compile), Warmup: of(t.Warmup), Sampling: of(t.Sampling), Total: of(t.Idle + t.Warmup + t.Sampling)}
}

// suspects returns the chains that the last decision of pooled warmup flagged as outliers.
func suspects(decisions []*transport.Decision) []uint32 {
	if len(decisions) == 0 {
		return nil
	}
	return decisions[len(decisions)-1].Suspects
}

// finalStates maps the state machine's statuses to those of run directories.
var finalStates = map[coordinator.Status]store.State{
	coordinator.Done: store.Done, coordinator.Stopped: store.Interrupted, coordinator.Failed: store.Failed,
}
