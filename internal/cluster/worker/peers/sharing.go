package peers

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
	"github.com/drey-sampler/drey/internal/execute/watchdog"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/team"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Rows is the table of a run or a job, whose passes a worker shares.
type Rows struct {
	Table   shards.Table // of a job; nil for a run
	Threads int          // for the passes over Table

	Sums       *pass.Holder // the chains' pass over rows, which Sharing.Close closes; nil for a job
	Width      int          // the numbers that Sums adds for a chain
	IsStreamed bool         // the rows of Sums are not in every worker's memory

	OpenTime time.Duration // that this worker took to open the run
	Progress *pass.Progress
	Watchdog *watchdog.Watchdog                          // is held while shards are loaded
	Before   func(ctx context.Context, shards int) error // as in team.Team; with 0 shards it precedes any loading
	Failed   func(error)                                 // sees the errors of this worker's passes and loads
	Loaded   func()                                      // is called when shards have reached the disk
}

// areResident reports whether this worker's device holds all rows of a run, whose chains then need no peer.
func (r *Rows) areResident() bool { return r.Sums != nil && r.Sums.Resident() != nil }

// Sharing is a worker's part in the passes over a run's rows, whether it makes them or serves a peer. The run may be a job.
type Sharing struct {
	Rows
	Team *team.Team

	w        *Worker
	run      transport.RunID
	grant    *transport.Grant // peers need its manifest
	owned    atomic.Int64     // shards in this worker's part
	answered atomic.Int64     // requests served for peers
	begun    atomic.Bool      // the rows are assigned; before that every worker would fetch all of them
	leased   chan struct{}    // capacity 1; wakes poll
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

// Share starts sharing the rows of a grant's run.
func (w *Worker) Share(g *transport.Grant, rows Rows) *Sharing {
	s := &Sharing{
		Rows:    rows,
		w:       w,
		run:     g.Lease.Run,
		grant:   g,
		leased:  make(chan struct{}, 1),
		loader:  loader{loaded: map[int]bool{}},
		slow:    rows.Sums == nil || (rows.IsStreamed && !rows.areResident()),
		skipped: map[transport.PartyID]time.Time{},
		trials:  map[transport.PartyID]time.Time{},
	}
	s.ctx, s.end = context.WithCancel(context.Background())
	lost := func(p task.Caller, err error) { s.skipPeer(p.(peer).name, err) }
	if s.isJob() {
		s.Team = team.New(rows.Table, rows.Threads, lost)
	} else {
		s.Team = team.Share(rows.Sums, lost)
	}
	if rows.IsStreamed { // without a lease its shards would never be assigned
		s.Team.Wanted = s.isLeased
	}
	s.Team.Before = rows.Before
	s.Team.Failed = rows.Failed
	s.Team.Late = func() { w.reportOverdue(s.ctx, s.run, w.Name, task.ErrOverdue) } // so that its packs move
	if !s.slow {
		s.workAlone()
	}
	s.background.Go(func() {
		defer s.workAlone()
		if err := concurrent.Guard(func() error { return s.poll(s.ctx) }); err != nil {
			w.Log.Warn("failed to share passes over the rows", "run", s.run, "reason", err)
		}
	})
	return s
}

// workAlone lets passes proceed without peers.
func (s *Sharing) workAlone() {
	s.Team.Use([]team.Member{{Weight: 1, Threads: s.w.Slots}})
	s.begun.Store(true)
}

func (s *Sharing) isJob() bool { return s.Sums == nil }

// Leased reports that this worker has got a lease of the run.
func (s *Sharing) Leased() { concurrent.Signal(s.leased) }

// isLeased reports whether this worker holds a live lease of the run.
func (s *Sharing) isLeased() bool { return s.w.HoldsLease(s.run) }

// Rest frees the memory of rows that are no longer in use.
func (s *Sharing) Rest() error {
	s.owned.Store(0)
	s.mu.Lock()
	s.members = nil
	s.mu.Unlock()
	return s.Team.Free()
}

// Serve answers a peer's call.
func (s *Sharing) Serve(ctx context.Context, input []byte) ([]byte, error) {
	defer s.answered.Add(1)
	return s.Team.Serve(ctx, input)
}

// Close stops sharing. No pass may still be in progress.
func (s *Sharing) Close() error {
	s.end()
	s.background.Wait()
	if s.Sums != nil {
		return errors.Join(s.Team.Free(), s.Sums.Close())
	}
	return s.Team.Free()
}

// poll reports this worker's shards and speed to the coordinator and, while the worker holds a lease of the run, keeps the
// division up to date.
func (s *Sharing) poll(ctx context.Context) error {
	var reported int64 // passes and requests, as of last
	var stalled time.Duration
	for last := time.Now(); ctx.Err() == nil; {
		passes, took := s.Team.Made()
		made, leased := passes+s.answered.Load(), s.isLeased()
		active := made > reported
		if leased || active || s.owned.Load() > 0 {
			m := s.report(leased, made-reported, time.Since(last), stalled)
			reported, last = made, time.Now()
			list, err := s.w.askSharers(ctx, m)
			if err == nil && leased {
				s.slow = s.slow || (took >= s.breakEven() && !s.areResident())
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
func (s *Sharing) report(leased bool, passes int64, period, stalled time.Duration) *transport.Sharers {
	m := &transport.Sharers{Run: s.run, Held: uint32(s.owned.Load()), Of: uint32(s.Team.Count()), Pass: s.progress(leased)}
	if passes > 0 {
		m.Rate = float64(passes) / max(period, time.Millisecond).Seconds()
	}
	load := s.Team.TakeLoad()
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

// progress returns what a job is doing, if this worker holds its lease.
func (s *Sharing) progress(leased bool) string {
	passes, _ := s.Team.Made()
	if now := s.Progress.String(); now != "" || passes == 0 || !leased || !s.isJob() {
		return now
	}
	return fmt.Sprintf("computing on one worker, after pass %d", passes)
}

// breakEven returns the shortest pass worth sharing when every worker has the rows in memory. It grows with the number
// of messages that the sums fill.
func (s *Sharing) breakEven() time.Duration {
	messages := chainsPerRequest * bits.Len(uint(s.Team.Count())) * 8 * s.Width / transport.MaxInline
	return minTimePerMessage * time.Duration(1+messages)
}
