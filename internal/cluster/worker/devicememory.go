package worker

import (
	"errors"
	"fmt"
	"sync"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/pkg/transport"
)

// A run's program is compiled to fit its planned memory in a device (chain.CompileToFit). The device can run out
// nevertheless, through fragmentation, other runs or other processes. The pack's lease then ends, and the next one
// continues from its last stored block with a smaller program. The packs themselves stay as they are, since other
// workers may have more memory. If not even one chain fits, that is the worker's trouble, and the others take over.

// packings remembers the largest packing that is still worth trying for each run that has run out of device memory.
type packings struct {
	mu    sync.Mutex // guards the field below
	limit map[transport.RunID]chain.Packing
}

// atMost returns s, or the run's limit if that is smaller.
func (m *packings) atMost(run transport.RunID, s chain.Packing) chain.Packing {
	m.mu.Lock()
	defer m.mu.Unlock()
	if limit, ok := m.limit[run]; ok && limit.Size() < s.Size() {
		return limit
	}
	return s
}

// lower lowers a run's limit to s. Several packs that fail with the same program lower it once.
func (m *packings) lower(run transport.RunID, s chain.Packing) (lowered bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if limit, ok := m.limit[run]; ok && limit.Size() <= s.Size() {
		return false
	}
	if m.limit == nil {
		m.limit = map[transport.RunID]chain.Packing{}
	}
	m.limit[run] = s
	return true
}

// forget lets a run that is resumed try its full size again.
func (m *packings) forget(run transport.RunID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.limit, run)
}

// firstPacking returns the largest packing to try for packs whose batch size is given, as in chain.Config.
func (w *worker) firstPacking(batch int) chain.Packing {
	if kept := w.cfg.Packing; kept.Batch > 0 {
		return chain.Packing{Batch: min(batch, kept.Batch), Tiles: kept.Tiles}
	}
	return chain.Packing{Batch: batch}
}

// reportPacking passes the packing of a run's program to Config.Packed.
func (w *worker) reportPacking(r *run) error {
	if w.cfg.Packed == nil || !w.onDevice() {
		return nil
	}
	return w.cfg.Packed(r.program.Packing())
}

// afterOutOfMemory discards the program of a run whose device ran out of memory, and returns the error with which the
// lease ends. It returns other errors unchanged.
func (w *worker) afterOutOfMemory(r *run, err error) error {
	if !errors.Is(err, engine.ErrOutOfMemory) {
		return err
	}
	w.runs.discard(r)
	if freeing := errors.Join(w.slots.clearIdle(), w.runs.evict(0)); freeing != nil {
		return errors.Join(err, freeing)
	}
	packing := r.program.Packing()
	next, ok := packing.Smaller(r.job.Bundle)
	if !ok {
		w.packings.forget(r.id)
		cause := fmt.Sprintf("%s ran out of memory even with %s", w.cfg.Engine.Name(), packing)
		err = fmt.Errorf("%s: free its memory and drey resume the run, or use --engine wasm: %w", cause, err)
		return trouble.Mark(trouble.Memory, cause, err)
	}
	if w.packings.lower(r.id, next) {
		w.notify(r, fmt.Sprintf("%s ran out of memory with %s: continuing with %s", w.cfg.Engine.Name(), packing, next))
	}
	return unfit{err, 0}
}

// markDeviceMemory marks the error of a program that doesn't fit in a device as trouble, since another worker's may be larger.
func (w *worker) markDeviceMemory(err error) error {
	if !errors.Is(err, engine.ErrOutOfMemory) {
		return err
	}
	return trouble.Mark(trouble.Memory, w.cfg.Engine.Name()+" has too little device memory", err)
}

// notify tells the user of a local run, and the log, how the worker runs it.
func (w *worker) notify(r *run, line string) {
	w.cfg.Log.Warn(line, "run", r.id)
	if w.cfg.Notice != nil {
		w.cfg.Notice(line)
	}
}
