package coordinator

import "slices"

// commit adds durably stored blocks to the ledger in order, accepting or rejecting each independently.
func (m *Machine) commit(x *Commit) Result {
	var out Result
	var touched []*run // runs that may now be finished or have a decision due
	for i := range x.Entries {
		b := &x.Entries[i]
		code := m.admit(b)
		out.Blocks = append(out.Blocks, code)
		if code != OK {
			continue
		}
		r := m.findRun(b.Run)
		out.Actions = append(out.Actions, m.appendBlock(r, b)...)
		if len(touched) == 0 || touched[len(touched)-1] != r {
			touched = append(touched, r)
		}
	}
	for i, r := range touched {
		if !slices.Contains(touched[:i], r) {
			out.Actions = append(out.Actions, r.reconcile(m)...)
		}
	}
	return out
}

// admit returns OK if the ledger accepts a block now, or the reason it does not. Duplicates are checked first: a
// committed block stays committed, whoever resends it and whatever has happened to the run.
func (m *Machine) admit(b *Entry) Code {
	r, p, out := m.findPack(b.Tenure)
	switch {
	case p == nil:
		return out.Code
	case b.Digest == Digest{}:
		return Invalid
	case b.K < p.head() && p.digests[b.K] == b.Digest:
		return Duplicate
	case b.K < p.head():
		return Forked
	case r.status != Running:
		return Ended
	case p.lease(b.Epoch) == nil:
		return StaleEpoch
	case b.K > p.head():
		return Gap
	case b.Prev != r.prev(b.Pack, b.K):
		return Forked
	case b.K >= r.blocks():
		return Ended
	case b.K >= r.limit():
		return Early
	case b.Decisions != r.decisionsBefore(b.K):
		return Forked
	case !r.reportFits(b):
		return Invalid
	}
	return OK
}

// decisionsBefore returns the number of warmup decisions that precede block k. For a straggler this is less than the
// total.
func (r *run) decisionsBefore(k uint32) uint32 {
	n := len(r.decisions)
	for n > 0 && r.decisions[n-1].k >= k {
		n--
	}
	return uint32(n)
}

// reportFits reports whether a block carries a report exactly when a warmup decision needs one. If the decision was
// already made without this pack, a report is allowed and ignored.
func (r *run) reportFits(b *Entry) bool {
	barrier := b.K < uint32(len(r.steps)) && r.steps[b.K].Barrier
	return (barrier == (len(b.Report) > 0) || barrier && b.K < r.decided) && len(b.Report) <= MaxReport
}

// appendBlock adds an admitted block to the ledger. If the pack is a straggler with two leases, the first to commit
// wins and the other is revoked.
func (m *Machine) appendBlock(r *run, b *Entry) []Action {
	p := &r.packs[b.Pack]
	p.digests = append(p.digests, b.Digest)
	if p.report = b.Report; b.K < r.decided {
		p.report = nil
	}
	p.lastProgress = m.now
	out := []Action{BlockCommitted{r.id, b.Pack, b.K, b.Digest}}
	for i := 0; i < len(p.leases); {
		if e := p.leases[i].epoch; e != b.Epoch {
			out = append(out, m.revoke(r, b.Pack, e, Overtaken))
		} else {
			i++
		}
	}
	return out
}
