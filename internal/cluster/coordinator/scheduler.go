package coordinator

import (
	"slices"

	"github.com/drey-sampler/drey/internal/execute/engines"
)

// SchedulerInput is what the leader knows about workers and users beyond the replicated state.
type SchedulerInput struct {
	Slots   func(WorkerID) uint64 // packs a worker runs concurrently; 0 if it has not reported that
	Claims  map[RunID]Claim       // for every run that may be scheduled
	Pending []PackRef             // packs already chosen for a worker but not yet leased
	// Age returns the ms since a pack that the worker holds was leased. If it is nil, packs do not take turns.
	Age func(PackRef) uint64
	// Awaited reports whether a worker has not asked for packs since a run started, but is expected to soon.
	Awaited func(RunID, WorkerID) bool
	// Compiling reports whether a worker that holds packs of a run is still compiling its program. It may be nil.
	Compiling func(RunID, WorkerID) bool
}

// maxCompileMillis is how long a worker may compile before it is taken to hang.
const maxCompileMillis = 5 * 60 * 1000

// compileMillis returns the time for compiling that does not make a leased pack late. A second worker would need it too.
func (t *SchedulerInput) compileMillis(r *run, p *pack) uint64 {
	if t.Compiling != nil && t.Compiling(r.id, p.leases[0].worker) {
		return maxCompileMillis
	}
	return uint64(r.times.compile)
}

// exchanging reports whether a pending pack is under one of a run's quotas. It may be about to replace a lease, and a
// second exchange of that lease would exceed the quota.
func (t *SchedulerInput) exchanging(run RunID) bool {
	shared := func(q *Quota) bool { return slices.Contains(t.Claims[run].Quotas, q) }
	return slices.ContainsFunc(t.Pending, func(p PackRef) bool { return slices.ContainsFunc(t.Claims[p.Run].Quotas, shared) })
}

// Claim is a run's entitlement to workers.
type Claim struct {
	Weight  uint64   // relative share, at least 1: a run with 4 gets twice as much as one with 2
	Quotas  []*Quota // quotas that apply to the run
	Cores   uint64   // that one pack can use if they are idle; 0 means 1
	Fit     Fit      // of the run and the worker that is asking
	Job     bool     // see jobs.go
	Planner bool     // see planners.go
	Owner   string   // of a planner
}

// Fit says which packs of a run a worker may be given, as far as its memory goes.
type Fit uint8

// Degrees of fit.
const (
	Fits    Fit = iota
	Crowded     // it has refused one before, so it gets none that another worker is making progress on
	Full        // it has just refused one, so it gets one only in exchange for another
	Unfit       // it gets none
)

// contender is a run with packs waiting for a worker.
type contender struct {
	*run
	Claim
	waiting []uint32 // runnable, unleased packs, furthest behind first
	leased  uint64   // runnable packs that are leased
	extra   uint64   // packs the worker may take in this pass even if it has no free slot
}

// Schedule returns the packs to Assign to the worker that sent x, and the leases to release first.
//
// The policy is weighted fair sharing. A free slot goes to the run with the fewest leased packs per unit of weight.
// Beyond its slots, a worker takes its proportional share of each run's packs and time-slices them, leaving the rest
// for other workers. A newly submitted run therefore starts at once, without preempting another. When no pack is
// waiting, packs are rebalanced towards less loaded workers.
func (m *Machine) Schedule(x *Acquire, t SchedulerInput) (take []PackRef, end map[WorkerID][]Tenure) {
	w := m.findWorker(x.Worker)
	if w == nil || w.drained || x.Incarnation != w.incarnation {
		return nil, nil
	}
	room, busy, slots := int(min(x.Want, maxHeld))-len(w.held), m.computing(w, &t), t.Slots(w.id)
	if slots == 0 {
		slots = uint64(x.Want)
	}
	planners := m.pickPlanners(w, slots, room, &t)
	defer func() { take = append(take, planners...) }()
	room -= len(planners)
	runs := m.withoutMisplacedJobs(w, m.contenders(w, slots, &t), &t)
	rations := m.quotaUsage(&t)
	for ; room > 0; room-- {
		c := nextContender(runs, rations, busy < slots)
		if c == nil {
			break
		}
		if c.extra > 0 {
			c.extra--
		}
		rations.take(c)
		take = append(take, PackRef{c.id, c.waiting[0]})
		c.waiting, c.leased, busy = c.waiting[1:], c.leased+1, busy+1
	}
	if len(take) == 0 {
		if take, turned := m.rotate(w, runs, rations, &t); len(take) > 0 {
			return take, map[WorkerID][]Tenure{w.id: turned}
		}
	}
	if len(take) == 0 && room > 0 && busy < slots {
		take = m.pickStraggler(w, rations, &t)
	}
	if len(take) == 0 && room > 0 {
		return m.rebalance(w, slots, room, &t)
	}
	return take, rations.preempted
}

// contenders returns the runs with waiting packs that w can run, in order of submission.
func (m *Machine) contenders(w *worker, slots uint64, t *SchedulerInput) (out []*contender) {
	for _, r := range m.runs {
		claim, known := t.Claims[r.id]
		if r.status != Running || !known || claim.Planner || claim.Fit == Unfit || !r.admits(w) {
			continue
		}
		c := &contender{run: r, Claim: claim}
		limit := r.limit()
		for i := range r.packs {
			switch p := &r.packs[i]; {
			case p.head() >= limit:
			case len(p.leases) > 0 || slices.Contains(t.Pending, PackRef{r.id, uint32(i)}):
				c.leased++
			default:
				c.waiting = append(c.waiting, uint32(i))
			}
		}
		if len(c.waiting) == 0 {
			continue
		}
		slices.SortStableFunc(c.waiting, func(a, b uint32) int { return int(r.packs[a].head()) - int(r.packs[b].head()) })
		m.apportion(w, c, slots, t)
		out = append(out, c)
	}
	slices.SortFunc(out, func(a, b *contender) int { return int(int64(a.order) - int64(b.order)) })
	return out
}

// apportion sets how many of a run's packs w takes even without a free slot: its share by slots among the workers that
// have packs of the run or are awaited. While any is awaited, w leaves their shares to them, so that no pack has to move
// later, and so that each has the cores that it can use. Afterwards it takes at least one, because the others may be unable to.
func (m *Machine) apportion(w *worker, c *contender, slots uint64, t *SchedulerInput) {
	waiting, held := uint64(len(c.waiting)), c.holdings()
	packs, all := waiting+held[w.id], slots
	var awaited []uint64 // their slots
	for _, v := range m.workers {
		switch {
		case v == w || v.drained || !c.admits(v):
		case held[v.id] > 0:
			packs, all = packs+held[v.id], all+t.Slots(v.id)
		case t.Awaited(c.id, v.id):
			awaited, all = append(awaited, t.Slots(v.id)), all+t.Slots(v.id)
		}
	}
	unclaimed := waiting
	for _, its := range awaited {
		unclaimed -= min(unclaimed, packs*its/all)
	}
	share := (packs*slots + all - 1) / all
	if c.extra = min(share-min(share, held[w.id]), unclaimed); len(awaited) == 0 {
		c.extra = max(c.extra, 1)
	} else { // packs that reach a barrier free their slots only for a moment
		room := slots / max(1, c.Cores)
		c.waiting = c.waiting[:min(waiting, max(c.extra, room-min(room, held[w.id])))]
	}
	if engines.Named(w.class).Vectorises() { // chains occupy device memory, so it takes one pack, if it has none of the run
		if c.extra = 1; held[w.id] > 0 {
			c.extra = 0
		}
	}
}

// holdings counts each worker's leases on a run's packs.
func (r *run) holdings() map[WorkerID]uint64 {
	out := map[WorkerID]uint64{}
	for i := range r.packs {
		for _, l := range r.packs[i].leases {
			out[l.worker]++
		}
	}
	return out
}

// nextContender returns the run that gets a worker's next pack, or nil. spare is whether the worker has a free slot.
func nextContender(runs []*contender, rations *quotaUsage, spare bool) (out *contender) {
	for _, c := range runs {
		if len(c.waiting) == 0 || c.Fit == Full || !spare && c.extra == 0 || out != nil && c.leased*out.Weight >= out.leased*c.Weight || !rations.hasRoom(c.Quotas) && rations.victim(c) < 0 {
			continue
		}
		out = c
	}
	return out
}

// pickStraggler returns a straggler held by another worker, from the oldest run that has one.
func (m *Machine) pickStraggler(w *worker, rations *quotaUsage, t *SchedulerInput) []PackRef {
	var late *run
	var index int
	for _, r := range m.runs {
		claim, known := t.Claims[r.id]
		if r.status != Running || !known || claim.Fit != Fits || !r.admits(w) || late != nil && r.order > late.order || !rations.hasRoom(claim.Quotas) {
			continue
		}
		isLate := func(p *pack) bool {
			return r.isStraggler(p, w.id, m.now) && m.now-p.lastProgress >= uint64(r.spec.LateMillis)+t.compileMillis(r, p)
		}
		if i := r.furthestBehind(1, isLate); i >= 0 && !slices.Contains(t.Pending, PackRef{r.id, uint32(i)}) {
			late, index = r, i
		}
	}
	if late == nil {
		return nil
	}
	rations.take(&contender{run: late, Claim: t.Claims[late.id]})
	return []PackRef{{late.id, uint32(index)}}
}
