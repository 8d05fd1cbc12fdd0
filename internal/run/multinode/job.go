package multinode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/allocation"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// Job is one task's view of the run that it shares with the other tasks.
type Job struct {
	Task      Task
	Dir       string // the run directory
	Place     string // the URL that Dir stands for, if it does
	Overwrite bool   // as --overwrite
	// Lone says that no other process shares the work. One with the same command waits for this one, and then opens or
	// continues the run.
	Lone bool

	// Command is the verb, the model and the sorted flags that determine the draws, with a Digest instead of each path.
	// Program identifies the trace of a Go model, which varies between releases and so does not outlive a term.
	// Tasks cooperate only if both are the same.
	Command []string
	Program string

	// Coordinator and Worker run the daemons. They are nil in a program that has none, whose leader samples alone.
	Coordinator func(context.Context, config.Coordinator) error
	Worker      func(context.Context, config.Worker) error
	Workers     config.Worker // the workers' engine, memory and version

	Note       func(line string)
	ExitStatus func(error) int
	// Gracefully calls its argument, and keeps an interrupted process alive until that returns.
	Gracefully func(func() error) error

	fence    dirlock.Fence // of the run directory, while this task leads
	tookPart bool          // it has led, or has seen a leader alive, so later terms continue its own launch
}

// Find returns this process's task, and whether a run in dir is to be made by a Job: a launcher or a scheduler has
// started the process, or a job has used dir before. A directory that a local run would refuse is left to
// that run, to say why.
func Find(dir string, overwrite bool, getenv func(string) string) (Task, bool) {
	if dir == "" || objectstore.IsURL(dir) {
		return Task{}, false
	}
	task, launched := Detect(getenv)
	if !launched {
		task = batchScript(getenv)
		launched = allocation.InJob(getenv)
	}
	// Vacant comes first: a leader creates the folder before anything else.
	return task, (launched && isAvailable(dir, overwrite)) || Exists(dir)
}

// FindLone is Find for a command that is to continue its own run wherever it is started. lone is as in Job.
func FindLone(dir string, overwrite bool, getenv func(string) string) (task Task, lone, ok bool) {
	task, launched := Detect(getenv)
	if !launched {
		task = batchScript(getenv)
	}
	return task, !launched, isAvailable(dir, overwrite) || Exists(dir)
}

// isAvailable reports whether a new run may begin in a directory.
func isAvailable(dir string, overwrite bool) bool {
	return store.Vacant(dir) || (overwrite && store.Exists(dir))
}

// place returns the run's location as its user knows it.
func (j *Job) place() string { return cmp.Or(j.Place, j.Dir) }

// Exists reports whether a job has used a run directory.
func Exists(dir string) bool { return exists(folder(dir)) }

func folder(dir string) string { return filepath.Join(dir, store.JobFolder) }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Run takes part in the run until it ends. It calls lead if this task is the first, or takes over from a leader that
// has gone. Otherwise it works for the leader, and fails if that does. So does a leader that has been replaced.
func (j *Job) Run(ctx context.Context, lead func(context.Context, *Leader) error) error {
	if err := os.MkdirAll(folder(j.Dir), 0o755); err != nil {
		return fmt.Errorf("--out %s: %w", j.Dir, err)
	}
	for ctx.Err() == nil {
		last, err := latestTerm(j.Dir)
		if err != nil {
			return err
		}
		if last.number > 0 {
			if vacant, err := j.follow(ctx, last); err != nil || !vacant {
				return err
			}
		}
		l, err := j.claim(last.number + 1)
		if err != nil {
			return err
		}
		if l == nil {
			continue
		}
		if err = l.serve(ctx, lead); !errors.Is(err, errDeposed) {
			return err
		}
		j.Note(fmt.Sprintf("another task has taken over the run in %s, because task %d was silent for %v", j.Dir, j.Task.Rank, silentTime))
	}
	return context.Cause(ctx)
}

// Remove deletes a run directory like store.Remove, together with what a job has left in it.
func Remove(dir string) error {
	if !Exists(dir) {
		return store.Remove(dir, store.Options{})
	}
	last, err := latestTerm(dir)
	if err != nil {
		return err
	}
	if s, ok := last.read(); ok && s.Ended == "" && last.isRecent() {
		return fmt.Errorf("%s is in use by %s: cancel its job first", dir, s.who())
	}
	if err := store.Remove(dir, store.Options{}); err != nil {
		return err
	}
	return errors.Join(os.RemoveAll(folder(dir)), os.Remove(dir))
}

// RequireLocal returns an error if several tasks made the run in dir, so that it lacks the checkpoints from which drey
// resume and drey extend continue.
func RequireLocal(dir string) error {
	if !Exists(dir) {
		return nil
	}
	switch run, err := store.ReadRun(dir); {
	case hasCluster(dir):
		return fmt.Errorf("%s holds an unfinished run of several tasks: repeat its drey run command to continue it, in a job or alone", dir)
	case err == nil && run.Cluster != "" && exists(filepath.Join(folder(dir), recordFile)): // not a download with a key
		return fmt.Errorf("%s holds a finished run of several tasks, which keeps no checkpoints: run it again with more --draws", dir)
	}
	return nil
}
