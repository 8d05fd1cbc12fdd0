package shell

import (
	"slices"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// heldRows is a worker's latest report on the rows it holds for a run.
type heldRows struct {
	transport.HeldRows
	lastSeen time.Time
	pass     string // as in transport.Sharers
	load     load
}

// maxSharers is the maximum number of workers that share a run's passes over the data, since each queries all the
// others in every pass. More workers are split into groups.
const maxSharers = 16

// maxListedSharers is the most workers that a transport.SharerList holds.
const maxListedSharers = 256

// sharers records which of a run's rows a worker holds, and returns the workers it may share passes with: live workers
// of its replay class, whose sums have the same bits, except those that are left out of the run.
func (r *registry) sharers(m *transport.Sharers, isLeftOut func(coordinator.WorkerID) bool) *transport.SharerList {
	r.update(m.Command.Party, func(i *workerInfo) {
		if m.All {
			return
		}
		if i.rows == nil {
			i.rows = map[transport.RunID]heldRows{}
		}
		for run, x := range i.rows {
			if time.Since(x.lastSeen) > transport.SilentTime {
				delete(i.rows, run)
			}
		}
		before := i.rows[m.Run].load
		i.rows[m.Run] = heldRows{
			HeldRows: transport.HeldRows{Worker: m.Command.Party, Held: m.Held, Of: m.Of, Rate: m.Rate},
			lastSeen: time.Now(),
			pass:     m.Pass,
			load:     load{seconds: before.seconds + m.Seconds, busy: before.busy + m.Busy, shards: before.shards + float64(m.Summed)},
		}
		r.measure(m.Run)
	})
	if m.Overdue != "" {
		r.overdue(m.Run, transport.PartyID(m.Overdue))
	}
	out := r.group(m, isLeftOut)
	for _, w := range out.Workers {
		out.Weights = append(out.Weights, r.info(coordinator.WorkerID(w.Worker)).weight())
	}
	return out
}

// group lists the workers that a request asks for.
func (r *registry) group(m *transport.Sharers, isLeftOut func(coordinator.WorkerID) bool) *transport.SharerList {
	workers := r.list(false).Workers
	self := slices.IndexFunc(workers, func(w transport.WorkerSummary) bool { return w.Worker == m.Command.Party })
	out := &transport.SharerList{}
	if self < 0 {
		return out
	}
	at := 0 // index of self among the eligible workers
	for i, w := range workers {
		if i == self {
			at = len(out.Workers)
		} else if w.Class != workers[self].Class || w.Draining || w.Lost() || isLeftOut(coordinator.WorkerID(w.Worker)) {
			continue
		}
		out.Workers = append(out.Workers, transport.Sharer{Worker: w.Worker, Slots: max(1, w.Slots)})
	}
	if m.All {
		r.holdersFirst(m.Run, out.Workers)
		out.Workers = out.Workers[:min(len(out.Workers), maxListedSharers)]
		return out
	}
	first := at / maxSharers * maxSharers
	out.Workers = out.Workers[first:min(first+maxSharers, len(out.Workers))]
	return out
}

// holdersFirst moves the workers that have packs of a run, and so have compiled it, to the front. The others follow in
// the order of their load.
func (r *registry) holdersFirst(run transport.RunID, workers []transport.Sharer) {
	load := map[transport.PartyID]int{}
	r.view(func(m *coordinator.Machine) {
		for _, w := range m.Workers() {
			n := len(w.Held)
			if slices.ContainsFunc(w.Held, func(t coordinator.Tenure) bool { return t.Run == coordinator.RunID(run) }) {
				n = -1
			}
			load[transport.PartyID(w.Worker)] = n
		}
	})
	slices.SortStableFunc(workers, func(a, b transport.Sharer) int { return load[a.Worker] - load[b.Worker] })
}

// holdings returns the rows that each worker holds for a run.
func (r *registry) holdings(run transport.RunID) *transport.HoldingList {
	r.mu.Lock()
	defer r.mu.Unlock()
	out := &transport.HoldingList{}
	for _, i := range r.workers {
		if x, ok := i.rows[run]; ok && !i.left && time.Since(x.lastSeen) <= transport.SilentTime {
			out.Workers = append(out.Workers, x.HeldRows)
		}
	}
	slices.SortFunc(out.Workers, func(a, b transport.HeldRows) int { return strings.Compare(string(a.Worker), string(b.Worker)) })
	return out
}

// pass returns the progress of the pass that a job is making, or "".
func (r *registry) pass(run transport.RunID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var latest heldRows
	for _, i := range r.workers {
		if x := i.rows[run]; x.pass != "" && x.lastSeen.After(latest.lastSeen) && time.Since(x.lastSeen) <= transport.SilentTime {
			latest = x
		}
	}
	return latest.pass
}
