package coordinator

import "slices"

// balance returns leases of others that a worker should have in their place, where nobody waits for a worker: packs that take turns elsewhere, so that
// whoever comes later helps. Each worker then has about as many packs for each of its slots, of each run too, and nothing moves back.
func (m *Machine) balance(w *worker, slots uint64, room int, t *Terms) (take []Place, end map[WorkerID][]Tenure) {
	end = map[WorkerID][]Tenure{}
	held, own := m.active(w), m.holds(w)
	for _, v := range m.workers {
		at, has := t.Slots(v.id), m.active(v)
		if v == w || at == 0 || has <= at {
			continue
		}
		its := m.holds(v)
		for _, h := range slices.Backward(v.held) {
			if room <= 0 || has <= at || (has-1)*slots < (held+1)*at {
				break
			}
			r, place := m.findRun(h.Run), Place{h.Run, h.Pack}
			p := &r.packs[h.Pack]
			spread := held < slots || (its[r]-1)*slots >= (own[r]+1)*at
			if !spread || !r.admits(w) || p.head() >= r.limit() || len(p.leases) > 1 || slices.Contains(t.Coming, place) {
				continue
			}
			take, end[v.id] = append(take, place), append(end[v.id], h)
			has, held, room = has-1, held+1, room-1
			its[r], own[r] = its[r]-1, own[r]+1
		}
	}
	return take, end
}

// holds returns how many packs that can go on a worker has of each run.
func (m *Machine) holds(w *worker) map[*run]uint64 {
	out := map[*run]uint64{}
	for _, t := range w.held {
		if r := m.findRun(t.Run); r.packs[t.Pack].head() < r.limit() {
			out[r]++
		}
	}
	return out
}
