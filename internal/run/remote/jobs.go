package remote

// This file submits jobs (package task), and waits for them.

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/cluster/feature"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

const (
	// jobPatience is how long a job may be without a worker, because of a quota or of memory, before it is withdrawn.
	// Workers ask for packs at least every two seconds, however busy they are.
	jobPatience = 10 * time.Second
	// quietTime is how long a job runs before its stage is shown.
	quietTime = time.Second
)

// Compute is the task.Func of a worker.
func Compute(ctx context.Context, call task.Call) (any, error) {
	switch call.Kind {
	case task.Audit, task.Fit, task.BlockMap, task.Expand:
		return prepared.Measure(ctx, call)
	case task.Pass:
		return pass.Compute(ctx, call)
	case task.Plan, task.Review:
		return carryOutRequest(ctx, call)
	case task.Checks:
		conn, err := client.ForPlanner(call.Planner)
		if err != nil {
			return nil, err
		}
		return fitted.ComputeChecks(ctx, call, drawsFrom(conn))
	}
	return nil, fmt.Errorf("this version of drey has no job of kind %q", call.Kind)
}

// drawsFrom returns the function with which checks download their draws.
func drawsFrom(conn *client.Client) fitted.Fetch {
	return func(ctx context.Context, run transport.RunID, draws int, dir string) error {
		only := &transport.Excerpt{Sampling: true, Warmup: true, Stats: true}
		_, err := conn.Download(ctx, run, client.Wanted{Only: only, Draws: draws}, dir)
		return err
	}
}

// Origin lets a cluster check a run that was downloaded from it. notice may be nil.
func Origin(conn *client.Client, run transport.RunID, notice func(string)) *fitted.Origin {
	jobs := &jobRunner{conn: conn, name: task.ChecksPrefix + string(run), terms: dispatch.DefaultClusterOptions(), notice: notice}
	return &fitted.Origin{Jobs: jobs, Run: run}
}

// jobRunner implements task.Runner. It is not safe for concurrent use.
type jobRunner struct {
	conn        *client.Client
	name, model string // shown in lists
	terms       dispatch.ClusterOptions
	// awaitsWorkers lets a job wait for the first worker of a cluster that starts them on demand.
	awaitsWorkers bool
	// isSurvey says that the jobs are the first to read the rows, so the user is told if this machine must.
	isSurvey bool
	// keepsData leaves the removal of a finished job to the caller, so that the data stay on the cluster for its run.
	keepsData bool
	// isDerived says that a planner submits the jobs. It waits for a quota or a slot, and gives up a job that is too large for
	// the workers: to compute the job itself would evade those limits.
	isDerived bool
	forbidden bool                                  // any job fails with errNeedsJob
	stage     func(text string, took time.Duration) // as in plan.Config; may be nil
	notice    func(line string)                     // may be nil

	used     bool  // it has been given a job
	tooLarge error // of the last job that it gave up for that reason
	kept     []transport.RunID
	rows     int // that the current job reads together with its peers
}

// Run implements task.Runner.
func (j *jobRunner) Run(ctx context.Context, s task.Spec, result any) error {
	if j.forbidden {
		return errNeedsJob
	}
	j.used = true
	err := j.run(ctx, s, result)
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err == nil, errors.Is(err, task.ErrDeclined), errors.Is(err, task.ErrStopped), errors.Is(err, errNoWorker):
		return err
	}
	if j.notice != nil {
		place := "on this machine, since the cluster did not"
		if j.isDerived {
			place = "in the planner, since its job failed"
		}
		j.notice(fmt.Sprintf("%s %s: %v", s.Kind.Phase(), place, err))
	}
	return task.ErrDeclined
}

func (j *jobRunner) run(ctx context.Context, s task.Spec, result any) (err error) {
	j.awaitsWorkers = j.awaitsWorkers || s.Rows != nil // or all rows would pass through this machine
	j.terms.Engine = cmp.Or(s.Engine, j.terms.Engine)
	j.rows = 0
	if s.Rows != nil {
		j.rows = s.RowCount
	}
	workers, unable := j.workers(ctx)
	if unable != "" {
		if j.isSurvey && j.notice != nil && ctx.Err() == nil {
			j.notice("this machine reads all rows before the run, since " + unable)
		}
		return task.ErrDeclined
	}
	encoded, err := task.Encode(s.Args)
	if err == nil && s.Rows != nil {
		encoded.Rows, err = json.Marshal(s.Rows)
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel(nil)
	var companion transport.RunID
	var companionWorks atomic.Bool
	if s.Companion != "" && idleWorkers(workers) > 1 {
		if companion, err = j.submit(ctx, s.Companion, encoded, "", workers); err != nil {
			return err
		}
		defer func() { j.dispose(ctx, companion, j.hasEnded(ctx, companion)) }()
		watcher.Go(func() { // a user who stops either job means both
			last, err := j.conn.Watch(ctx, companion, func(s *transport.RunStatus) { companionWorks.Store(s.State == transport.Warming) })
			if err == nil && last.State == transport.Stopped {
				cancel(stopped(companion))
			}
		})
	}
	id, err := j.submit(ctx, s.Kind, encoded, companion, workers)
	if err != nil {
		return err
	}
	defer func() { j.dispose(ctx, id, err == nil) }()
	if err := j.await(ctx, id, s, &companionWorks); err != nil {
		return err
	}
	return whileShared(func() error { return j.conn.JobResult(ctx, id, result) })
}

// workers chooses the group of the jobs, and returns its live workers or why the cluster can't take a job.
// Another version might give other bits.
func (j *jobRunner) workers(ctx context.Context) (live []transport.WorkerSummary, unable string) {
	ctx, cancel := context.WithTimeout(ctx, jobPatience)
	defer cancel()
	about, err := j.conn.About(ctx)
	switch {
	case err != nil:
		return nil, "the cluster does not answer"
	case about.Version != build.Drey():
		return nil, "the coordinator has another version of drey"
	case j.conn.MayChange() != nil:
		return nil, "the credentials are read-only"
	}
	takesJobs := func(class string) bool { return slices.Contains(classFeatures(about, class), feature.Jobs) }
	j.terms = ChooseGroup(j.terms, "", about)
	if !slices.ContainsFunc(groupsOf(about), func(g feature.Group) bool { return g.Serves(j.terms.Engine) }) {
		j.terms.Engine = "" // a job runs on the host, so any worker will do
	}
	live = fleet{WorkerList: about}.live(j.terms.Engine)
	for _, w := range live {
		if !feature.HasVersion(w.Class, about.Version) || !takesJobs(w.Class) {
			return nil, fmt.Sprintf("the worker %s has another version of drey", w.Worker)
		}
	}
	if len(live) > 0 || (j.awaitsWorkers && takesJobs(feature.OnDemand)) {
		return live, ""
	}
	return nil, "the cluster has no worker"
}

func idleWorkers(workers []transport.WorkerSummary) (n int) {
	for _, w := range workers {
		if w.Packs < w.Slots {
			n++
		}
	}
	return n
}

// submit uploads a job's arguments, and submits it.
func (j *jobRunner) submit(
	ctx context.Context, kind task.Kind, args task.Encoded, companion transport.RunID, workers []transport.WorkerSummary,
) (id transport.RunID, err error) {
	err = whileShared(func() error {
		objects, err := task.Put(ctx, j.conn.Put(), args)
		if err == nil {
			id, err = j.submitManifest(ctx, task.NewManifest(kind, objects, companion), workers)
		}
		return err
	})
	return id, err
}

// submitManifest completes a job's manifest and submits it.
func (j *jobRunner) submitManifest(ctx context.Context, m *transport.Manifest, workers []transport.WorkerSummary) (_ transport.RunID, err error) {
	about := store.Run{
		Format:      store.FormatVersion,
		Model:       j.model,
		Created:     time.Now().UTC().Format(time.RFC3339),
		SubmittedBy: Submitter(),
		Priority:    j.terms.Priority,
	}
	about.Versions.Drey = build.Drey()
	about.Settings.Chains = 1
	if j.rows > 0 {
		about.Table = &store.TableSize{Rows: j.rows}
	}
	if j.terms.MaxWait > 0 {
		about.MaxWait = j.terms.MaxWait.String()
	}
	if m.About, err = about.Description(); err != nil {
		return "", err
	}
	m.Lease, m.Engine = uint32(j.terms.Lease.Milliseconds()), j.terms.Engine
	for _, w := range workers { // a job runs on the host, so a worker with any engine can repeat it
		if !slices.Contains(m.Classes, w.Class) {
			m.Classes = append(m.Classes, w.Class)
		}
	}
	return j.conn.Submit(ctx, m, j.name, 0)
}

// await waits until a job has ended. It fails unless there is a result.
func (j *jobRunner) await(ctx context.Context, id transport.RunID, s task.Spec, companionWorks *atomic.Bool) error {
	ctx, withdraw := context.WithCancelCause(ctx)
	defer withdraw(nil)
	defer pass.Relay(ctx, "")
	began := time.Now()
	var excused time.Duration // spent waiting for workers to start, or for the companion to free the quota
	last, err := j.conn.Watch(ctx, id, func(status *transport.RunStatus) {
		worked := duration(status.Warmup + status.Sampling)
		pass.Relay(ctx, fmt.Sprintf("job %s: %s", id, cmp.Or(status.Notice, s.Kind.Phase())))
		j.show(s.Kind, status, time.Since(began))
		unleased := duration(status.Seconds) - worked
		if status.State != transport.Waiting || j.isDerived {
			return
		}
		live, unable := j.workers(ctx)
		isHealthy := func(w transport.WorkerSummary) bool { return !w.Troubled }
		inOutage := s.Rows != nil && !slices.ContainsFunc(live, isHealthy) // the coordinator retries, and then fails the job
		if (unable == "" && (len(live) == 0 || inOutage)) || companionWorks.Load() {
			excused = unleased
		} else if unleased-excused > jobPatience {
			withdraw(fmt.Errorf("no worker took the job within %v", jobPatience))
		}
	})
	if j.stage != nil && time.Since(began) >= quietTime {
		j.stage("", 0)
	}
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil && transport.KindOf(err) == transport.NotFound: // it was removed
		return stopped(id)
	case err != nil:
		return err
	case last.State == transport.Failed:
		if causes, ok := strings.CutPrefix(last.Error, feature.NoWorkerPrefix); ok {
			return fmt.Errorf("%w%s", errNoWorker, causes)
		}
		if j.isDerived && feature.ExceedsWorkers(last.Error) {
			j.tooLarge = fmt.Errorf("%w of %s: %s", errNoWorker, s.Kind.Phase(), last.Error)
			return j.tooLarge
		}
		return errors.New(last.Error)
	case waitedTooLong(last):
		return fmt.Errorf("%w: %s", stopped(id), last.Error)
	case last.State == transport.Stopped:
		return stopped(id)
	}
	return nil
}

// errNoWorker ends a command whose rows no worker can read or store, and a plan whose job no worker can hold. To do the work
// here would only delay the same end of its run.
var errNoWorker = trouble.Mark(trouble.Storage, feature.NoWorkerPrefix, errors.New(feature.NoWorkerPrefix))

// duration converts a time of a status, which the coordinator counts in milliseconds.
func duration(seconds float64) time.Duration {
	return time.Duration(seconds * float64(time.Second)).Round(time.Millisecond)
}

func stopped(id transport.RunID) error { return fmt.Errorf("job %s was %w", id, task.ErrStopped) }

func (j *jobRunner) show(kind task.Kind, status *transport.RunStatus, took time.Duration) {
	if j.stage == nil || took < quietTime || status.State.Ended() {
		return
	}
	text := fmt.Sprintf("%s on the cluster, as job %s", kind.Phase(), status.Run)
	if status.Notice != "" {
		text += "\n" + status.Notice
	}
	j.stage(text, took)
}

func (j *jobRunner) hasEnded(ctx context.Context, id transport.RunID) bool {
	status, err := j.conn.Status(ctx, id)
	return err == nil && status.State.Ended()
}

// dispose removes a job, or leaves one that has ended to removeKept.
func (j *jobRunner) dispose(ctx context.Context, id transport.RunID, ended bool) {
	if j.isDerived && ctx.Err() != nil { // the planner's successor needs it, and the coordinator ends it with the request
		return
	}
	if ended && j.keepsData {
		j.kept = append(j.kept, id)
		return
	}
	remove(ctx, j.conn, id)
}

func (j *jobRunner) removeKept(ctx context.Context) {
	for _, id := range j.kept {
		remove(ctx, j.conn, id)
	}
}
