package shell

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/pkg/transport"
)

// registry holds soft state that workers report about themselves. It is not replicated, and is lost when the
// coordinator exits.
type registry struct {
	view func(func(*coordinator.Machine))

	mu         sync.Mutex // guards the fields below
	workers    map[transport.PartyID]*workerInfo
	rejections map[transport.RunID]rejection
}

// workerInfo is what a worker has reported.
type workerInfo struct {
	host     string
	node     string // as in transport.Register
	devices  string // likewise
	slots    uint32
	memory   uint64  // bytes that it has for runs; 0 if unknown
	capacity uint32  // total packs it accepts, as of its last lease request
	rate     float64 // leapfrog steps per second, from its last heartbeat
	left     bool    // it has announced its exit

	registered bool     // with this coordinator
	features   []string // as it announced them then

	pressing []coordinator.RunID // the runs that it held at its last heartbeat, if it was then short of memory
	lastSeen time.Time
	packs    []transport.PackProgress     // at its last heartbeat
	compiled []transport.Compilation      // likewise
	warmups  []transport.WarmupProgress   // likewise
	rows     map[transport.RunID]heldRows // its data shards, for runs with data-parallel passes
	speed    speed                        // in those passes

	troubles     []transport.Trouble
	troublesSeen time.Time
}

// update modifies a worker's record and marks the worker as seen.
func (r *registry) update(worker transport.PartyID, change func(*workerInfo)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.workers[worker] == nil {
		r.workers[worker] = new(workerInfo)
	}
	change(r.workers[worker])
	r.workers[worker].lastSeen = time.Now()
}

// info returns a copy of a worker's record, which is empty if it has reported nothing.
func (r *registry) info(worker coordinator.WorkerID) workerInfo {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := r.workers[transport.PartyID(worker)]; i != nil {
		return *i
	}
	return workerInfo{}
}

// rounds returns the number of rounds that a run's lockstep warmup has made, or 0 if it is not in one.
func (r *registry) rounds(run transport.RunID, state *coordinator.RunState) (n uint32) {
	if len(state.Packs) == 0 || state.Packs[0].Blocks > 0 {
		return 0
	}
	for _, l := range state.Packs[0].Leases {
		ref := transport.LeaseRef{Run: run, Epoch: transport.Epoch(l.Epoch)}
		for _, p := range r.info(l.Worker).packs {
			if p.Lease == ref && p.Block == 0 {
				n = max(n, uint32(p.Draws))
			}
		}
	}
	return n
}

// agreement returns how far the chains of a run's lockstep warmup agree, or 0 if that is unknown.
func (r *registry) agreement(run transport.RunID, state *coordinator.RunState) (share float64) {
	for _, l := range state.Packs[0].Leases {
		for _, w := range r.info(l.Worker).warmups {
			if w.Run == run {
				share = max(share, w.Agreement)
			}
		}
	}
	return share
}

// describe names a worker and its machine.
func (i workerInfo) describe(worker transport.PartyID) string {
	if i.host == "" {
		return "worker " + string(worker)
	}
	return fmt.Sprintf("worker %s on %s", worker, i.host)
}

// slots returns how many packs a worker runs concurrently, or 0 if it has not told this coordinator.
func (r *registry) slots(worker coordinator.WorkerID) uint64 { return uint64(r.info(worker).slots) }

// How long an idle worker waits before asking for packs again. The delay grows with the number of workers, so that a
// thousand idle ones make few requests.
const (
	minRetry       = 100 * time.Millisecond
	maxRetry       = 2 * time.Second
	retryPerWorker = 4 * time.Millisecond // per worker
)

func (r *registry) retry() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return min(max(minRetry, time.Duration(len(r.workers))*retryPerWorker), maxRetry)
}

// alive returns the workers that may be available: those heard from recently, counting the start of this leader's term
// as a heartbeat.
func (r *registry) alive(workers []coordinator.WorkerState, since time.Time) []coordinator.WorkerState {
	r.mu.Lock()
	defer r.mu.Unlock()
	var out []coordinator.WorkerState
	for _, w := range workers {
		heard, left := since, false
		if i := r.workers[transport.PartyID(w.Worker)]; i != nil {
			left = i.left
			if i.lastSeen.After(heard) {
				heard = i.lastSeen
			}
		}
		if !left && !w.Drained && time.Since(heard) <= transport.SilentTime {
			out = append(out, w)
		}
	}
	return out
}

// lostTimeout is how long a worker stays listed after it goes silent without announcing its exit. The state machine
// remembers idle workers at least this long.
const lostTimeout = 5 * time.Minute

// list returns the known workers, sorted by name. Those that exited cleanly are included only if left is true.
func (r *registry) list(left bool) *transport.WorkerList {
	var workers []coordinator.WorkerState
	r.view(func(m *coordinator.Machine) { workers = m.Workers() })
	out := &transport.WorkerList{}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, w := range workers[:min(len(workers), listedWorkers)] {
		line := transport.WorkerSummary{
			Worker: transport.PartyID(w.Worker), Class: w.Class, Packs: uint32(len(w.Held)), SinceMillis: w.Silent, Draining: w.Drained,
		}
		i := r.workers[line.Worker]
		if i != nil { // heartbeats do not reach the state machine, so these values are fresher
			line.Host, line.Node, line.Slots = i.host, i.node, i.slots
			if time.Since(i.lastSeen) <= transport.SilentTime {
				line.LeapfrogRate = i.rate
			}
			line.SinceMillis = min(line.SinceMillis, uint64(time.Since(i.lastSeen).Milliseconds()))
		}
		silent := time.Duration(line.SinceMillis) * time.Millisecond
		ended := i != nil && i.left || w.Drained && silent > transport.SilentTime
		if line.Packs == 0 && (ended && !left || silent > lostTimeout) {
			continue
		}
		if ended && line.Packs == 0 {
			line.Draining, line.SinceMillis = true, max(line.SinceMillis, uint64(transport.SilentTime.Milliseconds())+1)
		}
		out.Workers = append(out.Workers, line)
	}
	return out
}

// prune drops the workers that the state machine has forgotten.
func (r *registry) prune() {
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

// rejection is the most recent report that a worker cannot run a run, despite having the right class.
type rejection struct {
	worker transport.PartyID
	reason string
	at     time.Time
}

// rejectionTTL is how long a rejection stays relevant. A worker that rejected a run is offered it again after half a
// minute.
const rejectionTTL = 2 * time.Minute

// recordRejection remembers the reason if a worker releases packs because it cannot run them.
func (r *registry) recordRejection(m *transport.Release) {
	reason, unfit := strings.CutPrefix(m.Reason, transport.Unfit)
	if !unfit {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for run, x := range r.rejections {
		if time.Since(x.at) > rejectionTTL {
			delete(r.rejections, run)
		}
	}
	for _, l := range m.Leases {
		r.rejections[l.Run] = rejection{m.Command.Party, reason, time.Now()}
	}
}

// rejectionReason explains why a worker recently rejected a run, or returns "".
func (r *registry) rejectionReason(run transport.RunID) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	x, ok := r.rejections[run]
	if !ok || time.Since(x.at) > rejectionTTL {
		return ""
	}
	return fmt.Sprintf("worker %s can't run it: %s", x.worker, shortened(x.reason, maxNotice))
}
