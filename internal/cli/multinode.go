package cli

import (
	"context"
	"os"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/provision/config"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/multinode"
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
	cfg := &flags.config
	task, ok := multinode.Find(cfg.Dir, cfg.Overwrite, os.Getenv)
	if !ok || o.cluster.url != "" || o.page.wanted() || flags.each {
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
		Task: task, Dir: cfg.Dir, Overwrite: cfg.Overwrite, Command: id.command, Program: id.program,
		Coordinator: c.Daemons.Coordinator, Worker: c.Daemons.Worker, Note: c.display(flags.output).note, Gracefully: c.gracefully, ExitStatus: statusOf,
		Workers: config.Worker{Common: config.Common{Version: build.Drey()}, Engine: cfg.Engine, GPUMemory: cfg.GPUMemory, Memory: flags.data.memory},
	}
	return job.Run(ctx, sample)
}

// sampleAsLeader gives a run the steps that its user sees, and makes it on the tasks of a job.
func (c *command) sampleAsLeader(ctx context.Context, l *multinode.Leader, r multinode.Run, o outputFlags) error {
	show := c.display(o)
	r.Config.Stage = show.stage
	r.Reopen = func(dir string) (prepared.Model, error) { return c.reopen("run", localLocation(dir)) }
	r.Alone = func(ctx context.Context, cfg plan.Config, model prepared.Model, resume bool) error {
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
			return c.report(r.Draws, l.Dir, summaryOptions{prob: o.intervals, outputFlags: o})
		})
	}
	return l.Sample(ctx, r)
}
