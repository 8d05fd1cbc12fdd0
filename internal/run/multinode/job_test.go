package multinode

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

func newJob(dir string, task Task) *Job {
	return &Job{Task: task, Dir: dir, Command: []string{"run", "m"}, Note: func(string) {},
		ExitStatus: func(error) int { return 2 }, Gracefully: func(f func() error) error { return f() }}
}

// launch runs n tasks, and returns their errors and how many have led.
func launch(ctx context.Context, dir string, n int, lead func(context.Context, *Leader) error) (errs []error, leaders int) {
	errs = make([]error, n)
	var led atomic.Int32
	var tasks sync.WaitGroup
	for rank := range n {
		tasks.Go(func() {
			errs[rank] = newJob(dir, Task{Rank: rank}).Run(ctx, func(ctx context.Context, l *Leader) error {
				led.Add(1)
				return lead(ctx, l)
			})
		})
	}
	tasks.Wait()
	return errs, int(led.Load())
}

// TestOneLeader: a launch has one leader for longer than silentTime, shares its outcome, and ignores that of the last.
func TestOneLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		for _, outcome := range []error{nil, errors.New("no finite density"), nil} {
			errs, leaders := launch(t.Context(), dir, 16, func(context.Context, *Leader) error {
				time.Sleep(2 * silentTime)
				return outcome
			})
			if leaders != 1 {
				t.Errorf("%d leaders, want 1", leaders)
			}
			for rank, err := range errs {
				if (err == nil) != (outcome == nil) || err != nil && !strings.Contains(err.Error(), outcome.Error()) {
					t.Errorf("task %d: %v, want %v", rank, err, outcome)
				}
				if e, ok := errors.AsType[*LeaderError](err); !errors.Is(err, outcome) && (!ok || e.Status != 2) {
					t.Errorf("task %d lacks its leader's exit status: %#v", rank, err)
				}
			}
		}
	})
}

// killedLeader leaves the term of a leader that writes no more.
func killedLeader(t *testing.T, dir string, task Task) *Leader {
	t.Helper()
	if err := os.Mkdir(folder(dir), 0o700); err != nil {
		t.Fatal(err)
	}
	l, err := newJob(dir, task).claim(1)
	if l == nil {
		t.Fatal(err)
	}
	return l
}

func TestTakeOver(t *testing.T) {
	for name, c := range map[string]struct {
		task  Task
		waits bool
	}{
		"another job":       {Task{Job: "8", Restarts: 1}, true},
		"the same job":      {Task{Job: "7", Rank: 1}, true},
		"the job, requeued": {Task{Job: "7", Restarts: 1}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			dir, start := t.TempDir(), time.Now()
			old, led := killedLeader(t, dir, Task{Job: "7"}), false
			err := newJob(dir, c.task).Run(t.Context(), func(context.Context, *Leader) error { led = true; return nil })
			if waited := time.Since(start) >= silentTime; err != nil || !led || waited != c.waits {
				t.Errorf("%s: %v; led: %v, waited: %v", name, err, led, waited)
			}
			// The old leader was only paused.
			err = old.serve(t.Context(), func(ctx context.Context, _ *Leader) error {
				_ = concurrent.Sleep(ctx, time.Hour)
				return context.Cause(ctx)
			})
			if err == nil || !strings.Contains(err.Error(), "taken over") {
				t.Errorf("%s: the old leader ends with %v", name, err)
			}
			if l, err := newJob(dir, Task{}).claim(1); l != nil || err != nil {
				t.Errorf("%s: a term that was removed is claimed again (%v)", name, err)
			}
		})
	}
}

// TestAnotherCommand: a task with other inputs fails, even if the leader finishes before its first heartbeat.
func TestAnotherCommand(t *testing.T) {
	for part, change := range map[string]func(*Job){
		"--seed":    func(j *Job) { j.Command = append(j.Command, "--seed=2") },
		"the model": func(j *Job) { j.Program = "another trace" },
	} {
		for _, duration := range []time.Duration{time.Millisecond, time.Minute} {
			synctest.Test(t, func(t *testing.T) {
				other := newJob(t.TempDir(), Task{Rank: 1})
				change(other)
				outcome := make(chan error)
				launch(t.Context(), other.Dir, 1, func(context.Context, *Leader) error {
					go func() { outcome <- other.Run(t.Context(), func(context.Context, *Leader) error { return nil }) }()
					time.Sleep(duration)
					return nil
				})
				if err := <-outcome; err == nil || !strings.Contains(err.Error(), "differs in "+part+":") {
					t.Errorf("a task that differs in %s, beside a run of %v: %v", part, duration, err)
				}
			})
		}
	}
}

// TestAbsentTasks: a leader reports missing tasks once, without waiting for the end of a long run.
func TestAbsentTasks(t *testing.T) {
	for _, c := range []struct {
		size, followers int
		want            string
	}{{1, 0, ""}, {2, 1, ""}, {0, 1, ""}, {0, 0, "samples alone"}, {2, 0, "samples alone"}, {3, 1, "only 2 of 3"}} {
		synctest.Test(t, func(t *testing.T) {
			notes := make(chan string, 2)
			r := &Run{Model: modeldata.Model{Notice: func(line string) { notes <- line }}}
			r.Alone = func(context.Context, plan.Config, modeldata.Model, bool) error {
				time.Sleep(2 * assemblyTime)
				return nil
			}
			launch(t.Context(), t.TempDir(), 1+c.followers, func(ctx context.Context, l *Leader) error {
				l.Task.Size = c.size
				return l.aloneUntilJoined(ctx, r, l.began, false)
			})
			close(notes)
			if got := <-notes; !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
				t.Errorf("%+v: the note is %q", c, got)
			}
		})
	}
}

// TestLateTask: a task that starts after its launch has finished the run does not repeat it.
func TestLateTask(t *testing.T) {
	dir, leaders := t.TempDir(), 0
	for rank := range 2 {
		err := newJob(dir, Task{Rank: rank, Job: "7", Step: "0"}).Run(t.Context(), func(context.Context, *Leader) error { leaders++; return nil })
		if err != nil || leaders != 1 {
			t.Errorf("task %d: %v, after %d leaders", rank, err, leaders)
		}
	}
}

func TestReach(t *testing.T) {
	open, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer open.Close()
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil || closed.Close() != nil {
		t.Fatal(err)
	}
	if got, err := reach(t.Context(), []string{closed.Addr().String(), open.Addr().String()}); err != nil || got != open.Addr().String() {
		t.Errorf("reached %q (%v), want %v", got, err, open.Addr())
	}
}

func TestRemove(t *testing.T) {
	dir := t.TempDir()
	l := killedLeader(t, dir, Task{})
	if err := Remove(dir); err == nil || !Exists(dir) {
		t.Errorf("removing the run of a live leader: %v", err)
	}
	if err := errors.Join(l.publish(func(s *status) { s.Ended = interrupted }), Remove(dir)); err != nil || exists(dir) {
		t.Errorf("the directory stays (%v)", err)
	}
}

// TestFormat1 reads a folder of the first format.
func TestFormat1(t *testing.T) {
	j := newJob(filepath.Join("testdata", "format1"), Task{})
	j.Command = []string{"run", "eight-schools", "--seed=1"}
	if s, err := j.readState(); err != nil || !s.same {
		t.Errorf("state %+v (%v), want that of the same command", s, err)
	}
	last, err := latestTerm(j.Dir)
	if s, ok := last.read(); err != nil || !ok || s.Ended != done || s.who() != "task 2 on n3" {
		t.Errorf("status %+v (%v)", s, err)
	}
}
