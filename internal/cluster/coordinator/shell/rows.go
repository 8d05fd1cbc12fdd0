package shell

import (
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// heldRows is what a worker said last of the rows of a run.
type heldRows struct {
	transport.HeldRows
	heard time.Time
}

// mostSharers is how many workers share the passes of a run: each asks all others in each pass. More than that are groups.
const mostSharers = 16

// sharers notes what a worker has of a run's rows, and returns who may share them with it: the workers of its replay class that are there, whose sums
// have the same bits.
func (r *roster) sharers(m *transport.Sharers) *transport.SharerList {
	r.introduced(m.Command.Party, func(i *introduction) {
		if i.rows == nil {
			i.rows = map[transport.RunID]heldRows{}
		}
		for run, x := range i.rows {
			if time.Since(x.heard) > transport.SilentTime {
				delete(i.rows, run)
			}
		}
		i.rows[m.Run] = heldRows{transport.HeldRows{Worker: m.Command.Party, Held: m.Held, Of: m.Of, Rate: m.Rate}, time.Now()}
	})
	workers := r.fleet(false).Workers
	self := slices.IndexFunc(workers, func(w transport.WorkerSummary) bool { return w.Worker == m.Command.Party })
	out := &transport.SharerList{}
	if self < 0 {
		return out
	}
	at := 0 // of self, among those that may
	for i, w := range workers {
		if i == self {
			at = len(out.Workers)
		} else if w.Class != workers[self].Class || w.Draining || w.Lost() {
			continue
		}
		out.Workers = append(out.Workers, transport.Sharer{Worker: w.Worker, Slots: max(1, w.Slots)})
	}
	first := at / mostSharers * mostSharers
	out.Workers = out.Workers[first:min(first+mostSharers, len(out.Workers))]
	return out
}

// holdings returns what workers have of the rows of a run.
func (r *roster) holdings(run transport.RunID) *transport.HoldingList {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := &transport.HoldingList{}
	for _, i := range r.workers {
		if x, ok := i.rows[run]; ok && !i.left && time.Since(x.heard) <= transport.SilentTime {
			out.Workers = append(out.Workers, x.HeldRows)
		}
	}
	slices.SortFunc(out.Workers, func(a, b transport.HeldRows) int { return strings.Compare(string(a.Worker), string(b.Worker)) })
	return out
}
