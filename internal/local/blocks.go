package local

import (
	"crypto/sha256"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/pkg/store"
)

// blocks keeps the blocks of a run, and those that are unfinished: *store.BlockWriter, where its methods are described, or
// *memoryBlocks.
type blocks interface {
	sink.Blocks
	Unfinished(pack uint32, index uint64, previous [sha256.Size]byte) ([]byte, error)
	DropStates() error
}

// timed has the run's description say how long the run has taken, whenever it is written, and with the ledger while the run goes on.
type timed struct {
	blocks
	seconds func() store.Seconds

	mu    sync.Mutex // guards the field below
	noted time.Time
}

// timesEvery is the least time between two notes of the run's times with the ledger, which is written down each second.
const timesEvery = time.Second / 2

func newTimed(k blocks, seconds func() store.Seconds) *timed {
	return &timed{blocks: k, seconds: seconds, noted: time.Now()}
}

// Update changes the run's description.
func (k *timed) Update(change func(*store.Run)) error {
	k.mu.Lock()
	k.noted = time.Now()
	k.mu.Unlock()
	return k.blocks.Update(func(r *store.Run) {
		change(r)
		r.Seconds = k.seconds()
	})
}

// SetLedger says what the ledger has.
func (k *timed) SetLedger(l store.Ledger) error {
	if err := k.blocks.SetLedger(l); err != nil {
		return err
	}
	k.mu.Lock()
	due := time.Since(k.noted) >= timesEvery
	k.mu.Unlock()
	if !due {
		return nil
	}
	return k.Update(func(*store.Run) {})
}

// Close does nothing: who opened what keeps the draws closes it.
func (k *timed) Close() error { return nil }
