package worker

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// A run's memory becomes known in two steps, each before what it covers is allocated: the data as they are fetched,
// and the rest once the program is compiled.

// footprint is the memory of a run, in bytes.
type footprint struct {
	inputs int64 // its program and data
	slot   int64 // its sessions on one slot
	pack   int64 // the chains and blocks of one pack
}

const (
	// programFactor is the memory of a traced and compiled program, as a multiple of its text.
	programFactor = 10
	// blockCopies is how many copies of a block's draws and states a pack holds: one being filled, and two encoded
	// ones that wait for their commit. Config.Backlog keeps further ones few.
	blockCopies = 3
)

// meteredInputs reserves memory for the objects that are fetched until done is set. Later ones are out-of-core rows,
// which Config.Memory bounds.
type meteredInputs struct {
	transport.Objects
	memory *memory
	run    *run
	done   atomic.Bool
}

// Get implements transport.Objects. Package job passes an object's size as the limit.
func (in *meteredInputs) Get(ctx context.Context, name transport.Digest, size int64) ([]byte, error) {
	if r := in.run; !in.done.Load() {
		bytes := size
		if name == r.manifest.Program.Digest {
			bytes *= programFactor
		}
		if err := in.memory.expect(r, r.footprint.inputs+bytes, 0); err != nil {
			return nil, err
		}
		if err := in.memory.reserve(ctx, r, bytes); err != nil {
			return nil, err
		}
		r.footprint.inputs += bytes
	}
	return in.Objects.Get(ctx, name, size)
}

// meteredInputs begins an attempt to fetch a run's inputs.
func (w *worker) meteredInputs(r *run) *meteredInputs {
	w.memory.release(r, r.footprint.inputs) // of an earlier attempt
	r.footprint.inputs = 0
	return &meteredInputs{Objects: w.transport.Objects(transport.Inputs), memory: &w.memory, run: r}
}

// fetchJob fetches a run's program and data, if they fit.
func (w *worker) fetchJob(ctx context.Context, r *run) (*job.Job, error) {
	in := w.meteredInputs(r)
	defer in.done.Store(true)
	return job.Get(ctx, in, r.manifest)
}

// onDevice reports whether sessions are in an accelerator's memory, to which devicememory.go fits them.
func (w *worker) onDevice() bool { return engine.DevicesOf(w.cfg.Engine).Count > 0 }

// checkGradient returns an error if a lower bound on a run's memory exceeds the limit. There is one gradient in the
// session that initialises chains, and one on the slot.
func (w *worker) checkGradient(r *run) error {
	if w.memory.limit == 0 || w.onDevice() {
		return nil
	}
	peak, _ := compiled.PeakBytes(r.job.Bundle.LogDensity.Body)
	return w.memory.expect(r, r.footprint.inputs+int64(min(2*peak, 1<<60)), 0)
}

// compileWithin compiles a run's program, unless that might itself exceed the limit: XLA's compiler evaluates constant
// arrays. That of wasm does not, and yields the exact need.
func (w *worker) compileWithin(r *run, g *transport.Grant) error {
	if !engines.Of(w.cfg.Engine).Host {
		if err := w.checkGradient(r); err != nil {
			return err
		}
	}
	err := w.compileRun(r, g)
	if err != nil && w.checkGradient(r) != nil { // it exceeds wasm's address space, so no other worker would do
		return fmt.Errorf("%w, and the worker has %s for runs", err, phrase.Bytes(w.memory.limit))
	}
	return err
}

// reserveProgram reserves what the packs of a compiled run share, if there is room for one of them as well.
func (w *worker) reserveProgram(ctx context.Context, r *run) error {
	if w.cfg.Admit != nil {
		if err := w.cfg.Admit(r.program); err != nil {
			return err
		}
	}
	if w.memory.limit == 0 {
		return nil
	}
	f, m := r.program.Footprint(), r.manifest
	if w.onDevice() {
		f.Shared, f.Worker = 0, 0
	}
	if r.spread() > 0 { // replicas are moved in sessions of their own
		f.Shared += f.Worker * int64(min(r.spread(), w.cfg.Slots))
	}
	row := int64(0)
	for _, c := range columnsOf(r.program.Statistics(), r.program.Sites()) {
		row += int64(c.Elements) * int64(c.DType.Size())
	}
	r.footprint.slot = f.Worker
	r.footprint.pack = int64(min(m.Width, m.Chains)) * (f.Chain + blockCopies*(f.Chain+int64(m.Block)*row))
	if err := w.memory.expect(r, r.footprint.inputs+f.Shared+r.footprint.slot+r.footprint.pack, r.footprint.slot); err != nil {
		return err
	}
	return w.memory.reserve(ctx, r, f.Shared)
}
