package sink

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// commitBlocks is the maximum number of blocks per commit request.
const commitBlocks = 1024

// write makes the fresh blocks durable, in one segment per run. Blocks whose directory cannot be written stay fresh.
func (b *batcher) write(ctx context.Context) {
	fresh := b.fresh
	b.fresh, b.bytes = nil, 0
	byRun := map[transport.RunID][]*entry{}
	var runs []transport.RunID
	for _, e := range fresh {
		run := e.block.Lease.Run
		if byRun[run] == nil {
			runs = append(runs, run)
		}
		byRun[run] = append(byRun[run], e)
	}
	for _, run := range runs {
		if time.Now().Before(b.faults[run]) {
			b.postpone(run, byRun[run])
			continue
		}
		delete(b.faults, run)
		err := b.writeRun(ctx, run, byRun[run])
		b.sink.fault(run, err)
		switch {
		case err == nil:
		case transport.KindOf(err) == transport.NotFound:
			b.reject(byRun[run], err)
			for _, e := range byRun[run] { // nothing cleans up after a removed run later
				b.spent.add(&e.block.Content)
			}
		default:
			b.sink.cfg.Log.Error("failed to store blocks; will retry", "run", string(run), "reason", err.Error())
			if b.sink.cfg.Faulty != nil {
				b.sink.cfg.Faulty(run, err)
			}
			b.faults[run] = time.Now().Add(faultRetry)
			b.postpone(run, byRun[run])
		}
	}
}

// postpone keeps blocks that cannot be written now. Any excess is dropped so that other runs can proceed; its workers
// will resend it.
func (b *batcher) postpone(run transport.RunID, entries []*entry) {
	b.retryIn(time.Until(b.faults[run]))
	for _, e := range entries {
		if len(b.fresh) >= batchBlocks/2 || b.bytes+e.bytes > batchBytes/2 {
			b.settle(e)
			continue
		}
		b.fresh = append(b.fresh, e)
		b.bytes += e.bytes
	}
}

func (b *batcher) writeRun(ctx context.Context, run transport.RunID, entries []*entry) error {
	d, err := b.sink.open(ctx, b.ledger, run)
	if err != nil {
		return err
	}
	var blocks []store.Block
	var written []*entry
	var whole []*store.Block
	for _, e := range entries {
		if e.content == nil {
			continue // already durable, unlike the rest of its batch
		}
		block, err := d.block(e.block, e.content)
		if err != nil {
			b.reject([]*entry{e}, err)
			b.ledger.Refused(ctx, e.block, err)
			continue
		}
		if d.blocks.Needs(block.Pack, block.Index, block.Digest) {
			blocks = append(blocks, block)
		}
		written, whole = append(written, e), append(whole, &block)
	}
	if err := d.blocks.Write(blocks); err != nil && d.isClosed() { // the run has just ended
		b.sink.drop(run, d)
		return b.writeRun(ctx, run, written)
	} else if err != nil {
		return err
	}
	for i, e := range written {
		e.content, e.stored = nil, whole[i]
	}
	return nil
}

// reject drops blocks permanently and logs the reason.
func (b *batcher) reject(entries []*entry, reason error) {
	for _, e := range entries {
		b.sink.cfg.Log.Warn("block refused", "run", string(e.block.Lease.Run), "pack", uint32(e.block.Lease.Pack), "block", e.block.Index,
			"worker", string(e.block.Worker), "epoch", uint64(e.block.Lease.Epoch), "reason", reason.Error())
		b.settle(e)
	}
}

// commit proposes all held blocks that are durable here and on a majority of coordinators, in order within each pack,
// and settles those that get a final verdict.
func (b *batcher) commit(ctx context.Context) {
	b.applyReceipts()
	var durable []*entry
	for _, e := range b.held {
		if e.content == nil && b.hasQuorum(e) {
			durable = append(durable, e)
		}
	}
	for some := range slices.Chunk(inOrder(durable), commitBlocks) {
		if !b.propose(ctx, some) {
			return
		}
	}
	b.evict()
}

// inOrder groups entries by pack, in order of first arrival, and sorts each group by index.
func inOrder(entries []*entry) []*entry {
	type place struct {
		run  transport.RunID
		pack transport.PackID
	}
	byPack := map[place][]*entry{}
	var order []place
	slices.SortFunc(entries, func(x, y *entry) int { return int(int64(x.order - y.order)) })
	for _, e := range entries {
		p := place{e.block.Lease.Run, e.block.Lease.Pack}
		if byPack[p] == nil {
			order = append(order, p)
		}
		byPack[p] = append(byPack[p], e)
	}
	out := entries[:0:0]
	for _, p := range order {
		slices.SortStableFunc(byPack[p], func(x, y *entry) int { return int(int64(x.block.Index - y.block.Index)) })
		out = append(out, byPack[p]...)
	}
	return out
}

var errForked = errors.New("it contradicts the blocks and decisions in the ledger")

// propose submits blocks to the ledger. It returns false if the ledger does not respond.
func (b *batcher) propose(ctx context.Context, entries []*entry) bool {
	list := make([]transport.LedgerEntry, len(entries))
	for i, e := range entries {
		list[i] = transport.LedgerEntry{
			Lease: e.block.Lease, Index: e.block.Index, Previous: e.block.Previous, Digest: e.block.Digest, Decision: e.block.Decision,
			Segment: b.sink.cfg.Path(e.block.Lease.Run), Size: e.block.Content.Size,
		}
	}
	verdicts, err := b.ledger.Commit(ctx, list)
	if err == nil && len(verdicts) != len(list) {
		err = transport.Errorf(transport.Internal, "commit", "%d verdicts on %d blocks", len(verdicts), len(list))
	}
	if err != nil {
		if ctx.Err() == nil {
			b.sink.cfg.Log.Warn("failed to commit blocks; will retry", "reason", err.Error())
		}
		b.retryIn(faultRetry)
		return false
	}
	for i, v := range verdicts {
		if v == transport.Wait {
			b.retryIn(commitRetry)
			continue
		}
		if v == transport.Forked {
			b.ledger.Refused(ctx, entries[i].block, errForked)
		}
		if v == transport.Entered {
			b.onCommitted(ctx, entries[i])
		} else {
			b.sink.cfg.Log.Debug("block not in the ledger", "run", string(list[i].Lease.Run), "pack", uint32(list[i].Lease.Pack),
				"block", list[i].Index, "epoch", uint64(list[i].Lease.Epoch), "verdict", uint8(v))
		}
		b.settle(entries[i])
	}
	return true
}

// onCommitted cleans up after a committed block and adds it to the running diagnostics.
func (b *batcher) onCommitted(ctx context.Context, e *entry) {
	b.spent.add(&e.block.Content)
	if e.stored == nil || !b.sink.cfg.Figures {
		return
	}
	err := b.sink.monitor.Observe(ctx, source{b.sink, b.ledger}, e.block.Lease.Run, e.stored, string(e.block.Worker))
	if err != nil && ctx.Err() == nil {
		b.sink.cfg.Log.Warn("failed to add a block to the run's diagnostics", "run", string(e.block.Lease.Run), "pack", uint32(e.block.Lease.Pack),
			"block", e.block.Index, "reason", err.Error())
	}
}

// evict drops the oldest blocks that are waiting for a predecessor when there are too many. The predecessor may never
// arrive, and a worker that still needs them committed will resend them.
func (b *batcher) evict() {
	if len(b.held) <= maxHeldBlocks {
		return
	}
	var waiting []*entry
	for _, e := range b.held {
		if e.content == nil {
			waiting = append(waiting, e)
		}
	}
	slices.SortFunc(waiting, func(x, y *entry) int { return int(int64(x.order - y.order)) })
	for _, e := range waiting[:max(0, len(waiting)-maxHeldBlocks)] {
		b.sink.cfg.Log.Warn("block dropped: its predecessor never arrived", "run", string(e.block.Lease.Run), "pack", uint32(e.block.Lease.Pack), "block", e.block.Index)
		b.settle(e)
	}
}

// flushLedgers writes the ledger files that have not been written recently.
func (b *batcher) flushLedgers(ctx context.Context) {
	b.sink.mu.Lock()
	var due []transport.RunID
	for run, d := range b.sink.runs {
		if time.Since(d.flushedAt) >= flushInterval {
			d.flushedAt = time.Now()
			due = append(due, run)
		}
	}
	b.sink.mu.Unlock()
	for _, run := range due {
		if err := b.sink.Note(ctx, b.ledger, run); err != nil && ctx.Err() == nil {
			b.sink.warn("failed to write a run's ledger", run, err)
		}
	}
}
