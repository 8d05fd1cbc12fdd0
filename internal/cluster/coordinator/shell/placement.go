package shell

import (
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/transport"
)

// placement keeps runs away from workers that cannot run them, and finds the runs that no worker can. What it knows is
// not replicated: the next leader learns it again from the workers.
type placement struct {
	view    func(func(*coordinator.Machine))
	workers *registry
	coming  func(engine string) (text string, stuck bool) // Config.Coming
	began   time.Time                                     // of the term

	mu   sync.Mutex // guards the field below, and is taken after View returns
	runs map[coordinator.RunID]*history
}

// history is what has happened to an active run on workers.
type history struct {
	granted map[uint32]time.Time               // by pack, of its latest lease
	need    uint64                             // bytes for one pack; 0 if unknown
	refused map[coordinator.WorkerID]time.Time // when a worker last had no memory for a pack
	nowhere time.Time                          // since when no worker has been large enough; zero if one is

	rejected map[uint32]int // by pack, the blocks that were refused since its last commit
	outage   outage
	taken    map[packHolder]time.Time // when a worker last got a pack, which two may hold at once

	excluded    []coordinator.WorkerID // those that cannot compile it (fallback.go)
	notCompiled string                 // the last one's reason

	lostDevices []lostDevice // since the run was submitted or resumed (lostdevices.go)

	losses []loss                       // since the run last committed a block
	round  int                          // number of losses ever counted
	joined map[coordinator.WorkerID]int // the round in which a worker last got a pack
}

// loss is a worker that fell silent while it held packs of a run.
type loss struct {
	worker transport.PartyID
	info   workerInfo
	at     time.Time
	memory bool // the worker was short of memory, and held no run that needs more than this one
}

const (
	// A run fails after so many losses in a row, each of a worker that got it after the previous loss. A worker that dies
	// with memory to spare was more likely preempted or killed by someone, so it takes many of those.
	maxMemoryLosses = 3
	maxLosses       = 10
	// After suspectLosses a run is kept apart from other such runs, so that those that merely shared its workers do not
	// fail with it.
	suspectLosses = 2

	fullBackoff  = 5 * time.Second  // before a worker whose memory was taken is offered the run again
	nowhereGrace = 3 * time.Second  // for a larger worker to register
	comingGrace  = 30 * time.Second // the same while workers are being started
)

// change calls f with a run's history.
func (p *placement) change(run coordinator.RunID, f func(*history)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.runs[run] == nil {
		p.runs[run] = &history{
			granted: map[uint32]time.Time{}, refused: map[coordinator.WorkerID]time.Time{}, joined: map[coordinator.WorkerID]int{},
			rejected: map[uint32]int{}, taken: map[packHolder]time.Time{},
		}
	}
	f(p.runs[run])
}

// observe records what an action says about a run.
func (p *placement) observe(a coordinator.Action) {
	switch a := a.(type) {
	case coordinator.LeaseGranted:
		p.change(a.Run, func(h *history) {
			h.granted[a.Pack], h.joined[a.Worker] = time.Now(), h.round
			h.taken[packHolder{a.Pack, a.Worker}] = time.Now()
		})
	case coordinator.BlockCommitted:
		p.change(a.Run, func(h *history) {
			h.losses, h.outage = nil, outage{}
			delete(h.rejected, a.Pack)
		})
	case coordinator.LeaseEnded:
		if a.Why != coordinator.Expired {
			return
		}
		l := loss{worker: transport.PartyID(a.Worker), info: p.workers.info(a.Worker), at: time.Now()}
		p.change(a.Run, func(h *history) {
			if h.joined[a.Worker] == h.round && !l.info.left {
				l.memory = slices.Contains(l.info.pressing, a.Run) && !slices.ContainsFunc(l.info.pressing,
					func(other coordinator.RunID) bool { return p.runs[other] != nil && p.runs[other].need > h.need })
				h.losses, h.round = append(h.losses, l), h.round+1
			}
		})
	case coordinator.RunChanged:
		if a.Status != coordinator.Running {
			p.forget(a.Run)
		}
	case coordinator.RunRemoved:
		p.forget(a.Run)
	}
}

// pressingRuns returns the runs in a heartbeat if the worker uses three quarters of the memory that it has for them.
func pressingRuns(beat *transport.Heartbeat, limit uint64) (runs []coordinator.RunID) {
	if limit == 0 || beat.MemoryBytes < limit/4*3 {
		return nil
	}
	for _, pack := range beat.Packs {
		if run := coordinator.RunID(pack.Lease.Run); !slices.Contains(runs, run) {
			runs = append(runs, run)
		}
	}
	return runs
}

func (p *placement) forget(run coordinator.RunID) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.runs, run)
}

// refuse records that a worker has no memory for a pack, and reports whether that is news.
func (p *placement) refuse(run coordinator.RunID, worker coordinator.WorkerID, s transport.Shortage) (first bool) {
	p.workers.update(transport.PartyID(worker), func(i *workerInfo) { i.memory = s.Limit })
	p.change(run, func(h *history) {
		first = h.refused[worker].IsZero()
		h.need, h.refused[worker] = max(h.need, s.Need), time.Now()
	})
	return first
}

// reported records a worker's memory, and the needs of the active runs that it has opened.
func (p *placement) reported(m *transport.MemoryUse) {
	p.workers.update(m.Worker, func(i *workerInfo) { i.memory = m.Limit })
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, r := range m.Runs {
		if h := p.runs[coordinator.RunID(r.Run)]; h != nil {
			h.need = max(h.need, r.Bytes)
		}
	}
}

// age implements coordinator.SchedulerInput.Age. It returns a snapshot, because the scheduler runs within View.
func (p *placement) age(held []coordinator.Tenure) func(coordinator.PackRef) uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	ages := map[coordinator.PackRef]uint64{}
	for _, t := range held {
		since := p.began
		if h := p.runs[t.Run]; h != nil && !h.granted[t.Pack].IsZero() {
			since = h.granted[t.Pack]
		}
		ages[coordinator.PackRef{Run: t.Run, Pack: t.Pack}] = uint64(time.Since(since).Milliseconds())
	}
	return func(ref coordinator.PackRef) uint64 { return ages[ref] }
}

// restrict completes the scheduler's input for a worker.
func (p *placement) restrict(worker coordinator.WorkerID, in *coordinator.SchedulerInput) {
	var state coordinator.WorkerState
	p.view(func(m *coordinator.Machine) { state, _ = m.Worker(worker) })
	in.Age = p.age(state.Held)
	limit := p.workers.info(worker).memory
	var suspects []coordinator.RunID
	for run, claim := range in.Claims {
		t := p.trouble(run, worker)
		switch {
		case slices.Contains(t.excluded, worker) || p.avoids(run, worker, claim.Job) || p.leavesOutDevice(run, worker):
			claim.Fit = coordinator.Unfit
		case t.tooLargeFor(limit):
			if p.verdict(run) == "" { // otherwise it is granted once more, since only a lease can fail a run
				claim.Fit = coordinator.Unfit
			}
		case time.Since(t.refused) < fullBackoff:
			claim.Fit = coordinator.Full
		case !t.refused.IsZero():
			claim.Fit = coordinator.Crowded
		}
		if in.Claims[run] = claim; len(t.losses) >= suspectLosses && claim.Fit != coordinator.Unfit {
			suspects = append(suspects, run)
		}
	}
	isolate(suspects, state.Held, in.Claims)
}

// isolate lets a worker take packs of only one of the suspects: of the one that it holds, or else of any.
func isolate(suspects []coordinator.RunID, held []coordinator.Tenure, claims map[coordinator.RunID]coordinator.Claim) {
	keep := max(0, slices.IndexFunc(suspects, func(run coordinator.RunID) bool {
		return slices.ContainsFunc(held, func(t coordinator.Tenure) bool { return t.Run == run })
	}))
	for i, run := range suspects {
		if claim := claims[run]; i != keep {
			claim.Fit = coordinator.Unfit
			claims[run] = claim
		}
	}
}

// trouble is a copy of the part of a run's history that restricts it.
type trouble struct {
	need    uint64
	refused time.Time // by the worker in question
	anyone  bool      // some worker has refused it
	losses  []loss

	excluded    []coordinator.WorkerID
	notCompiled string
}

func (t trouble) tooLargeFor(limit uint64) bool { return limit > 0 && t.need > limit }

func (t trouble) memoryLosses() []loss {
	return slices.DeleteFunc(slices.Clone(t.losses), func(l loss) bool { return !l.memory })
}

func (p *placement) trouble(run coordinator.RunID, worker coordinator.WorkerID) (t trouble) {
	p.mu.Lock()
	if h := p.runs[run]; h != nil {
		t = trouble{h.need, h.refused[worker], len(h.refused) > 0, slices.Clone(h.losses), slices.Clone(h.excluded), h.notCompiled}
	}
	p.mu.Unlock()
	t.losses = slices.DeleteFunc(t.losses, func(l loss) bool { // it was only cut off
		return p.workers.info(coordinator.WorkerID(l.worker)).lastSeen.After(l.at)
	})
	return t
}

// verdict returns why a run must fail, or "".
func (p *placement) verdict(run coordinator.RunID) string {
	if text := p.deviceVerdict(run); text != "" {
		return text
	}
	t := p.trouble(run, "")
	if len(t.losses) >= maxLosses || len(t.memoryLosses()) >= maxMemoryLosses {
		if text, stuck := p.started(); stuck {
			return t.lost() + "; " + shortened(text, maxNotice) + "; drey resume tries again"
		}
		return t.lost() + ". Look at that machine's log; drey resume tries again"
	}
	if !t.anyone {
		return ""
	}
	text, grace := p.tooLarge(run, t), nowhereGrace
	if coming, _ := p.started(); text != "" && coming != "" {
		grace = comingGrace
	}
	overdue := false
	p.change(run, func(h *history) {
		if text == "" {
			h.nowhere = time.Time{}
		} else if h.nowhere = cmp.Or(h.nowhere, time.Now()); time.Since(h.nowhere) >= grace {
			overdue = true
		}
	})
	if !overdue {
		return ""
	}
	if isPlannersJob(run) { // a submitter that waits removes the request, and leaves nothing to resume
		return text + ": use a larger worker, or make the model smaller"
	}
	return text + ": start a larger worker and drey resume the run, or make the model smaller"
}

// isPlannersJob reports whether an ID is that of a job that a plan or a review has submitted.
func isPlannersJob(run coordinator.RunID) bool {
	id := transport.RunID(run)
	return task.RunOf(id) != id && !task.HoldsNoSlot(id)
}

// started is Config.Coming for all engines.
func (p *placement) started() (text string, stuck bool) {
	if p.coming == nil {
		return "", false
	}
	return p.coming("")
}

// tooLarge says that no live worker has enough memory for a run, or returns "" if one may have.
func (p *placement) tooLarge(run coordinator.RunID, t trouble) string {
	var all []coordinator.WorkerState
	var eligible []coordinator.WorkerID
	p.view(func(m *coordinator.Machine) { all, eligible = m.Workers(), m.EligibleWorkers(run) })
	var largest coordinator.WorkerID
	var info workerInfo
	for _, w := range p.workers.alive(all, p.began) {
		if !slices.Contains(eligible, w.Worker) {
			continue
		}
		i := p.workers.info(w.Worker)
		if !t.tooLargeFor(i.memory) {
			return ""
		}
		if i.memory > info.memory {
			largest, info = w.Worker, i
		}
	}
	if largest == "" {
		return ""
	}
	subject := "one pack of its chains"
	if task.HoldsNoSlot(transport.RunID(run)) {
		subject = "planning it with all its rows in memory"
	} else if isPlannersJob(run) {
		subject = "the job"
	}
	return fmt.Sprintf("%s needs at least %s %s %s for runs (%s)",
		subject, phrase.Bytes(t.need), feature.TooLarge, phrase.Bytes(info.memory), info.describe(transport.PartyID(largest)))
}

// lost describes the losses, of which there is at least one.
func (t trouble) lost() string {
	last := t.losses[len(t.losses)-1]
	text := fmt.Sprintf("%d %s, before it stored another block (the last: %s)",
		len(t.losses), feature.WorkersDied, last.info.describe(last.worker))
	short := t.memoryLosses()
	if len(short) == 0 {
		return text
	}
	text += fmt.Sprintf("; %d of them had run short of memory, so it may need more than their %s for runs",
		len(short), phrase.Bytes(short[len(short)-1].info.memory))
	if t.need > 0 {
		text += fmt.Sprintf(", though only %s were foreseen", phrase.Bytes(t.need))
	}
	return text
}

// notice says how memory, lost workers, a broken device or a failed compilation hold up a run, or returns "".
func (p *placement) notice(run coordinator.RunID, leases int) string {
	t, device := p.trouble(run, ""), p.deviceNote(run)
	switch {
	case len(t.losses) >= suspectLosses:
		return t.lost()
	case device != "" && leases > 0:
		return device
	case device != "":
		return device + ": the run waits for another worker; drey stop and drey resume try that device again"
	case t.notCompiled != "" && (leases > 0 || !t.anyone):
		return "other workers take over, because " + t.notCompiled
	case !t.anyone || leases > 0:
		return ""
	}
	return cmp.Or(p.tooLarge(run, t),
		fmt.Sprintf("one pack of its chains needs %s of memory, and other runs have taken it: it waits for room", phrase.Bytes(t.need)))
}
