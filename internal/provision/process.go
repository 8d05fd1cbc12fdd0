package provision

import (
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

// Process identifies a process that outlives the command that started it. PIDs are reused, so it also records the start
// time.
type Process struct {
	PID   int    `json:"pid"`
	Began string `json:"began"`
}

// Alive reports whether the process is still running.
func (p Process) Alive() bool { return p.Began != "" && startTime(p.PID) == p.Began }

// signal sends a signal to the process if it is still running.
func (p Process) signal(s os.Signal) error {
	handle, err := os.FindProcess(p.PID) // take the handle before checking: on systems that support it, it is immune to PID reuse
	if err != nil {
		return nil // no such process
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
	// gracePeriod is how long a process may take to exit after SIGTERM: twice what a worker needs to drain.
	gracePeriod = 10 * time.Second
	// killTimeout is how long a killed process may take to exit, for example while its writes are flushed.
	killTimeout = 10 * time.Second
	// pollInterval is the interval between checks of a process.
	pollInterval = 10 * time.Millisecond
)

// terminate stops processes concurrently: gracefully, or by killing them if they take too long or the system has no
// SIGTERM.
func terminate(all ...Process) error {
	for _, p := range all {
		if p.signal(syscall.SIGTERM) != nil {
			_ = p.signal(os.Kill)
		}
	}
	until := time.Now().Add(gracePeriod)
	var errs []error
	for _, p := range all {
		if p.waitExit(until) {
			continue
		}
		if err := p.signal(os.Kill); err != nil || !p.waitExit(time.Now().Add(killTimeout)) {
			errs = append(errs, fmt.Errorf("process %d does not end: %w", p.PID, errors.Join(err, os.ErrDeadlineExceeded)))
		}
	}
	return errors.Join(errs...)
}

// waitExit waits for the process to exit and reports whether it did so before the deadline.
func (p Process) waitExit(until time.Time) bool {
	for p.Alive() {
		if time.Now().After(until) {
			return false
		}
		time.Sleep(pollInterval)
	}
	return true
}
