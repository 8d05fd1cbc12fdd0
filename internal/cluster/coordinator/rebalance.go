package coordinator

import "slices"

// rebalance picks leases to move from other workers to w when no pack is waiting. It takes packs from workers that hold
// more than they have slots for, so that a worker that joins late still helps. Afterwards every worker has about the
// same number of packs per slot, overall and per run, and no pack moves back.
func (m *Machine) rebalance(w *worker, slots uint64, room int, t *SchedulerInput) (take []PackRef, end map[WorkerID][]Tenure) {
	end = map[WorkerID][]Tenure{}
	held, own := m.runnable(w), m.runnableByRun(w)
	for _, v := range m.workers {
		at, has := t.Slots(v.id), m.runnable(v)
		if v == w || at == 0 || has <= at {
			continue
		}
		its := m.runnableByRun(v)
		for _, h := range slices.Backward(v.held) {
			if room <= 0 || has <= at || (has-1)*slots < (held+1)*at {
				break
			}
			r, place := m.findRun(h.Run), PackRef{h.Run, h.Pack}
			p := &r.packs[h.Pack]
			spread := held < slots || (its[r]-1)*slots >= (own[r]+1)*at
			if !spread || t.Claims[r.id].Fit != Fits || !r.admits(w) || p.head() >= r.limit() || len(p.leases) > 1 || slices.Contains(t.Pending, place) || t.exchanging(r.id) {
				continue
			}
			take, end[v.id] = append(take, place), append(end[v.id], h)
			has, held, room = has-1, held+1, room-1
			its[r], own[r] = its[r]-1, own[r]+1
		}
	}
	return take, end
}

// runnableByRun counts a worker's runnable packs for each run.
func (m *Machine) runnableByRun(w *worker) map[*run]uint64 {
	out := map[*run]uint64{}
	for _, t := range w.held {
		if r := m.findRun(t.Run); r.packs[t.Pack].head() < r.limit() {
			out[r]++
		}
	}
	return out
}
