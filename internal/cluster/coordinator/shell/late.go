package shell

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// lateReason is why a decision does without a pack.
const lateReason = "late"

// overdue takes decisions without the packs that are late, where half of a run's packs have waited for its deadline. That is all
// that the clock has a say in: the machine is told who is left out, and when is not its matter.
func (w *warmupDesk) overdue(ctx context.Context) {
	var waiting []coordinator.Gathering
	w.term.View(func(m *coordinator.Machine) { waiting = m.Gathering() })
	for _, g := range waiting {
		s, err := w.book.submission(ctx, transport.RunID(g.Run))
		if err != nil || g.Waited < uint64(s.manifest.Deadline) {
			continue
		}
		var due coordinator.DecisionDue
		ok := false
		w.term.View(func(m *coordinator.Machine) { due, ok = m.Without(g.Run, g.K) })
		if ok {
			w.decide(ctx, due)
		}
	}
}

// attend writes down whom a decision is made from, where somebody is left out.
func (w *warmupDesk) attend(d *transport.Decision, cmd *coordinator.Decide) {
	if d.TimingDependent = len(cmd.Excluded) > 0; !d.TimingDependent {
		return
	}
	for _, p := range cmd.Excluded {
		d.Excluded = append(d.Excluded, transport.Excluded{Pack: transport.PackID(p), Reason: lateReason})
	}
	w.term.View(func(m *coordinator.Machine) {
		p, _ := m.Progress(cmd.Run)
		for i := range p.Packs {
			if all := m.Ledger(cmd.Run, i); cmd.K < uint32(len(all)) {
				d.Included = append(d.Included, transport.Included{Pack: transport.PackID(i), Digest: transport.Digest(all[cmd.K])})
			}
		}
	})
}

// included says of how many packs a decision is, where some are left out.
func included(d *transport.Decision) string {
	if len(d.Excluded) == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d packs", len(d.Included), len(d.Included)+len(d.Excluded))
}

// namedLate is how many late packs a line of a log names.
const namedLate = 64

// excluded names the packs that a decision does without; "" where there are none.
func excluded(d *transport.Decision) string {
	packs := make([]transport.PackID, len(d.Excluded))
	for i, x := range d.Excluded {
		packs[i] = x.Pack
	}
	return phrase.Some(packs, namedLate)
}

// lateOf returns the decisions that were taken without late packs, for who watches: of the packs the first that a status has room for.
func lateOf(decisions []*transport.Decision) []transport.LateStatus {
	var out []transport.LateStatus
	for _, d := range decisions {
		if len(d.Excluded) == 0 {
			continue
		}
		l := transport.LateStatus{Window: d.Window, Included: uint32(len(d.Included))}
		for _, x := range d.Excluded[:min(len(d.Excluded), namedLate)] {
			l.Excluded = append(l.Excluded, x.Pack)
		}
		out = append(out, l)
	}
	return out
}
