package local

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
)

// QuickEvents makes events frequent enough for a short run to have many, and returns a function that undoes it.
func QuickEvents() (undo func()) {
	old := eventInterval
	eventInterval = 5 * time.Millisecond
	return func() { eventInterval = old }
}

// SetFreeMemory overrides the free memory that the system reports, and returns a function that undoes it.
func SetFreeMemory(n int64) (undo func()) {
	old := freeMemory
	freeMemory = func(int64) int64 { return n }
	return func() { freeMemory = old }
}

// ManyRows, ManyRowsNote and Slow decide whether a run suggests a faster kernel.

var ()

// Keep decides whether a run uses the normalising flow that it has learnt.
var Keep = acceptFlow

// Programs returns the number of compiled programs that the Fitter keeps.
func (f *Fitter) Programs() int { return len(f.compiled) }

// Reserve takes the memory of one fit of a model from the Fitter's budget.
func (f *Fitter) Reserve(ctx context.Context, bind func() (modeldata.Model, error)) (release func(), _ error) {
	p, s, err := f.prepare(bind)
	if err != nil {
		return nil, err
	}
	program, err := s.program()
	if err != nil {
		return nil, err
	}
	return f.memory.reserve(ctx, p.Sampler, program)
}
