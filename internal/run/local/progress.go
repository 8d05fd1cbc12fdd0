package local

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/pace"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/transport"
)

// eventInterval is the interval between progress events. Tests shorten it.
var eventInterval = 100 * time.Millisecond

// Progress is a snapshot of a run's progress. A callback may keep it, but must not modify it.
type Progress struct {
	// Status is the coordinator's status, which is updated once a second, with the chains' current counts including
	// uncommitted draws. Its Seconds count from the start of the chains.
	Status *transport.RunStatus
	Shares []float64     // completed fraction of each chain's transitions, including warmup, up to the expected end
	Warmed []float64     // completed fraction of each chain's warmup
	Fit    *chain.Status // of the first chain of a variational fit; nil for a sampler
}

// Share returns the completed fraction of all transitions.
func (p *Progress) Share() float64 {
	return numeric.Sum(p.Shares) / float64(max(1, len(p.Shares)))
}

// progressReporter reports a run's progress to a callback.
type progressReporter struct {
	events   func(Progress)
	latest   atomic.Pointer[transport.RunStatus] // the coordinator's latest
	began    time.Time
	stopping atomic.Bool
	warned   bool // of a straggler

	paces []pace.Warmup // by chain
}

func newProgressReporter(events func(Progress)) *progressReporter {
	p := &progressReporter{events: events}
	p.latest.Store(&transport.RunStatus{ESSRate: math.NaN(), SecondsLeft: math.NaN(), NestedRHat: math.NaN()})
	return p
}

// watch sends events until end is called, which sends the last one.
func (p *progressReporter) watch(r *session) (end func()) {
	file := newStatusFile(&r.plan.Config)
	if p.events == nil && file == nil {
		return func() {}
	}
	p.began = time.Now()
	compiled := compilingStage(r.plan)
	life, stop := context.WithCancel(context.Background())
	var parts sync.WaitGroup
	parts.Go(func() { p.listen(life, r) })
	parts.Go(func() {
		select {
		case <-life.Done():
		case <-r.monitor.started:
			p.began = time.Now()
		}
		compiled()
		t := time.NewTicker(eventInterval)
		defer t.Stop()
		for {
			select {
			case <-life.Done():
				file.remove()
				if p.events != nil {
					p.events(p.now(r, r.chainProgress(), true))
				}
				return
			case <-t.C:
				chains := r.chainProgress()
				now := p.now(r, chains, false)
				file.update(now.Status)
				if p.events != nil {
					p.events(now)
					p.warn(chains, r.plan)
				}
			}
		}
	})
	return func() {
		stop()
		parts.Wait()
	}
}

// listen keeps the coordinator's latest status until ctx ends.
func (p *progressReporter) listen(ctx context.Context, r *session) {
	live, err := r.bus.Connect().Subscribe(ctx, transport.Filter{Channel: transport.Progress, Run: r.id})
	if err != nil {
		return // the run matters more than its display
	}
	defer live.Close()
	for s := next[*transport.RunStatus](ctx, live); s != nil; s = next[*transport.RunStatus](ctx, live) {
		p.latest.Store(s)
	}
}

// warn gives the notice of a straggling chain, at most once.
func (p *progressReporter) warn(chains []chainProgress, of *prepared.Sampler) {
	cfg := &of.Config
	if cfg.Notice == nil || cfg.IsVariational() {
		return
	}
	if chain, times, ok := straggler(chains); ok && !p.warned {
		p.warned = true
		cfg.Notice(stragglerNote(chain, times, cfg.InitStrategy))
	}
}

// now returns the run's current progress.
func (p *progressReporter) now(r *session, chains []chainProgress, last bool) Progress {
	s := *p.latest.Load()
	out := Progress{Status: &s, Shares: make([]float64, len(chains)), Warmed: make([]float64, len(chains))}
	s.Chains, s.Leases, s.Notice = mergeStatus(s.Chains, chains), nil, "" // the one worker is this process
	s.Committed, s.Target, s.Divergences = 0, 0, 0
	if r.plan.Config.IsVariational() {
		out.Fit = &chains[0].Status
	}
	s.NestedRHat = math.NaN() // chains do not share initial values
	thin, all, warm := int64(r.plan.Config.Thin), true, true
	for i := range chains {
		x := &chains[i]
		s.Target += uint64((x.target - x.Warmup) / thin)
		if x.Warm {
			s.Committed += uint64((x.Transitions - x.Warmup) / thin)
		}
		s.Divergences += uint64(s.Chains[i].Divergences)
		out.Warmed[i] = min(1, float64(x.Transitions)/float64(max(1, x.Warmup)))
		s.Transitions = max(s.Transitions, uint64(x.Warmup)) // the coordinator's first status may not have arrived
		all, warm = all && x.Transitions == x.target, warm && x.Warm
	}
	s.Seconds, s.Sampling = time.Since(p.began).Seconds(), float64(r.monitor.seconds().Sampling)
	p.observe(chains)
	switch {
	case last && all:
		s.State = transport.Complete
	case last:
		s.State = transport.Stopped
	case p.stopping.Load():
		s.State = transport.Stopping
	case warm:
		s.State = transport.Sampling
	default:
		s.State = transport.Warming
	}
	out.forecast(r, chains)
	return out
}

// forecast sets the phase, the chains' shares and the remaining time, once the state and the counts are set.
func (p *Progress) forecast(r *session, chains []chainProgress) {
	s, cfg := p.Status, &r.plan.Config
	s.Run, s.Phase, s.SecondsLeft = r.id, "", math.NaN()
	s.Expected = min(s.Expected, s.Target)
	if s.State.Ended() {
		s.Expected = 0
	}
	if s.State == transport.Warming && cfg.Traits().Lockstep {
		warmup := cmp.Or(r.monitor.warmup.Load(), &lockstep.Progress{})
		s.Window, s.Windows = uint32(warmup.Rounds), 0
		s.Phase = pace.LockstepPhase(s.Window, warmup.Agreement)
		return
	}
	chains = slices.Clone(chains)
	for i := range chains {
		c, most := &chains[i], 1.0
		if s.Expected > 0 {
			draws := int64(s.Expected) / int64(len(chains))
			c.target = max(c.Transitions, c.Warmup+draws*int64(cfg.Thin))
			most = pace.AlmostDone
		}
		p.Shares[i] = min(most, float64(c.Transitions)/float64(max(1, c.target)))
	}
	awaitsForecast := cfg.StopRule().Every > 0 && s.Expected == 0 // it comes with the coordinator's first status
	if s.State < transport.Stopped && !awaitsForecast {
		rounds := time.Duration(r.monitor.roundsTime.Load()) // the chains' own times do not include them
		s.SecondsLeft = secondsLeft(chains, s.Seconds-rounds.Seconds())
	}
}

// observe sets the recent time per transition of the chains that are in warmup.
func (p *progressReporter) observe(chains []chainProgress) {
	if p.paces == nil {
		p.paces = make([]pace.Warmup, len(chains))
	}
	for i := range chains {
		if c := &chains[i]; !c.Warm {
			p.paces[i].Observe(float64(c.Transitions), float64(c.Warmup), c.WarmupTime.Seconds())
			c.warmupPace = p.paces[i].Seconds()
		}
	}
}

// mergeStatus combines the coordinator's view of the chains with their own, more recent counts.
func mergeStatus(said []transport.ChainStatus, chains []chainProgress) []transport.ChainStatus {
	out := make([]transport.ChainStatus, len(chains))
	for i := range out {
		out[i] = transport.ChainStatus{Chain: uint32(i), StepSize: math.NaN(), Acceptance: math.NaN(), EBFMI: math.NaN()}
	}
	for _, c := range said {
		out[c.Chain] = c
	}
	for i := range out {
		x, c := &chains[i], &out[i]
		if x.StepSize > 0 { // otherwise the worker has not loaded the chain
			c.StepSize, c.Leapfrogs = x.StepSize, uint64(x.Leapfrogs)
		}
		if x.Warm && x.Leapfrogs > 0 { // divergences during warmup are expected
			c.Divergences = uint32(x.Divergences)
		}
	}
	return out
}

// chainProgress is the progress of one chain.
type chainProgress struct {
	chain.Status
	first, target int64   // transitions done before resuming, and the target, which caps Transitions
	warmupPace    float64 // recent seconds per warmup transition; not positive if unknown
}

// chainProgress returns the progress of all chains. The worker does not load those that were complete before resuming.
func (r *session) chainProgress() []chainProgress {
	state, _ := stateOf(r.machine)
	var blocks uint32
	r.machine.View(func(m *coordinator.Machine) { blocks = m.Blocks(state.Run) })
	out := make([]chainProgress, r.plan.Config.Chains)
	for i := range out {
		s, known := r.monitor.status(i)
		all := s.Warmup + int64(state.Draws)*int64(r.plan.Config.Thin) // a stopping rule may have lowered the target
		if !known && state.Packs[i/r.plan.Width()].Blocks >= blocks {
			s.Warm, s.Transitions = true, all
		}
		s.Transitions = min(s.Transitions, all) // the last block may overshoot
		out[i] = chainProgress{Status: s, first: r.monitor.first(i), target: all}
	}
	return out
}

// steps returns the chain's mean number of leapfrog steps per transition in its current phase.
func (c *chainProgress) steps() float64 {
	n := c.Transitions
	if c.Warm {
		n -= c.Warmup
	}
	return float64(c.Leapfrogs) / float64(max(1, n))
}

// secondsPerTransition returns the chain's time per transition in its current phase, if that is known.
func (c *chainProgress) secondsPerTransition() (_ float64, ok bool) {
	if !c.Warm {
		return c.warmupPace, c.warmupPace > 0
	}
	n := c.Transitions - max(c.first, c.Warmup)
	return c.SampleTime.Seconds() / float64(n), n > 0
}

// secondsLeft extrapolates the remaining time from the cost of transitions in the current phase. Chains share the
// threads, so their total work counts, but the longest chain is a lower bound. It is NaN if unknown or if no work
// remains.
func secondsLeft(chains []chainProgress, elapsed float64) float64 {
	work, longest, spent, begun := 0.0, 0.0, 0.0, 0
	for i := range chains {
		c := &chains[i]
		if each, ok := c.secondsPerTransition(); ok {
			own := float64(each * float64(c.target-c.Transitions))
			work, longest, begun = work+own, max(longest, own), begun+1
		}
		spent += (c.WarmupTime + c.SampleTime).Seconds()
	}
	if work == 0 {
		return math.NaN()
	}
	return max(longest, elapsed*work/spent*float64(len(chains))/float64(begun))
}
