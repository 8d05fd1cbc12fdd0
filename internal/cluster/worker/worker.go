package worker

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/cluster/worker/peers"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// worker is the state of a worker process.
type worker struct {
	cfg          Config
	class        string
	loopTimeout  time.Duration
	transport    transport.Transport
	commands     commands
	runs         *runs
	programs     programCache
	slots        *slots
	peers        *peers.Worker
	server       *peers.Server
	memory       memory
	packings     packings
	counters     counters
	troubles     troubles
	loss         deviceLoss
	refusesCosts atomic.Bool    // the last grant came from a coordinator without feature.Costs
	signals      signals        // wakes the background loops
	halted       atomic.Bool    // interrupts blocks in progress
	stuck        atomic.Bool    // a call of the engine does not return
	holds        sync.WaitGroup // counts the leases' goroutines

	refusal atomic.Pointer[error] // of a coordinator that is too old

	mu           sync.Mutex // guards the fields below
	leases       []*lease
	duration     time.Duration // the most recently granted lease TTL
	backoffUntil time.Time     // no packs are requested before this time
}

// commands numbers a process's requests.
type commands struct {
	incarnation uint64
	last        atomic.Uint64
}

// signals holds wake-up channels of capacity 1, so repeated signals coalesce.
type signals struct {
	acquire, renew chan struct{}
	drain          chan string // carries the reason
	heartbeat      chan struct{}
	leased         chan struct{} // a lease has begun
	draining       atomic.Bool
	offered        atomic.Bool // a run has been announced since the acquire loop last woke
}

// Run leases and samples packs until ctx ends or the coordinator drains the worker. It then releases its leases within
// five seconds and returns nil. It returns an error if it cannot start, because the configuration is invalid or the
// coordinator rejects the worker. It waits for a coordinator that does not respond, for at most Config.Idle.
//
// If the engine loses its device, the worker drains itself and returns the engine.DeviceLostError. Likewise, it returns
// feature.TooOld at the first grant from a coordinator that is too old.
func Run(ctx context.Context, t transport.Transport, cfg Config) error {
	if err := cfg.Validate(); err != nil {
		return err
	}
	w, err := newWorker(t, cfg.withDefaults())
	if err != nil {
		return err
	}
	if cfg.Share {
		w.server.SubscribeEarly(ctx)
	}
	if err := w.registerInTime(ctx); err != nil {
		w.logError(nil, w.server.CloseEarly())
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	life, end := context.WithCancel(job.WithCaches(context.WithoutCancel(ctx)))
	defer end()
	var services sync.WaitGroup
	for _, serve := range []func(context.Context) error{
		w.listen(transport.Notices), w.listen(transport.Decisions), w.acquire, w.renew, w.sendHeartbeats, w.watchResident,
		w.servePeers, w.exitWhenIdle,
	} {
		services.Go(func() {
			if err := chain.Guard(func() error { return serve(life) }); err != nil {
				w.cfg.Log.Error("worker component failed", "worker", cfg.Name, "error", err)
				w.drain("failed: " + err.Error())
			}
		})
	}
	reason := "preempted"
	select {
	case <-ctx.Done():
	case reason = <-w.signals.drain:
	}
	w.shutDown(life, reason)
	end()
	services.Wait()
	w.holds.Wait()
	if w.stuck.Load() && ctx.Err() == nil {
		return ErrStuck
	}
	freeing := errors.Join(w.slots.clearIdle(), w.runs.end(), w.programs.close())
	if refusal := w.refusal.Load(); refusal != nil {
		return errors.Join(*refusal, freeing)
	}
	switch lost := w.loss.cause(); {
	case lost == nil && !isDeviceLoss(freeing):
		return freeing
	case reason == lostReason && ctx.Err() == nil:
		return lost
	}
	return nil // it was asked to exit, and the end of the process frees the device
}

func newWorker(t transport.Transport, cfg Config) (*worker, error) {
	loopTimeout, err := watchdog.Timeout()
	if err != nil {
		return nil, err
	}
	w := &worker{
		cfg: cfg, loopTimeout: loopTimeout,
		class: Class(cfg.Engine, cfg.Version), transport: t, commands: commands{incarnation: uint64(time.Now().UnixNano())},
		signals: signals{
			acquire:   make(chan struct{}, 1),
			renew:     make(chan struct{}, 1),
			drain:     make(chan string, 1),
			heartbeat: make(chan struct{}, 1),
			leased:    make(chan struct{}, 1),
		},
	}
	w.runs = &runs{prepare: w.prepare, memory: &w.memory, prepared: func() { concurrent.Signal(w.signals.heartbeat) }}
	w.peers = &peers.Worker{Name: cfg.Name, Slots: cfg.Slots, Transport: t, Log: cfg.Log, Command: w.command, HoldsLease: w.holdsLease}
	w.server = peers.NewServer(w.peers, host{w})
	w.slots = newSlots(cfg.Slots, w.runs, &w.memory)
	w.memory = memory{limit: cfg.MemoryLimit, evict: w.evict, accounts: map[*run]*account{}}
	return w, nil
}

// evict frees the sessions of idle slots and, if runs is true, the runs that are not in use.
func (w *worker) evict(runs bool) {
	w.logError(nil, w.slots.clearIdle())
	if runs {
		w.logError(nil, w.runs.evict(0))
	}
}

// servePeers computes sums over rows for other workers.
func (w *worker) servePeers(ctx context.Context) error {
	if !w.cfg.Share {
		return nil
	}
	return w.server.Run(ctx)
}

// command returns the identifier for a new request.
func (w *worker) command() transport.Command {
	return transport.Command{Party: w.cfg.Name, Incarnation: w.commands.incarnation, Sequence: w.commands.last.Add(1) - 1}
}

// ask sends a request and waits up to requestTimeout for the reply.
func ask[R transport.Message](ctx context.Context, w *worker, m transport.Sealed) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return transport.Ask[R](ctx, w.transport, m)
}

// register announces the worker, retrying until a coordinator responds.
func (w *worker) register(ctx context.Context) error {
	features := feature.Own()
	if w.cfg.Compute != nil {
		features = append(slices.Clone(features), feature.Jobs, feature.Requests(task.RequestFormat))
	}
	if w.memory.limit > 0 { // a request that is made before the next MemoryUse depends on it
		engine, _, _ := strings.Cut(w.class, " ")
		features = append(slices.Clone(features), feature.Memory{Engine: engine, Bytes: w.memory.limit}.Feature())
	}
	_, err := retry(ctx, func(ctx context.Context) (*transport.Done, error) {
		m := &transport.Register{
			Command: w.command(), Class: w.class, Engine: w.cfg.Engine.Name(), Drey: w.cfg.Version, Host: w.cfg.Host, Slots: uint32(w.cfg.Slots),
			Width: uint32(w.cfg.Width), Features: strings.Join(features, ","), Node: w.cfg.Node, Devices: w.cfg.Devices,
		}
		done, err := ask[*transport.Done](ctx, w, m)
		if transport.KindOf(err) == transport.Corrupt && m.Devices != "" { // the devices came after the last release
			m.Devices = ""
			done, err = ask[*transport.Done](ctx, w, m)
		}
		return done, feature.CheckDecoded(err)
	})
	return err
}

// held returns the currently held leases.
func (w *worker) held() []*lease {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.leases)
}

// holdsLease reports whether this worker holds a live lease of a run.
func (w *worker) holdsLease(run transport.RunID) bool {
	return slices.ContainsFunc(w.held(), func(l *lease) bool { return l.Run == run && l.ctx.Err() == nil })
}

// find returns the lease for a reference, or nil if it is not held.
func (w *worker) find(ref transport.LeaseRef) *lease {
	for _, l := range w.held() {
		if l.LeaseRef == ref {
			return l
		}
	}
	return nil
}

// startLease starts work on a new lease.
func (w *worker) startLease(ctx context.Context, g *transport.Grant, asked time.Time, reply *transport.LeaseReply) {
	l := newLease(ctx, g, asked, time.Duration(reply.DurationMillis)*time.Millisecond, func() { concurrent.Signal(w.signals.acquire) })
	l.adopt = slices.Contains(reply.Moved, g.Lease.Run)
	l.countsLostDevices = slices.Contains(reply.Features, feature.LostDevices)
	w.refusesCosts.Store(!slices.Contains(reply.Features, feature.Costs))
	w.mu.Lock()
	if i := slices.IndexFunc(w.leases, func(x *lease) bool { return x.Run == l.Run }); i >= 0 {
		l.backlog = w.leases[i].backlog
	} else {
		l.backlog = &backlog{free: w.cfg.Backlog} // one per run, so that no run waits for another's blocks
	}
	w.leases = append(w.leases, l)
	w.mu.Unlock()
	w.cfg.Log.Info("lease", "run", l.Run, "pack", l.Pack, "epoch", l.Epoch, "block", g.Next)
	w.holds.Go(func() { w.runLease(l) })
}

// runLease samples and publishes a lease's blocks until it ends.
func (w *worker) runLease(l *lease) {
	var wg sync.WaitGroup
	for _, part := range []func(*lease) error{w.sample, w.send} {
		wg.Go(func() {
			err := chain.Guard(func() error { return part(l) })
			if err == errStopped {
				l.stop()
			} else {
				w.endLease(l, w.failureOf(l, err))
			}
		})
	}
	wg.Wait()
	l.mu.Lock()
	lost := len(l.pending)
	l.pending = nil
	l.mu.Unlock()
	l.backlog.release(lost)
	l.expiry.Stop()
	w.mu.Lock()
	w.leases = slices.DeleteFunc(w.leases, func(x *lease) bool { return x == l })
	w.mu.Unlock()
	w.reportEnd(l)
	concurrent.Signal(w.signals.acquire)
}

// failureOf returns the cause of a lease that an error ends, and remembers a trouble or the loss of the device.
func (w *worker) failureOf(l *lease, err error) error {
	if isDeviceLoss(err) {
		w.loss.keep(l)
		w.noteDeviceLoss(l.Run, err)
		return err
	}
	if errors.As(err, new(unfit)) || l.ctx.Err() != nil {
		return err
	}
	if t := w.noteTrouble(l.ctx, l.grant, err); t != nil {
		return unfit{t, shortageBackoff}
	}
	return err
}

// endLease ends a lease whose pack can't continue on this worker.
func (w *worker) endLease(l *lease, err error) {
	w.backOffIfUnfit(err)
	l.end(failed{err})
}

// backOffIfUnfit pauses lease requests after a pack that this worker cannot run. It must be called before the freed
// capacity becomes visible.
func (w *worker) backOffIfUnfit(err error) {
	u, ok := errors.AsType[unfit](err)
	if !ok {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.backoffUntil = time.Now().Add(u.backoff)
}

// failed is the cause of a lease whose pack cannot continue.
type failed struct{ err error }

func (f failed) Error() string { return f.err.Error() }
func (f failed) Unwrap() error { return f.err }
