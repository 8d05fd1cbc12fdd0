package coordinator

import (
	"slices"
	"strings"
)

// RunState is a read-only view of a run and its progress.
type RunState struct {
	Run    RunID
	Spec   Spec
	Class  string // replay class fixed by the first lease or by a migration; "" if the spec names classes
	Status Status
	Reason string
	Warmup []Step // warmup blocks, done and planned
	Draws  uint64 // target per chain
	Packs  []PackState
}

// Times breaks down how long a run has been active, in ms.
type Times struct {
	Idle     uint64 // with no lease held
	Warmup   uint64
	Sampling uint64 // after all packs finished warmup
	Compile  uint64 // the longest compile time of any worker; included in Warmup and Sampling
}

// PackState is the progress of a pack.
type PackState struct {
	Blocks uint32 // committed
	Epoch  Epoch  // of its most recent lease
	Leases []LeaseState
}

// LeaseState describes an active lease.
type LeaseState struct {
	Worker WorkerID
	Epoch  Epoch
	Millis uint64 // remaining TTL
}

// WorkerState describes a registered worker.
type WorkerState struct {
	Worker      WorkerID
	Incarnation uint64
	Class       string
	Width       uint32 // largest pack it accepts, in chains; 0 means any
	Drained     bool
	Silent      uint64 // ms since its last keep-alive
	Held        []Tenure
}

// Progress summarises a run over its packs.
type Progress struct {
	Status  Status
	Reason  string // why the run failed
	Packs   uint32
	Leases  int    // currently held
	Least   uint32 // minimum blocks of any pack
	Most    uint32 // maximum blocks of any pack
	Blocks  uint64 // total over all packs
	Warmup  uint32 // warmup blocks, done and planned
	Sampled uint64 // committed post-warmup draws per chain, capped at Draws and summed over packs
	Draws   uint64 // target per chain

	Stopping bool   // a user has stopped the run, which ends once all packs reach Draws
	Over     uint64 // the time limit in ms, if that is what stopped the run; otherwise 0

	Transitions uint64 // warmup transitions per chain, done and planned
	Warm        bool   // all packs have finished warmup
	Times       Times
}

// Classes returns the replay classes whose workers compute a run: one, unless it mixes engines or has not begun.
func (m *Machine) Classes(id RunID) []string {
	switch r := m.findRun(id); {
	case r == nil:
		return nil
	case r.class == "":
		return slices.Clone(r.spec.Classes)
	default:
		return []string{r.class}
	}
}

// Runs returns the names of all runs, in order of submission.
func (m *Machine) Runs() []RunID {
	byOrder := slices.Clone(m.runs)
	slices.SortFunc(byOrder, func(a, b *run) int {
		if a.order < b.order {
			return -1
		}
		return 1
	})
	out := make([]RunID, len(byOrder))
	for i, r := range byOrder {
		out[i] = r.id
	}
	return out
}

// Running returns the names of the active runs.
func (m *Machine) Running() (out []RunID) {
	for _, r := range m.runs {
		if r.status == Running {
			out = append(out, r.id)
		}
	}
	return out
}

// Run returns the state of a run, or false if it does not exist. The caller must not modify the slices in Spec.
func (m *Machine) Run(id RunID) (RunState, bool) {
	r := m.findRun(id)
	if r == nil {
		return RunState{}, false
	}
	s := RunState{
		Run: r.id, Spec: r.spec, Class: r.class, Status: r.status, Reason: r.reason,
		Warmup: slices.Clone(r.steps), Draws: r.target,
	}
	for i := range r.packs {
		p := &r.packs[i]
		s.Packs = append(s.Packs, PackState{p.head(), p.epoch, p.held(m)})
	}
	return s, true
}

// times returns a run's durations up to now.
func (m *Machine) times(r *run) Times {
	now := run{status: r.status, held: r.held, times: r.times}
	now.accrue(m.now)
	return Times{now.times.idle, now.times.warmup, now.times.sampling, uint64(r.times.compile)}
}

// EligibleWorkers returns, sorted by name, the workers that may lease a run's packs: those that are not drained and
// match its pack size, engine and replay class.
func (m *Machine) EligibleWorkers(id RunID) []WorkerID {
	r := m.findRun(id)
	if r == nil {
		return nil
	}
	var out []WorkerID
	for _, w := range m.workers {
		if !w.drained && r.admits(w) {
			out = append(out, w.id)
		}
	}
	return out
}

// TakesAnyWorker reports whether a run names no engine or replay class, and has not begun.
func (m *Machine) TakesAnyWorker(id RunID) bool {
	r := m.findRun(id)
	return r != nil && r.class == "" && r.spec.Engine == "" && len(r.spec.Classes) == 0
}

// Blocks returns the number of blocks per pack that count: warmup, plus those holding the run's draws. Blocks committed
// beyond that are ignored. It returns 0 if the run does not exist.
func (m *Machine) Blocks(id RunID) uint32 {
	r := m.findRun(id)
	if r == nil {
		return 0
	}
	return r.blocks()
}

// Progress returns a run's progress, or false if it does not exist.
func (m *Machine) Progress(id RunID) (Progress, bool) {
	r := m.findRun(id)
	if r == nil {
		return Progress{}, false
	}
	w := uint32(len(r.steps))
	p := Progress{Status: r.status, Reason: r.reason, Packs: uint32(len(r.packs)), Least: r.packs[0].head(), Warmup: w, Draws: r.target, Warm: r.times.warm, Times: m.times(r)}
	p.Stopping = r.stopping && r.status == Running
	if r.status == Stopped && r.timedOut() {
		p.Over = r.timeLimit.millis
	}
	for _, s := range r.steps {
		p.Transitions += uint64(s.Draws)
	}
	for i := range r.packs {
		head := r.packs[i].head()
		p.Leases, p.Blocks = p.Leases+len(r.packs[i].leases), p.Blocks+uint64(head)
		p.Least, p.Most = min(p.Least, head), max(p.Most, head)
		if head > w {
			p.Sampled += min(uint64(head-w)*uint64(r.spec.BlockDraws), r.target)
		}
	}
	return p, true
}

// Standing is the head of a pack's ledger, as a current or prospective leaseholder needs it.
type Standing struct {
	Holder    WorkerID // holder of the queried lease, or "" if it is not held
	Blocks    uint32   // committed
	Prev      Digest   // digest that precedes the next block
	Decisions uint32   // warmup decisions so far
	Draws     uint64   // draws per chain wanted now: the run's target, or fewer while a stop-rule check is pending
}

// Standing returns the head of a pack and the holder of lease t, or false if the pack does not exist.
func (m *Machine) Standing(t Tenure) (Standing, bool) {
	r, p, _ := m.findPack(t)
	if p == nil {
		return Standing{}, false
	}
	s := Standing{Blocks: p.head(), Prev: r.prev(t.Pack, p.head()), Decisions: uint32(len(r.decisions)), Draws: r.horizon()}
	if l := p.lease(t.Epoch); l != nil {
		s.Holder = l.worker
	}
	return s, true
}

// Leases returns the active leases on a pack.
func (m *Machine) Leases(id RunID, pack uint32) []LeaseState {
	_, p, _ := m.findPack(Tenure{Run: id, Pack: pack})
	if p == nil {
		return nil
	}
	return p.held(m)
}

func (p *pack) held(m *Machine) []LeaseState {
	var out []LeaseState
	for _, l := range p.leases {
		out = append(out, LeaseState{l.worker, l.epoch, l.expires - m.now})
	}
	return out
}

// Manifest returns the manifest a run was submitted with, or nil if it does not exist. The caller must not modify it.
func (m *Machine) Manifest(id RunID) []byte {
	r := m.findRun(id)
	if r == nil {
		return nil
	}
	return r.spec.Manifest
}

// Genesis returns the digest that precedes a pack's first block.
func (m *Machine) Genesis(id RunID, pack uint32) Digest {
	r := m.findRun(id)
	if r == nil {
		return Digest{}
	}
	return genesis(r.digest, pack)
}

// Barrier reports whether block k is followed by a warmup decision that is still pending, so that it must carry a
// report.
func (m *Machine) Barrier(id RunID, k uint32) bool {
	r := m.findRun(id)
	return r != nil && k >= r.decided && k < uint32(len(r.steps)) && r.steps[k].Barrier
}

// Ledger returns the digests of a pack's committed blocks, in order. The caller must not modify the slice.
func (m *Machine) Ledger(id RunID, pack uint32) []Digest {
	_, p, _ := m.findPack(Tenure{Run: id, Pack: pack})
	if p == nil {
		return nil
	}
	return p.digests
}

// Reports returns the inputs to the next warmup decision in pack order, with nil for packs that have not reached the
// barrier.
func (m *Machine) Reports(id RunID) [][]byte {
	r := m.findRun(id)
	if r == nil {
		return nil
	}
	out := make([][]byte, len(r.packs))
	for i := range r.packs {
		out[i] = r.packs[i].report
	}
	return out
}

// Decision is a warmup decision, in force after block K.
type Decision struct {
	K       uint32
	Inputs  Digest
	Payload []byte
}

// Decisions returns a run's warmup decisions, in order.
func (m *Machine) Decisions(id RunID) []Decision {
	r := m.findRun(id)
	if r == nil {
		return nil
	}
	out := make([]Decision, len(r.decisions))
	for i, d := range r.decisions {
		out[i] = Decision{d.k, d.inputs, d.payload}
	}
	return out
}

// Workers returns all registered workers, sorted by name.
func (m *Machine) Workers() []WorkerState {
	out := make([]WorkerState, len(m.workers))
	for i, w := range m.workers {
		out[i] = w.state(m)
	}
	return out
}

// Worker returns the state of a worker, or false if it is not registered.
func (m *Machine) Worker(id WorkerID) (WorkerState, bool) {
	w := m.findWorker(id)
	if w == nil {
		return WorkerState{}, false
	}
	return w.state(m), true
}

func (w *worker) state(m *Machine) WorkerState {
	return WorkerState{w.id, w.incarnation, w.class, w.width, w.drained, m.now - w.seen, slices.Clone(w.held)}
}

// Term returns the term of the leader that drives the clock. A coordinator that starts without an election uses the
// next one.
func (m *Machine) Term() uint64 { return m.term }

// Now returns the logical clock in ms, which advances only while there is a leader.
func (m *Machine) Now() uint64 { return m.now }

// RunsWithPrefix returns the runs whose names begin with a prefix, sorted by name.
func (m *Machine) RunsWithPrefix(prefix string) (out []RunID) {
	first, _ := m.runIndex(RunID(prefix))
	for _, r := range m.runs[first:] {
		if !strings.HasPrefix(string(r.id), prefix) {
			break
		}
		out = append(out, r.id)
	}
	return out
}

// WasRemoved reports whether a run is among Removed.
func (m *Machine) WasRemoved(id RunID) bool { return m.findTombstone(id) != nil }

// Controls returns the Stop, Resume and Extend commands that were applied to a run, in order. The caller must not modify
// the slice.
func (m *Machine) Controls(id RunID) []CommandID {
	r := m.findRun(id)
	if r == nil {
		return nil
	}
	return r.control
}

// MillisLeft returns what remains of the time limit of a run that has ended: at least 1, or 0 if it has no limit.
func (m *Machine) MillisLeft(id RunID) uint64 {
	r := m.findRun(id)
	if r == nil || r.timeLimit.millis == 0 {
		return 0
	}
	spent := r.times.worked() - r.timeLimit.from
	return r.timeLimit.millis - min(spent, r.timeLimit.millis-1)
}
