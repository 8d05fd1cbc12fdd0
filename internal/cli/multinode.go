package cli

import (
	"context"
	"errors"
	"os"

	"github.com/drey-sampler/drey/internal/analysis/evidence"
	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/format/archive"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/multinode"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// asTask samples: directly, or together with the other processes of a job that name the same --out. notify calls its
// argument, and reports the outcome.
func (c *command) asTask(ctx context.Context, m *Model, flags *runFlags, o runTarget, notify func(context.Context, func() error) error) error {
	sample := func(ctx context.Context, leader *multinode.Leader) error {
		o.leader = leader
		return notify(ctx, func() error { return c.sample(ctx, m, flags, o) })
	}
	if o.cluster.url != "" || o.page.wanted() || flags.each {
		return sample(ctx, nil)
	}
	cfg := &flags.config
	task, ok := multinode.Find(cfg.Dir, cfg.Overwrite, os.Getenv)
	lone, note := false, c.display(flags.output).note
	if o.resume && cfg.Dir != "" {
		if err := c.openOut(ctx, flags); err != nil {
			return err
		}
		task, lone, ok = multinode.FindLone(cfg.Dir, cfg.Overwrite, os.Getenv)
		if flags.output.progress == progressJSON && !flags.output.quiet {
			note = c.events().Status
		}
	}
	if !ok {
		return sample(ctx, nil)
	}
	id, err := c.identify(ctx, m, flags, o.cluster)
	if err != nil && task.Rank == 0 { // the other tasks usually have the same error
		return notify(ctx, func() error { return err })
	} else if err != nil {
		return err
	}
	o.identity = id
	job := &multinode.Job{
		Task: task, Lone: lone, Dir: cfg.Dir, Place: c.archived.Name(cfg.Dir), Overwrite: cfg.Overwrite, Command: id.command, Program: id.program,
		Coordinator: c.Daemons.Coordinator, Worker: c.Daemons.Worker, Note: note, Gracefully: c.gracefully, ExitStatus: statusOf,
		Workers: config.Worker{Common: config.Common{Version: build.Drey()}, Engine: cfg.Engine, GPUMemory: cfg.GPUMemory, Memory: flags.data.memory},
	}
	return job.Run(ctx, sample)
}

// resumeFlag names the flag with which a repeated command continues its run outside a batch job too. The Python package
// gives it with dir=.
const resumeFlag = "resume"

// openOut replaces an --out in object storage by a local directory, which has the run of an earlier job if there is one.
func (c *command) openOut(ctx context.Context, flags *runFlags) (err error) {
	cfg := &flags.config
	if !objectstore.IsURL(cfg.Dir) {
		return nil
	}
	stored, err := archive.Open(c.retrying(ctx), cfg.Dir)
	if err != nil {
		return err
	}
	if stored.IsOfJob() && !cfg.Overwrite {
		cfg.Dir, err = c.fetchRun(ctx, c.archived.Edit, cfg.Dir, flags.output)
		return err
	}
	cfg.Dir, err = c.archived.Create(c.retrying(ctx), cfg.Dir, cfg.Overwrite)
	return err
}

// sampleAsLeader gives a run the steps that its user sees, and makes it on the tasks of a job.
func (c *command) sampleAsLeader(ctx context.Context, l *multinode.Leader, r multinode.Run, o outputFlags) error {
	show := c.display(o)
	r.Config.Stage = show.stage
	r.Reopen = func(dir string) (modeldata.Model, error) { return c.reopen("run", localLocation(dir)) }
	r.Alone = func(ctx context.Context, cfg plan.Config, model modeldata.Model, resume bool) error {
		if resume {
			more := local.ContinueOptions{MaxTime: cfg.MaxTime, Stage: show.stage, LiveDiagnostics: show.figures}
			return c.continueModel(ctx, localLocation(cfg.Dir), "resume", model, o, more)
		}
		return c.sampleLocally(ctx, cfg, model, o, &dashboardFlag{})
	}
	r.Follow = func(ctx context.Context, conn *client.Client, id transport.RunID) error {
		return c.follow(ctx, conn, id, func(r progress.Run) {
			if show.update != nil {
				show.update(r)
			}
		})
	}
	r.Report = func(ctx context.Context, p *prepared.Sampler) error {
		return c.withCheckedRun(ctx, l.Dir, p, func(r *fitted.Run) error {
			return c.report(r.Draws, l.Dir, summaryOptions{prob: o.intervals, outputFlags: o, endsRun: true})
		})
	}
	r.Open = func(ctx context.Context) error {
		return c.withRun("summary", localLocation(l.Dir), func(r *fitted.Run) error {
			r.EnsureChecks(ctx)
			evidence.Ensure(r)
			return errors.Join(c.reportSaved(ctx, r.Draws, l.Dir, c.archived.Name(l.Dir), summaryOptions{prob: o.intervals, outputFlags: o}), r.Draws.Damage())
		})
	}
	return l.Sample(ctx, r)
}
