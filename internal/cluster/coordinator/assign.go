package coordinator

// Assign grants a worker the packs that the leader chose for it with Machine.Schedule. Unlike with Acquire, the choice
// is made outside the state machine, so the scheduling policy can change between versions without changing how a log
// replays. Number has the same meaning as in Acquire.
type Assign struct {
	Worker      WorkerID
	Incarnation uint64
	Number      uint64
	Packs       []PackRef
}

// PackRef identifies a pack of a run.
type PackRef struct {
	Run  RunID
	Pack uint32
}

// assign grants a worker those of the chosen packs that are still available to it.
func (m *Machine) assign(x *Assign) Result {
	w, out := m.requester(x.Worker, x.Incarnation)
	if w == nil {
		return out
	}
	m.usesAssign = true
	if x.Number > w.number {
		w.number = x.Number
		m.keepAlive(w)
		for _, p := range x.Packs {
			if r := m.findRun(p.Run); !w.drained && len(w.held) < maxHeld && r != nil && r.canGrant(w, p.Pack, m.now) {
				out.Actions = append(out.Actions, m.grant(w, r, p.Pack))
			}
		}
	}
	out.Grants = m.grants(w)
	return out
}

// requester returns the worker that is asking for packs, or nil and a rejection if this incarnation is not the
// registered one.
func (m *Machine) requester(id WorkerID, incarnation uint64) (*worker, Result) {
	w := m.findWorker(id)
	switch {
	case w == nil:
		return nil, reject(NotFound, "no worker %s: register first", id)
	case incarnation < w.incarnation:
		return nil, reject(StaleEpoch, "a later process has taken the name of worker %s", id)
	case incarnation > w.incarnation:
		return nil, reject(NotFound, "this process of worker %s is not known: register first", id)
	}
	return w, Result{}
}

// canGrant reports whether w may lease a pack now. The pack must be runnable, and either unleased or a straggler with
// one lease.
func (r *run) canGrant(w *worker, pack uint32, now uint64) bool {
	if r.status != Running || pack >= uint32(len(r.packs)) || !r.admits(w) || r.packs[pack].head() >= r.limit() {
		return false
	}
	p := &r.packs[pack]
	return len(p.leases) == 0 || len(p.leases) == 1 && r.isStraggler(p, w.id, now)
}

// isStraggler reports whether a leased pack has gone so long without a commit that w, if it is not the holder, may get
// a second lease on it (speculative execution).
func (r *run) isStraggler(p *pack, w WorkerID, now uint64) bool {
	return p.leases[0].worker != w && r.spec.LateMillis > 0 && now-p.lastProgress >= uint64(r.spec.LateMillis)
}

// Grants returns the leases held by the worker that sent x. If stale is true, the worker has not been seen for a long
// time and the request must be proposed, or the worker will be forgotten.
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
	list(c, &x.Packs, maxHeld, func(p *PackRef) {
		c.run(&p.Run)
		c.U32(&p.Pack)
	})
}
