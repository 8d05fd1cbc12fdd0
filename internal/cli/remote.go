package cli

import (
	"context"

	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/progress"
)

// SampleOn samples a model on the cluster of an address or a name, with the credentials of a directory or the usual ones, and moves the run into cfg.Dir. It
// tells which part of the work is done. A run that is interrupted is stopped: nobody would fetch it.
func (p *Program) SampleOn(ctx context.Context, s Streams, url, certs string, cfg plan.Config, m plan.Model, done func(share float64)) error {
	c := &command{Program: p, Streams: s}
	cluster := c.cluster()
	cluster.url, cluster.certs, cluster.shown.quiet = url, certs, true
	return cluster.with(ctx, func(conn *client.Client) error {
		id, _, err := submitRun(ctx, conn, cfg, m, plan.DefaultTerms(), m.Name)
		if err != nil {
			return clusterError(err)
		}
		if err := c.follow(ctx, conn, id, func(r progress.Run) { done(r.Share()) }); err != nil {
			if ctx.Err() != nil {
				last, end := context.WithTimeout(context.WithoutCancel(ctx), workersEvery)
				defer end()
				_ = conn.Stop(last, id, "its client was interrupted", false) // else it ends by itself
			}
			return err
		}
		if err := cluster.pull(ctx, conn, id, cfg.Dir); err != nil {
			return err
		}
		_ = conn.Remove(ctx, id, false) // else drey rm, or the cluster's --keep, does
		return nil
	})
}
