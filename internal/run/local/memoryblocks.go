package local

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/store"
)

// memoryBlocks keeps a run's blocks in memory. Each pack has a single lineage, because the coordinator does not outlive
// the worker.
type memoryBlocks struct {
	mu     sync.Mutex // guards the fields below
	memory *results.Memory
	heads  map[uint32]*head
	counts store.RunCounts
	ledger store.Ledger
}

// head is the last block of a pack.
type head struct {
	blocks uint64
	digest [sha256.Size]byte
	state  []byte
}

var _ blockStore = (*memoryBlocks)(nil)

func newMemoryBlocks(m *results.Memory, packs int) *memoryBlocks {
	k := &memoryBlocks{memory: m, heads: map[uint32]*head{}}
	k.ledger.Heads = make([]store.Head, packs)
	return k
}

// Run returns the run's description.
func (k *memoryBlocks) Run() store.Run {
	k.mu.Lock()
	defer k.mu.Unlock()
	return *k.memory.Run()
}

// Update changes the run's description.
func (k *memoryBlocks) Update(change func(*store.Run)) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	change(k.memory.Run())
	return nil
}

// Needs reports whether a block is still missing.
func (k *memoryBlocks) Needs(pack uint32, index uint64, _ [sha256.Size]byte) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	h := k.heads[pack]
	return h == nil || index >= h.blocks
}

// Write stores blocks, which must be in order within each pack.
func (k *memoryBlocks) Write(blocks []store.Block) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := range blocks {
		b := &blocks[i]
		h := k.heads[b.Pack]
		if h == nil {
			h = &head{}
			k.heads[b.Pack] = h
		}
		if b.Index != h.blocks {
			return fmt.Errorf("block %d of pack %d comes after %d blocks", b.Index, b.Pack, h.blocks)
		}
		*h = head{b.Index + 1, b.Digest, b.State}
		if b.Phase == store.Warmup {
			k.counts.WarmupLeapfrogs += int64(b.Leapfrogs)
		} else {
			run := k.memory.Run()
			leapfrogs, divergences := b.Count(int(max(0, int64(run.Settings.Draws)-b.First)), &run.Schema, run.Settings.Thin)
			k.counts.Leapfrogs, k.counts.Divergences = k.counts.Leapfrogs+leapfrogs, k.counts.Divergences+divergences
		}
		if b.Columns != nil {
			k.memory.Add(b)
		}
	}
	return nil
}

// State returns the state after the last block of a pack.
func (k *memoryBlocks) State(pack uint32, digest [sha256.Size]byte) ([]byte, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if h := k.heads[pack]; h != nil && h.digest == digest {
		return h.state, nil
	}
	return nil, fmt.Errorf("pack %d has no block %x", pack, digest[:8])
}

// Lose does nothing: blocks in memory are always readable.
func (k *memoryBlocks) Lose(uint32, [sha256.Size]byte) {}

// Unfinished returns nil: a run in memory cannot be resumed.
func (k *memoryBlocks) Unfinished(uint32, uint64, [sha256.Size]byte) ([]byte, error) { return nil, nil }

// DropStates does nothing: only the last state of each pack is kept.
func (k *memoryBlocks) DropStates() error { return nil }

// Has reports whether a block is the last one of its pack.
func (k *memoryBlocks) Has(pack uint32, digest [sha256.Size]byte) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	h := k.heads[pack]
	return h != nil && h.digest == digest
}

// Ledger returns the last ledger that was set.
func (k *memoryBlocks) Ledger() store.Ledger {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.ledger
}

// SetLedger sets the number of committed draws, and hides any beyond it.
func (k *memoryBlocks) SetLedger(l store.Ledger) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.ledger = l
	k.memory.Limit(int(l.Draws))
	return nil
}

// Counts returns the totals over the blocks.
func (k *memoryBlocks) Counts() (store.RunCounts, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.counts, nil
}

// Close does nothing.
func (k *memoryBlocks) Close() error { return nil }

// memoryDraws implements verdict.Draws for the blocks of a run in memory.
type memoryDraws struct{ blocks *memoryBlocks }

func (d memoryDraws) Run() *store.Run { return new(d.blocks.Run()) }

func (d memoryDraws) Len(phase store.Phase) int {
	d.blocks.mu.Lock()
	defer d.blocks.mu.Unlock()
	return d.blocks.memory.Len(phase)
}

func (d memoryDraws) Elements(ctx context.Context, phase store.Phase, draws int, wanted []store.Element) ([][][]float64, error) {
	d.blocks.mu.Lock()
	defer d.blocks.mu.Unlock()
	return d.blocks.memory.Elements(ctx, phase, draws, wanted)
}

func (d memoryDraws) Statistic(name string, phase store.Phase) ([][]float64, error) {
	d.blocks.mu.Lock()
	defer d.blocks.mu.Unlock()
	a, err := d.blocks.memory.Stat(name, phase)
	if err != nil {
		return nil, err
	}
	return a.Element(0)
}
