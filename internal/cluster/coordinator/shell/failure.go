package shell

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// failHopeless fails the runs among a worker's grants that fit on no worker or keep killing them, and returns the other
// grants. A run fails through one of its leases, with a command that coordinators of every version can read.
func (d *leaseService) failHopeless(ctx context.Context, grants []coordinator.Grant) ([]coordinator.Grant, error) {
	failed := map[coordinator.RunID]bool{}
	for _, g := range grants {
		if _, judged := failed[g.Run]; judged {
			continue
		}
		reason := d.placement.verdict(g.Run)
		if failed[g.Run] = reason != ""; reason == "" {
			continue
		}
		if _, err := d.proposer.propose(ctx, &coordinator.Fail{Tenure: g.Tenure, Reason: reason}); err != nil {
			return nil, err
		}
	}
	return slices.DeleteFunc(grants, func(g coordinator.Grant) bool { return failed[g.Run] }), nil
}

// maxRejected is the number of refused blocks at which a run fails, counting those of each pack since its last commit.
const maxRejected = 3

// Refused implements sink.Ledger. Only blocks from a lease's holder count, so that nobody else can fail a run.
func (r *leaderTerm) Refused(ctx context.Context, b *transport.Block, reason error) {
	t := leaseID(b.Lease)
	var standing coordinator.Standing
	r.proposer.View(func(m *coordinator.Machine) { standing, _ = m.Standing(t) })
	if standing.Holder != coordinator.WorkerID(b.Worker) {
		return
	}
	rejected := 0
	r.leases.placement.change(t.Run, func(h *history) {
		h.rejected[t.Pack]++
		for _, n := range h.rejected {
			rejected += n
		}
	})
	reason = fmt.Errorf("block %d of pack %d was refused: %w", b.Index, t.Pack, reason)
	if r.stalls.failed(b.Lease.Run, reason); rejected < maxRejected {
		return
	}
	text := fmt.Sprintf("its blocks are refused again and again; %v. The worker is of class %q: if that is not the version of drey "+
		"that submitted the run, upgrade the workers and submit it again", reason, b.Class)
	_, _ = r.proposer.propose(ctx, &coordinator.Fail{Tenure: t, Reason: r.leases.locate(text, b.Worker)}) // otherwise the next refusal does
}

// recordRefusal remembers why a worker releases packs, if it cannot run them.
func (d *leaseService) recordRefusal(m *transport.Release) {
	s, ok := transport.ParseShortage(m.Reason)
	if !ok {
		d.workers.recordRejection(m)
		return
	}
	worker := coordinator.WorkerID(m.Command.Party)
	for _, l := range m.Leases {
		if d.placement.refuse(coordinator.RunID(l.Run), worker, s) {
			d.out.event(l.Run, "worker lacks memory", "worker", string(worker), "host", d.workers.info(worker).host, "reason",
				fmt.Sprintf("a pack needs at least %s, and the worker has %s for all its packs", phrase.Bytes(s.Need), phrase.Bytes(s.Limit)))
		}
	}
}

// locate adds a worker's machine to the reason for which one of its packs failed. The worker of a local run has none.
func (d *leaseService) locate(reason string, worker transport.PartyID) string {
	info := d.workers.info(coordinator.WorkerID(worker))
	if info.host == "" {
		return reason
	}
	place := " (" + info.describe(worker) + ")"
	return strings.ToValidUTF8(reason[:min(len(reason), coordinator.MaxReason-len(place))], "") + place
}
