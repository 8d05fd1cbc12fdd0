package coordinator

// Assign gives a worker packs that the coordinator which leads has chosen for it (Machine.Share), where Acquire has the machine choose: how runs
// take turns may so change from version to version, and the log stays what it was. Number is as in Acquire.
type Assign struct {
	Worker      WorkerID
	Incarnation uint64
	Number      uint64
	Packs       []Place
}

// Place is a pack of a run.
type Place struct {
	Run  RunID
	Pack uint32
}

// assign gives a worker those of its packs that it may still have.
func (m *Machine) assign(x *Assign) Result {
	w, out := m.asks(x.Worker, x.Incarnation)
	if w == nil {
		return out
	}
	m.assigns = true
	if x.Number > w.number {
		w.number = x.Number
		m.revive(w)
		for _, p := range x.Packs {
			if r := m.findRun(p.Run); !w.drained && len(w.held) < maxHeld && r != nil && r.gives(w, p.Pack, m.now) {
				out.Actions = append(out.Actions, m.grant(w, r, p.Pack))
			}
		}
	}
	out.Grants = m.grants(w)
	return out
}

// asks returns the worker whose process asks for packs, nil and the refusal if it is not known.
func (m *Machine) asks(id WorkerID, incarnation uint64) (*worker, Result) {
	w := m.findWorker(id)
	switch {
	case w == nil:
		return nil, refuse(NotFound, "no worker %s: register first", id)
	case incarnation < w.incarnation:
		return nil, refuse(StaleEpoch, "a later process has taken the name of worker %s", id)
	case incarnation > w.incarnation:
		return nil, refuse(NotFound, "this process of worker %s is not known: register first", id)
	}
	return w, Result{}
}

// gives reports whether a worker may have a pack now: one that can go on, and that nobody holds, or one other for too long.
func (r *run) gives(w *worker, pack uint32, now uint64) bool {
	if r.status != Running || pack >= uint32(len(r.packs)) || !r.admits(w) || r.packs[pack].head() >= r.limit() {
		return false
	}
	p := &r.packs[pack]
	return len(p.leases) == 0 || len(p.leases) == 1 && r.late(p, w.id, now)
}

// late reports whether a pack that is leased may have a second lease, of another worker: it has had no block committed for too long.
func (r *run) late(p *pack, w WorkerID, now uint64) bool {
	return p.leases[0].worker != w && r.spec.LateMillis > 0 && now-p.progress >= uint64(r.spec.LateMillis)
}

// Assigns reports whether packs have been given by Assign: then all coordinators read it.
func (m *Machine) Assigns() bool { return m.assigns }

// Grants returns the leases that the worker of an Acquire holds. Stale says that nothing was heard of it for long: a command has to come of the request, or
// it is forgotten.
func (m *Machine) Grants(x *Acquire) (held []Grant, stale bool) {
	w := m.findWorker(x.Worker)
	if w == nil || x.Incarnation != w.incarnation {
		return nil, true
	}
	return m.grants(w), m.now-w.seen >= forgetMillis/2
}

func (*Assign) kind() kind { return kindAssign }

func (x *Assign) code(c *coder) {
	c.worker(&x.Worker)
	c.U64(&x.Incarnation)
	c.U64(&x.Number)
	list(c, &x.Packs, maxHeld, func(p *Place) {
		c.run(&p.Run)
		c.U32(&p.Pack)
	})
}
