package multinode

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/dirlock"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Leader is the task that plans the run, stores it and reports it.
type Leader struct {
	*Job
	term    term
	began   time.Time
	cluster string // its coordinator's directory, once it has one

	mu     sync.Mutex // guards status and its file
	status status
}

// claim returns the leader of a new term, or nil if another task has claimed it.
func (j *Job) claim(number int) (*Leader, error) {
	host, _ := os.Hostname() // without it, followers use the addresses
	l := &Leader{Job: j, term: term{j.Dir, number}, began: time.Now(), status: status{Task: j.Task, Host: host, Command: j.Command, Program: j.Program}}
	if won, err := l.term.begin(l.status); !won {
		return nil, err
	}
	return l, nil
}

// publish changes the status that followers read.
func (l *Leader) publish(change func(*status)) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.status)
	l.status.Beat++
	return writeJSON(l.term.path(statusFile), l.status)
}

var errDeposed = errors.New("another task has taken over")

// serve calls lead, shows meanwhile that this task is alive, and publishes the outcome. It returns errDeposed if the
// outcome is that of a later term.
func (l *Leader) serve(ctx context.Context, lead func(context.Context, *Leader) error) error {
	leading, depose := context.WithCancelCause(ctx)
	defer depose(nil)
	beats := l.startBeating(ctx, depose)
	l.tookPart = true
	err := l.withLock(leading, lead)
	beats()
	err = errors.Join(err, os.RemoveAll(l.term.path(certsDir)), l.publish(func(s *status) {
		switch {
		case err == nil:
			s.Ended = done
		case ctx.Err() != nil:
			s.Ended = interrupted
		default:
			s.Ended, s.Error, s.Exit = failed, err.Error(), l.ExitStatus(err)
		}
	}))
	if l.term.isOver() {
		l.removeLeftovers()
		return errDeposed
	}
	return err
}

// withLock calls lead while this task holds the run directory's lock, which fences the last leader. All writers in
// this process borrow it, so that none can acquire it anew after a later term.
func (l *Leader) withLock(ctx context.Context, lead func(context.Context, *Leader) error) error {
	lock, err := l.awaitLock(ctx)
	if err != nil {
		return err
	}
	if l.term.isOver() {
		return errors.Join(errDeposed, lock.Release())
	}
	l.fence = lock.Fence
	defer lock.Share()()
	defer context.AfterFunc(ctx, func() {
		if errors.Is(context.Cause(ctx), errDeposed) { // lead may take long to return, and the successor is waiting
			_ = lock.Release()
		}
	})()
	return errors.Join(lead(ctx, l), lock.Release())
}

// lockAttempts is how many heartbeats a leader that has just woken gets to notice its successor. It needs one.
const lockAttempts = 10

func (l *Leader) awaitLock(ctx context.Context) (*dirlock.Lock, error) {
	for attempt := 1; ; attempt++ {
		lock, err := dirlock.TakeOver(l.Dir)
		switch _, busy := errors.AsType[*dirlock.InUseError](err); {
		case !busy:
			return lock, err
		case attempt == lockAttempts:
			return nil, fmt.Errorf("%s is %w: wait for it, stop it, or choose another --out", l.Dir, err)
		case concurrent.Sleep(ctx, beatInterval) != nil:
			return nil, context.Cause(ctx)
		}
	}
}

// startBeating rewrites the status until stop is called, even after an interrupt: the term lasts until the coordinator
// has closed its files.
func (l *Leader) startBeating(ctx context.Context, depose context.CancelCauseFunc) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var beats sync.WaitGroup
	beats.Go(func() {
		for concurrent.Sleep(ctx, beatInterval) == nil {
			if l.term.isOver() {
				depose(errDeposed)
				return
			}
			_ = l.publish(func(*status) {}) // if this keeps failing, a follower takes over
		}
	})
	return func() {
		cancel()
		beats.Wait()
	}
}

// Run is a run for a Leader to make, with the steps that its user sees.
type Run struct {
	Config plan.Config
	Model  modeldata.Model

	// WithoutPaths removes the paths of other files from a text of the model.
	WithoutPaths func(text string) string
	// Reopen returns the model of a stored run, with its copy of the data.
	Reopen func(dir string) (modeldata.Model, error)

	// Alone makes the run on this machine and reports it. With resume it continues the one in the directory.
	Alone func(ctx context.Context, cfg plan.Config, m modeldata.Model, resume bool) error
	// Follow shows a run of the tasks' cluster until it ends.
	Follow func(context.Context, *client.Client, transport.RunID) error
	// Report checks and reports a run of the cluster, which is then in the run directory.
	Report func(context.Context, *prepared.Sampler) error
	// Open reports the complete run in the directory.
	Open func(context.Context) error
}

// Sample makes a run, or continues the one that the same command began.
func (l *Leader) Sample(ctx context.Context, r Run) error {
	s, err := l.readState()
	if err != nil {
		return err
	}
	changes := l.changes(&s, &r)
	s.same = len(changes) == 0
	if s.canContinue() && !(l.Overwrite && (s.hasResult() || s.failed)) {
		if s.isComplete() && l.Lone && l.Program == "" { // only a plan shows whether Go code has changed
			return l.open(ctx, &r)
		}
		p, err := l.replan(&s, &r)
		if err == nil {
			return l.resume(ctx, &s, &r, p)
		}
		if !l.Overwrite {
			return &plan.InputError{Err: fmt.Errorf("%w\n--overwrite replaces that run", err)}
		}
	}
	if !s.isEmpty() && !l.Overwrite && !(s.same && s.stale) {
		return l.refusal(&s, &r, changes)
	}
	if err := l.recordStart(); err != nil {
		return err
	}
	r.Config.Overwrite = l.Overwrite || s.same // which may have left the beginnings of a run
	return l.aloneUntilJoined(ctx, &r, l.began, false)
}

// StreamRows returns the setting stream-rows of the run that this job's command began, or "" if there is none. That run can continue
// only with its data held in the same way, however much memory is free now.
func (l *Leader) StreamRows() string {
	s, err := l.readState()
	if err != nil || !s.canContinue() { // Sample reports the error
		return ""
	}
	run, err := store.ReadRun(l.planDir(&s))
	if err != nil {
		return ""
	}
	return run.Settings.StreamRows
}

// replan returns the plan of the existing run, or an error if the model or its data have changed since.
func (l *Leader) replan(s *state, r *Run) (*prepared.Sampler, error) {
	dir := l.planDir(s)
	run, err := store.ReadRun(dir)
	if err != nil {
		return nil, err
	}
	quiet := r.Model
	quiet.Notice = nil
	if text := r.storedText(dir); text != nil {
		quiet.File.Text = text
	}
	p, err := local.Replan(dir, run, local.ContinueOptions{Stage: r.Config.Stage}, quiet)
	if err != nil {
		return nil, fmt.Errorf("the run in %s can't be continued: %w", l.place(), err)
	}
	r.Model.File = quiet.File
	return p, nil
}

// open reports the complete run of this job's command, without planning it again.
func (l *Leader) open(ctx context.Context, r *Run) error {
	l.noteComplete()
	if err := errors.Join(l.relocateRows(r.Model), l.removeCluster()); err != nil {
		return err
	}
	return r.Open(ctx)
}

func (l *Leader) noteComplete() { l.Note(fmt.Sprintf("the run in %s is already complete", l.place())) }

func (l *Leader) resume(ctx context.Context, s *state, r *Run, p *prepared.Sampler) error {
	if !slices.Equal(s.record.Command, l.Command) {
		s.record.Format, s.record.Command = recordFormat, l.Command
		if err := l.writeRecord(s.record); err != nil {
			return err
		}
	}
	if !s.shared { // otherwise the download will replace the directory's files
		if err := l.relocateRows(r.Model); err != nil {
			return err
		}
	}
	switch {
	case s.isComplete():
		l.noteComplete()
		if err := l.removeCluster(); err != nil {
			return err
		}
		if s.run.Cluster == "" {
			return r.Alone(ctx, r.Config, r.Model, true)
		}
		return r.Report(ctx, p)
	case s.shared:
		return l.share(ctx, r, p)
	}
	if l.Lone {
		l.Note(fmt.Sprintf("continuing the run in %s", l.place()))
	}
	created, _ := time.Parse(time.RFC3339, s.run.Created)
	if s.hasResult() {
		created = time.Time{}
	}
	return l.aloneUntilJoined(ctx, r, created, true)
}

const (
	// headStart is how long a leader waits for followers before it samples alone. Tasks that each have their own
	// directory lose that time, so it is only enough for a launcher that starts all tasks at once.
	headStart = 250 * time.Millisecond
	// joinTime is how long a follower may be late, as when a pod waits for its node. It bounds the work that is lost,
	// because a local run can't move to a cluster and has to start again.
	joinTime = 10 * time.Minute
)

var errJoined = errors.New("another task has joined")

// aloneUntilJoined makes a local run, as a process outside a job would. If a follower comes within joinTime of the
// run's start, the run starts again on all tasks.
func (l *Leader) aloneUntilJoined(ctx context.Context, r *Run, start time.Time, resume bool) error {
	if l.Coordinator == nil || l.Lone {
		start = time.Time{}
	}
	open := time.Since(start) < joinTime
	if !open || l.Task.Size == 1 || !l.awaitFollower(ctx, l.began.Add(headStart)) {
		alone, cancel := context.WithCancelCause(ctx)
		var watcher sync.WaitGroup
		watcher.Go(func() {
			if open && l.awaitFollower(alone, start.Add(joinTime)) {
				cancel(errJoined)
			} else if alone.Err() == nil {
				_ = l.publish(func(s *status) { s.Alone = true }) // only for a note
			}
		})
		brief := false // the run ended before the other tasks were overdue
		watcher.Go(func() {
			brief = concurrent.Sleep(alone, assemblyTime) != nil
			if !brief {
				l.noteAbsent(r)
			}
		})
		err := r.Alone(alone, r.Config, r.Model, resume)
		joined := errors.Is(context.Cause(alone), errJoined)
		cancel(nil)
		watcher.Wait()
		if brief && err == nil {
			l.noteAbsent(r)
		}
		if err == nil || !joined || ctx.Err() != nil || !errors.Is(err, errJoined) && !errors.Is(err, context.Canceled) {
			return err
		}
		l.Note("another task has joined: the run starts again on all tasks")
	}
	if err := l.recordStart(); err != nil {
		return err
	}
	return l.share(ctx, r, nil)
}

// noteAbsent reports tasks of this launch that have not come to the run directory. They may have their own, or see
// another disk at its path: a task can't tell which.
func (l *Leader) noteAbsent(r *Run) {
	const remedy = "To make one run, all tasks need the same inputs and the same --out, on a shared file system."
	switch present := 1 + l.term.count(tasksDir); {
	case r.Model.Notice == nil:
	case present == 1 && l.Task.Size != 1:
		r.Model.Notice(fmt.Sprintf("task %d samples alone: no other task has arrived in %s. %s", l.Task.Rank, l.Dir, remedy))
	case present < l.Task.Size:
		r.Model.Notice(fmt.Sprintf("only %d of %d tasks have arrived in %s. %s", present, l.Task.Size, l.Dir, remedy))
	}
}

// awaitFollower reports whether a follower joins before a deadline.
func (l *Leader) awaitFollower(ctx context.Context, until time.Time) bool {
	for pause := minPoll; l.term.count(tasksDir) == 0; pause = min(pause+pause/4, maxPoll) {
		if time.Now().After(until) || concurrent.Sleep(ctx, pause) != nil {
			return false
		}
	}
	return true
}
