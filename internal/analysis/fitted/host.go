package fitted

import (
	"context"
	"os"
	"sync/atomic"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/text/message"
)

// Host is the front end on whose behalf a run is analysed. Command and Load are required.
type Host struct {
	Command string // how messages say to call the program, such as "drey"
	// Load rebuilds the model of a run from its directory.
	Load func(*Inputs) (modeldata.Model, error)
	// LoadTraceable is Load for tasks that trace the model again, for which its compiled programs may not be enough.
	// If it is nil, Load is used.
	LoadTraceable func(*Inputs) (modeldata.Model, error)
	// LoadOutline is LoadTraceable without reading the data: the model's columns have no elements. It returns the zero
	// Model for a run that stores no survey of its data. It may be nil.
	LoadOutline func(*Inputs) (modeldata.Model, error)
	// Delegates reports whether an error of Load means that the front end will hand the whole task to the program
	// that has the model. Such an error is returned even by tasks that could do without the model.
	Delegates func(error) bool
	// Notes receives lines that are neither results nor errors, as templates of package message.
	Notes func(format string, args ...any)
	// Progress shows a long task until end is called. The task reports to the context with chain.Advance.
	Progress func(ctx context.Context, task string) (_ context.Context, end func())
	// Scratch makes a temporary directory, for front ends that remove those when they are interrupted.
	Scratch func(pattern string) (dir string, remove func() error, err error)
	// Memory limits the streamed rows that an analysis loads, in bytes; 0 means the free memory.
	Memory int64
	// Estimates holds the contents of store.EstimatesFile for draws in memory. If it is nil, they keep no tables.
	Estimates *atomic.Pointer[[]byte]
}

// Notef passes a note to the front end.
func (h *Host) Notef(format string, args ...any) {
	if h.Notes != nil {
		h.Notes(format, args...)
	}
}

// Busy announces a task that may take long; end ends it.
func (h *Host) Busy(ctx context.Context, task string) (_ context.Context, end func()) {
	if h.Progress == nil {
		return ctx, func() {}
	}
	return h.Progress(ctx, task)
}

// Delegated reports whether err has to reach the front end: see Delegates.
func (h *Host) Delegated(err error) bool { return err != nil && h.Delegates != nil && h.Delegates(err) }

func (h *Host) makeTemp(pattern string) (dir string, remove func() error, err error) {
	if h.Scratch != nil {
		return h.Scratch(pattern)
	}
	dir, err = os.MkdirTemp("", pattern)
	return dir, func() error { return os.RemoveAll(dir) }, err
}

// Invalidf formats a usage error.
func Invalidf(format string, args ...any) error { return Invalid(message.Errorf(format, args...)) }

// Invalid marks err, unless it is nil, as a usage error.
func Invalid(err error) error {
	if err == nil {
		return nil
	}
	return &plan.InputError{Err: err}
}
