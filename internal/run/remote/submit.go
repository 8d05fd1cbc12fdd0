// Package remote runs models on a cluster, and is the counterpart of package local. A submitter stores a request (order.go),
// and waits for its plan (await.go), which a worker makes (planner.go). If no worker can, the submitter makes it, by the same
// code (submit.go). Either leaves the slow measurements and the checks to workers (jobs.go). See ADR 0112.
package remote

import (
	"context"
	"errors"
	"os"
	"os/user"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/job"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Submission is a run to plan and submit.
type Submission struct {
	Name   string // shown in lists
	Config plan.Config
	Model  modeldata.Model
	Terms  dispatch.ClusterOptions

	request transport.RunID // that this machine's user has stored for the run; "" for none
	verify  func() error    // is called before the run is submitted; may be nil
}

// Submit plans a run on this machine, uploads what it needs and submits it. It returns the run's ID and its plan.
func Submit(ctx context.Context, conn *client.Client, s Submission) (_ transport.RunID, _ *prepared.Sampler, err error) {
	var workers fleet
	if workers, s.Terms, err = consult(ctx, conn, s.Config, s.Terms); err != nil {
		return "", nil, err
	}
	return s.carryOut(ctx, conn, workers, planJobs(conn, s.Name, s.Model.Name, s.Terms, s.Config.Stage, s.Model.Notice))
}

// consult returns a cluster's workers, and the options with what those mean for a run. It fails if the cluster would refuse any
// run, so that no time is spent on the data or the fit.
func consult(ctx context.Context, conn *client.Client, cfg plan.Config, terms dispatch.ClusterOptions) (fleet, dispatch.ClusterOptions, error) {
	if err := conn.MaySubmit(ctx); err != nil {
		return fleet{}, terms, err
	}
	about, err := conn.About(ctx)
	if err != nil {
		return fleet{}, terms, err
	}
	workers := fleet{about, build.Drey()}
	if err := workers.checkReleases(); err != nil {
		return fleet{}, terms, err
	}
	terms, err = suitCluster(terms, cfg, about)
	terms.Autoscales, terms.By = about.Autoscales, Submitter()
	return workers, terms, err
}

// planJobs returns the runner for the jobs of a plan. stage and notice may be nil.
func planJobs(
	conn *client.Client, name, model string, terms dispatch.ClusterOptions, stage func(string, time.Duration), notice func(string),
) *jobRunner {
	return &jobRunner{
		conn:          conn,
		name:          name,
		model:         model,
		terms:         terms,
		awaitsWorkers: !terms.Detached,
		keepsData:     true,
		stage:         stage,
		notice:        notice,
	}
}

// makePlan plans the run.
func (s *Submission) makePlan(ctx context.Context, jobs *jobRunner) (*prepared.Sampler, error) {
	cfg := dispatch.OnCluster(s.Config, s.Terms)
	cfg.Context = ctx
	return prepared.NewWith(jobs, cfg, s.Model)
}

// carryOut is Submit for options that consult has completed.
func (s *Submission) carryOut(ctx context.Context, conn *client.Client, workers fleet, jobs *jobRunner) (transport.RunID, *prepared.Sampler, error) {
	defer jobs.removeKept(ctx)
	p, err := s.makePlan(ctx, jobs)
	if err != nil {
		return "", nil, err
	}
	j, manifest, err := dispatch.ForCluster(p, s.Config, s.Terms)
	if errors.Is(err, dispatch.ErrNoBarrier) {
		err = inputError("--warmup-deadline %v: %w", s.Terms.Deadline, err)
	}
	if err == nil {
		err = workers.check(j, manifest)
	}
	if err == nil && s.verify != nil {
		err = s.verify()
	}
	if err != nil {
		return "", nil, err
	}
	if err := conn.Ready(ctx); err != nil {
		return "", nil, err
	}
	if note := p.IdleNote(); note != "" && s.Model.Notice != nil {
		s.Model.Notice(note)
	}
	if s.request == "" {
		id, err := submitJob(ctx, conn, j, manifest, s.Name, s.Config.MaxTime)
		return id, p, err
	}
	return s.request, p, whileShared(func() error {
		if err := j.Put(ctx, conn.Put(), manifest); err != nil {
			return err
		}
		return conn.SubmitFor(ctx, s.request, manifest, s.Name, plan.Millis(s.Config.MaxTime))
	})
}

// submitJob uploads a job and submits its run.
func submitJob(
	ctx context.Context, conn *client.Client, j *job.Job, manifest *transport.Manifest, name string, maxTime time.Duration,
) (id transport.RunID, err error) {
	err = whileShared(func() error {
		if err = j.Put(ctx, conn.Put(), manifest); err == nil {
			id, err = conn.Submit(ctx, manifest, name, plan.Millis(maxTime))
		}
		return err
	})
	return id, err
}

// sharedAttempts bounds whileShared. Each failure needs a removal at just the wrong moment.
const sharedAttempts = 4

// whileShared calls a function that stores objects and then uses them, and again if one is missing. Objects are named by
// their digests, so another user's run or job with the same content may have been removed together with it.
func whileShared(f func() error) error {
	for attempt := 1; ; attempt++ {
		if err := f(); transport.KindOf(err) != transport.NotFound || attempt == sharedAttempts {
			return err
		}
	}
}

// OwnerVariable names the submitter where the host changes between the attempts of one job. Keys belong to that name.
const OwnerVariable = "DREY_OWNER"

// Submitter identifies the user to others who share the cluster: by default USER@HOST, or the part of it that is known.
func Submitter() string {
	if owner := os.Getenv(OwnerVariable); owner != "" {
		return owner
	}
	name, host := "", ""
	if u, err := user.Current(); err == nil {
		name = u.Username[strings.LastIndex(u.Username, `\`)+1:] // Windows prefixes the domain
	}
	if h, err := os.Hostname(); err == nil {
		host, _, _ = strings.Cut(h, ".")
	}
	return strings.Trim(name+"@"+host, "@")
}
