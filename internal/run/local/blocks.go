package local

import (
	"crypto/sha256"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/store"
)

// blockStore stores a run's blocks of draws, including unfinished ones. *store.BlockWriter implements it and documents
// the methods; *memoryBlocks is the in-memory version.
type blockStore interface {
	sink.Blocks
	Unfinished(pack uint32, index uint64, previous [sha256.Size]byte) ([]byte, error)
	DropStates() error
}

// timedStore records the elapsed time and the use of devices in the run's description on every update, and periodically with the ledger.
type timedStore struct {
	blockStore
	record func(*store.Run)

	mu    sync.Mutex // guards the field below
	noted time.Time
}

// timingInterval is the minimum interval between timing updates. The ledger is written once a second.
const timingInterval = time.Second / 2

func newTimedStore(k blockStore, record func(*store.Run)) *timedStore {
	return &timedStore{blockStore: k, record: record, noted: time.Now()}
}

// Update changes the run's description.
func (k *timedStore) Update(change func(*store.Run)) error {
	k.mu.Lock()
	k.noted = time.Now()
	k.mu.Unlock()
	return k.blockStore.Update(func(r *store.Run) {
		change(r)
		k.record(r)
	})
}

// SetLedger stores the ledger, and the timings if they are due.
func (k *timedStore) SetLedger(l store.Ledger) error {
	if err := k.blockStore.SetLedger(l); err != nil {
		return err
	}
	k.mu.Lock()
	due := time.Since(k.noted) >= timingInterval
	k.mu.Unlock()
	if !due {
		return nil
	}
	return k.Update(func(*store.Run) {})
}

// Close does nothing: whoever opened the underlying store closes it.
func (k *timedStore) Close() error { return nil }
