package worker

// This file shares the passes over a run's rows with other workers, and tells the coordinator how fast this one makes its
// part. partition.go chooses the peers.

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/team"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// sharing is a worker's part in the passes over a run's rows, whether it makes them or serves a peer. The run may be a job.
type sharing struct {
	w        *worker
	run      *run
	grant    *transport.Grant // peers need its manifest
	rows     *team.Team
	sums     *pass.Holder  // the chains' pass over rows; nil for a job
	openTime time.Duration // that this worker took to open the run
	owned    atomic.Int64  // shards in this worker's part
	answered atomic.Int64  // requests served for peers
	begun    atomic.Bool   // the rows are assigned; before that every worker would fetch all of them
	leased   chan struct{} // capacity 1; wakes poll
	loader   loader

	ctx        context.Context // ends with Close
	end        context.CancelFunc
	background sync.WaitGroup

	slow      bool // passes are slow enough to be worth sharing
	partition partition

	mu      sync.Mutex                      // guards the fields below
	members []member                        // the current division; replaced, never changed in place
	skipped map[transport.PartyID]time.Time // peers to skip, and until when
	trials  map[transport.PartyID]time.Time // peers that are left out, and when to try them; zero during a trial
}

// Intervals and thresholds for sharing.
const (
	initialPollInterval = 50 * time.Millisecond // between membership queries before the first pass
	pollInterval        = 2 * time.Second       // between later queries
	minTimePerMessage   = 5 * time.Millisecond  // minimum pass time per message to justify sharing; a message takes up to 1 ms
	// minStall is the least lateness of a timer that counts as a stall of the process: several of a scheduler's time slices.
	minStall = 100 * time.Millisecond
)

// chainsPerRequest is roughly how many chains are batched into one request.
const chainsPerRequest = 8

var errNoSuchShard = transport.Errorf(transport.Invalid, "worker", "the table has no such shard")

// passThreads returns the threads for passes and replicas, as pass.Local takes them.
func (w *worker) passThreads() int {
	if w.cfg.Lanes {
		return 0 // a slot is the whole device
	}
	return w.cfg.Slots
}

// share starts sharing a run whose job has been loaded.
func (w *worker) share(r *run, g *transport.Grant) (*sharing, error) {
	s := &sharing{
		w:       w,
		run:     r,
		grant:   g,
		leased:  make(chan struct{}, 1),
		loader:  loader{loaded: map[int]bool{}},
		slow:    r.isJob() || r.job.Config.Rows != nil,
		skipped: map[transport.PartyID]time.Time{},
		trials:  map[transport.PartyID]time.Time{},
	}
	if err := s.open(w.passThreads()); err != nil {
		return nil, err
	}
	s.openTime = time.Since(r.began)
	s.ctx, s.end = context.WithCancel(context.Background())
	s.rows.Before = w.cfg.BeforeShards
	s.rows.Late = func() { w.reportOverdue(s.ctx, r.id, w.cfg.Name, task.ErrOverdue) } // so that its packs move
	s.rows.Failed = func(err error) { w.handOver(s.ctx, r, g, err) }
	if !s.slow {
		s.workAlone()
	}
	s.background.Go(func() {
		defer s.workAlone()
		if err := chain.Guard(func() error { return s.poll(s.ctx) }); err != nil {
			w.cfg.Log.Warn("failed to share passes over the rows", "run", r.id, "reason", err)
		}
	})
	return s, nil
}

// workAlone lets passes proceed without peers.
func (s *sharing) workAlone() {
	s.rows.Use([]team.Member{{Weight: 1, Threads: s.w.cfg.Slots}})
	s.begun.Store(true)
}

// open creates the local executor with the given number of threads.
func (s *sharing) open(threads int) error {
	lost := func(p task.Caller, err error) { s.skipPeer(p.(peer).name, err) }
	if s.run.isJob() {
		s.rows = team.New(s.run.rows, threads, lost)
		return nil
	}
	j := s.run.job
	own, err := pass.NewPass(s.run.watchdog.Engine(s.run.engine.engine), j.Bundle.Surrogate, j.Columns, j.Config.Rows, threads)
	if err != nil {
		return err
	}
	s.sums = own
	s.rows = team.Share(own, lost)
	if j.Config.Rows != nil { // without a lease its shards would never be assigned
		s.rows.Wanted = s.isLeased
	}
	return nil
}

// isLeased reports whether this worker holds a live lease of the run.
func (s *sharing) isLeased() bool { return s.w.holdsLease(s.run.id) }

// rest frees the memory of rows that are no longer in use.
func (s *sharing) rest() error {
	s.owned.Store(0)
	s.mu.Lock()
	s.members = nil
	s.mu.Unlock()
	return s.rows.Free()
}

// serve answers a peer's call.
func (s *sharing) serve(ctx context.Context, input []byte) ([]byte, error) {
	defer s.answered.Add(1)
	return s.rows.Serve(ctx, input)
}

// Close stops sharing. No pass may still be in progress.
func (s *sharing) Close() error {
	s.end()
	s.background.Wait()
	if s.sums != nil {
		return errors.Join(s.rows.Free(), s.sums.Close())
	}
	return s.rows.Free()
}

// poll reports this worker's shards and speed to the coordinator and, while the worker holds a lease of the run, keeps the
// division up to date.
func (s *sharing) poll(ctx context.Context) error {
	var reported int64 // passes and requests, as of last
	var stalled time.Duration
	for last := time.Now(); ctx.Err() == nil; {
		passes, took := s.rows.Made()
		made, leased := passes+s.answered.Load(), s.isLeased()
		active := made > reported
		if leased || active || s.owned.Load() > 0 {
			m := s.report(leased, made-reported, time.Since(last), stalled)
			reported, last = made, time.Now()
			list, err := s.w.askSharers(ctx, m)
			if err == nil && leased {
				s.slow = s.slow || took >= s.breakEven()
				s.scheduleTrials(ctx, list)
				if err := s.repartition(ctx, list); err != nil {
					return err
				}
			}
		}
		switch stalled = 0; {
		case leased && !s.begun.Load():
			concurrent.Await(ctx, nil, initialPollInterval)
		case active:
			stalled = sleepAndMeasure(ctx, pollInterval)
		default:
			concurrent.Await(ctx, s.leased, pollInterval)
		}
	}
	return nil
}

// report describes the last period, in which this worker made or served some passes, and its process stalled for a time.
func (s *sharing) report(leased bool, passes int64, period, stalled time.Duration) *transport.Sharers {
	m := &transport.Sharers{Run: s.run.id, Held: uint32(s.owned.Load()), Of: uint32(s.rows.Count()), Pass: s.progress(leased)}
	if passes > 0 {
		m.Rate = float64(passes) / max(period, time.Millisecond).Seconds()
	}
	load := s.rows.TakeLoad()
	if load.Shards > 0 { // a stall between two requests delays the next one just as much
		load.Busy = max(load.Busy, stalled)
	}
	m.Seconds, m.Busy, m.Summed = period.Seconds(), load.Busy.Seconds(), uint32(load.Shards)
	return m
}

// sleepAndMeasure sleeps, and returns for how much of that time the process was stalled, as it is when it swaps or is throttled.
func sleepAndMeasure(ctx context.Context, d time.Duration) (stalled time.Duration) {
	for begin := time.Now(); time.Since(begin) < d; {
		before := time.Now()
		if !concurrent.Await(ctx, nil, minStall) {
			break
		}
		if late := time.Since(before) - minStall; late >= minStall {
			stalled += late
		}
	}
	return stalled
}

// askSharers completes a request and sends it.
func (w *worker) askSharers(ctx context.Context, m *transport.Sharers) (*transport.SharerList, error) {
	m.Command = w.command()
	return ask[*transport.SharerList](ctx, w, m)
}

// reportOverdue tells the coordinator if a peer was dropped for being too slow. A peer that hangs can't measure that itself.
func (w *worker) reportOverdue(ctx context.Context, run transport.RunID, name transport.PartyID, reason error) {
	if errors.Is(reason, task.ErrOverdue) {
		_, err := w.askSharers(ctx, &transport.Sharers{Run: run, All: true, Overdue: string(name)})
		w.logError(nil, err)
	}
}

// progress returns what a job is doing, if this worker holds its lease.
func (s *sharing) progress(leased bool) string {
	passes, _ := s.rows.Made()
	if now := s.run.progress.String(); now != "" || passes == 0 || !leased || !s.run.isJob() {
		return now
	}
	return fmt.Sprintf("computing on one worker, after pass %d", passes)
}

// breakEven returns the shortest pass worth sharing when every worker has the rows in memory. It grows with the number
// of messages that the sums fill.
func (s *sharing) breakEven() time.Duration {
	b, size := s.run.job.Bundle.Surrogate, 1
	if b.Whole != nil {
		size += b.Values.Out[0].Shape[0]
	}
	messages := chainsPerRequest * bits.Len(uint(s.rows.Count())) * 8 * size / transport.MaxInline
	return minTimePerMessage * time.Duration(1+messages)
}
