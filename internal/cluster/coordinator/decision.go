package coordinator

import (
	"crypto/sha256"
	"slices"
)

// decide records the decision after a block. Each is made once, after the packs have committed that block.
func (m *Machine) decide(x *Decide) Result {
	r := m.findRun(x.Run)
	if r == nil {
		return reject(NotFound, "no run %s", x.Run)
	}
	if x.K < r.decided {
		return reject(Duplicate, "the decision of run %s after block %d was taken", x.Run, x.K)
	}
	if r.status != Running {
		return reject(Ended, "run %s is %s", r.id, r.status)
	}
	if k, ok := r.due(); !ok || k != x.K {
		return reject(Early, "no decision of run %s is due after block %d", x.Run, x.K)
	}
	if out := r.checkQuorum(x); out.Code != OK {
		return out
	}
	if x.Inputs != r.inputs(x.K) {
		return reject(Forked, "the decision of run %s after block %d was computed from other inputs", x.Run, x.K)
	}
	if x.K >= uint32(len(r.steps)) {
		return m.decideStop(r, x)
	}
	return m.decideWarmup(r, x)
}

// checkQuorum rejects a decision that excludes a pack that has reached the barrier or includes one that has not. At an
// open barrier half of the packs may decide for all, and every pack that arrives before the decision is included.
func (r *run) checkQuorum(x *Decide) Result {
	if len(x.Excluded) > 0 && (x.K >= uint32(len(r.steps)) || !r.steps[x.K].Open) {
		return reject(Invalid, "the decision of run %s after block %d waits for all packs", r.id, x.K)
	}
	missing := r.missing(x.K)
	switch {
	case len(x.Excluded) == 0 && len(missing) > 0:
		return reject(Early, "no decision of run %s is due after block %d", r.id, x.K)
	case len(r.packs)-len(missing) < r.quorum():
		return reject(Early, "fewer than half of the packs of run %s have come to block %d", r.id, x.K)
	case !slices.Equal(missing, x.Excluded):
		return reject(Forked, "the decision of run %s after block %d excludes %d packs, and others are late, %d", r.id, x.K, len(x.Excluded), len(missing))
	}
	return Result{}
}

// quorum returns the number of packs that may decide for all.
func (r *run) quorum() int { return (len(r.packs) + 1) / 2 }

// missing returns, in order, the packs that have not committed block k, or nil if there are none.
func (r *run) missing(k uint32) []uint32 {
	var out []uint32
	for i := range r.packs {
		if r.packs[i].head() <= k {
			out = append(out, uint32(i))
		}
	}
	return out
}

// decideWarmup applies an adaptation decision.
func (m *Machine) decideWarmup(r *run, x *Decide) Result {
	done := x.K + 1
	switch {
	case x.Stop || x.Replan && len(x.Excluded) > 0:
		return reject(Invalid, "the decision of run %s after block %d stops it in warmup, or has another plan without all packs", r.id, x.K)
	case len(x.Payload) > MaxPayload || x.Replan && int(done)+len(x.Rest) > MaxWarmup || !x.Replan && len(x.Rest) > 0:
		return reject(Invalid, "the decision of run %s after block %d is too large, or has a plan that it does not want", r.id, x.K)
	}
	if err := validateSteps(x.Rest); err != nil {
		return Result{Code: Invalid, Reason: err.Error()}
	}
	if x.Replan {
		r.steps = append(slices.Clip(r.steps[:done]), x.Rest...)
	}
	r.decisions = append(r.decisions, decision{x.K, x.Inputs, x.Payload})
	r.decided = done
	for i := range r.packs {
		if p := &r.packs[i]; p.head() >= done {
			p.report, p.lastProgress = nil, m.now // waiting at a barrier does not make a pack a straggler
		}
	}
	return Result{Actions: append([]Action{Decided{r.id, x.K, x.Payload}}, r.reconcile(m)...)}
}

// decideStop applies a verdict of the stop rule. Packs may have run ahead: if the rule is met, draws after block K do
// not count.
func (m *Machine) decideStop(r *run, x *Decide) Result {
	if x.Replan || len(x.Rest) > 0 || len(x.Payload) > 0 {
		return reject(Invalid, "the decision of run %s after block %d adapts in sampling", r.id, x.K)
	}
	r.decided = x.K + 1
	out := Result{Actions: []Action{Decided{Run: r.id, K: x.K}}}
	if x.Stop {
		r.target = min(r.target, uint64(r.decided-uint32(len(r.steps)))*uint64(r.spec.BlockDraws))
		r.planned, r.stopping = r.target, false
		out.Actions = append(out.Actions, r.changed())
	}
	out.Actions = append(out.Actions, r.reconcile(m)...)
	return out
}

// inputs returns the digest of the inputs to the decision after block k: each pack's block and report, and the list of
// missing packs.
func (r *run) inputs(k uint32) Digest {
	c, sum := coder{}, sha256.New()
	c.Fixed(r.digest[:])
	c.U32(&k)
	for i := range r.packs {
		if p := &r.packs[i]; p.head() > k {
			c.Fixed(p.digests[k][:])
			c.Bytes(&p.report, MaxReport)
			sum.Write(c.Out) // pack by pack, since all reports together take megabytes
			c.Out = c.Out[:0]
		}
	}
	for _, i := range r.missing(k) {
		c.U32(&i)
	}
	sum.Write(c.Out)
	return Digest(sum.Sum(nil))
}

func (r *run) decisionDue(k uint32) Action {
	return DecisionDue{Run: r.id, K: k, Inputs: r.inputs(k), Warmup: k < uint32(len(r.steps))}
}

// OpenBarrier is an open barrier at which a quorum of a run's packs is waiting for the rest, so a decision may be made.
type OpenBarrier struct {
	Run    RunID
	K      uint32
	Waited uint64 // ms since the quorum was reached
}

// OpenBarriers returns the open barriers that have a quorum. The caller decides whether they have waited long enough,
// because Apply reads no clock.
func (m *Machine) OpenBarriers() []OpenBarrier {
	var out []OpenBarrier
	for _, r := range m.runs {
		k, ok := r.due()
		if !ok || r.status != Running || k >= uint32(len(r.steps)) || !r.steps[k].Open {
			continue
		}
		var came []uint64
		for i := range r.packs {
			if p := &r.packs[i]; p.head() > k {
				came = append(came, p.lastProgress)
			}
		}
		if len(came) < r.quorum() || len(came) == len(r.packs) {
			continue
		}
		slices.Sort(came)
		out = append(out, OpenBarrier{r.id, k, m.now - came[r.quorum()-1]})
	}
	return out
}

// PartialDecision returns the decision due after block k, excluding the current stragglers. It returns false if none is
// due there.
func (m *Machine) PartialDecision(id RunID, k uint32) (DecisionDue, bool) {
	r := m.findRun(id)
	if r == nil || r.status != Running {
		return DecisionDue{}, false
	}
	if due, ok := r.due(); !ok || due != k {
		return DecisionDue{}, false
	}
	out := r.decisionDue(k).(DecisionDue)
	out.Excluded = r.missing(k)
	return out, true
}

// Due returns the pending actions that must not be lost. A new or restarted leader performs them first, which recovers
// from any that its predecessor dropped.
func (m *Machine) Due() []Action {
	var out []Action
	for _, r := range m.runs {
		if r.status != Running {
			continue
		}
		if k, ok := r.due(); ok && r.allReached(k+1) {
			out = append(out, r.decisionDue(k))
		}
	}
	for _, w := range m.workers {
		if w.drained && len(w.held) > 0 {
			out = append(out, DrainAsked{w.id})
		}
	}
	for i := range m.removed {
		if r := &m.removed[i]; len(r.leftovers) > 0 {
			out = append(out, RunRemoved{r.run})
		}
	}
	return out
}
