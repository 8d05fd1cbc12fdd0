//go:build (linux || (darwin && cgo)) && (amd64 || arm64)

package xla

// This file counts what an engine's sessions do on each device: calls, bytes moved and busy time.

import (
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
)

var _ engine.Metered = (*Engine)(nil)

// meter counts an engine's use of one device.
type meter struct {
	parent *meter // of the engine that this one was forked from; nil if there is none

	mu      sync.Mutex // guards the fields below
	usage   engine.Usage
	running int       // calls under way
	since   time.Time // when running last rose from 0
}

// meters holds an engine's meter of each device. Behind a pointer, it keeps Engine comparable.
type meters struct{ of []*meter }

func newMeters(devices int) *meters {
	all := &meters{of: make([]*meter, devices)}
	for i := range all.of {
		all.of[i] = new(meter)
	}
	return all
}

// moved counts bytes that were copied to and from the device.
func (m *meter) moved(to, from int) {
	for ; m != nil; m = m.parent {
		m.mu.Lock()
		m.usage.BytesToDevice += int64(to)
		m.usage.BytesFromDevice += int64(from)
		m.mu.Unlock()
	}
}

// begin counts the start of a call.
func (m *meter) begin() {
	for ; m != nil; m = m.parent {
		m.mu.Lock()
		if m.running == 0 {
			m.since = time.Now()
		}
		m.running++
		m.usage.Calls++
		m.mu.Unlock()
	}
}

// end counts the end of a call.
func (m *meter) end() {
	for ; m != nil; m = m.parent {
		m.mu.Lock()
		m.running--
		if m.running == 0 {
			m.usage.Busy += time.Since(m.since)
		}
		m.mu.Unlock()
	}
}

// read returns the counts so far, with the time of the calls that are under way.
func (m *meter) read() engine.Usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	usage := m.usage
	if m.running > 0 {
		usage.Busy += time.Since(m.since)
	}
	return usage
}

// Usage implements engine.Metered.
func (e *Engine) Usage() []engine.Usage {
	usage := make([]engine.Usage, len(e.meters.of))
	for i, m := range e.meters.of {
		usage[i] = m.read()
	}
	return usage
}

// Fork implements engine.Metered.
func (e *Engine) Fork() engine.Engine {
	fork := *e
	fork.meters = newMeters(len(e.meters.of))
	for i, parent := range e.meters.of {
		fork.meters.of[i].parent = parent
	}
	return &fork
}

// MemoryInUse implements engine.Metered. It asks the device's allocator. The CPU plugin has no statistics, so there it adds
// up the compiler's plans.
func (e *Engine) MemoryInUse(device int) int64 {
	if bytes, known := e.client.MemoryInUse(device); known && !e.devices.virtual {
		return bytes
	}
	e.devices.mu.Lock()
	defer e.devices.mu.Unlock()
	return e.devices.used[device]
}
