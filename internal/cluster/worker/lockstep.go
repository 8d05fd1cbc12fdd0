package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/worker/peers"
	"github.com/drey-sampler/drey/internal/execute/taskpool"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/phrase"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/transport"
)

// This file drives a lockstep warmup, as part of the first block of a run's first pack. The tasks of its rounds run on
// this worker's slots and on those of its peers (peers.Recruiter). Nothing is stored until the warmup ends:
// after a failure, the pack's next lease repeats it with the same bits.

// isLockstep reports whether the run's chains warm up in lockstep.
func (r *run) isLockstep() bool { return r.job.Config.Kernel.Traits().Lockstep }

// coresPerTask returns how many cores a task of a round can use, by summing parts of the rows at once.
func (w *worker) coresPerTask(r *run) int {
	if w.cfg.Lanes || r.lanes() > 1 {
		return 1
	}
	return max(1, r.parts)
}

// warmUp runs the lockstep warmup of a run's chains, and adds its decision and its gradients to a block.
func (w *worker) warmUp(l *lease, r *run, made *block) error {
	chains, dim := int64(r.manifest.Chains), int64(r.job.Bundle.Manifest.Dimension)
	if size := 8 * (chains*(1+2*dim) + (1+adapt.MaxDirections)*dim); size > transport.MaxContent {
		return fmt.Errorf("the states of %d chains take %s after a lockstep warmup, and at most %s can be sent: use fewer chains, or --kernel nuts",
			chains, phrase.Bytes(size), phrase.Bytes(transport.MaxContent))
	}
	d := &driver{w: w, run: r, pool: taskpool.New(w.coresPerTask(r))}
	defer func() { w.memory.shrink(r, d.reserved) }()
	for range w.cfg.Slots {
		d.pool.Add(&taskpool.Executor{Capacity: r.lanes(), Run: func(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
			return w.runTasks(ctx, r, shared, tasks)
		}})
	}
	batches := (int(chains) + r.lanes() - 1) / r.lanes()
	if missing := batches*w.coresPerTask(r) - w.cfg.Slots; w.cfg.Share && missing > 0 {
		ctx, stop := context.WithCancel(l.ctx)
		defer stop()
		x := &peers.Recruiter{Worker: w.peers, Grant: l.grant, Pool: d.pool, What: "the warmup", Lanes: r.lanes(), Wanted: missing}
		w.holds.Go(func() { x.Recruit(ctx) })
	}
	last := time.Now()
	decision, progress, err := r.program.WarmUp(l.ctx, chain.Ensemble{Chains: int(chains), Starts: r.job.Starts, Threads: w.cfg.Slots, OnRound: func(p lockstep.Progress) {
		l.mu.Lock()
		l.progress.Draws = uint64(p.Rounds)
		l.agreement = p.Agreement
		l.mu.Unlock()
		if w.cfg.Watcher != nil {
			w.cfg.Watcher.Round(p, time.Since(last))
		}
		last = time.Now()
	}}, d)
	if errors.Is(err, errStopped) {
		return errStopped
	} else if err != nil {
		return err
	}
	w.cfg.Log.Info("warmup ended", "run", r.id, "rounds", progress.Rounds, "gradients", progress.Gradients)
	made.decision, made.leapfrogs = decision, made.leapfrogs+int64(progress.AllGradients)
	return nil
}

// driver implements lockstep.Map on a pool, and accounts for the memory of the points that the warmup keeps.
type driver struct {
	w        *worker
	run      *run
	pool     *taskpool.Pool
	reserved int64 // bytes
}

// A warmup holds the results of workingRounds rounds, and of at most one in keptRounds of all rounds so far.
const workingRounds, keptRounds = 6, 2

func (d *driver) Run(ctx context.Context, shared []float64, tasks [][]float64) ([][]float64, error) {
	results := int64(len(tasks)) * 2 * 8 * int64(len(tasks[0])) // a result has two points
	more := results / keptRounds
	if d.reserved == 0 {
		more += workingRounds * results
	}
	err := d.w.memory.grow(ctx, d.run, more)
	if err != nil && ctx.Err() == nil { // the packs that wait for this warmup must not keep it from ending
		_, idle := d.w.load()
		d.w.release(ctx, slices.DeleteFunc(idle, func(l *lease) bool { return l.Run != d.run.id }), "the warmup needs its memory")
		err = d.w.memory.grow(ctx, d.run, more)
	}
	if err != nil {
		return nil, err
	}
	d.reserved += more
	return d.pool.Run(ctx, shared, tasks)
}

// runPeerTasks runs a peer's tasks of a round on all slots.
func (w *worker) runPeerTasks(ctx context.Context, r *run, shared []float64, tasks [][]float64) ([][]float64, error) {
	batches := slices.Collect(slices.Chunk(tasks, r.lanes()))
	results := make([][][]float64, len(batches))
	err := concurrent.For(w.cfg.Slots, len(batches), func(_, i int) (err error) {
		results[i], err = w.runTasks(ctx, r, shared, batches[i])
		return err
	})
	return slices.Concat(results...), err
}

// runTasks runs some tasks of a round, at most one per lane, on the next slot that the run is due.
func (w *worker) runTasks(ctx context.Context, r *run, shared []float64, tasks [][]float64) (results [][]float64, err error) {
	_, gradients, err := lockstep.ProgramOf(shared)
	if err != nil {
		return nil, err
	}
	if _, err := r.rounds.compile(r.program); err != nil {
		return nil, err
	}
	defer concurrent.Task("lockstep rounds", lockstep.RoundOf(shared))()
	err = w.slots.withSessions(ctx, r, forRounds, func(s *slot) (err error) {
		if w.halted.Load() {
			return errStopped
		}
		begin := time.Now()
		if results, err = s.tasks.Run(shared, tasks); err != nil {
			return err
		}
		return w.emulateGradients(ctx, begin, int64(gradients*len(tasks)))
	})
	return results, err
}

// roundPrograms holds a run's programs for the rounds, which are compiled when first needed.
type roundPrograms struct {
	once   sync.Once
	rounds *chain.Rounds
	err    error
}

func (x *roundPrograms) compile(p *chain.Program) (*chain.Rounds, error) {
	x.once.Do(func() { x.rounds, x.err = p.NewRounds(1) })
	return x.rounds, x.err
}

func (x *roundPrograms) close() error {
	if x.rounds == nil {
		return nil
	}
	return x.rounds.Close()
}
