package cli

import (
	"cmp"
	"context"
	"os"
	"slices"

	"github.com/spf13/pflag"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/daemon/config"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/multinode"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/version/build"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
)

// incidentalFlags may differ between the tasks and the launches of one run, because its draws do not depend on them.
var incidentalFlags = []string{"out", "overwrite", "json", "quiet", "progress", "prob", "notify", "require-convergence", maxTimeFlag, gpuMemoryFlag}

// asTask calls sample: directly, or as the leader of the tasks of a parallel job that name the same --out.
func (c *command) asTask(ctx context.Context, m *Model, flags *runFlags, o runTarget, sample func(context.Context, *multinode.Leader) error) error {
	cfg := &flags.config
	task, ok := multinode.Find(cfg.Dir, cfg.Overwrite, os.Getenv)
	if !ok || o.cluster.url != "" || o.page.wanted() || flags.each {
		return sample(ctx, nil)
	}
	job := &multinode.Job{
		Task: task, Dir: cfg.Dir, Overwrite: cfg.Overwrite, Command: []string{flags.command, cmp.Or(flags.flags.Arg(0), m.Name)},
		Coordinator: c.Daemons.Coordinator, Worker: c.Daemons.Worker, Note: c.display(flags.output).note, Gracefully: c.gracefully, ExitStatus: statusOf,
		Workers: config.Worker{Common: config.Common{Version: build.Drey()}, Engine: cfg.Engine, GPUMemory: cfg.GPUMemory, Memory: flags.data.memory},
	}
	flags.flags.Visit(func(f *pflag.Flag) {
		if !slices.Contains(incidentalFlags, f.Name) {
			job.Command = append(job.Command, "--"+f.Name+"="+f.Value.String())
		}
	})
	slices.Sort(job.Command[2:])
	return job.Run(ctx, sample)
}

// sampleAsLeader runs a model on the tasks of a parallel job.
func (c *command) sampleAsLeader(ctx context.Context, l *multinode.Leader, cfg plan.Config, model prepared.Model, o outputFlags) error {
	show := c.display(o)
	cfg.Stage = show.stage
	return l.Sample(ctx, multinode.Run{
		Config: cfg, Model: model,
		Alone: func(ctx context.Context, cfg plan.Config, resume bool) error {
			if resume {
				more := local.ContinueOptions{MaxTime: cfg.MaxTime, Stage: show.stage, LiveDiagnostics: show.figures}
				return c.continueModel(ctx, localLocation(cfg.Dir), "resume", model, o, more)
			}
			return c.sampleLocally(ctx, cfg, model, o, &dashboardFlag{})
		},
		Follow: func(ctx context.Context, conn *client.Client, id transport.RunID) error {
			return c.follow(ctx, conn, id, func(r progress.Run) {
				if show.update != nil {
					show.update(r)
				}
			})
		},
		Report: func(ctx context.Context, p *prepared.Sampler) error {
			return c.withCheckedRun(ctx, cfg.Dir, p, func(r *fitted.Run) error {
				return c.report(r.Draws, cfg.Dir, summaryOptions{prob: o.intervals, outputFlags: o})
			})
		},
	})
}
