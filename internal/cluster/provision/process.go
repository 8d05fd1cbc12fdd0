package provision

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

// Process is a process that outlives the command which started it. Its number may later be that of another program: the two differ in when
// they began.
type Process struct {
	PID   int    `json:"pid"`
	Began string `json:"began"`
}

// Alive reports whether the process still runs.
func (p Process) Alive() bool { return p.Began != "" && began(p.PID) == p.Began }

// signal sends a signal to the process, if it still runs.
func (p Process) signal(s os.Signal) error {
	handle, err := os.FindProcess(p.PID) // where the system can, of the process itself and not of its number: so it comes before the question
	if err != nil {
		return nil // there is none of that number
	}
	defer handle.Release()
	if !p.Alive() {
		return nil
	}
	if err := handle.Signal(s); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

const (
	// orderly is how long a process may take to end by itself: twice what a worker needs to hand its packs over.
	orderly = 10 * time.Second
	// killed is how long one may take that was killed, while the system writes what it had to the disk, say.
	killed = 10 * time.Second
	// look is the pause between two looks at a process.
	look = 10 * time.Millisecond
)

// end ends processes at the same time, in good order unless they take too long or the system knows no such way.
func end(all ...Process) error {
	for _, p := range all {
		if p.signal(syscall.SIGTERM) != nil {
			_ = p.signal(os.Kill)
		}
	}
	until := time.Now().Add(orderly)
	var errs []error
	for _, p := range all {
		if p.ended(until) {
			continue
		}
		if err := p.signal(os.Kill); err != nil || !p.ended(time.Now().Add(killed)) {
			errs = append(errs, fmt.Errorf("process %d does not end: %w", p.PID, errors.Join(err, os.ErrDeadlineExceeded)))
		}
	}
	return errors.Join(errs...)
}

// ended waits for the end of the process, and reports whether it came in time.
func (p Process) ended(until time.Time) bool {
	for p.Alive() {
		if time.Now().After(until) {
			return false
		}
		time.Sleep(look)
	}
	return true
}
