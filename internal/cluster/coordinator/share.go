package coordinator

import "slices"

// Terms are what the coordinator that leads knows of those who share its workers, beside what the machine has.
type Terms struct {
	Slots  func(WorkerID) uint64 // packs that a worker runs at once; 0: it has not said so
	Claims map[RunID]Claim       // of all runs that may get packs
	Coming []Place               // packs that were chosen for workers and are not leased yet
}

// Claim is what a run may have of the workers.
type Claim struct {
	Share  uint64   // beside other runs: one with 4 gets twice as much as one with 2; at least 1
	Bounds []*Bound // that it is under
}

// contender is a run with packs that wait for a worker.
type contender struct {
	*run
	Claim
	waiting []uint32 // packs that can go on and that nobody has, those with fewest blocks first
	leased  uint64   // packs that can go on and that somebody has
	beyond  uint64   // packs that the worker takes this time, though it has no slot for them
}

// Share returns the packs that the worker of an Acquire should have (Assign), and leases that end before.
//
// Runs take turns. A worker with a slot to spare takes a pack of the run that has fewest for its share. Beyond its slots it takes packs of any run, which then share
// them: its part of those that wait, so that other workers have theirs. So a run that comes later gets workers at once, and no other has to give one up. Where nobody
// waits, packs move to who has fewer.
func (m *Machine) Share(x *Acquire, t Terms) (take []Place, end map[WorkerID][]Tenure) {
	w := m.findWorker(x.Worker)
	if w == nil || w.drained || x.Incarnation != w.incarnation {
		return nil, nil
	}
	room, busy, slots := int(min(x.Want, maxHeld))-len(w.held), m.active(w), t.Slots(w.id)
	if slots == 0 {
		slots = uint64(x.Want)
	}
	runs := m.contenders(w, slots, &t)
	rations := m.ration(&t)
	for ; room > 0; room-- {
		c := first(runs, rations, busy < slots)
		if c == nil {
			break
		}
		if c.beyond > 0 {
			c.beyond--
		}
		rations.take(c)
		take = append(take, Place{c.id, c.waiting[0]})
		c.waiting, c.leased, busy = c.waiting[1:], c.leased+1, busy+1
	}
	if len(take) == 0 && room > 0 && busy < slots {
		take = m.overdue(w, rations, &t)
	}
	if len(take) == 0 && room > 0 {
		return m.balance(w, slots, room, &t)
	}
	return take, rations.end
}

// contenders returns the runs that wait for a worker like one that has so many slots, in the order of their submission.
func (m *Machine) contenders(w *worker, slots uint64, t *Terms) (out []*contender) {
	for _, r := range m.runs {
		claim, known := t.Claims[r.id]
		if r.status != Running || !known || !r.admits(w) {
			continue
		}
		c := &contender{run: r, Claim: claim}
		limit := r.limit()
		for i := range r.packs {
			switch p := &r.packs[i]; {
			case p.head() >= limit:
			case len(p.leases) > 0 || slices.Contains(t.Coming, Place{r.id, uint32(i)}):
				c.leased++
			default:
				c.waiting = append(c.waiting, uint32(i))
			}
		}
		if len(c.waiting) == 0 {
			continue
		}
		slices.SortStableFunc(c.waiting, func(a, b uint32) int { return int(r.packs[a].head()) - int(r.packs[b].head()) })
		c.beyond = m.beyond(w, c, slots, t)
		out = append(out, c)
	}
	slices.SortFunc(out, func(a, b *contender) int { return int(int64(a.order) - int64(b.order)) })
	return out
}

// beyond returns how many packs of a run a worker takes beyond its slots. On an accelerator chains have its memory, so it is one where it has none.
func (m *Machine) beyond(w *worker, c *contender, slots uint64, t *Terms) uint64 {
	if HasEngine(w.class, accelerated) {
		if slices.ContainsFunc(w.held, func(h Tenure) bool { return h.Run == c.id }) {
			return 0
		}
		return 1
	}
	all := slots
	for _, v := range m.workers {
		if v != w && !v.drained && c.admits(v) {
			all += t.Slots(v.id)
		}
	}
	return (uint64(len(c.waiting))*slots + all - 1) / all
}

// accelerated is the engine whose workers run chains on accelerators.
const accelerated = "xla"

// first returns the run that gets the next pack of a worker, with a slot to spare or without; nil if there is none.
func first(runs []*contender, rations *rations, spare bool) (out *contender) {
	for _, c := range runs {
		if len(c.waiting) == 0 || !spare && c.beyond == 0 || out != nil && c.leased*out.Share >= out.leased*c.Share || !rations.room(c.Bounds) && rations.yields(c) < 0 {
			continue
		}
		out = c
	}
	return out
}

// overdue returns a pack that another worker has had for too long, of the earliest run that has one.
func (m *Machine) overdue(w *worker, rations *rations, t *Terms) []Place {
	var late *run
	var pack int
	for _, r := range m.runs {
		claim, known := t.Claims[r.id]
		if r.status != Running || !known || !r.admits(w) || late != nil && r.order > late.order || !rations.room(claim.Bounds) {
			continue
		}
		if i := r.neediest(w.id, 1, m.now); i >= 0 && !slices.Contains(t.Coming, Place{r.id, uint32(i)}) {
			late, pack = r, i
		}
	}
	if late == nil {
		return nil
	}
	rations.take(&contender{run: late, Claim: t.Claims[late.id]})
	return []Place{{late.id, uint32(pack)}}
}
