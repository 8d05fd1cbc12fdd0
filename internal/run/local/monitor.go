package local

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
)

// monitor observes and times the chains while the worker advances them.
type monitor struct {
	plan    *prepared.Sampler
	before  store.Seconds                 // timings of earlier sessions
	used    store.DeviceUsage             // likewise
	started chan struct{}                 // closed once the program is compiled
	chains  []atomic.Pointer[chain.Chain] // nil until the worker loads the chain
	firsts  []atomic.Int64                // transitions done in earlier sessions

	making      atomic.Int64                      // packs that are making a block, or waiting to
	warmup      atomic.Pointer[lockstep.Progress] // nil before the first round of a lockstep warmup
	roundsTime  atomic.Int64                      // the wall time of its rounds in ns
	mu          sync.Mutex                        // guards the fields below
	compileTime time.Duration                     // of compiling
	began       time.Time                         // when the chains started
	ended       time.Time                         // when they stopped; zero while they run
}

var _ worker.Watcher = (*monitor)(nil)

func newMonitor(p *prepared.Sampler, before store.Seconds, used store.DeviceUsage) *monitor {
	return &monitor{plan: p, before: before, used: used, started: make(chan struct{}), chains: make([]atomic.Pointer[chain.Chain], p.Config.Chains), firsts: make([]atomic.Int64, p.Config.Chains)}
}

// earlierSeconds returns the timings of a run's earlier sessions.
func earlierSeconds(run *store.Run, machine shell.Machine) store.Seconds {
	if run.State != store.Running {
		return run.Seconds
	}
	var ending sink.Ending
	machine.View(func(m *coordinator.Machine) {
		if runs := m.Runs(); len(runs) > 0 {
			_, ending, _ = shell.LedgerOf(m, runs[0])
		}
	})
	return untilKilled(run.Seconds, ending.Seconds)
}

// untilKilled returns the timings of a killed run. The recorded ones predate its last draws, so the difference comes
// from the state machine's clock, which ticks twice a second and is logged with the draws. That clock counts
// compilation as warmup.
func untilKilled(noted, clock store.Seconds) store.Seconds {
	compile := max(0, clock.Compile-noted.Compile)
	noted.Compile, noted.Total = noted.Compile+compile, noted.Total+compile
	lack := max(0, clock.Warmup+clock.Sampling-noted.Compile-noted.Warmup-noted.Sampling)
	sampling := min(lack, max(0, clock.Sampling-noted.Sampling))
	noted.Warmup, noted.Sampling, noted.Total = noted.Warmup+lack-sampling, noted.Sampling+sampling, noted.Total+lack
	return noted
}

// Compiled implements worker.Watcher.
func (w *monitor) Compiled(took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.began.IsZero() { // otherwise this is a recompilation
		close(w.started)
		w.began = time.Now()
	}
	w.compileTime += took
}

// Making implements worker.Watcher.
func (w *monitor) Making(change int) { w.making.Add(int64(change)) }

// busy reports whether blocks are being made.
func (w *monitor) busy() bool { return w.making.Load() > 0 }

// Begun implements worker.Watcher.
func (w *monitor) Begun(chains []*chain.Chain) {
	for _, c := range chains {
		w.firsts[c.Index()].Store(c.Status().Transitions)
		w.chains[c.Index()].Store(c)
	}
}

// Round implements worker.Watcher.
func (w *monitor) Round(p lockstep.Progress, took time.Duration) {
	w.warmup.Store(&p)
	w.roundsTime.Add(int64(took))
}

// end records that the chains have stopped.
func (w *monitor) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = time.Now()
}

// status returns a chain's progress; ok is false if the worker has not loaded it.
func (w *monitor) status(i int) (s chain.Status, ok bool) {
	if c := w.chains[i].Load(); c != nil {
		return c.Status(), true
	}
	return chain.Status{Warmup: int64(w.plan.Config.Warmup)}, false
}

// first returns how many transitions a chain had when the worker loaded it.
func (w *monitor) first(i int) int64 { return w.firsts[i].Load() }

// record writes the timings and the use of devices so far into a run's description.
func (w *monitor) record(run *store.Run) {
	run.Seconds = w.seconds()
	run.Device = w.used.Add(engines.Usage(w.plan.Engines.Main))
}

// seconds returns the run's timings so far. The wall time of the chains is split between warmup and sampling in
// proportion to the time that they spent in each.
func (w *monitor) seconds() store.Seconds {
	w.mu.Lock()
	took, began, ended := w.compileTime, w.began, w.ended
	w.mu.Unlock()
	now := time.Now()
	if ended.IsZero() {
		ended = now
	}
	out := w.plan.Seconds
	out.Compile = store.Float(took.Seconds())
	out.Total = store.Float(now.Sub(w.plan.Began).Seconds())
	if !began.IsZero() {
		rounds := time.Duration(w.roundsTime.Load()).Seconds()
		all := max(0, ended.Sub(began).Seconds()-rounds)
		var warmup, sampling time.Duration
		for i := range w.chains {
			s, _ := w.status(i)
			warmup += s.WarmupTime
			sampling += s.SampleTime
		}
		if warmup+sampling > 0 {
			share := float64(warmup) / float64(warmup+sampling)
			out.Warmup, out.Sampling = store.Float(all*share), store.Float(all*(1-share))
		}
		out.Warmup += store.Float(rounds)
	}
	return w.before.Add(out)
}
