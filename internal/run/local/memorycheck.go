package local

import (
	"context"
	"fmt"
	"sync"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/freemem"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// Memory per chain, for its state and live diagnostics, as measured on models of 10 and 89 parameters.
const (
	chainBytes     = 12 << 10
	parameterBytes = 750
)

// freeMemory returns the memory available to a run. Tests replace it.
var freeMemory = freemem.For

// checkMemory returns an error if a gradient, the chains, or the draws of a run without a directory, don't fit in memory.
func checkMemory(p *prepared.Sampler, run *store.Run) error {
	free := float64(freeMemory(0))
	chains := float64(p.Config.Chains)
	if need := chains * (chainBytes + float64(parameterBytes*float64(p.Bundle.Manifest.Dimension))); need > free {
		return &plan.InputError{Err: fmt.Errorf("%d chains of this model take about %s of memory, and %s are free: "+
			"use fewer chains, or spread them over a cluster",
			p.Config.Chains, phrase.Bytes(need), phrase.Bytes(free))}
	}
	if need := chains * float64(p.Config.Draws) * float64(run.Schema.RowBytes()); p.Config.Dir == "" && need > free {
		return &plan.InputError{Err: fmt.Errorf("%d × %d draws take %s of memory, and %s are free: store them in a directory, or use fewer",
			p.Config.Chains, p.Config.Draws, phrase.Bytes(need), phrase.Bytes(free))}
	}
	return check.Memory(p, int64(free))
}

// admit ends the run if the memory plan of its compiled program does not fit.
func (r *session) admit(program *chain.Program) error {
	err := check.SamplerMemory(r.plan, program, slots(r.plan), freeMemory)
	if err != nil {
		r.fault(err) // the worker would pass on only its text
	}
	return err
}

// memoryBudget shares the free memory between concurrent fits of one thread each. They can't each ask the system, which
// counts memory only once it is written to. The zero value is ready to use.
type memoryBudget struct {
	mu       sync.Mutex // guards the fields below
	free     int64      // measured while nothing was reserved
	reserved int64
	released chan struct{} // closed by the next release; nil if no fit waits
}

// reserve waits until other fits leave enough memory for a program. It returns an error if the program does not fit
// even alone.
func (b *memoryBudget) reserve(ctx context.Context, p *prepared.Sampler, program *chain.Program) (release func(), _ error) {
	need := check.SamplerBytes(p, program, 1)
	b.mu.Lock()
	for b.reserved > 0 && b.reserved+need > b.free {
		if b.released == nil {
			b.released = make(chan struct{})
		}
		released := b.released
		b.mu.Unlock()
		select {
		case <-released:
		case <-ctx.Done():
			return nil, fmt.Errorf("interrupted: %w", context.Cause(ctx))
		}
		b.mu.Lock()
	}
	defer b.mu.Unlock()
	if b.reserved == 0 {
		b.free = freeMemory(need)
	}
	if err := check.SamplerMemory(p, program, 1, func(int64) int64 { return b.free }); err != nil {
		return nil, err
	}
	b.reserved += need
	return func() { b.release(need) }, nil
}

func (b *memoryBudget) release(bytes int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.reserved -= bytes
	if b.released != nil {
		close(b.released)
		b.released = nil
	}
}
