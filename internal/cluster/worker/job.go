package worker

// This file computes a job (package task) as the only block of its pack. Nothing is stored until it ends: after a
// failure, the pack's next lease repeats it with the same bits.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// jobPoll is the interval at which a job looks whether to give way, and whether its companion has ended.
const jobPoll = 25 * time.Millisecond

// prepareJob is the rest of prepare for a job.
func (w *worker) prepareJob(ctx context.Context, r *run, g *transport.Grant) (err error) {
	r.args, err = fetchInput(ctx, w.cfg.Log, func(ctx context.Context) (task.Encoded, error) {
		return task.Get(ctx, w.meteredInputs(r), r.manifest)
	})
	if err == nil && len(r.args.Rows) > 0 {
		err = w.openRows(ctx, r, g)
	}
	r.abandoned = ctx.Err() != nil
	return err
}

// openRows opens a job's table, and starts sharing the passes over it.
func (w *worker) openRows(ctx context.Context, r *run, g *transport.Grant) (err error) {
	var source shards.Source
	if err := json.Unmarshal(r.args.Rows, &source); err != nil {
		return err
	}
	r.rows, r.releaseRows, err = job.OpenSource(ctx, &source)
	if err != nil {
		return err
	}
	job.LimitRows(r.rows, w.cfg.Memory)
	r.watchdog = &watchdog.Watchdog{} // peers hold it, but it watches no program
	if w.cfg.Share {
		r.sharing, err = w.share(r, g)
	}
	return err
}

// closeJob is close for a job.
func (r *run) closeJob() (err error) {
	if r.sharing != nil {
		err = r.sharing.Close()
	}
	if r.releaseRows != nil {
		err = errors.Join(err, r.releaseRows())
	}
	return err
}

// computeJob is sample for a job.
func (w *worker) computeJob(l *lease, r *run) error {
	if r.rows == nil { // no other pack will need it, but the run that follows needs its cached shards
		defer w.runs.discard(r)
	}
	if w.cfg.Compute == nil {
		return unfit{errors.New("this worker computes no jobs"), maxPause}
	}
	if err := w.admit(l, &cursor{m: r.manifest}); err != nil {
		return err
	}
	x, err := w.jobBlock(l, r)
	if err != nil {
		l.backlog.release(1)
		return err
	}
	w.troubles.clear(r.id)
	l.add(x)
	return l.waitWhileIdle(func() bool { return true })
}

// jobBlock computes a job, and seals its result for publication.
func (w *worker) jobBlock(l *lease, r *run) (*outgoingBlock, error) {
	call := task.Call{
		Kind:    task.KindOf(r.manifest),
		Args:    r.args,
		Rows:    r.rows,
		Threads: func(bytesEach int64) (int, error) { return w.reserveThreads(l.ctx, r, bytesEach) },
	}
	if r.sharing != nil {
		call.Rows = r.sharing.Team
	}
	if id := task.CompanionOf(r.manifest); id != "" {
		call.Companion = func(ctx context.Context, result any) error { return w.awaitJob(ctx, id, result) }
	}
	if call.Kind == task.Review { // it traces the model again, while the sessions of the ended run would still be in their slots
		w.evict(false)
		debug.FreeOSMemory()
	}
	if call.Kind == task.Checks {
		call.Planner = &task.Planner{Cluster: &plannerLink{w: w, lease: l}, Worker: w.cfg.Name}
	}
	compute := w.callOnSlot
	if task.HoldsNoSlot(l.Run) {
		var endReports func()
		call.Planner, endReports = w.startPlanner(l)
		defer endReports()
		call.Planner.Admit = func(bytes int64) error { return w.memory.expect(r, bytes, 0) }
		compute = func(ctx context.Context, _ *run, call task.Call) (any, error) { return w.call(ctx, call, func() {}) }
	}
	began := time.Now()
	result, err := compute(r.progress.Attach(l.ctx), r, call)
	if err != nil {
		return nil, err
	}
	w.cfg.Log.Info("job computed", "run", r.id, "kind", call.Kind, "seconds", time.Since(began).Seconds())
	if call.Kind == task.Review {
		w.sendCosts(l.ctx, &transport.Costs{Run: call.Planner.Run, CheckNanos: uint64(time.Since(began))})
	}
	content, err := task.Content(result)
	if err != nil {
		return nil, err
	}
	x := &outgoingBlock{warmup: true}
	payload, err := w.enclose(l, x, r, content)
	x.block = &transport.Block{
		Lease:    l.LeaseRef,
		Worker:   w.cfg.Name,
		Class:    w.class,
		Previous: l.grant.Head,
		Digest:   transport.BlockDigest(l.Run, l.Pack, 0, l.grant.Head, payload.Digest),
		Content:  payload,
	}
	return x, err
}

// callOnSlot computes a job once it is due a slot. A job can't be suspended, so when another run is due that slot, the job
// goes on without one, and the operating system shares the cores.
func (w *worker) callOnSlot(ctx context.Context, r *run, call task.Call) (any, error) {
	slot, err := w.slots.acquire(ctx, r)
	if err != nil {
		return nil, err
	}
	w.logError(nil, w.slots.clear(slot)) // the job may need the memory of its sessions
	release := sync.OnceFunc(func() { w.slots.release(slot, r) })
	defer release()
	held := true
	return w.call(ctx, call, func() {
		if held && w.slots.shouldPreempt(slot, r) {
			release()
			held = false
		}
	})
}

// call computes a job until it ends or the worker halts, and calls poll meanwhile.
func (w *worker) call(ctx context.Context, call task.Call, poll func()) (any, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var result any
	var failure error
	done := make(chan struct{})
	go func() {
		defer close(done)
		failure = concurrent.Guard(func() (err error) {
			result, err = w.cfg.Compute(ctx, call)
			return err
		})
	}()
	for concurrent.Await(ctx, done, jobPoll) {
		select {
		case <-done:
			if call.Planner != nil && w.halted.Load() { // it may have failed because it was cut off
				cancel(errStopped)
			}
			return result, cmp.Or(context.Cause(ctx), failure) // an interrupted check has a result too
		default:
		}
		if w.halted.Load() {
			cancel(errStopped)
		}
		poll()
	}
	w.abandoned(done, false) // it may be in an evaluation that nothing interrupts
	return nil, context.Cause(ctx)
}

// reserveThreads implements task.Call.Threads. Further threads take at most half of the memory that is left.
func (w *worker) reserveThreads(ctx context.Context, r *run, bytesEach int64) (int, error) {
	if err := w.memory.grow(ctx, r, bytesEach); err != nil {
		return 0, err
	}
	cores := min(1+w.slots.idle(), w.cfg.Slots)
	if w.cfg.Lanes { // its slots are devices, which share the host's cores
		cores = max(1, runtime.GOMAXPROCS(0)*cores/w.cfg.Slots)
	}
	further := min(int64(cores-1), w.memory.unreserved()/2/max(1, bytesEach))
	if w.memory.reserve(ctx, r, further*bytesEach) != nil {
		return 1, nil
	}
	return 1 + int(further), nil
}

// awaitJob implements task.Call.Companion.
func (w *worker) awaitJob(ctx context.Context, id transport.RunID, result any) error {
	for {
		reply, err := ask[*transport.Pulled](ctx, w, &transport.JobResult{Command: w.command(), Run: id})
		if err == nil {
			return task.ReadResult(ctx, w.transport.Objects(transport.Outcome), reply, result)
		}
		if transport.KindOf(err) != transport.Unavailable {
			return err
		}
		if err := concurrent.Sleep(ctx, jobPoll); err != nil {
			return err
		}
	}
}
