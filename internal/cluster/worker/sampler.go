package worker

import (
	"context"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/transport"
)

// sample samples a lease's blocks, starting where its grant says, until the lease ends.
func (w *worker) sample(l *lease) error {
	if t := w.recallTrouble(l.ctx, l.grant); t != nil {
		return unfit{t, shortageBackoff}
	}
	r, err := w.runs.open(l.ctx, l.grant)
	if err != nil {
		return err
	}
	defer func() { w.logError(l, w.runs.close(r)) }()
	if r.sharing != nil {
		r.sharing.Leased()
	}
	if r.isJob() {
		return w.computeJob(l, r)
	}
	if err := w.memory.reservePack(l.ctx, r); err != nil {
		return err
	}
	defer w.memory.releasePack(r)
	context.AfterFunc(l.ctx, r.watchdog.Hold())
	return w.afterOutOfMemory(r, w.afterInterrupt(r, w.sampleRun(l, r)))
}

// sampleRun is sample for a run that is open.
func (w *worker) sampleRun(l *lease, r *run) error {
	end, err := w.endState(l)
	if err != nil {
		return err
	}
	var cut *Cut
	if w.cfg.Cuts != nil {
		if cut, err = w.cfg.Cuts.Kept(l.Pack, l.grant.Next, l.grant.Head); err != nil {
			return err
		}
	}
	p, err := newPack(r, l.grant, end, cut)
	if err != nil {
		return err
	}
	defer func() { w.logError(l, p.close()) }()
	p.selfContained, p.compact = w.cfg.Own, w.cfg.Own || writesCompact(r.manifest, end)
	if l.adopt {
		if err := r.program.Adopt(p.chains); err != nil {
			return err
		}
	}
	if w.cfg.Watcher != nil {
		w.cfg.Watcher.Begun(p.chains)
	}
	at, err := w.seek(l, p, end)
	if err != nil {
		return err
	}
	for previous := l.grant.Head; ; at.advance() {
		if err := w.crossBarrier(l, r, at, p); err != nil {
			return err
		}
		if err := w.admit(l, at); err != nil {
			return err
		}
		x, err := w.block(l, p, at, previous)
		if err != nil {
			l.backlog.release(1)
			return err
		}
		w.troubles.clear(r.id)
		previous = x.block.Digest
		l.add(x)
	}
}

// writesCompact reports whether a lease's checkpoints are compact. A pack keeps the format of its first block, so that a
// block that is recomputed has the same digest. For that reason, runs that list classes keep the format that the last
// release gives them.
func writesCompact(m *transport.Manifest, end *transport.Content) bool {
	if end != nil {
		return end.StateVersion == chain.CompactVersion
	}
	return len(m.Classes) == 0
}

// crossBarrier waits for the decision that a cursor needs, if any, and applies it to p unless p is nil.
func (w *worker) crossBarrier(l *lease, r *run, at *cursor, p *pack) error {
	if !at.barrier {
		return nil
	}
	d, err := w.awaitDecision(l, r, at.decision+1)
	if err != nil {
		return err
	}
	if err := at.decide(d); err != nil || p == nil {
		return err
	}
	content, err := w.decisionContent(l, r, d)
	if err != nil {
		return err
	}
	return w.slots.with(l.ctx, r, func(*slot) error { return p.decide(content) })
}

// seek returns the cursor at which a lease's restored pack resumes, and gives the chains the decision that their
// checkpoints omit.
func (w *worker) seek(l *lease, p *pack, end *transport.Content) (*cursor, error) {
	r, at := p.run, &cursor{m: p.run.manifest}
	for ; at.index < l.grant.Next; at.advance() {
		if err := w.crossBarrier(l, r, at, nil); err != nil {
			return nil, err
		}
	}
	if p.unfinished != nil { // its chains have already applied the preceding decision
		return at, w.crossBarrier(l, r, at, nil)
	}
	if end == nil || end.StateVersion != chain.CompactVersion || !r.inLedger(at.decision) {
		return at, nil
	}
	d, err := w.decisionContent(l, r, r.decided(at.decision))
	if err != nil {
		return nil, err
	}
	return at, p.restoreDecision(d)
}

// admit waits until the block at a cursor is wanted and there is room for it, and takes a backlog permit.
func (w *worker) admit(l *lease, at *cursor) error {
	wanted := func() bool { return !w.draining() && (!at.sampling() || at.first < l.target) }
	room := func() bool { return len(l.pending) < w.cfg.Uncommitted }
	for {
		if err := l.waitWhileIdle(func() bool { return !wanted() }); err != nil {
			return err
		}
		ready, changed := false, false
		var err error
		for err == nil && !changed {
			if changed, err = l.wait(stallTimeout, func() bool {
				ready = wanted() && room() && l.backlog.take(l)
				return ready || !wanted()
			}); err == nil && !changed {
				w.requestRenewal()
			}
		}
		if !ready {
			l.backlog.leave(l)
		}
		switch {
		case ready && err != nil:
			l.backlog.release(1)
			return err
		case ready || err != nil:
			return err
		}
	}
}

// block samples the block at a cursor and seals it for publication.
func (w *worker) block(l *lease, p *pack, at *cursor, previous transport.Digest) (*outgoingBlock, error) {
	if w.cfg.Watcher != nil {
		w.cfg.Watcher.Making(1)
		defer w.cfg.Watcher.Making(-1)
	}
	made, err := w.advance(l, p, at, previous)
	if err != nil {
		return nil, err
	}
	if at.endsAtBarrier() && p.first == 0 && p.run.isLockstep() {
		if err := w.warmUp(l, p.run, made); err != nil {
			return nil, err
		}
	}
	x := &outgoingBlock{warmup: !at.sampling(), first: at.first, engine: p.run.engine}
	content, err := w.enclose(l, x, p.run, made.content)
	if err != nil {
		return nil, err
	}
	b := &transport.Block{
		Lease: l.LeaseRef, Worker: w.cfg.Name, Index: at.index, Previous: previous, Class: w.class, Decision: at.decision,
		Leapfrogs: uint64(made.leapfrogs), Divergences: uint32(made.divergences), Content: content,
	}
	b.Digest = transport.BlockDigest(l.Run, l.Pack, at.index, previous, content.Digest)
	w.counters.count(l, at, made)
	x.block = b
	if at.endsAtBarrier() {
		x.moments, err = w.moments(l, at, x, made)
	}
	return x, err
}

// advance samples the block at a cursor. If the pack is preempted by another run, it waits for the next slot.
func (w *worker) advance(l *lease, p *pack, at *cursor, previous transport.Digest) (*block, error) {
	phase := "warmup"
	if at.sampling() {
		phase = "sampling"
	}
	defer concurrent.Task(phase, int(at.first))()
	var m *blockInProgress
	halted := func() bool { return w.halted.Load() || l.ctx.Err() != nil }
	for {
		done := false
		err := w.slots.with(l.ctx, p.run, func(s *slot) (err error) {
			if m == nil {
				if w.draining() { // it was waiting for a slot, so no work is lost
					return errStopped
				}
				if m, err = p.begin(at); err != nil {
					return err
				}
			}
			begin, before := time.Now(), m.block.leapfrogs
			done, err = m.advance(s, func() bool { return halted() || w.slots.shouldYield(s, p.run) })
			if err == nil && !done && halted() {
				if w.cfg.Cuts != nil {
					w.cfg.Cuts.Keep(m.cut(l, previous))
				}
				err = errStopped
			}
			if err != nil {
				return err
			}
			return w.emulateGradients(l.ctx, begin, m.block.leapfrogs-before)
		})
		if err != nil {
			return nil, err
		}
		if done {
			return m.block, nil
		}
	}
}

// enclose returns the payload for a block's content. A Direct transport carries the content itself; otherwise it is
// encoded, and its columns are recycled.
func (w *worker) enclose(l *lease, x *outgoingBlock, r *run, content *transport.Content) (transport.Payload, error) {
	if _, ok := w.transport.(transport.Direct); ok {
		if w.cfg.Stored {
			x.onCommit = func() { r.recycle(content.Columns) }
		}
		return transport.Enclose(content, !w.cfg.Own)
	}
	raw, err := transport.Encode(content)
	r.recycle(content.Columns)
	if err != nil {
		return transport.Payload{}, err
	}
	return w.pack(l, x, raw)
}

// pack returns the payload for encoded content of an outgoing block.
func (w *worker) pack(l *lease, x *outgoingBlock, raw []byte) (transport.Payload, error) {
	p, err := retry(l.ctx, func(ctx context.Context) (transport.Payload, error) {
		return transport.Pack(ctx, w.transport.Objects(transport.Results), raw)
	})
	if len(p.Inline) < len(raw) {
		x.objects = append(x.objects, raw)
	}
	return p, err
}

// moments returns the report that accompanies the last block of an adaptation window.
func (w *worker) moments(l *lease, at *cursor, x *outgoingBlock, made *block) (*transport.Moments, error) {
	raw := adapt.AppendReports(nil, made.report)
	if made.decision != nil {
		raw = made.decision.Append(nil)
	}
	content, err := w.pack(l, x, raw)
	b, step := x.block, at.m.Warmup[at.step]
	m := &transport.Moments{
		Lease: l.LeaseRef, Worker: w.cfg.Name, Window: step.Window, Round: step.Round, Block: b.Index, Digest: b.Digest, Decision: at.decision,
		Leapfrogs: b.Leapfrogs, Divergences: b.Divergences, Content: content,
	}
	for _, r := range made.report {
		m.LogStepSize, m.Acceptance = append(m.LogStepSize, r.LogStepSize), append(m.Acceptance, r.AcceptanceRate)
	}
	return m, err
}

// endState returns the content of the block that a grant resumes from, or nil at the start of the chains.
func (w *worker) endState(l *lease) (*transport.Content, error) {
	g := l.grant
	if g.Next == 0 {
		return nil, nil
	}
	m, err := fetchResumeData(l.ctx, fmt.Sprintf("the end state of block %d", g.Next-1), func(ctx context.Context) (transport.Message, error) {
		return g.State.Message(ctx, w.transport.Objects(transport.Outcome), transport.MaxContent)
	})
	if err != nil {
		return nil, err
	}
	c, ok := m.(*transport.Content)
	if !ok || c.Chain != g.Chain || c.Chains != g.Chains {
		return nil, fmt.Errorf("the end state of block %d is not one of its chains", g.Next-1)
	}
	return c, nil
}
