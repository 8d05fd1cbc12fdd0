package coordinator

import (
	"slices"
	"strings"
)

// worker is a registered worker process. Its held list mirrors the leases recorded in the packs.
type worker struct {
	id          WorkerID
	incarnation uint64
	class       string
	width       uint32 // largest pack it accepts, in chains; 0 means any
	number      uint64 // sequence number of its last Acquire
	drained     bool
	seen        uint64 // time of its last keep-alive
	held        []Tenure
}

// lease is the right to sample a pack's blocks until it expires.
type lease struct {
	worker  WorkerID
	epoch   Epoch
	expires uint64
}

// maxHeld is the maximum number of leases per worker.
const maxHeld = 1 << 10

func (m *Machine) findWorker(id WorkerID) *worker {
	if i, ok := m.workerIndex(id); ok {
		return m.workers[i]
	}
	return nil
}

func (m *Machine) workerIndex(id WorkerID) (int, bool) {
	return slices.BinarySearchFunc(m.workers, id, func(w *worker, id WorkerID) int { return strings.Compare(string(w.id), string(id)) })
}

func (p *pack) lease(e Epoch) *lease {
	for i := range p.leases {
		if p.leases[i].epoch == e {
			return &p.leases[i]
		}
	}
	return nil
}

func (m *Machine) register(x *Register) Result {
	if !validName(string(x.Worker)) {
		return reject(Invalid, "%q is not a valid worker name: want 1 to %d letters, digits, '-' and '_'", x.Worker, MaxName)
	}
	if len(x.Class) == 0 || len(x.Class) > MaxClass {
		return reject(Invalid, "worker %s has a replay class of %d bytes, want 1 … %d", x.Worker, len(x.Class), MaxClass)
	}
	i, ok := m.workerIndex(x.Worker)
	if !ok {
		m.workers = slices.Insert(m.workers, i, &worker{id: x.Worker, incarnation: x.Incarnation, class: x.Class, width: x.Width, seen: m.now})
		return Result{}
	}
	w := m.workers[i]
	switch {
	case x.Incarnation < w.incarnation:
		return reject(StaleEpoch, "a later process has taken the name of worker %s", x.Worker)
	case x.Incarnation > w.incarnation:
		var out Result
		for len(w.held) > 0 {
			t := w.held[0]
			out.Actions = append(out.Actions, m.revoke(m.findRun(t.Run), t.Pack, t.Epoch, Replaced))
		}
		*w = worker{id: x.Worker, incarnation: x.Incarnation, class: x.Class, width: x.Width, seen: m.now}
		return out
	case x.Class != w.class:
		return reject(Invalid, "worker %s is of replay class %s, not %s: a process has one", x.Worker, w.class, x.Class)
	}
	return reject(Duplicate, "worker %s is known", x.Worker)
}

func (m *Machine) drain(x *Drain) Result {
	w := m.findWorker(x.Worker)
	if w == nil {
		return reject(NotFound, "no worker %s", x.Worker)
	}
	if w.drained {
		return reject(Duplicate, "worker %s is being drained", x.Worker)
	}
	w.drained = true
	return Result{Actions: []Action{DrainAsked{w.id}}}
}

func (m *Machine) acquire(x *Acquire) Result {
	w, out := m.requester(x.Worker, x.Incarnation)
	if w == nil {
		return out
	}
	if x.Number > w.number {
		w.number = x.Number
		m.keepAlive(w)
		for !w.drained && len(w.held) < int(min(x.Want, maxHeld)) {
			r, pack, ok := m.choose(w)
			if !ok || !m.canTake(w, r, pack, x.Slots) {
				break
			}
			out.Actions = append(out.Actions, m.grant(w, r, pack))
		}
	}
	out.Grants = m.grants(w)
	return out
}

// canTake reports whether a worker with the given number of slots may take a pack. Beyond its slots it takes only
// unleased packs of runs it already works on.
func (m *Machine) canTake(w *worker, r *run, pack uint32, slots uint64) bool {
	if slots == 0 || m.runnable(w) < slots {
		return true
	}
	return len(r.packs[pack].leases) == 0 && slices.ContainsFunc(w.held, func(t Tenure) bool { return t.Run == r.id })
}

// runnable returns the number of a worker's packs that are neither finished nor waiting for a decision.
func (m *Machine) runnable(w *worker) uint64 {
	var n uint64
	for _, t := range w.held {
		if r := m.findRun(t.Run); r.packs[t.Pack].head() < r.limit() {
			n++
		}
	}
	return n
}

func (m *Machine) grants(w *worker) []Grant {
	var out []Grant
	for _, t := range w.held {
		out = append(out, m.findRun(t.Run).grant(t))
	}
	return out
}

func (r *run) grant(t Tenure) Grant {
	head := r.packs[t.Pack].head()
	return Grant{Tenure: t, K: head, Prev: r.prev(t.Pack, head), Millis: r.spec.LeaseMillis, Decisions: uint32(len(r.decisions))}
}

// choose returns the next pack for a worker: the unleased pack that is furthest behind in the oldest run or, if no run
// has one, a straggler held by another worker.
func (m *Machine) choose(w *worker) (r *run, pack uint32, ok bool) {
	for _, want := range []int{0, 1} { // number of leases the pack already has
		for _, c := range m.runs {
			if c.status != Running || !c.admits(w) || r != nil && c.order > r.order {
				continue
			}
			if i := c.furthestBehind(want, c.stragglersFor(w.id, m.now)); i >= 0 {
				r, pack = c, uint32(i)
			}
		}
		if r != nil {
			return r, pack, true
		}
	}
	return nil, 0, false
}

// admits reports whether a worker matches the run's pack size, engine and replay class.
func (r *run) admits(w *worker) bool {
	if !HasEngine(w.class, r.spec.Engine) || !r.fits(w) {
		return false
	}
	if len(r.spec.Classes) > 0 {
		return slices.Contains(r.spec.Classes, w.class)
	}
	return r.class == "" || r.class == w.class
}

// fits reports whether a worker accepts packs of the run's size.
func (r *run) fits(w *worker) bool { return w.width == 0 || r.spec.Width <= w.width }

// HasEngine reports whether workers of a replay class provide an engine. "" matches any engine, and "xla" matches
// xla:cpu, xla:cuda and so on.
func HasEngine(class, engine string) bool {
	name, _, _ := strings.Cut(class, " ")
	family, _, _ := strings.Cut(name, ":")
	return engine == "" || engine == name || engine == family
}

// stragglersFor returns isStraggler as a test of packs.
func (r *run) stragglersFor(w WorkerID, now uint64) func(*pack) bool {
	return func(p *pack) bool { return r.isStraggler(p, w, now) }
}

// furthestBehind returns the runnable pack with the fewest blocks among those that have the given number of leases, or
// −1. A leased pack qualifies only if it is late.
func (r *run) furthestBehind(leases int, isLate func(*pack) bool) int {
	best, limit := -1, r.limit()
	for i := range r.packs {
		p := &r.packs[i]
		if p.head() >= limit || len(p.leases) != leases || best >= 0 && p.head() >= r.packs[best].head() {
			continue
		}
		if leases > 0 && !isLate(p) {
			continue
		}
		best = i
	}
	return best
}

// grant leases a pack to a worker under a new epoch.
func (m *Machine) grant(w *worker, r *run, i uint32) Action {
	r.accrue(m.now)
	p := &r.packs[i]
	if len(r.spec.Classes) == 0 {
		r.class = w.class
	}
	p.epoch++
	p.lastProgress = m.now
	p.leases = append(p.leases, lease{w.id, p.epoch, m.now + uint64(r.spec.LeaseMillis)})
	t := Tenure{r.id, i, p.epoch}
	w.held = append(w.held, t)
	r.held++
	return LeaseGranted{t, w.id, len(p.leases) > 1}
}

// revoke ends a lease.
func (m *Machine) revoke(r *run, i uint32, e Epoch, why LeaseEnd) Action {
	r.accrue(m.now)
	r.held--
	p := &r.packs[i]
	t := Tenure{r.id, i, e}
	at := slices.IndexFunc(p.leases, func(l lease) bool { return l.epoch == e })
	w := m.findWorker(p.leases[at].worker)
	p.leases = slices.Delete(p.leases, at, at+1)
	w.held = slices.DeleteFunc(w.held, func(h Tenure) bool { return h == t })
	return LeaseEnded{t, w.id, why}
}

// revokeAll ends all leases of a run.
func (m *Machine) revokeAll(r *run, why LeaseEnd) []Action {
	var out []Action
	for i := range r.packs {
		for len(r.packs[i].leases) > 0 {
			out = append(out, m.revoke(r, uint32(i), r.packs[i].leases[0].epoch, why))
		}
	}
	return out
}

func (m *Machine) release(x *Release) Result {
	out := Result{Code: Duplicate, Reason: "none of these leases is held"}
	w := m.findWorker(x.Worker)
	if w == nil {
		return out
	}
	for _, t := range x.Leases {
		if slices.Contains(w.held, t) {
			out.Code, out.Reason = OK, ""
			out.Actions = append(out.Actions, m.revoke(m.findRun(t.Run), t.Pack, t.Epoch, Released))
		}
	}
	return out
}
