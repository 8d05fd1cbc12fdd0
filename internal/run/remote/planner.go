package remote

// This file carries out a request on a worker: its plan, and the review of its run.

import (
	"cmp"
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/frontend/golang/tracer"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/request"
	"github.com/drey-sampler/drey/internal/run/source"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/system/trouble"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/pkg/transport"
)

type examplesKey struct{}

// WithExamples returns the context for a worker that plans runs of built-in models.
func WithExamples(ctx context.Context, examples request.Examples) context.Context {
	return context.WithValue(ctx, examplesKey{}, examples)
}

// The stages of a plan, besides those of its jobs.
const (
	readingStage  = "reading the data and the model"
	planningStage = "planning the run"
)

// reportInterval is how often a planner reports its stage. A waiting submitter polls at most four times as often.
const reportInterval = time.Second

// planner is a job of kind task.Plan or task.Review.
type planner struct {
	*task.Planner
	conn   *client.Client
	stages stager

	Submission
	jobs   *jobRunner
	data   request.Data
	traces *tracer.Recording // nil unless the model is a Go function
	// shortage is the worker's refusal to hold the table. It is kept as it is, since errors of the data lose their kinds.
	shortage error

	mu    sync.Mutex // guards notes
	notes request.Notes
}

// carryOutRequest is the task.Func of those kinds. Its error is the trouble of this machine, so that another worker tries.
// Any other belongs to the outcome.
func carryOutRequest(ctx context.Context, call task.Call) (any, error) {
	conn, err := client.ForPlanner(call.Planner)
	if err != nil {
		return nil, err
	}
	p := &planner{Planner: call.Planner, conn: conn, stages: stager{passes: new(pass.Progress), name: readingStage}}
	ctx = objectstore.Impatient(ctx) // other workers may reach the storage, and the coordinator retries if none does
	ctx = p.stages.passes.Attach(ctx)
	stopReporting := p.keepReporting(ctx)
	out := &task.Outcome{}
	err = chain.Guard(func() error {
		r, err := request.Decode(call.Args.Body, call.Args.Arrays)
		if err != nil {
			return err
		}
		if call.Kind == task.Review {
			out.Checks, err = p.review(ctx, r)
		} else {
			err = p.plan(ctx, r)
		}
		return errors.Join(err, p.Model.Rows.Close())
	})
	stopReporting()
	if err != nil && p.traces != nil && p.traces.Missed() {
		err = tracer.ErrNotRecorded
	}
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case p.shortage != nil:
		return nil, p.shortage
	case trouble.Of(err) != nil && !errors.Is(err, errNoWorker):
		return nil, err
	case err != nil:
		failure := request.FailureOf(Rejection(err))
		failure.BeforeJobs = p.jobs == nil || !p.jobs.used
		failure.Unseen = call.Kind == task.Plan && p.data.HasAddress() && p.Model.Model == nil && !p.data.IsVisible(ctx)
		out.Error, p.notes.Failure = failure.Text, &failure
	}
	out.Notes = p.notes.Encode()
	return out, nil
}

// keepReporting reports the stage and the notes until stop is called.
func (p *planner) keepReporting(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for p.report(); concurrent.Sleep(ctx, reportInterval) == nil; {
			p.report()
		}
	})
	return func() {
		cancel()
		reporter.Wait()
	}
}

func (p *planner) report() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.Report(task.Report{Stage: p.stages.text(), Notes: p.notes.Encode()})
}

func (p *planner) note(line string) {
	p.mu.Lock()
	p.notes.Lines = append(p.notes.Lines, line)
	p.mu.Unlock()
	p.report()
}

// bind sets the Submission from the request.
func (p *planner) bind(ctx context.Context, r *request.Request) error {
	examples, _ := ctx.Value(examplesKey{}).(request.Examples)
	opened, err := r.OpenModel(examples)
	if err != nil {
		return err
	}
	p.Name, p.Terms, p.traces, p.data = r.Name, r.Terms(), opened.Traces, r.Data
	if p.Config, err = r.Config(); err != nil {
		return err
	}
	if err := r.GetSpool(ctx, p.conn.Put()); err != nil {
		return err
	}
	p.jobs = planJobs(p.conn, r.Name, r.Model.Name, p.Terms, p.stages.ofJob, p.note)
	p.jobs.isDerived = true
	surveys := *p.jobs
	surveys.stage = nil // its jobs are the second line of readingStage
	r.Admit = func(bytes int64) error {
		p.shortage = p.Admit(bytes)
		return p.shortage
	}
	if p.Model, err = r.Bind(ctx, opened, source.Passes{Context: ctx, Jobs: &surveys}); err != nil {
		return err
	}
	p.Model.Notice = p.note
	p.stages.begin(planningStage)
	return nil
}

// verify returns an error if a plan or a check may have taken a missing program for a fact about the model.
func (p *planner) verify() error {
	if p.traces != nil && p.traces.Missed() {
		return tracer.ErrNotRecorded
	}
	return nil
}

// plan plans the run and submits it.
func (p *planner) plan(ctx context.Context, r *request.Request) error {
	began := time.Now()
	if err := p.bind(ctx, r); err != nil {
		return err
	}
	p.Config.Began = began
	about, err := p.conn.About(ctx)
	if err != nil {
		return err
	}
	if p.Config, err = local.LearnTransport(ctx, p.Config, p.Model); err != nil {
		return err
	}
	p.Submission.verify = p.verify
	_, _, err = p.carryOut(ctx, p.conn, fleet{about, build.Drey()}, p.jobs)
	return err
}

// review checks the run. That needs its plan, which is made again from the results of its jobs.
func (p *planner) review(ctx context.Context, asked *request.Request) (_ *store.Run, err error) {
	dir, err := os.MkdirTemp("", "drey-review-")
	if err != nil {
		return nil, trouble.Mark(trouble.Disk, "has no temporary directory", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	// Only whoever makes the checks downloads the draws.
	draws, err := p.conn.Download(ctx, p.Run, client.Wanted{Only: &transport.Excerpt{Inputs: true}}, dir)
	if err != nil {
		return nil, err
	}
	r, err := new(fitted.Host).Open(dir, string(p.Run))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if asked.Listed, err = source.ListedFiles(r.Info, dir); err != nil { // the bucket may have more files by now
		return nil, err
	}
	asked.Run = r.Info
	if err := p.bind(ctx, asked); err != nil {
		if !fitted.OutOfCore(r.Info) { // no trouble is worth retries: a client makes the checks from the run's copy of the data
			err = errors.New(err.Error())
		}
		return nil, err
	}
	if p.Config.Learns() {
		stored := plan.ConfigOf(r.Info)
		if err := modeldata.ReadDocuments(&stored, dir, r.Info); err != nil {
			return nil, err
		}
		p.Config.Transport = stored.Transport
	}
	planned, err := p.makePlan(ctx, p.jobs)
	if err == nil {
		err = p.Model.SameData(r.Info)
	}
	if err != nil {
		return nil, err
	}
	r.Origin = &fitted.Origin{Jobs: p.jobs, Run: p.Run, Draws: draws}
	var checker fitted.Checker
	checks := &store.Run{}
	if r.CheckOnOrigin(ctx, checker, planned) {
		checks.SetChecks(r.Draws.Run())
	} else {
		checks, err = fitted.CheckFetched(r.Info.Files,
			func(dir string) error { return drawsFrom(p.conn)(ctx, p.Run, draws, dir) },
			func(d results.Draws) {
				checker.Check(ctx, planned, d)
				d.Run().Evidence = evidence.Estimate(planned, d) // a job lacks the plan's modes for this
			})
	}
	// Checks that were too large for the workers are left to a client, instead of being recorded as skipped.
	if err := cmp.Or(context.Cause(ctx), err, p.jobs.tooLarge); err != nil {
		return nil, err
	}
	if err := p.verify(); err != nil {
		return nil, err
	}
	return checks, nil
}

// stager describes what a plan is doing.
type stager struct {
	passes *pass.Progress

	mu   sync.Mutex // guards the following fields
	name string
	job  string // the stage of the job that it waits for, or ""
}

func (s *stager) begin(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.name = name
}

// ofJob is jobRunner.stage.
func (s *stager) ofJob(text string, _ time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.job = text
}

func (s *stager) text() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.job != "" {
		return s.job
	}
	return s.passes.Below(s.name)
}
