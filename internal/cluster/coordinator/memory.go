package coordinator

import (
	"context"
	"sync"
)

// Volatile is an in-memory state machine, for runs whose draws are not persisted either. The zero value is ready to use
// and is safe for concurrent use.
type Volatile struct {
	mu      sync.Mutex // guards the field below
	machine Machine
}

// Propose applies a command.
func (v *Volatile) Propose(ctx context.Context, cmd Command) (Result, error) {
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}
	own, err := DecodeCommand(EncodeCommand(cmd)) // copy it: the machine retains slices of the command
	if err != nil {
		return Result{}, err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.machine.Apply(own), nil
}

// View calls f with the state machine, which f must not modify or retain.
func (v *Volatile) View(f func(*Machine)) {
	v.mu.Lock()
	defer v.mu.Unlock()
	f(&v.machine)
}
