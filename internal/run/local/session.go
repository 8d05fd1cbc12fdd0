package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/coordinator"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/cluster/coordinator/warmup"
	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/cluster/worker"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
	"github.com/drey-sampler/drey/internal/version"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
	bus "github.com/drey-sampler/drey/pkg/transport/memory"
)

// Names of the parties of a local run.
const (
	coordinatorName = "coordinator"
	workerName      = "worker"
	runnerName      = "runner"
)

// Limits on the worker's concurrency and buffers.
const (
	maxSlots            = 256
	maxUncommittedBytes = 8 << 20 // bytes of finished blocks that are not yet in the ledger, over all packs
	minPending          = 4       // such blocks per thread
	maxPending          = 64
	backlogBytes        = 32 << 20 // approximate size of all blocks in progress or not yet in the ledger
	stateDraws          = 128      // approximate bound on the size of a chain's state, in draws
	maxLiveElements     = 1 << 15  // elements of all chains with a live R-hat; each takes up to 2 kB
)

// linger is how long draws may stay unwritten while more are being made.
const linger = time.Second

// session is a local run in progress: a coordinator with its sink and one worker, connected by an in-memory transport.
type session struct {
	plan     *prepared.Sampler
	blocks   blockStore
	cuts     *partialBlocks
	machine  shell.Machine
	progress *progressReporter
	monitor  *monitor

	bus       *bus.Bus
	id        transport.RunID
	reports   reportStore
	objects   *objectFile        // nil for a run in memory
	stored    *store.BlockWriter // likewise
	draws     verdict.Draws      // nil for a run on disk
	storeErr  chan error         // receives the first fault
	drawBytes int                // bytes of a draw
}

// newSession returns a run that has not started yet.
func newSession(p *prepared.Sampler, k blockStore, m shell.Machine, events func(Progress)) *session {
	run := k.Run()
	w := newMonitor(p, earlierSeconds(&run, m), run.Device)
	return &session{
		plan: p, blocks: newTimedStore(k, w.record), cuts: &partialBlocks{blocks: k}, machine: m, progress: newProgressReporter(events), monitor: w,
		storeErr: make(chan error, 1), drawBytes: run.Schema.RowBytes(),
	}
}

// run runs the chains to completion, and records the final state. The error says why the run ended early.
func (r *session) run(ctx context.Context, run *store.Run) (store.State, error) {
	state, err := r.sample(ctx, run)
	r.monitor.end()
	if state == store.Done { // an interrupted run should not wait for this
		_ = r.blocks.DropStates() // leftover states only waste space
	}
	if kept := r.blocks.Run(); kept.State == state { // the ledger has recorded it already
		return state, err
	}
	if kept := r.recordEnd(state, err); kept != nil && err == nil {
		return store.Failed, kept
	}
	return state, err
}

// recordEnd records the state of a run that was ended from outside, with the partial blocks if it can be resumed.
func (r *session) recordEnd(state store.State, cause error) error {
	var ledger store.Ledger
	var ending sink.Ending
	known := false
	r.machine.View(func(m *coordinator.Machine) {
		if runs := m.Runs(); len(runs) > 0 {
			ledger, ending, known = shell.LedgerOf(m, runs[0])
		}
	})
	var problems []error
	if known && state == store.Interrupted {
		problems = append(problems, r.cuts.write(ledger))
	}
	if known {
		problems = append(problems, r.blocks.SetLedger(ledger))
	}
	counts, err := r.blocks.Counts()
	problems = append(problems, err, r.blocks.Update(func(run *store.Run) {
		if run.State, run.Error, run.Warmup = state, "", ending.Warmup; cause != nil {
			run.Error = cause.Error()
		}
		if state == store.Interrupted && cause == nil {
			run.StoppedAfter = shell.Span(r.plan.Config.MaxTime)
		}
		if err == nil {
			run.Counts = counts
		}
	}))
	return errors.Join(problems...)
}

// sample runs the chains to completion. The error says why the run ended early.
func (r *session) sample(ctx context.Context, run *store.Run) (state store.State, err error) {
	if r.bus, err = bus.New(transport.DefaultLimits()); err != nil {
		return store.Failed, err
	}
	conn := r.bus.Connect()
	defer func() { err = errors.Join(err, conn.Close()) }()
	ends, err := conn.Subscribe(ctx, transport.Filter{Channel: transport.Decisions})
	if err != nil {
		return r.stopped(ctx, err)
	}
	life, end := context.WithCancel(context.WithoutCancel(ctx))
	var parts sync.WaitGroup
	defer parts.Wait()
	defer end()
	leads := make(chan struct{})
	failed := make(chan error, 1)
	parts.Go(func() { failed <- r.coordinate(life, leads) })
	select {
	case <-leads:
	case err := <-failed:
		return store.Failed, err
	}
	done, err := r.begin(ctx, conn, run)
	if err != nil || done {
		return r.stopped(ctx, err)
	}
	return r.follow(ctx, ends)
}

// stopped returns the state of a run that ended with err, which may be nil.
func (r *session) stopped(ctx context.Context, err error) (store.State, error) {
	switch {
	case ctx.Err() != nil:
		return store.Interrupted, fmt.Errorf("interrupted: %w", context.Cause(ctx))
	case err != nil:
		return store.Failed, err
	}
	return store.Done, nil
}

// hasLiveDiagnostics reports whether the sink keeps running diagnostics. It then reads each block's draws after their
// commit, so the worker must not reuse their memory.
func (r *session) hasLiveDiagnostics() bool {
	return r.plan.Config.LiveDiagnostics && r.drawBytes/8*r.plan.Config.Chains <= maxLiveElements
}

// coordinate runs the coordinator until ctx ends.
func (r *session) coordinate(ctx context.Context, leads chan<- struct{}) error {
	log := slog.New(slog.DiscardHandler) // fatal errors are reported through Faulty
	faulty := func(_ transport.RunID, err error) { r.fault(err) }
	s, err := sink.New(sink.Config{
		Path:   func(transport.RunID) string { return r.plan.Config.Dir },
		Open:   func(transport.RunID, *transport.Manifest) (sink.Blocks, error) { return r.blocks, nil },
		Linger: linger, Busy: r.monitor.busy, Figures: r.hasLiveDiagnostics(),
		Draws: r.draws, Faulty: faulty, Log: log,
	})
	if err != nil {
		return err
	}
	sh, err := shell.New(shell.Config{
		Name: coordinatorName, Machine: syncingMachine{r.machine, r.objects, &r.reports, r.fault}, Transport: r.connect(), Sink: s, Decide: warmup.Decide,
		ReadModes: job.WarmupModes,
		OnLead:    func() { close(leads) }, Faulty: faulty, Log: log,
	})
	if err != nil {
		return err
	}
	return sh.Alone(ctx)
}

// fault ends the run because draws or decisions cannot be stored, or it does not fit in memory.
func (r *session) fault(err error) {
	select {
	case r.storeErr <- err:
	default: // one is enough
	}
}

// connect returns a connection for the coordinator or the worker.
func (r *session) connect() transport.Transport {
	return localTransport{r.bus.Connect(), r.objects, &r.reports}
}

// syncingMachine is a state machine that syncs the objects that a command refers to before logging it, releases
// those that a decision has used, and reports failures.
type syncingMachine struct {
	shell.Machine
	outcome *objectFile
	reports *reportStore
	fault   func(error)
}

func (c syncingMachine) Propose(ctx context.Context, cmd coordinator.Command) (coordinator.Result, error) {
	var out coordinator.Result
	var err error
	if c.outcome != nil {
		err = c.outcome.sync()
	}
	if err == nil {
		out, err = c.Machine.Propose(ctx, cmd)
	}
	if err != nil && ctx.Err() == nil {
		c.fault(err)
	}
	if _, decides := cmd.(*coordinator.Decide); decides && err == nil && out.Code == coordinator.OK {
		c.reports.release()
	}
	return out, err
}

// begin submits the run, or resumes it to its target number of draws. The description is updated only afterwards, so it
// never claims draws that the state machine does not know of. done means that there is nothing to do.
func (r *session) begin(ctx context.Context, conn transport.Transport, run *store.Run) (done bool, err error) {
	state, known := stateOf(r.machine)
	if known {
		r.id = transport.RunID(state.Run)
		if r.needsDraws(&state) {
			err = r.migrate(ctx)
		}
		if err == nil {
			err = r.resume(ctx, conn, &state)
		}
	} else if err = r.submit(ctx, conn, run); err == nil && r.stored != nil && !r.stored.Fresh() { // its log was lost
		err = commitStored(r.machine, r.stored, worker.Class(r.plan.Engines.Main, build.Drey()))
		holdDraws(r.machine, r.stored)
	}
	if err == nil && (known || run.State != store.Running) {
		makers, now := r.makers(), version.Of(r.plan.Engines.Main)
		err = r.blocks.Update(func(run *store.Run) {
			run.Settings.Draws, run.State, run.Error, run.StoppedAfter = r.plan.Config.Draws, store.Running, "", ""
			if !version.SameBits(run.Versions, now) && (!known || r.needsDraws(&state)) {
				run.Versions, run.Digest, run.MadeBy = now, r.plan.Bundle.Digest, makers
			}
		})
	}
	state, _ = stateOf(r.machine)
	return state.Status == coordinator.Done, err
}

// needsDraws reports whether a run that the state machine knows needs more draws.
func (r *session) needsDraws(state *coordinator.RunState) bool {
	return state.Status != coordinator.Done || uint64(r.plan.Config.Draws) > state.Draws
}

// submit registers the run with the state machine.
func (r *session) submit(ctx context.Context, conn transport.Transport, run *store.Run) error {
	m, err := dispatch.Local(r.plan, run)
	if err != nil {
		return err
	}
	text, err := transport.Encode(m)
	if err != nil {
		return err
	}
	submit := &transport.Submit{Command: transport.Command{Party: runnerName}, Name: r.plan.Model.Name}
	if submit.Manifest, err = transport.Pack(ctx, conn.Objects(transport.Inputs), text); err != nil {
		return err
	}
	reply, err := transport.Ask[*transport.Submitted](ctx, conn, submit)
	if err == nil {
		r.id = reply.Run
	}
	return err
}

// resume resumes or extends a run that the state machine knows.
func (r *session) resume(ctx context.Context, conn transport.Transport, state *coordinator.RunState) error {
	command := transport.Command{Party: runnerName, Incarnation: uint64(time.Now().UnixNano())}
	if state.Status == coordinator.Failed || state.Status == coordinator.Stopped {
		if _, err := transport.Ask[*transport.Done](ctx, conn, &transport.Resume{Command: command, Run: r.id}); err != nil {
			return err
		}
		command.Sequence++
	}
	if target := uint64(r.plan.Config.Draws); target > state.Draws {
		if _, err := transport.Ask[*transport.Done](ctx, conn, &transport.Extend{Command: command, Run: r.id, Target: target}); err != nil {
			return err
		}
	}
	return nil
}

// stateOf returns the state of the machine's only run; known is false if it has none.
func stateOf(machine shell.Machine) (state coordinator.RunState, known bool) {
	machine.View(func(m *coordinator.Machine) {
		if runs := m.Runs(); len(runs) > 0 {
			state, known = m.Run(runs[0])
		}
	})
	return state, known
}

// follow runs the worker until the run finishes or is stopped.
func (r *session) follow(ctx context.Context, ends transport.Subscription) (store.State, error) {
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	broken := make(chan error, 1)
	over := make(chan *transport.RunEnd, 1)
	watched := r.progress.watch(r)
	cfg, inLoop := r.worker(), atomic.Pointer[error]{}
	cfg.InLoop = func(err error) { inLoop.Store(&err) }
	work.Go(func() { broken <- worker.Run(life, r.connect(), cfg) })
	work.Go(func() { over <- next[*transport.RunEnd](life, ends) })
	late, end := timer(r.plan.Config.MaxTime)
	defer end()
	state, err := store.Interrupted, error(nil)
	select {
	case end := <-over:
		if state = store.Done; end.State == transport.Failed {
			state, err = store.Failed, errors.New(end.Reason)
		}
	case err = <-broken:
		state, err = store.Failed, explainLostDevice(err, r.plan.Config.Dir)
	case err = <-r.storeErr:
		state = store.Failed
		// The worker need not wait for the ledger to take its last blocks.
		err = errors.Join(err, transport.Send(ctx, r.bus.Connect(), &transport.RunEnd{Run: r.id, State: transport.Failed}))
	case <-late:
	case <-ctx.Done():
		err = fmt.Errorf("interrupted: %w", context.Cause(ctx))
	}
	r.progress.stopping.Store(true)
	stop()
	work.Wait()
	watched()
	if loop := inLoop.Load(); loop != nil && state == store.Interrupted {
		err = errors.Join(err, *loop)
	}
	return state, err
}

// timer returns a channel that fires after limit, or never if that is 0, and a function that stops it.
func timer(limit time.Duration) (late <-chan time.Time, end func()) {
	if limit <= 0 {
		return nil, func() {}
	}
	t := time.NewTimer(limit)
	return t.C, func() { t.Stop() }
}

// next returns the next message of type M, or nil if ctx ends first.
func next[M transport.Message](ctx context.Context, from transport.Subscription) (none M) {
	for {
		q, err := from.Next(ctx)
		if err != nil {
			return none
		}
		if m, err := transport.Open(q.Envelope()); err == nil {
			if wanted, ok := m.(M); ok {
				return wanted
			}
		}
	}
}

// slots returns how many packs are advanced at once.
func slots(p *prepared.Sampler) int { return min(p.Slots(), maxSlots) }

// pending returns how many uncommitted blocks each pack may have. Many packs share the threads, and then one block each
// keeps the worker busy while others are stored.
func (r *session) pending(s *coordinator.Spec) int {
	if r.plan.Config.RuleBlock() > 0 { // blocks beyond the one at which the stop rule holds are wasted
		return 1
	}
	packs := int(s.Packs)
	bytes := r.plan.Width() * int(s.BlockDraws) * r.drawBytes * packs
	return max((minPending*slots(r.plan)+packs-1)/packs, min(maxPending, maxUncommittedBytes/max(1, bytes)))
}

// backlog returns how many uncommitted blocks, with their chains' states, all packs may have together.
func (r *session) backlog(s *coordinator.Spec) int {
	bytes := r.plan.Width() * (int(s.BlockDraws) + stateDraws) * r.drawBytes
	threads, draws := slots(r.plan), r.plan.Width()*int(s.BlockDraws)*r.drawBytes
	least := min(minPending*threads, max(threads+1, backlogBytes/max(1, draws))) // large blocks: one being stored
	return max(least, backlogBytes/max(1, bytes))
}

// worker returns the worker's configuration.
func (r *session) worker() worker.Config {
	p := r.plan
	own := p.Job()
	packs := p.Packs()
	state, _ := stateOf(r.machine)
	return worker.Config{
		Name: workerName, Version: build.Drey(), Slots: slots(p), Packs: min(packs, prepared.MaxPacks), Uncommitted: r.pending(&state.Spec),
		Backlog: r.backlog(&state.Spec), Cuts: r.cuts, Engine: p.Engines.Main, Lanes: p.Chain.Batch > 0, Local: func(transport.Digest) *job.Job { return own }, Watcher: r.monitor,
		Own: true, Stored: r.objects != nil && !r.hasLiveDiagnostics(), Notice: p.Config.Notice, Admit: r.admit,
		Log:     slog.New(slog.DiscardHandler),
		Packing: r.storedPacking(), Packed: r.recordPacking,
	}
}
