package shell

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// lateReason is the reason recorded when a decision excludes a straggler.
const lateReason = "late"

// enforceDeadlines makes decisions without the stragglers once half of a run's packs have waited for its deadline. This
// is the clock's only influence on a decision: the state machine is told which packs are excluded, not when.
func (w *decisionService) enforceDeadlines(ctx context.Context) {
	var waiting []coordinator.OpenBarrier
	w.proposer.View(func(m *coordinator.Machine) { waiting = m.OpenBarriers() })
	for _, g := range waiting {
		s, err := w.catalog.submission(ctx, transport.RunID(g.Run))
		if err != nil || g.Waited < uint64(s.manifest.Deadline) {
			continue
		}
		var due coordinator.DecisionDue
		ok := false
		w.proposer.View(func(m *coordinator.Machine) { due, ok = m.PartialDecision(g.Run, g.K) })
		if ok {
			w.decide(ctx, due)
		}
	}
}

// recordParticipants lists the included and excluded packs in a decision that excludes any.
func (w *decisionService) recordParticipants(d *transport.Decision, cmd *coordinator.Decide) {
	if d.TimingDependent = len(cmd.Excluded) > 0; !d.TimingDependent {
		return
	}
	for _, p := range cmd.Excluded {
		d.Excluded = append(d.Excluded, transport.Excluded{Pack: transport.PackID(p), Reason: lateReason})
	}
	w.proposer.View(func(m *coordinator.Machine) {
		p, _ := m.Progress(cmd.Run)
		for i := range p.Packs {
			if all := m.Ledger(cmd.Run, i); cmd.K < uint32(len(all)) {
				d.Included = append(d.Included, transport.Included{Pack: transport.PackID(i), Digest: transport.Digest(all[cmd.K])})
			}
		}
	})
}

// included formats how many packs a decision includes, or returns "" if it excludes none.
func included(d *transport.Decision) string {
	if len(d.Excluded) == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d packs", len(d.Included), len(d.Included)+len(d.Excluded))
}

// listedStragglers is the number of stragglers named in a log line.
const listedStragglers = 64

// excluded formats the packs that a decision excludes, or returns "" if there are none.
func excluded(d *transport.Decision) string {
	packs := make([]transport.PackID, len(d.Excluded))
	for i, x := range d.Excluded {
		packs[i] = x.Pack
	}
	return phrase.Some(packs, listedStragglers)
}

// lateStatuses describes the decisions that excluded stragglers, listing as many packs as fit in a status.
func lateStatuses(decisions []*transport.Decision) []transport.LateStatus {
	var out []transport.LateStatus
	for _, d := range decisions {
		if len(d.Excluded) == 0 {
			continue
		}
		l := transport.LateStatus{Window: d.Window, Included: uint32(len(d.Included))}
		for _, x := range d.Excluded[:min(len(d.Excluded), listedStragglers)] {
			l.Excluded = append(l.Excluded, x.Pack)
		}
		out = append(out, l)
	}
	return out
}
