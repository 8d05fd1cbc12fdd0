package local

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/autoengine"
	"github.com/drey-sampler/drey/internal/sampler/check"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/version"
)

// Result is the outcome of a run.
type Result struct {
	Draws results.Draws
	State store.State
}

// Run samples a model. events, which may be nil, receives the progress a few times a second and at the end, from one
// goroutine at a time. When ctx is cancelled, chains stop within milliseconds, their draws are kept, and the error
// wraps context.Cause(ctx). The Result is nil only if nothing was kept; otherwise the caller must close its Draws.
func Run(ctx context.Context, cfg plan.Config, m modeldata.Model, events func(Progress)) (_ *Result, err error) {
	if err := cfg.CheckTrajectory(); err != nil {
		return nil, &plan.InputError{Err: err}
	}
	if cfg, err = LearnTransport(ctx, cfg, m); err != nil {
		return nil, err
	}
	var table pass.Residence
	defer func() { err = cmp.Or(err, table.Vacate()) }()
	cfg.Context = table.Attach(ctx)
	p, err := trace(cfg, m)
	if err != nil {
		return nil, err
	}
	if p.Run.Surrogate == nil { // the chains have their own copy of the rows
		if err := table.Vacate(); err != nil {
			return nil, err
		}
	}
	copying := time.Now()
	run, copies, err := p.Describe()
	if err != nil {
		return nil, err
	}
	if err := checkMemory(p, &run); err != nil {
		return nil, err
	}
	if cfg.Dir == "" {
		p.Seconds.Read += secondsSince(copying)
		mem := results.NewMemory(run)
		blocks := newMemoryBlocks(mem, p.Packs())
		session := newSession(p, blocks, new(coordinator.Volatile), events)
		session.draws = memoryDraws{blocks}
		state, err := session.run(ctx, &run)
		result := &Result{mem, state}
		if err == nil {
			checking := time.Now()
			fitted.Checker{}.Check(ctx, p, mem)
			diagnoseSolvers(p, result)
			diagnoseRejections(ctx, p, mem, blocks)
			mem.Run().Evidence = evidence.Estimate(p, mem)
			mem.Run().Seconds.Checks = secondsSince(checking)
		}
		return result, check.ExplainStart(p, p.Starts, *p.Config.Seed, err)
	}
	d := newDisk(cfg.Files.FS, cfg.Dir)
	cfg.Files.FS = d
	w, err := store.CreateBlocks(cfg.Dir, run, copies, p.Packs(), cfg.Overwrite, cfg.Files)
	if err != nil {
		return nil, errors.Join(err, d.flush())
	}
	j, err := coordinator.OpenJournal(cfg.Dir, fenceOf(w), d.sync)
	if err != nil {
		return nil, errors.Join(err, d.flush(), w.Close())
	}
	p.Seconds.Read += secondsSince(copying)
	return runOnDisk(ctx, p, runFiles{w, j, d}, events)
}

// trace returns the plan of a run, and reports the stage meanwhile.
func trace(cfg plan.Config, m modeldata.Model) (*prepared.Sampler, error) {
	var passes pass.Progress
	cfg.Context = passes.Attach(cmp.Or(cfg.Context, context.Background()))
	begin := func(text string) (end func()) { return StageOf(cfg.Stage, func() string { return passes.Below(text) }) }
	end := begin("tracing the model")
	defer func() { end() }()
	cfg.OnMapFit = func() {
		end()
		end = begin("fitting a transport map (--kernel nuts samples without one)")
	}
	cfg.OnModeSearch = func() {
		end()
		end = begin("searching for modes")
	}
	if cfg.Stored { // its engine is settled
		return prepared.New(cfg, m)
	}
	return autoengine.Prepare(cfg, m, func(text string) {
		end()
		end = begin(text)
	})
}

// Resume continues the run in dir, which must have the same model, data and program. The draws are those of an
// uninterrupted run. In other respects it is like Run.
func Resume(ctx context.Context, dir string, m modeldata.Model, events func(Progress)) (*Result, error) {
	return Continue(ctx, dir, ContinueOptions{}, m, events)
}

// Extend is Resume with additional draws per chain. The draws are those of a single longer run.
func Extend(ctx context.Context, dir string, draws int, m modeldata.Model, events func(Progress)) (*Result, error) {
	if draws < 1 {
		return nil, fmt.Errorf("extend by %d draws: want at least 1", draws)
	}
	return Continue(ctx, dir, ContinueOptions{Draws: draws}, m, events)
}

// ContinueOptions are the options of Continue.
type ContinueOptions struct {
	Draws           int                                   // to add to each chain, beyond the run's target
	MaxTime         time.Duration                         // as in plan.Config, counted from now
	Stage           func(text string, took time.Duration) // likewise
	LiveDiagnostics bool                                  // likewise
	Began           time.Time                             // likewise
}

// Continue implements Resume and Extend.
func Continue(ctx context.Context, dir string, more ContinueOptions, m modeldata.Model, events func(Progress)) (*Result, error) {
	run, err := store.ReadRun(dir)
	if err == nil {
		err = run.Changed(dir)
	}
	if err != nil {
		return nil, err
	}
	p, err := Replan(dir, run, more, m)
	if changed := new(changedError); errors.As(err, &changed) {
		err = fmt.Errorf("%s can't be resumed: %w", dir, err)
	}
	if err != nil {
		return nil, err
	}
	opening := time.Now()
	d := newDisk(nil, dir)
	if err := d.syncAll(); err != nil { // a killed process may have left unsynced files
		return nil, err
	}
	w, j, err := openRepaired(p, dir)
	if err != nil {
		return nil, err
	}
	// The state machine's target takes precedence: a stopping rule may have lowered it.
	if state, known := stateOf(j); known {
		p.Config.Draws = int(state.Draws)
	}
	p.Config.Draws += more.Draws
	p.Seconds.Read += secondsSince(opening)
	return runOnDisk(ctx, p, runFiles{w, j, d}, events)
}

// changedError says how a model differs from that of a stored run.
type changedError struct{ error }

func (e *changedError) Unwrap() error { return e.error }

// Replan returns the plan of the run in dir, or an error if m is not its model with its data.
func Replan(dir string, run *store.Run, more ContinueOptions, m modeldata.Model) (*prepared.Sampler, error) {
	cfg := plan.ConfigOf(run)
	cfg.Dir, cfg.MaxTime, cfg.Stage, cfg.LiveDiagnostics = dir, more.MaxTime, more.Stage, more.LiveDiagnostics
	cfg.Began = more.Began
	if err := modeldata.ReadDocuments(&cfg, dir, run); err != nil {
		return nil, err
	}
	p, err := trace(cfg, m)
	if err != nil {
		return nil, err
	}
	if err := m.CheckAgainst(run, p.Bundle, version.Of(p.Engines.Main)); err != nil {
		return nil, &changedError{err}
	}
	return p, nil
}

// runFiles are the open files of a run directory.
type runFiles struct {
	blocks  *store.BlockWriter
	journal *coordinator.Journal
	disk    *disk
}

// runOnDisk runs the chains of a run directory from their current states, and opens its draws.
func runOnDisk(ctx context.Context, p *prepared.Sampler, f runFiles, events func(Progress)) (*Result, error) {
	w := f.blocks
	run := w.Run()
	r := newSession(p, w, f.journal, events)
	r.stored = w
	var state store.State
	var cause error
	if r.objects, cause = openObjectFile(w.Dir(), fenceOf(w), f.disk.sync); cause == nil {
		state, cause = r.run(ctx, &run)
		cause = errors.Join(cause, r.objects.close())
	}
	if cause == nil {
		cause = errors.Join(recordChecks(ctx, p, w, &run), recordEvidence(p, w, &run))
	}
	if err := errors.Join(f.journal.Close(), f.disk.flush(), w.Close()); err != nil {
		return nil, errors.Join(cause, err)
	}
	draws, err := results.OpenOwn(w.Dir())
	if err != nil {
		return nil, errors.Join(cause, err)
	}
	result := &Result{draws, state}
	if cause == nil {
		diagnoseSolvers(p, result)
	}
	return result, check.ExplainStart(p, p.Starts, *p.Config.Seed, cause)
}

// secondsSince returns the time since a stage began.
func secondsSince(began time.Time) store.Float { return store.Float(time.Since(began).Seconds()) }
