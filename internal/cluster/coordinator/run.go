package coordinator

import "fmt"

// Status is the lifecycle state of a run.
type Status uint8

// Run statuses. The list is append-only.
const (
	Running Status = iota
	Done           // all draws are committed, or the stop rule was met
	Stopped        // by a user
	Failed         // a pack cannot continue
)

func (s Status) String() string {
	names := [...]string{"running", "done", "stopped", "failed"}
	if int(s) < len(names) {
		return names[s]
	}
	return fmt.Sprintf("status %d", uint8(s))
}

// run is the state of one run. Blocks are numbered across warmup and sampling: 0 to len(steps)−1 are warmup.
type run struct {
	id          RunID
	order       uint64 // submission sequence number
	spec        Spec   // as submitted
	digest      Digest // of the name and spec
	class       string // replay class fixed by the first lease if the spec names none, or the one the run migrated to
	pastClasses []PastClass
	status      Status
	reason      string // why the run failed

	steps     []Step // the warmup schedule: blocks done and currently planned
	planned   uint64 // post-warmup draws per chain that were requested
	target    uint64 // draws that count: fewer if a user or the stop rule ended sampling
	stopping  bool   // target was set by a Stop command
	decided   uint32 // decisions after all earlier blocks are made or not needed
	decisions []decision
	control   []CommandID
	packs     []pack
	held      int // leases across all packs
	times     times
	timeLimit timeLimit
	fetched   uint64 // blocks across all packs that a client has downloaded
}

// decision is a warmup decision. Sampling decisions only change the run's target.
type decision struct {
	k       uint32
	inputs  Digest
	payload []byte
}

// pack is a group of chains that one worker advances together. It has at most two leases, with distinct workers and
// distinct epochs no greater than epoch.
type pack struct {
	epoch        Epoch // of the most recent lease
	digests      []Digest
	report       []byte // of the last block, kept while a warmup decision waits for other packs
	lastProgress uint64 // time of the last grant or commit
	leases       []lease
}

// head returns the number of committed blocks, which is also the next block's index.
func (p *pack) head() uint32 { return uint32(len(p.digests)) }

func newRun(id RunID, s Spec, order uint64) *run {
	return &run{
		id: id, order: order, spec: s, digest: s.digest(id), steps: append([]Step(nil), s.Warmup...),
		planned: s.Draws, target: s.Draws, packs: make([]pack, s.Packs),
	}
}

// prev returns the digest that precedes block k of pack i, for k ≤ head.
func (r *run) prev(i, k uint32) Digest {
	if k == 0 {
		return genesis(r.digest, i)
	}
	return r.packs[i].digests[k-1]
}

// blocks returns the number of blocks per pack that count.
func (r *run) blocks() uint32 {
	return uint32(len(r.steps)) + uint32(blocksOf(r.target, r.spec.BlockDraws))
}

// due returns the block after which the next decision is made. There is none after the last sampling block, where it
// could change nothing, and the stop rule is skipped once a user has stopped the run. There is one after the last
// warmup block, because it sets the parameters for sampling.
func (r *run) due() (k uint32, ok bool) {
	w, n := uint32(len(r.steps)), r.blocks()
	for k := r.decided; k < w; k++ {
		if r.steps[k].Barrier {
			return k, true
		}
	}
	if every := r.spec.CheckEvery; every > 0 && !r.stopping {
		k := w + (max(r.decided, w)-w+every)/every*every - 1
		return k, k+1 < n
	}
	return 0, false
}

// aheadBlocks is how many sampling blocks a pack may run ahead of the next stop-rule check. It is large enough that a
// worker with more packs than slots rarely switches between them, and small enough that little work is wasted.
const aheadBlocks = 8

// horizon returns the number of draws per chain that packs may currently sample up to. With a stop rule, packs stay
// close to the next block to be checked, which all of them must reach. Otherwise a worker could run one pack to its end
// while the rule waits for packs that nobody is sampling.
func (r *run) horizon() uint64 {
	every, w := r.spec.CheckEvery, uint32(len(r.steps))
	if every == 0 {
		return r.target
	}
	judged := (max(r.decided, w)-w)/every + 1
	return min(r.target, (uint64(judged)*uint64(every)+aheadBlocks)*uint64(r.spec.BlockDraws))
}

// limit returns the number of blocks that packs may currently commit: up to and including the next undecided warmup
// barrier, or up to the horizon.
func (r *run) limit() uint32 {
	w := uint32(len(r.steps))
	if k, ok := r.due(); ok && k < w {
		return k + 1
	}
	return w + uint32(blocksOf(r.horizon(), r.spec.BlockDraws))
}

// allReached reports whether every pack has committed n blocks.
func (r *run) allReached(n uint32) bool {
	for i := range r.packs {
		if r.packs[i].head() < n {
			return false
		}
	}
	return true
}

// reconcile returns the actions that follow from a change to a run: a decision that has become due, or the end of the
// run.
func (r *run) reconcile(m *Machine) []Action {
	if r.status != Running {
		return nil
	}
	r.accrue(m.now)
	r.times.warm = r.times.warm || r.allReached(uint32(len(r.steps))) && r.warmupDecided()
	if k, ok := r.due(); ok {
		if !r.allReached(k + 1) {
			return nil
		}
		return []Action{r.decisionDue(k)}
	}
	if !r.allReached(r.blocks()) {
		return nil
	}
	r.status = Done
	if r.stopping {
		r.status = Stopped
	}
	return append(m.revokeAll(r, RunEnded), r.changed())
}

// warmupDecided reports whether all warmup decisions have been made.
func (r *run) warmupDecided() bool {
	k, ok := r.due()
	return !ok || k >= uint32(len(r.steps))
}

func (r *run) changed() Action { return RunChanged{r.id, r.status, r.target, r.reason} }

// drawRange returns the minimum and maximum over packs of the committed post-warmup draws.
func (r *run) drawRange() (least, most uint64) {
	least = MaxDraws
	for i := range r.packs {
		var n uint64
		if head, w := r.packs[i].head(), uint32(len(r.steps)); head > w {
			n = uint64(head-w) * uint64(r.spec.BlockDraws)
		}
		least, most = min(least, n), max(most, n)
	}
	return least, most
}

func (r *run) stop(at StopAt) Result {
	if r.status != Running {
		return reject(Ended, "run %s is %s: there is nothing to stop", r.id, r.status)
	}
	end, most := r.drawRange()
	if at != AtOnce {
		if end = most; at == Following {
			end = max(end, uint64(r.spec.BlockDraws))
		}
		if end >= r.target {
			return Result{} // a pack has all of its draws, or is about to, so let the run finish
		}
	}
	r.target, r.stopping = min(r.target, end), true
	if end == 0 {
		r.status = Stopped
	}
	return Result{}
}

func (r *run) resume(allowed uint64) Result {
	if r.status != Stopped && r.status != Failed && !r.stopping {
		return reject(Ended, "run %s is %s: there is nothing to resume; extend it for more draws", r.id, r.status)
	}
	r.status, r.reason, r.timeLimit = Running, "", timeLimit{allowed, r.times.worked()}
	if r.stopping {
		r.target, r.stopping = r.planned, false
	}
	return Result{}
}

func (r *run) extend(target, allowed uint64) Result {
	if r.status == Failed {
		return reject(Ended, "run %s failed: resume it first", r.id)
	}
	if target <= r.target {
		return reject(Duplicate, "run %s has %d draws of each chain, or is on the way to them", r.id, r.target)
	}
	if target > MaxDraws || blocksOf(target, r.spec.BlockDraws) > MaxBlocks {
		return reject(Invalid, "run %s can't have %d draws of each chain", r.id, target)
	}
	// A decision on the existing draws would end the run again before it produced any new ones.
	if w := uint32(len(r.steps)); r.target > 0 && r.status != Running {
		r.decided = max(r.decided, w+uint32(blocksOf(r.target, r.spec.BlockDraws)))
	}
	if allowed > 0 || r.status != Running {
		r.timeLimit = timeLimit{allowed, r.times.worked()}
	}
	r.target = target
	r.planned, r.stopping, r.status = r.target, false, Running
	return Result{}
}

// times breaks down how long a run has been active, in ms.
type times struct {
	since    uint64 // time of the last update
	idle     uint64 // with no lease held
	warmup   uint64
	sampling uint64 // after all packs finished warmup
	warm     bool   // all packs have finished warmup
	compile  uint32 // the longest compile time of any worker
}

// worked returns the time during which the run had at least one lease.
func (t *times) worked() uint64 { return t.warmup + t.sampling }

// timeLimit bounds the working time of a run.
type timeLimit struct {
	millis uint64 // 0 means no limit
	from   uint64 // working time already spent when the limit was set
}

// timedOut reports whether a run has used up its time limit.
func (r *run) timedOut() bool {
	return r.timeLimit.millis > 0 && r.times.worked()-r.timeLimit.from >= r.timeLimit.millis
}

// enforceTimeLimit stops a run that has timed out, as if a user had stopped it.
func (m *Machine) enforceTimeLimit(r *run) []Action {
	if r.status != Running || r.timeLimit.millis == 0 {
		return nil
	}
	r.accrue(m.now)
	if !r.timedOut() {
		return nil
	}
	r.stop(AtOnce)
	return m.retargeted(r)
}

func (m *Machine) compiled(x *Compiled) Result {
	r := m.findRun(x.Run)
	if r == nil {
		return reject(NotFound, "no run %s", x.Run)
	}
	if x.Millis <= r.times.compile {
		return reject(Duplicate, "the program of run %s took somebody %d ms to compile", x.Run, r.times.compile)
	}
	r.times.compile = x.Millis
	return Result{}
}

// accrue charges the time up to now to the run's current phase. Call it before anything changes that phase.
func (r *run) accrue(now uint64) {
	t := &r.times
	switch d := now - t.since; {
	case r.status != Running:
	case r.held == 0:
		t.idle += d
	case t.warm:
		t.sampling += d
	default:
		t.warmup += d
	}
	t.since = now
}
