package sink

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// readerIdleTime is how long a run stays open after its last fetch.
const readerIdleTime = 10 * time.Second

// cachedReader keeps open the run that others are fetching from. The zero value has none.
type cachedReader struct {
	mu     sync.Mutex // held while reading blocks; guards the fields below
	run    transport.RunID
	reader *store.Reader
	used   time.Time
}

// serveFetch returns the first blocks that another coordinator is missing, as many as fit in a message.
func (k *member) serveFetch(ctx context.Context, m *transport.Fetch) (transport.Message, error) {
	a := &k.cache
	a.mu.Lock()
	defer a.mu.Unlock()
	a.used = time.Now()
	if a.reader == nil || a.run != m.Run || !a.has(m.Wants) {
		if err := k.reopen(ctx, m.Run); err != nil {
			return nil, err
		}
	}
	reply, err := k.pick(ctx, m)
	if err != nil { // start afresh on the next request, whatever went wrong
		err = errors.Join(err, a.drop())
	}
	return reply, err
}

// reopen opens a run with all the blocks now stored here.
func (k *member) reopen(ctx context.Context, run transport.RunID) error {
	a := &k.cache
	if err := a.drop(); err != nil {
		return err
	}
	if err := k.sink.Note(ctx, k.view, run); err != nil && transport.KindOf(err) != transport.Unavailable {
		return err
	}
	r, err := store.Open(k.sink.cfg.Path(run))
	if err != nil {
		return transport.Errorf(transport.Unavailable, "fetch", "%w", err)
	}
	a.run, a.reader = run, r
	return nil
}

// has reports whether the open reader has all wanted blocks.
func (a *cachedReader) has(wants []transport.Want) bool {
	return !slices.ContainsFunc(wants, func(w transport.Want) bool {
		return int(w.Pack) < a.reader.Packs() && w.Until > uint64(a.reader.Blocks(int(w.Pack)))
	})
}

// fetchBudget bounds the time spent on one reply. After fetchTimeout the requester gives up and asks for the same
// blocks again.
const fetchBudget = fetchTimeout / 4

// pick returns a prefix of the wanted blocks that are stored here, limited by the message size, the requester's batch
// size and fetchBudget. The last two matter because large blocks are sent as objects, and one message could name
// thousands of them.
func (k *member) pick(ctx context.Context, m *transport.Fetch) (*transport.Fetched, error) {
	r := k.cache.reader
	var list []*transport.Block
	begun, size := time.Now(), uint64(0)
	for _, w := range m.Wants {
		if int(w.Pack) >= r.Packs() {
			return nil, transport.Errorf(transport.Invalid, "fetch", "run %s has no pack %d", m.Run, w.Pack)
		}
		for i := w.From; i < min(w.Until, uint64(r.Blocks(int(w.Pack)))); i++ {
			b, err := k.stored(ctx, m.Run, int(w.Pack), int(i))
			if err != nil {
				return nil, err
			}
			list = append(list, b)
			if n := transport.Batch(list); n < len(list) {
				return &transport.Fetched{Blocks: values(list[:n])}, nil
			}
			if size += b.Content.Size; size >= fetchBatchBytes || time.Since(begun) >= fetchBudget {
				return &transport.Fetched{Blocks: values(list)}, nil
			}
		}
	}
	return &transport.Fetched{Blocks: values(list)}, nil
}

// values dereferences blocks for a message.
func values(list []*transport.Block) []transport.Block {
	var out []transport.Block
	for _, b := range list {
		out = append(out, *b)
	}
	return out
}

// stored rebuilds a stored block as its worker sent it. An error of kind Corrupt means that its bytes have changed.
func (k *member) stored(ctx context.Context, run transport.RunID, pack, index int) (*transport.Block, error) {
	r := k.cache.reader
	b, err := r.Block(pack, index)
	if err != nil {
		return nil, transport.Errorf(transport.Corrupt, "fetch", "%w", err)
	}
	text, err := verified(run, &r.Run().Schema, &b)
	if err != nil {
		return nil, err
	}
	out := &transport.Block{
		Lease: transport.LeaseRef{Run: run, Pack: transport.PackID(pack)}, Worker: k.sink.cfg.Group.Name, Index: b.Index,
		Previous: b.Previous, Digest: b.Digest, Leapfrogs: b.Leapfrogs, Divergences: b.Divergences,
	}
	out.Content, err = transport.Pack(ctx, k.sink.cfg.Group.Transport.Objects(transport.Outcome), text)
	if len(b.State) == 0 { // a message's digest must match its content; the receiver finds the block's own in the ledger
		out.Digest = transport.BlockDigest(run, out.Lease.Pack, b.Index, b.Previous, out.Content.Digest)
	}
	return out, err
}

// verified returns a block's content, or an error of kind Corrupt if it does not match the block's digest. A block
// whose state was dropped has only the checksums of its files.
func verified(run transport.RunID, schema *store.Schema, b *store.Block) ([]byte, error) {
	c, err := storedContent(schema, b)
	if err != nil {
		return nil, err
	}
	text, err := transport.Encode(c)
	if err == nil && len(b.State) > 0 {
		err = checkDigest(run, b, transport.DigestOf(text))
	}
	return text, err
}

// verify is like verified, but hashes the content in place instead of returning a copy.
func verify(run transport.RunID, schema *store.Schema, b *store.Block) error {
	c, err := storedContent(schema, b)
	if err != nil || len(b.State) == 0 {
		return err
	}
	p, err := transport.Enclose(c, true)
	if err != nil {
		return err
	}
	return checkDigest(run, b, p.Digest)
}

// checkDigest returns an error of kind Corrupt unless a block's digest follows from that of its content.
func checkDigest(run transport.RunID, b *store.Block, content transport.Digest) error {
	if transport.BlockDigest(run, transport.PackID(b.Pack), b.Index, b.Previous, content) == b.Digest {
		return nil
	}
	return transport.Errorf(transport.Corrupt, "sink", "block %d of pack %d of run %s is damaged here: its bytes do not have its digest", b.Index, b.Pack, run)
}

// withoutColumns returns the rest of a block's content. If its state was dropped, the chains' states are empty.
func withoutColumns(b *store.Block) (*transport.Content, error) {
	if len(b.State) == 0 {
		return &transport.Content{
			Chain: uint32(b.Chain), Chains: uint32(b.Chains), Warmup: b.Phase == store.Warmup, First: uint64(b.First), Draws: uint32(b.Draws),
			States: make([]transport.EndState, b.Chains),
		}, nil
	}
	m, err := transport.Decode(b.State)
	if err != nil {
		return nil, err
	}
	c, ok := m.(*transport.Content)
	if !ok {
		return nil, transport.Errorf(transport.Corrupt, "fetch", "the state after block %d of pack %d is %s", b.Index, b.Pack, transport.NameOf(m))
	}
	return c, nil
}

// storedContent returns a block's content exactly as its worker sent it, but for a dropped state.
func storedContent(schema *store.Schema, b *store.Block) (*transport.Content, error) {
	c, err := withoutColumns(b)
	if err != nil {
		return nil, err
	}
	columns := schema.Columns()
	for i, data := range b.Columns {
		name := columns[i].Name
		if site := i - (len(columns) - len(schema.Sites)); site >= 0 {
			name = schema.Sites[site].Name
		}
		c.Columns = append(c.Columns, transport.Column{Name: name, DType: columns[i].DType.Type(), Elements: uint32(columns[i].Elements), Data: data})
	}
	return c, nil
}

// drop closes the reader. The caller holds mu.
func (a *cachedReader) drop() error {
	r := a.reader
	a.reader = nil
	if r == nil {
		return nil
	}
	return r.Close()
}

// closeIfIdle closes a reader that has not been used for a while. An error is ignored, since the reads have succeeded.
func (a *cachedReader) closeIfIdle() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.used) >= readerIdleTime {
		_ = a.drop()
	}
}

func (a *cachedReader) close() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.drop()
}
