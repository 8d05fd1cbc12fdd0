package monitor

// This file checks the draws of active runs. A status starts a check if one is due, so nothing is computed on the path of
// leases or commits.

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Resource bounds on live checks.
const (
	// A check covers quickValues draws of all parameters, in a few tenths of a second. In a run that has lasted long it covers
	// up to mostValues, as long as the rest after it is a quarter of the run's age at valuesPerSecond.
	quickValues, mostValues, valuesPerSecond = 1 << 21, 1 << 24, 1 << 23
	// fewestChecked parameters are checked however long the chains are.
	fewestChecked = 10
	// After a check, a run gets none for this many times as long, times the number of runs that are resting too. So all
	// checks together take a tenth of a core, or a fiftieth in a local run.
	restFactor, localRestFactor = 9, 49
	// A cluster's run does not rest once it has outgrowth times the draws that were checked, which happens only a few times.
	outgrowth = 3
	// livePatience is how long a status waits for the check that it has started. The next one has the result otherwise.
	livePatience = 200 * time.Millisecond
)

// freshShare of the committed draws must have been checked for a run to count as converged so far.
const freshShare = 0.75

// The values of verdict.Verdict.Pending for an active run.
const (
	newDraws      = "the latest draws have not been checked"
	laggingChains = "some chains lag behind"
	stillFitting  = "the fit has not ended"
)

// finding is the result of a check.
type finding struct {
	verdict    verdict.Verdict
	parameters []transport.ParameterStatus // the worst
}

// liveRun is what the live checks of a run have found.
type liveRun struct {
	indexes atomic.Pointer[store.Indexes] // replaced when the run ends, to free them

	mu        sync.Mutex    // guards the fields below
	found     finding       // before the first check, verdict.Foreseen
	committed uint64        // draws of all chains, when that check began
	checking  chan struct{} // closed when the current check ends; nil if there is none
	due       time.Time
	last      verdict.Verdict // that of the latest status
}

// liveRunOf returns a run's liveRun.
func (m *Monitor) liveRunOf(ctx context.Context, src Source, run transport.RunID) (*liveRun, error) {
	m.mu.Lock()
	r := m.live[run]
	m.mu.Unlock()
	if r != nil {
		return r, nil
	}
	manifest, err := src.Manifest(ctx, run)
	if err != nil {
		return nil, err
	}
	r = new(liveRun)
	r.indexes.Store(&store.Indexes{Skim: true})
	if about, err := store.ParseDescription(manifest.About); err == nil {
		r.found.verdict = verdict.Foreseen(&about)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.live[run] == nil {
		m.live[run] = r
	}
	return m.live[run], nil
}

func (r *liveRun) latest() finding {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.found
}

func (r *liveRun) reported() verdict.Verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.last
}

// report returns the verdict for a status, and remembers it.
func (r *liveRun) report(s *transport.RunStatus, divergences uint64) verdict.Verdict {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.last = current(r.found.verdict, s, divergences)
	return r.last
}

// current returns what a check of earlier draws says about a run in the given status. Divergences are counted as their
// blocks are committed.
func current(v verdict.Verdict, s *transport.RunStatus, divergences uint64) verdict.Verdict {
	if divergences > 0 {
		v.Remove(func(k verdict.Kind) bool { return k == verdict.Divergences })
		v.Add(verdict.Reason{Kind: verdict.Divergences, Text: verdict.DivergenceFinding(int64(divergences))})
	}
	checked := float64(v.Chains) * float64(v.Draws)
	isComplete := s.State.Ended() || (s.Target > 0 && s.Committed >= s.Target)
	if isComplete && checked < float64(s.Committed) {
		v.Remove(verdict.Kind.Transient)
	}
	if v.Pending == "" && (isComplete || checked < freshShare*float64(s.Committed)) {
		v.Pending = newDraws
	}
	return v
}

// checkLive starts a check of a run if it has new draws and has rested, and waits a little for it. The status of a cluster's
// run that has ended is the last that a client sees, so it gets its check in any case.
func (m *Monitor) checkLive(ctx context.Context, src Source, run transport.RunID, f *diagnostics, r *liveRun, s *transport.RunStatus) {
	isLast := s.State.Ended()
	if isLast && m.cfg.Local {
		return
	}
	if !isLast {
		ctx, cancel := context.WithTimeout(ctx, livePatience)
		defer cancel()
		await(ctx, m.startCheck(src, run, f, r, s, false))
		return
	}
	r.mu.Lock()
	earlier := r.checking
	r.mu.Unlock()
	await(ctx, earlier)
	await(ctx, m.startCheck(src, run, f, r, s, true))
}

// await waits until done is closed, unless it is nil.
func await(ctx context.Context, done <-chan struct{}) {
	if done != nil {
		select {
		case <-done:
		case <-ctx.Done():
		}
	}
}

// startCheck returns a channel that is closed when the check has ended, or nil if none is due.
func (m *Monitor) startCheck(src Source, run transport.RunID, f *diagnostics, r *liveRun, s *transport.RunStatus, urgent bool) <-chan struct{} {
	committed, values := s.Committed, quickValues
	if !urgent {
		values = m.affordable(s.Sampling)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	r.mu.Lock()
	defer r.mu.Unlock()
	hasOutgrown := !m.cfg.Local && r.committed > 0 && committed >= outgrowth*r.committed
	mayStart := urgent || hasOutgrown || !time.Now().Before(r.due)
	switch {
	case r.checking != nil && urgent:
		return r.checking
	case r.checking != nil || r.committed == committed || m.life.Err() != nil || !mayStart:
		return nil
	}
	indexes := r.indexes.Load()
	if urgent { // the run has ended, so nothing would free them
		indexes = &store.Indexes{Skim: true}
	}
	done := make(chan struct{})
	r.checking = done
	m.work.Go(func() {
		defer close(done)
		found, took, err := m.runCheck(src, run, f, r, indexes, values)
		if err != nil && m.life.Err() == nil {
			m.cfg.Log.Debug("failed to check a run's draws", "run", string(run), "reason", err.Error())
		}
		due := time.Now().Add(took * m.restFactor())
		r.mu.Lock()
		defer r.mu.Unlock()
		r.checking, r.due = nil, due
		if err == nil && found.verdict.Draws > 0 {
			r.found = found
			r.committed = committed
		}
	})
	return done
}

// affordable returns the number of values to check in a run that has sampled for some seconds.
func (m *Monitor) affordable(seconds float64) int {
	if !(seconds > 0) {
		seconds = 0
	}
	rest, least := float64(restFactor), float64(quickValues)
	if m.cfg.Local { // it may end before it has rested
		rest = localRestFactor
		least = min(least, seconds/rest*valuesPerSecond)
	}
	return int(min(max(least, seconds*(1-freshShare)/rest*valuesPerSecond), mostValues))
}

// restFactor returns the ratio of a run's rest to its check.
func (m *Monitor) restFactor() time.Duration {
	if m.cfg.Local {
		return localRestFactor
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	runs := time.Duration(1)
	for _, r := range m.live {
		r.mu.Lock()
		if time.Now().Before(r.due) {
			runs++
		}
		r.mu.Unlock()
	}
	return (restFactor+1)*runs - 1
}

// runCheck checks the draws that a run has now, after any check of another run.
func (m *Monitor) runCheck(src Source, run transport.RunID, f *diagnostics, r *liveRun, indexes *store.Indexes, values int) (found finding, took time.Duration, err error) {
	if err := src.Flush(m.life, run); err != nil {
		return found, 0, err
	}
	m.checking <- struct{}{}
	defer func() { <-m.checking }()
	begin := time.Now()
	err = guard(func() (err error) {
		w := window{Draws: m.cfg.Draws}
		if w.Draws != nil {
			w.draws = w.Draws.Len(store.Sampling)
		} else {
			files, err := indexes.Open(m.cfg.Path(run))
			if err != nil {
				return err
			}
			defer files.Close()
			w = largestWindow(files)
		}
		found, err = f.check(m.life, w, values, r.latest().parameters)
		return err
	})
	return found, time.Since(begin), err
}

// check applies the summary's estimators to about so many values of a window. earlier are the parameters that the last
// check found worst.
func (f *diagnostics) check(ctx context.Context, w window, values int, earlier []transport.ParameterStatus) (finding, error) {
	w.describe()
	if w.draws == 0 {
		return finding{}, nil
	}
	var scope verdict.Scope
	most := max(fewestChecked, values/(w.draws*w.run.Settings.Chains))
	if all := verdict.ElementsOf(verdict.Sites(w.run)); len(all) > most {
		scope.Only = f.doubtful(w.run, all, most, earlier)
	}
	e, err := verdict.Gather(ctx, w, scope)
	if err != nil {
		return finding{}, err
	}
	v := e.Verdict()
	v.Final = false
	switch {
	case v.Approximate:
		v.Reasons, v.Pending = nil, stillFitting
	case w.chains != nil:
		v.Pending = laggingChains
	}
	return finding{v, parametersOf(e, func(c *verdict.Column) float64 { return c.ESSBulk })}, nil
}

// doubtful chooses some of all elements, in their order. Up to half are the first scalars and the worst of the earlier check.
// The others have the smallest ESS by their running moments or, without those, belong to the smallest sites.
func (f *diagnostics) doubtful(run *store.Run, all []store.Element, n int, earlier []transport.ParameterStatus) []store.Element {
	estimates, sizes := f.estimatedESS(), map[string]int{}
	for i := range run.Schema.Sites {
		sizes[run.Schema.Sites[i].Name] = run.Schema.Sites[i].Size()
	}
	ess := make([]float64, len(all))
	order := make([]int, len(all))
	for i, e := range all {
		x, known := estimates[e]
		if order[i], ess[i] = i, x; !known {
			ess[i] = math.MaxFloat64
		}
	}
	slices.SortStableFunc(order, func(i, k int) int {
		return cmp.Or(cmp.Compare(ess[i], ess[k]), cmp.Compare(sizes[all[i].Site], sizes[all[k].Site]))
	})
	chosen := map[store.Element]bool{}
	choose := func(e store.Element, most int) {
		if len(chosen) < most {
			chosen[e] = true
		}
	}
	for _, e := range all {
		if sizes[e.Site] == 1 {
			choose(e, min(n/4, listedScalars))
		}
	}
	earlier = slices.SortedStableFunc(slices.Values(earlier), func(a, b transport.ParameterStatus) int { return cmp.Compare(a.ESS, b.ESS) })
	for _, p := range earlier {
		if i, ok := f.index[p.Name]; ok {
			choose(f.elements[i], n/2)
		}
	}
	for _, i := range order {
		choose(all[i], n)
	}
	return slices.DeleteFunc(slices.Clone(all), func(e store.Element) bool { return !chosen[e] })
}

// parametersOf returns the worst of the judged columns as a status lists them, with an ESS of some kind.
func parametersOf(e *verdict.Evidence, ess func(*verdict.Column) float64) []transport.ParameterStatus {
	var out []transport.ParameterStatus
	for i := range e.Columns {
		if c := &e.Columns[i]; !c.Auxiliary {
			out = append(out, transport.ParameterStatus{Name: c.Label, Mean: c.Mean, SD: c.SD, MCSE: c.MCSEMean, ESS: ess(c), RHat: c.RHat, NestedRHat: math.NaN()})
		}
	}
	return worst(out)
}
