package monitor

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Source is a Monitor's access to a coordinator's runs and their directories. It is safe for concurrent use.
type Source interface {
	// Runs returns all runs and jobs.
	Runs() []transport.RunID
	// Manifest returns a run's manifest, or an error of kind NotFound.
	Manifest(ctx context.Context, run transport.RunID) (*transport.Manifest, error)
	// Ledger returns a run's committed blocks, and its Ending.
	Ledger(run transport.RunID) (store.Ledger, Ending, error)
	// Description returns run.json of an active run.
	Description(ctx context.Context, run transport.RunID) (store.Run, error)
	// Flush shows readers the committed blocks that are stored here, and the run's end if it has all.
	Flush(ctx context.Context, run transport.RunID) error
	// CatchUp is Flush after fetching the blocks that only other coordinators have.
	CatchUp(ctx context.Context, run transport.RunID) error
	// Review returns the checks that workers have made of a run's present draws, or nil, and whether they are still to come.
	Review(ctx context.Context, run transport.RunID) (checks *store.Run, pending bool, err error)
	// SaveChecks and SaveVerdict are the functions of package store, whether or not the directory is open.
	SaveChecks(ctx context.Context, run transport.RunID, checks *store.Run) error
	SaveVerdict(ctx context.Context, run transport.RunID, record []byte) error
}

// Ending identifies how and when a run has ended. It is zero for an active run, and differs after an extension.
type Ending struct {
	State   store.State
	Seconds store.Float
}

// Config configures a Monitor.
type Config struct {
	// Path returns the directory of a run.
	Path func(transport.RunID) string
	// Draws, if not nil, is read instead of that directory.
	Draws verdict.Draws
	// Local says that the process also samples the run, and will summarise it. Live checks then take less time, and there
	// is no final one.
	Local bool
	// Grouped says that other coordinators may have blocks that this one lacks.
	Grouped bool
	Log     *slog.Logger
}

// Monitor holds the diagnostics and verdicts of runs. It is safe for concurrent use.
type Monitor struct {
	cfg      Config
	life     context.Context
	end      context.CancelFunc
	work     sync.WaitGroup // the live checks
	checking chan struct{}  // held during a live check
	checker  *Checker

	mu          sync.Mutex // guards the fields below
	diagnostics map[transport.RunID]*diagnostics
	rules       map[transport.RunID]*ruleState // of active runs with a stop rule
	live        map[transport.RunID]*liveRun
	finals      map[transport.RunID]*final
}

// New returns a Monitor, which must be closed.
func New(cfg Config) *Monitor {
	m := &Monitor{
		cfg: cfg, checking: make(chan struct{}, 1), checker: NewChecker(),
		diagnostics: map[transport.RunID]*diagnostics{}, rules: map[transport.RunID]*ruleState{},
		live: map[transport.RunID]*liveRun{}, finals: map[transport.RunID]*final{},
	}
	m.life, m.end = context.WithCancel(context.Background())
	return m
}

// Close ends the checks that are under way. No further ones start.
func (m *Monitor) Close() error {
	m.mu.Lock()
	m.end()
	m.mu.Unlock()
	m.work.Wait()
	return m.checker.Close()
}

// Ended frees what only an active run needs.
func (m *Monitor) Ended(run transport.RunID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.rules, run)
	if f := m.diagnostics[run]; f != nil {
		f.ended.Store(true)
	}
	if r := m.live[run]; r != nil {
		r.indexes.Store(&store.Indexes{Skim: true})
	}
}

// Forget frees all that is known of a run that has been removed.
func (m *Monitor) Forget(run transport.RunID) {
	m.checker.forget(m.cfg.Path(run))
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.diagnostics, run)
	delete(m.rules, run)
	delete(m.live, run)
	delete(m.finals, run)
}

// MarkStale makes the running diagnostics reread the store before their next report, because another process may have
// stored blocks in the meantime.
func (m *Monitor) MarkStale() {
	m.mu.Lock()
	all := slices.Collect(maps.Values(m.diagnostics))
	m.mu.Unlock()
	for _, f := range all {
		f.markStale()
	}
}

// Observe adds a block that has just been committed.
func (m *Monitor) Observe(ctx context.Context, src Source, run transport.RunID, b *store.Block, worker string) error {
	f, err := m.diagnosticsOf(ctx, src, run)
	if err != nil {
		return err
	}
	f.ended.Store(false)
	return f.observe(b, worker)
}

// Describe fills in the diagnostics and the verdict of a status that has its state and its committed draws. hasBlocks says
// whether the run has any in the ledger.
func (m *Monitor) Describe(ctx context.Context, src Source, run transport.RunID, hasBlocks bool, out *transport.RunStatus) error {
	live, err := m.liveRunOf(ctx, src, run)
	if err != nil {
		return err
	}
	if !hasBlocks {
		out.Verdict = live.report(out, 0).Encode()
		return nil
	}
	f, err := m.diagnosticsOf(ctx, src, run)
	if err == nil {
		err = f.refresh(ctx, src, run, m.cfg.Path(run), m.cfg.Grouped)
	}
	if err != nil {
		return err
	}
	var last finding
	if out.State.Ended() && !m.cfg.Local {
		last = m.final(ctx, src, run, time.Now().Add(finalPatience))
	}
	if last.parameters == nil {
		m.checkLive(ctx, src, run, f, live, out)
	}
	f.describe(out)
	v := live.report(out, out.Divergences)
	if last.parameters != nil {
		f.describeParameters(out, last)
	} else {
		f.describeParameters(out, live.latest())
	}
	if out.State.Ended() && !m.cfg.Local {
		v = last.orUntil(v)
	}
	out.Verdict = v.Encode()
	return nil
}

// Verdicts returns the verdict of each of some runs: for an active one, that of its latest status. It reads no draws, and
// takes about finalPatience at most.
func (m *Monitor) Verdicts(ctx context.Context, src Source, runs []transport.RunID) []verdict.Verdict {
	out, deadline := make([]verdict.Verdict, len(runs)), time.Now().Add(finalPatience)
	for i, run := range slices.Backward(runs) { // the latest matter most
		m.mu.Lock()
		live := m.live[run]
		m.mu.Unlock()
		if live != nil {
			out[i] = live.reported()
		}
		if _, ending, err := src.Ledger(run); err == nil && ending.State != "" && !m.cfg.Local {
			out[i] = m.final(ctx, src, run, deadline).orUntil(out[i])
		}
	}
	return out
}

// maxCachedRuns is the number of runs from which the diagnostics of ended ones are dropped.
const maxCachedRuns = 64

// diagnosticsOf returns a run's diagnostics, which are empty if this process has stored nothing for it.
func (m *Monitor) diagnosticsOf(ctx context.Context, src Source, run transport.RunID) (*diagnostics, error) {
	m.mu.Lock()
	f := m.diagnostics[run]
	m.mu.Unlock()
	if f != nil {
		return f, nil
	}
	manifest, err := src.Manifest(ctx, run)
	if err != nil {
		return nil, err
	}
	about, err := src.Description(ctx, run)
	if err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.diagnostics[run] == nil {
		m.evictDiagnostics()
		m.diagnostics[run] = newDiagnostics(int(manifest.Packs()), int(manifest.Chains), int(manifest.Chains/manifest.Super), &about.Schema)
	}
	return m.diagnostics[run], nil
}

// evictDiagnostics drops the diagnostics of one ended run if too many are cached. The caller holds mu.
func (m *Monitor) evictDiagnostics() {
	if len(m.diagnostics) < maxCachedRuns {
		return
	}
	for run, f := range m.diagnostics {
		if f.ended.Load() {
			delete(m.diagnostics, run)
			return
		}
	}
}

// guard turns a panic of a check into an error. A run's description comes from its user, and must not end the coordinator.
func guard(check func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("the check failed: %v", p)
		}
	}()
	return check()
}
