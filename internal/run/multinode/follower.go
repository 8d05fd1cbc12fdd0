package multinode

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/auth"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// A follower reads its leader's status often at first, and then spares the file server.
const (
	minPoll = 20 * time.Millisecond
	maxPoll = 500 * time.Millisecond
)

// LeaderError is a follower's error when its leader has failed. All tasks exit with the leader's status, because
// launchers combine them: MPICH would turn 1 and 2 into 3, which means something else.
type LeaderError struct {
	Text   string
	Status int
}

func (e *LeaderError) Error() string { return e.Text }

// follow works for the leader of a term. vacant says that the leader has gone without an outcome for this task, which
// should then claim the next term.
func (j *Job) follow(ctx context.Context, t term) (vacant bool, err error) {
	f := &follower{Job: j, term: t}
	defer func() { err = errors.Join(err, f.leave()) }()
	first, _ := t.read()
	last, silent := first, time.Duration(0)
	for pause := minPoll; silent < silentTime && !t.isOver(); pause = min(pause+pause/4, maxPoll) {
		if s, ok := t.read(); ok {
			if s.Beat != last.Beat {
				silent = 0
			}
			last = s
		}
		differing := j.differencesFrom(&last)
		mine := len(differing) == 0
		switch alive := last.Beat != first.Beat; {
		case last.Ended == interrupted, j.Task.succeeds(last.Task):
			return true, nil
		case !mine && (alive || j.tookPart) && last.Ended != failed: // even if it has just finished, or --overwrite would replace its run
			return false, &plan.InputError{Err: fmt.Errorf("%s is in use by %s, which differs in %s: "+
				"give all tasks the same inputs for one run, or each its own --out", j.Dir, last.who(), strings.Join(differing, ", "))}
		case j.Lone && (last.Ended != "" || j.wasKilled(&last, silent)):
			return true, nil
		case j.Lone:
			if alive && !f.noted {
				f.noted = true
				j.Note(fmt.Sprintf("waiting for the process on %s that is making the run in %s", last.Host, j.Dir))
			}
		case last.Ended != "" && !(mine && (alive || j.tookPart || j.Task.isSiblingOf(last.Task))): // the outcome of an earlier launch
			return true, nil
		case last.Ended == failed:
			return false, &LeaderError{fmt.Sprintf("%s failed: %s", last.who(), last.Error), max(1, last.Exit)}
		case last.Ended != "":
			return false, nil
		case mine:
			j.tookPart = j.tookPart || alive
			if err := f.obey(ctx, &last, alive); err != nil && !t.isOver() {
				return false, err
			}
		}
		if err := concurrent.Sleep(ctx, pause); err != nil {
			return false, context.Cause(ctx)
		}
		silent += pause // not the clock's time, during which a scheduler may have suspended all tasks
	}
	if silent >= silentTime {
		j.Note(fmt.Sprintf("the task that led the run in %s has been silent for %v: another takes over", j.Dir, silentTime))
	}
	return true, nil
}

// lockTime is how long a leader gets to lock the directory after it has claimed its term. One that is slower is replaced,
// which is safe.
const lockTime = beatInterval / 2

// wasKilled reports whether a leader without followers has ended without saying so, as its lock shows before silentTime.
func (j *Job) wasKilled(leader *status, silent time.Duration) bool {
	return len(leader.Addresses) == 0 && silent >= lockTime && dirlock.Holder(j.Dir) == ""
}

// follower is a task's part in another's term.
type follower struct {
	*Job
	term   term
	log    *os.File // nil until it has joined
	worker *service // nil until the leader has wanted workers
	noted  bool
}

// obey starts or stops the worker, as the leader's status asks.
func (f *follower) obey(ctx context.Context, s *status, alive bool) (err error) {
	if f.log == nil {
		f.log, err = os.Create(f.term.path(tasksDir, fmt.Sprintf("%d-%.8s.log", f.Task.Rank, rand.Text())))
		if err != nil && !f.term.isOver() {
			return err
		}
		return nil
	}
	switch {
	case s.Alone && alive && !f.noted:
		f.noted = true
		f.Note(fmt.Sprintf("task %d is idle: %s samples alone", f.Task.Rank, s.who()))
	case len(s.Addresses) == 0 && f.worker != nil:
		f.worker.cancel()
	case len(s.Addresses) > 0 && f.worker == nil && f.Worker != nil && alive: // a dead leader's port may be another's by now
		leader := *s
		f.worker = f.startService(ctx, func(ctx context.Context) error {
			address, err := reach(ctx, leader.Addresses)
			if err != nil {
				return fmt.Errorf("task %d can't reach %s: %w; the nodes must accept TCP connections from each other", f.Task.Rank, leader.who(), err)
			}
			mark := f.term.path(workersDir, filepath.Base(f.log.Name()))
			if err := os.WriteFile(mark, nil, 0o644); err != nil {
				return err
			}
			defer os.Remove(mark)
			return f.work(ctx, f.Workers, f.term, address, f.log)
		})
	case f.worker != nil && f.worker.hasEnded():
		return f.worker.err
	}
	return nil
}

// leave stops the worker. Its error has been reported, or no longer matters.
func (f *follower) leave() error {
	if f.worker != nil {
		_ = f.worker.stop()
	}
	if f.log == nil {
		return nil
	}
	if err := f.log.Close(); !f.term.isOver() { // on NFS, closing a deleted file fails
		return err
	}
	return nil
}

const (
	dialTimeout = 3 * time.Second
	// reachTime is longer than silentTime, so that a leader that has died is replaced instead of blamed.
	reachTime = 2 * silentTime
)

// reach returns the first address that accepts a connection. Nodes have several networks, and pods no name in DNS.
func reach(ctx context.Context, addresses []string) (string, error) {
	for until := time.Now().Add(reachTime); ; {
		var problems []string
		for _, address := range addresses {
			conn, err := (&net.Dialer{Timeout: dialTimeout}).DialContext(ctx, "tcp", address)
			if err == nil {
				return address, conn.Close()
			}
			problems = append(problems, err.Error())
		}
		if time.Now().After(until) || concurrent.Sleep(ctx, maxPoll) != nil {
			return "", errors.New(strings.Join(problems, "; "))
		}
	}
}

// work runs this task's worker until ctx ends.
func (j *Job) work(ctx context.Context, cfg config.Worker, t term, address string, log *os.File) (err error) {
	cfg.NATS, cfg.Log = "tls://"+address, slog.New(slog.NewTextHandler(log, nil))
	if cfg.Credentials, err = auth.Load(t.path(certsDir, string(auth.Worker))); err != nil {
		return err
	}
	return j.Worker(ctx, cfg)
}

// service is a daemon in a goroutine.
type service struct {
	cancel context.CancelFunc
	ended  chan struct{}
	err    error // set before ended is closed; nil if it was cancelled
}

func (j *Job) startService(ctx context.Context, run func(context.Context) error) *service {
	ctx, cancel := context.WithCancel(ctx)
	s := &service{cancel: cancel, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		if err := j.Gracefully(func() error { return run(ctx) }); ctx.Err() == nil {
			s.err = err
		}
	}()
	return s
}

func (s *service) hasEnded() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

func (s *service) stop() error {
	s.cancel()
	<-s.ended
	return s.err
}
