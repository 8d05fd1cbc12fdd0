package engine

import (
	"time"

	"github.com/drey-sampler/drey/internal/compiler/cost"
)

// Poller is a Session whose Run can be interrupted.
type Poller interface {
	Session

	// SetPoll makes Run call poll every few milliseconds, on Run's goroutine. If poll returns an error, so does Run.
	SetPoll(poll func(*Progress) error)
}

// Progress describes a Run that has not returned yet. A pause of the process counts as a second at most.
type Progress struct {
	Elapsed time.Duration // since the first poll of this Run
	Loops   []RunningLoop // the open loops that are known to be running, outermost first
}

// RunningLoop is one execution of an open loop.
type RunningLoop struct {
	cost.Bound
	Iterations int64
	Elapsed    time.Duration // since the first poll within it
}

// Sized is an Executable that knows how much memory its sessions take.
type Sized interface {
	Executable

	// SessionBytes returns the resident memory of a session that has run.
	SessionBytes() int64
}
