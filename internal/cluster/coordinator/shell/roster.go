package shell

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// roster is what workers say about themselves that decides nothing. It is lost with the coordinator.
type roster struct {
	view func(func(*coordinator.Machine))

	mu       sync.Mutex // guards the fields below
	workers  map[transport.PartyID]*introduction
	refusals map[transport.RunID]unable
}

// introduction is what a worker has said.
type introduction struct {
	host  string
	slots uint32
	room  uint32  // packs that it takes in all, as it said when it last asked for some
	rate  float64 // leapfrogs per second, by its last heartbeat
	left  bool    // likewise: it has ended
	heard time.Time
	rows  map[transport.RunID]heldRows // what it has of runs whose passes workers share
}

// introduced changes what is known of a worker.
func (r *roster) introduced(worker transport.PartyID, change func(*introduction)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.workers[worker] == nil {
		r.workers[worker] = new(introduction)
	}
	change(r.workers[worker])
	r.workers[worker].heard = time.Now()
}

// slots returns how many packs a worker runs at once, 0 where it has not said so to this coordinator.
func (r *roster) slots(worker coordinator.WorkerID) uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := r.workers[transport.PartyID(worker)]; i != nil {
		return uint64(i.slots)
	}
	return 0
}

// Times that a worker waits until it asks for packs again where there are none: so that a thousand idle workers make few requests.
const (
	leastRetry = 100 * time.Millisecond
	mostRetry  = 2 * time.Second
	retryEach  = 4 * time.Millisecond // for each worker
)

func (r *roster) retry() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return min(max(leastRetry, time.Duration(len(r.workers))*retryEach), mostRetry)
}

// present returns the workers that may be there to make blocks: those that were heard of lately, or might have been before this coordinator led.
func (r *roster) present(workers []coordinator.WorkerState, since time.Time) []coordinator.WorkerState {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []coordinator.WorkerState
	for _, w := range workers {
		heard, left := since, false
		if i := r.workers[transport.PartyID(w.Worker)]; i != nil {
			left = i.left
			if i.heard.After(heard) {
				heard = i.heard
			}
		}
		if !left && !w.Drained && time.Since(heard) <= transport.SilentTime {
			out = append(out, w)
		}
	}
	return out
}

// lostTime is how long a worker is listed of which nothing is heard, though it has not said that it ends. The machine remembers idle
// workers for as long at least.
const lostTime = 5 * time.Minute

// fleet returns all workers that are known, by name; those that have ended in good order only if they are asked for.
func (r *roster) fleet(left bool) *transport.WorkerList {
	var workers []coordinator.WorkerState
	r.view(func(m *coordinator.Machine) { workers = m.Workers() })
	out := &transport.WorkerList{}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range workers[:min(len(workers), listedFleet)] {
		line := transport.WorkerSummary{
			Worker: transport.PartyID(w.Worker), Class: w.Class, Packs: uint32(len(w.Held)), SinceMillis: w.Silent, Draining: w.Drained,
		}
		i := r.workers[line.Worker]
		if i != nil { // the machine hears only what changes it, heartbeats don't
			line.Host, line.Slots = i.host, i.slots
			if time.Since(i.heard) <= transport.SilentTime {
				line.LeapfrogRate = i.rate
			}
			line.SinceMillis = min(line.SinceMillis, uint64(time.Since(i.heard).Milliseconds()))
		}
		silent := time.Duration(line.SinceMillis) * time.Millisecond
		ended := i != nil && i.left || w.Drained && silent > transport.SilentTime
		if line.Packs == 0 && (ended && !left || silent > lostTime) {
			continue
		}
		if ended && line.Packs == 0 {
			line.Draining, line.SinceMillis = true, max(line.SinceMillis, uint64(transport.SilentTime.Milliseconds())+1)
		}
		out.Workers = append(out.Workers, line)
	}
	return out
}

// forget drops what workers said that the machine has forgotten.
func (r *roster) forget() {
	known := map[transport.PartyID]bool{}
	r.view(func(m *coordinator.Machine) {
		for _, w := range m.Workers() {
			known[transport.PartyID(w.Worker)] = true
		}
	})
	r.mu.Lock()
	defer r.mu.Unlock()
	for name := range r.workers {
		if !known[name] {
			delete(r.workers, name)
		}
	}
}

// unable is what the last worker has said that can't make a run, though it is of the right class.
type unable struct {
	worker transport.PartyID
	reason string
	at     time.Time
}

// refusalTime is how long a refusal tells something: a worker that can't make a run is offered it again after half a minute.
const refusalTime = 2 * time.Minute

// refused keeps what a worker says that gives packs back because it can't make their run.
func (r *roster) refused(m *transport.Release) {
	reason, unfit := strings.CutPrefix(m.Reason, transport.Unfit)
	if !unfit {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for run, x := range r.refusals {
		if time.Since(x.at) > refusalTime {
			delete(r.refusals, run)
		}
	}
	for _, l := range m.Leases {
		r.refusals[l.Run] = unable{m.Command.Party, reason, time.Now()}
	}
}

// inability says why a worker can't make a run; "" where none has said so lately.
func (r *roster) inability(run transport.RunID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	x, ok := r.refusals[run]
	if !ok || time.Since(x.at) > refusalTime {
		return ""
	}
	return fmt.Sprintf("worker %s can't make it: %s", x.worker, x.reason)
}
