package transport

import (
	"fmt"
	"strings"
)

// MemoryUse is a worker's memory limit and what it has set aside for runs. It accompanies some heartbeats. It is a
// message of its own because coordinators of earlier versions would refuse a heartbeat with more fields.
type MemoryUse struct {
	Worker PartyID
	Limit  uint64 // bytes that runs may take together
	Runs   []RunMemory
}

// RunMemory is the memory that a worker expects a run to need, with one pack on one core.
type RunMemory struct {
	Run   RunID
	Bytes uint64
}

func (m *MemoryUse) fields(c *codec) {
	c.party("Worker", &m.Worker)
	c.u64("Limit", &m.Limit)
	list(c, "Runs", &m.Runs, maxRuns, func(c *codec, r *RunMemory) {
		c.run("Run", &r.Run)
		c.u64("Bytes", &r.Bytes)
	})
}

// Subject implements Sealed.
func (m *MemoryUse) Subject() Subject { return Subject{Channel: Heartbeats, Party: m.Worker} }

// Shortage is the error of a worker that has no memory for a pack. It travels as text, after Unfit in the reason of a
// Release, where coordinators of earlier versions can display it.
type Shortage struct {
	Need  uint64 // bytes for one pack of the run, at least
	Limit uint64 // bytes that the worker has for runs; if that would suffice, other packs have taken them
}

const shortageFormat = "memory: a pack needs %d bytes, and the worker has %d for all its packs"

func (s Shortage) Error() string { return fmt.Sprintf(shortageFormat, s.Need, s.Limit) }

// ParseShortage returns the Shortage in the reason of a Release, if there is one.
func ParseShortage(reason string) (s Shortage, ok bool) {
	text, unfit := strings.CutPrefix(reason, Unfit)
	_, err := fmt.Sscanf(text, shortageFormat, &s.Need, &s.Limit)
	return s, unfit && err == nil
}
