package provision

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/text/phrase"
)

// taskScript runs a worker in a Slurm task, in the cluster's folder. Slurm sends it USR1 shortly before the time limit.
// It then stops the worker, and asks for a successor if the worker had connected, which it shows by printing a URL. A
// task that is cancelled, idle or unable to connect gets none.
const taskScript = `#!/bin/sh
export GOMAXPROCS="${SLURM_CPUS_PER_TASK:-1}"
task="$1/task-${SLURM_ARRAY_JOB_ID}_${SLURM_ARRAY_TASK_ID}"
shift
"$@" >"$task.url" &
worker=$!
trap 'test -s "$task.url" && : >"$task.expired"; kill $worker' USR1
# Slurm usually sends TERM to the worker too, and a second one would not let that drain.
trap '(sleep 10; kill $worker) &' TERM
until wait $worker; status=$?; ! kill -0 $worker 2>/dev/null; do :; done
exit $status
`

// taskFiles returns the tasks' files whose names end in a suffix.
func (c *Cluster) taskFiles(suffix string) (paths []string) {
	entries, _ := os.ReadDir(c.dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), "task-") && strings.HasSuffix(e.Name(), suffix) {
			paths = append(paths, c.path(e.Name()))
		}
	}
	return paths
}

// expired returns a file for each task that has reached its time limit and has no successor yet.
func (c *Cluster) expired() []string { return c.taskFiles(".expired") }

func removeAll(paths []string) (err error) {
	for _, path := range paths {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}

// connectionProblem returns why a task of the latest job has not connected, or nil if none has said.
func (c *Cluster) connectionProblem() error {
	jobs := c.Slurm.jobIDs()
	for _, path := range c.taskFiles(".url") {
		name := strings.TrimSuffix(path[len(c.dir)+1:], ".url")
		if len(jobs) == 0 || !strings.HasPrefix(name, "task-"+jobs[len(jobs)-1]+"_") {
			continue
		}
		url, _ := os.ReadFile(path)
		log, _ := os.ReadFile(c.log(name))
		if len(url) == 0 && (strings.Contains(string(log), "waiting for NATS") || strings.Contains(string(log), "drey: ")) {
			return fmt.Errorf("a worker of %s has not connected to %s: %s (%s has more)\n"+
				"if a firewall or the host name is the cause, %s takes a --port and an --address that the nodes can reach",
				c.Name(), c.URL, c.lastLogLine(name), c.log(name), c.RestartCommand())
		}
	}
	return nil
}

const (
	resubmitInterval = 2 * time.Second
	// queueInterval is the time between calls of squeue, which sites ask to be used sparingly. For that long after a
	// task has expired, it is called every resubmitInterval instead.
	queueInterval = 30 * time.Second
)

// Resubmitter runs in the coordinator of a Slurm cluster. While runs are active, it submits a successor for each worker
// that has reached its time limit.
type Resubmitter struct {
	dir string
	log *slog.Logger

	mu     sync.Mutex // guards coming
	coming string
}

// NewResubmitter returns the Resubmitter of the cluster in dir.
func NewResubmitter(dir string, log *slog.Logger) *Resubmitter {
	return &Resubmitter{dir: dir, log: log}
}

// Coming says why Slurm has not provided a worker, or returns "" if it has.
func (r *Resubmitter) Coming() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.coming
}

// Run works until ctx ends. active reports whether any run needs workers.
func (r *Resubmitter) Run(ctx context.Context, active func() bool) {
	var next, hurry time.Time
	for seen := 0; concurrent.Sleep(ctx, resubmitInterval) == nil; {
		if !active() {
			next = time.Time{}
			r.setComing("")
			continue
		}
		now, expired := time.Now(), len((&Cluster{dir: r.dir}).expired())
		if expired > seen {
			hurry = now.Add(queueInterval)
		}
		if seen = expired; now.Before(next) && (expired == 0 || now.After(hurry)) {
			continue
		}
		coming, err := r.pass(ctx)
		if err != nil && ctx.Err() == nil {
			coming, hurry = "Slurm's workers can't be counted or resubmitted: "+err.Error(), now
			r.log.Warn("failed to count or resubmit workers", "reason", err.Error())
		}
		r.setComing(coming)
		next = now.Add(queueInterval)
	}
}

func (r *Resubmitter) setComing(text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.coming = text
}

// pass submits the successors that are due, and returns the text of Coming.
func (r *Resubmitter) pass(ctx context.Context) (coming string, err error) {
	c, err := open(r.dir)
	if err != nil || c.Slurm == nil {
		return "", err
	}
	if len(c.expired()) > 0 {
		n, err := c.resubmit(ctx)
		if err != nil {
			return "", err
		}
		if n > 0 {
			r.log.Info("resubmitted workers that reached their time limit", "workers", n)
		}
	}
	tasks, err := c.CountTasks(ctx)
	switch {
	case err != nil || tasks.Connected > 0:
		return "", err
	case tasks.Connecting > 0:
		return fmt.Sprintf("Slurm runs %s, which the coordinator has not heard from: drey up says why", phrase.Count(tasks.Connecting, "task")), nil
	case tasks.Queued > 0:
		return fmt.Sprintf("%s queued in Slurm", phrase.Count(tasks.Queued, "worker")), nil
	}
	return fmt.Sprintf("the cluster has no Slurm tasks left: %s submits new ones", c.RestartCommand()), nil
}

// resubmit submits a successor for each expired task that has left the queue, and returns their number.
func (c *Cluster) resubmit(ctx context.Context) (int, error) {
	unlock, err := c.lockAndReload()
	if err != nil {
		return 0, nil // drey up or drey down is at work, and settles the tasks
	}
	defer unlock()
	expired := c.expired()
	running, queued, err := c.Slurm.Count(ctx)
	n := min(len(expired), c.Slurm.Workers-running-queued)
	if err != nil || n <= 0 {
		return 0, err
	}
	if err := c.sbatch(ctx, n, func(args ...string) *exec.Cmd { return exec.Command(c.path(programFile), args...) }); err != nil {
		return 0, err
	}
	return n, errors.Join(c.save(), removeAll(expired[:n]))
}
