package cli

import (
	"context"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/run/remote"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/progress"
)

// stopTimeout bounds the request to stop an interrupted run.
const stopTimeout = 2 * time.Second

// SampleOn samples a model on a cluster, given by URL or name, and moves the run into cfg.Dir. An empty certs selects
// the default credentials. done receives the completed fraction. An interrupted run is stopped, since nobody would
// download it.
func (p *Program) SampleOn(ctx context.Context, s Streams, url, certs string, cfg plan.Config, m modeldata.Model, done func(share float64)) error {
	c := &command{Program: p, Streams: s.serialised()}
	cluster := c.cluster()
	cluster.url, cluster.certs, cluster.output.quiet = url, certs, true
	return cluster.connect(ctx, func(conn *client.Client) error {
		id, planned, err := remote.Submit(ctx, conn, remote.Submission{Name: m.Name, Config: cfg, Model: m, Terms: dispatch.DefaultClusterOptions()})
		if err != nil {
			return clusterError(err)
		}
		if err := c.follow(ctx, conn, id, func(r progress.Run) { done(r.Share()) }); err != nil {
			if ctx.Err() != nil {
				last, end := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
				defer end()
				_ = conn.Stop(last, id, "its client was interrupted", false) // if this fails, the run finishes by itself
			}
			return err
		}
		if err := cluster.pull(ctx, conn, id, cfg.Dir); err != nil {
			return err
		}
		defer conn.Remove(ctx, id, false) // if this fails, drey rm or the cluster's --keep will
		return c.withRun("summary", localLocation(cfg.Dir), func(r *fitted.Run) error {
			return r.RecordChecks(ctx, fitted.ConsoleChecker(), planned)
		})
	})
}
