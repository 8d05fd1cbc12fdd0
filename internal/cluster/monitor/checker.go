package monitor

import (
	"cmp"
	"context"
	"math"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// Checker computes and stores the final verdicts of run directories in the background, on one core. It takes the smallest
// run first, and interrupts a check for runs that are much smaller. It is safe for concurrent use.
type Checker struct {
	life context.Context
	end  context.CancelFunc
	work sync.WaitGroup

	mu    sync.Mutex      // guards the fields below
	jobs  map[string]*job // by directory
	queue []*job
	busy  bool
}

// job is the check of a directory.
type job struct {
	dir     string
	version string  // identifies the draws
	size    float64 // of the directory, in bytes
	save    func(ctx context.Context, record []byte) error
	life    context.Context
	cancel  context.CancelFunc

	done  chan struct{} // closed once the fields below are set
	found finding
	err   error
	ended time.Time
}

const (
	// interruptRatio is how many times smaller a run must be to interrupt a check. It bounds the checks that hold memory.
	interruptRatio = 2
	// retryAfter is the time until a run that could not be read is tried again.
	retryAfter = time.Minute
)

// unreadable is verdict.Verdict.Pending for such a run.
const unreadable = "the draws can't be read, and the summary says why"

// NewChecker returns an idle Checker, which must be closed.
func NewChecker() *Checker {
	c := &Checker{jobs: map[string]*job{}}
	c.life, c.end = context.WithCancel(context.Background())
	return c
}

// Close ends the checks.
func (c *Checker) Close() error {
	c.mu.Lock()
	c.end()
	c.mu.Unlock()
	c.work.Wait()
	return nil
}

// Lookup returns the final verdicts of the runs in some directories, which no process writes; "" stands for no run. It waits
// at most patience for those that are not stored, and that no earlier call has asked for. The rest are not checked yet.
func (c *Checker) Lookup(ctx context.Context, dirs []string, patience time.Duration) []verdict.Verdict {
	out, jobs := make([]verdict.Verdict, len(dirs)), make([]*job, len(dirs))
	var added []*job
	for i, dir := range dirs {
		if dir == "" {
			continue
		}
		run, err := store.ReadRun(dir)
		if err != nil || !run.Schema.SampleStats {
			continue
		}
		var stored, isNew bool
		if out[i], stored = verdict.Stored(run); stored {
			continue
		}
		save := func(_ context.Context, record []byte) error { return store.SaveVerdict(dir, record) }
		if jobs[i], isNew = c.request(dir, run, save); isNew {
			added = append(added, jobs[i])
		}
	}
	c.start()
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, j := range added {
		await(ctx, j.done)
	}
	for i, j := range jobs {
		if j != nil {
			out[i] = j.finding().verdict
		}
	}
	return out
}

// request queues the check of a directory, unless it has one for these draws. save stores the verdict. Its errors are
// ignored, since a directory may be read-only.
func (c *Checker) request(dir string, run *store.Run, save func(context.Context, []byte) error) (_ *job, isNew bool) {
	version := verdict.Fingerprint(run)
	if info, err := os.Stat(dir); err == nil && run.State == store.Running { // it was killed, and may have been resumed since
		version += info.ModTime().String()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	j := c.jobs[dir]
	if j != nil && j.version == version && !(j.isDone() && j.err != nil && time.Since(j.ended) > retryAfter) {
		return j, false
	}
	if j != nil {
		j.cancel()
	}
	j = &job{dir: dir, version: version, save: save, done: make(chan struct{})}
	j.life, j.cancel = context.WithCancel(c.life)
	bytes, _ := store.Size(dir) // the check reports an error
	j.size = float64(bytes)
	c.jobs[dir], c.queue = j, append(c.queue, j)
	return j, true
}

// start begins to work off the queue.
func (c *Checker) start() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queue) == 0 || c.busy || c.life.Err() != nil {
		return
	}
	c.busy = true
	c.work.Go(func() { c.drain(math.Inf(1)) })
}

// forget ends and drops the check of a directory.
func (c *Checker) forget(dir string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if j := c.jobs[dir]; j != nil {
		j.cancel()
		delete(c.jobs, dir)
	}
}

// drain makes the queued checks of runs below a size.
func (c *Checker) drain(limit float64) {
	for j := c.next(limit); j != nil; j = c.next(limit) {
		j.err = guard(func() error { return c.check(j) })
		j.ended = time.Now()
		j.cancel()
		close(j.done)
	}
}

// next takes the smallest job below a size from the queue, or returns nil.
func (c *Checker) next(limit float64) *job {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queue) == 0 {
		c.busy = !math.IsInf(limit, 1) // only the outermost call of drain ends the work
		return nil
	}
	j := slices.MinFunc(c.queue, func(a, b *job) int { return cmp.Compare(a.size, b.size) })
	if !(j.size < limit) {
		return nil
	}
	c.queue = slices.DeleteFunc(c.queue, func(other *job) bool { return other == j })
	return j
}

// check sets a job's finding, and stores its verdict.
func (c *Checker) check(j *job) error {
	if err := j.life.Err(); err != nil {
		return err
	}
	files, err := store.Open(j.dir)
	if err != nil {
		return err
	}
	defer files.Close()
	e, err := verdict.Gather(j.life, verdict.OnDisk{Reader: files}, verdict.Scope{Yield: func() { c.drain(j.size / interruptRatio) }})
	if err != nil {
		return err
	}
	j.found = finding{e.Verdict(), parametersOf(e, (*verdict.Column).ESS)}
	j.found.verdict.NoteMissingChecks(files.Run())
	if record := verdict.Record(files.Run(), j.found.verdict); record != nil {
		_ = j.save(j.life, record)
	}
	return nil
}

func (j *job) isDone() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// finding returns the job's result, or why it has none.
func (j *job) finding() finding {
	switch {
	case !j.isDone():
		return finding{verdict: verdict.Verdict{Pending: verdict.BeingChecked}}
	case j.err != nil:
		return finding{verdict: verdict.Verdict{Pending: unreadable}}
	}
	return j.found
}
