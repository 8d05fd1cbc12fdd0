package sink

import (
	"context"
	"slices"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Limits on fetching blocks from other coordinators.
const (
	maxWants        = 1024             // block ranges per request
	fetchBatchBytes = 8 << 20          // bytes of content fetched before they are written
	fetchTimeout    = 10 * time.Second // after this a request is considered lost
)

// localPrefix returns the part of a ledger that is durable here: for each pack, the blocks before the first missing
// one.
func (d *directory) localPrefix(l View, run transport.RunID, ledger store.Ledger) store.Ledger {
	out := d.blocks.Ledger()
	out.Draws = ledger.Draws
	for p := range out.Heads {
		h := &out.Heads[p]
		if h.Blocks >= ledger.Heads[p].Blocks {
			continue
		}
		for _, digest := range l.Lineage(run, transport.PackID(p), h.Blocks) {
			if h.Blocks == ledger.Heads[p].Blocks || !d.blocks.Has(uint32(p), digest) {
				break
			}
			h.Blocks, h.Digest = h.Blocks+1, digest
		}
	}
	return out
}

// lag returns how many blocks one ledger is behind another.
func lag(here, ledger store.Ledger) uint64 {
	var n uint64
	for p := range ledger.Heads {
		n += ledger.Heads[p].Blocks - min(here.Heads[p].Blocks, ledger.Heads[p].Blocks)
	}
	return n
}

// missingBlocks returns the ranges of a ledger's blocks that are not durable here, by pack.
func (s *Sink) missingBlocks(l View, run transport.RunID, d *directory, ledger store.Ledger) []transport.Want {
	var out []transport.Want
	here := d.blocks.Ledger()
	for p := range ledger.Heads {
		from, until := here.Heads[p].Blocks, ledger.Heads[p].Blocks
		if from >= until {
			continue
		}
		pack := transport.PackID(p)
		for i, digest := range l.Lineage(run, pack, from) {
			at := from + uint64(i)
			if at >= until || len(out) == maxWants {
				break
			}
			if d.blocks.Has(uint32(p), digest) {
				continue
			}
			if k := len(out) - 1; k >= 0 && out[k].Pack == pack && out[k].Until == at {
				out[k].Until++
			} else {
				out = append(out, transport.Want{Pack: pack, From: at, Until: at + 1})
			}
		}
	}
	return out
}

// catchUp fetches all of a run's committed blocks and writes the ledger file. An error of kind Unavailable means that
// no reachable coordinator has some of them.
func (s *Sink) catchUp(ctx context.Context, l View, run transport.RunID) error {
	if s.cfg.Group != nil {
		ledger, _, err := l.Ledger(run)
		if err != nil {
			return err
		}
		if err := s.fetchAll(ctx, l, run, ledger); err != nil {
			return err
		}
	}
	return s.Note(ctx, l, run)
}

// fetchAll fetches a ledger's missing blocks from the other coordinators.
func (s *Sink) fetchAll(ctx context.Context, l View, run transport.RunID, ledger store.Ledger) error {
	d, err := s.open(ctx, l, run)
	if err != nil {
		return err
	}
	lacks := func() []transport.Want { return s.missingBlocks(l, run, d, ledger) }
	return s.fetch(ctx, l, run, d, lacks)
}

// fetchHead fetches a pack's last block, from which a worker resumes.
func (s *Sink) fetchHead(ctx context.Context, l View, run transport.RunID, pack transport.PackID, d *directory) error {
	ledger, _, err := l.Ledger(run)
	if err != nil {
		return err
	}
	head := ledger.Heads[pack]
	return s.fetch(ctx, l, run, d, func() []transport.Want {
		if head.Blocks == 0 || d.blocks.Has(uint32(pack), head.Digest) {
			return nil
		}
		return []transport.Want{{Pack: pack, From: head.Blocks - 1, Until: head.Blocks}}
	})
}

// fetch asks each other coordinator in turn for the missing blocks, until none are missing.
func (s *Sink) fetch(ctx context.Context, l View, run transport.RunID, d *directory, lacks func() []transport.Want) error {
	left := lacks()
	var last error
	for _, from := range s.cfg.Group.others() {
		for len(left) > 0 {
			n, err := s.fetchBatch(ctx, l, run, d, from, left)
			if err != nil {
				last = err
			}
			if n == 0 {
				break
			}
			if err := d.advance(l, run); err != nil {
				return err
			}
			left = lacks()
		}
	}
	if len(left) == 0 {
		return nil
	}
	if last != nil {
		return transport.Errorf(transport.Unavailable, "sink", "block %d of pack %d of run %s is missing, and fetching it from the other coordinators failed: %w", left[0].From, left[0].Pack, run, last)
	}
	return transport.Errorf(transport.Unavailable, "sink", "block %d of pack %d of run %s is missing, and no other coordinator has it yet", left[0].From, left[0].Pack, run)
}

// advance writes the locally stored prefix of the ledger.
func (d *directory) advance(l View, run transport.RunID) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed { // with its whole ledger
		return nil
	}
	ledger, _, err := l.Ledger(run)
	if err != nil {
		return err
	}
	return d.blocks.SetLedger(d.localPrefix(l, run, ledger))
}

// fetchBatch fetches some of the wanted blocks from one coordinator, makes them durable and returns their number.
func (s *Sink) fetchBatch(ctx context.Context, l View, run transport.RunID, d *directory, from transport.PartyID, left []transport.Want) (n int, err error) {
	left = slices.Clone(left)
	var blocks []store.Block
	for size := 0; size < fetchBatchBytes && len(left) > 0; {
		var reply *transport.Fetched
		if reply, err = s.ask(ctx, &transport.Fetch{To: from, Run: run, Wants: left}); err != nil || len(reply.Blocks) == 0 {
			break // keep the blocks fetched so far
		}
		for i := range reply.Blocks {
			b := &reply.Blocks[i]
			block, err := s.checked(ctx, l, run, d, b)
			if err != nil {
				return 0, err
			}
			blocks, size = append(blocks, block), size+int(b.Content.Size)
			left = wantsAfter(left, b.Lease.Pack, b.Index)
		}
	}
	if err := d.blocks.Write(blocks); err != nil {
		return 0, err
	}
	return len(blocks), err
}

func (s *Sink) ask(ctx context.Context, m *transport.Fetch) (*transport.Fetched, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	return transport.Ask[*transport.Fetched](ctx, s.cfg.Group.Transport, m)
}

// checked converts a fetched block to the store's format. An error of kind Corrupt means that it does not match the
// ledger. A block other than the last of its pack may come without its state, and so with another digest.
func (s *Sink) checked(ctx context.Context, l View, run transport.RunID, d *directory, b *transport.Block) (store.Block, error) {
	foreign := transport.Errorf(transport.Corrupt, "fetch", "block %d of pack %d of run %s is not the ledger's", b.Index, b.Lease.Pack, b.Lease.Run)
	lineage := l.Lineage(run, b.Lease.Pack, b.Index)
	if b.Lease.Run != run || len(lineage) == 0 {
		return store.Block{}, foreign
	}
	c, err := contentOf(ctx, s.cfg.Group.Transport.Objects(transport.Outcome), b)
	if err != nil {
		return store.Block{}, err
	}
	block, err := d.block(b, c)
	if lineage[0] != b.Digest {
		stateless := !slices.ContainsFunc(c.States, func(s transport.EndState) bool { return len(s.Bytes) > 0 })
		follows := b.Index == 0 || slices.Index(l.Lineage(run, b.Lease.Pack, b.Index-1), b.Previous) == 0
		if !stateless || !follows || len(lineage) == 1 {
			return store.Block{}, foreign
		}
		block.Digest, block.State = lineage[0], nil
	}
	if err == nil && b.Content.IsObject() {
		if err := s.cfg.Group.Transport.Objects(transport.Outcome).Delete(ctx, b.Content.Digest); err != nil {
			s.cfg.Log.Debug("sink: failed to remove an object", "error", err.Error())
		}
	}
	return block, err
}

// wantsAfter returns the ranges that follow a block, starting within the first range that contains it.
func wantsAfter(left []transport.Want, pack transport.PackID, index uint64) []transport.Want {
	for i, w := range left {
		if w.Pack != pack || index < w.From || index >= w.Until {
			continue
		}
		if w.From = index + 1; w.From == w.Until {
			return left[i+1:]
		}
		left[i] = w
		return left[i:]
	}
	return nil
}
