package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/internal/view/progress"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// Cluster is a cluster as the Go API uses it. It is found and authenticated as for a command.
type Cluster struct {
	Address  string    // as in --cluster; "" for the default
	Certs    string    // as in --certs; likewise
	Progress io.Writer // receives plain lines
}

// salvageTimeout bounds the time to stop an interrupted run and download its draws.
const salvageTimeout = 30 * time.Second

// Sample takes the steps of drey run --cluster, without the summary. It returns the plan of the run if it has downloaded
// that into cfg.Dir. It may do so with an error: if ctx ends, the run is stopped, and its draws so far are downloaded.
func (k Cluster) Sample(ctx context.Context, cfg plan.Config, m prepared.Model) (downloaded *prepared.Sampler, err error) {
	c := &command{Program: &Program{Name: "drey"}, Streams: Streams{Out: io.Discard, Err: k.Progress}}
	if err := errors.Join(cfg.CheckTrajectory(), requireEmpty("the directory", cfg.Dir)); err != nil {
		return nil, err
	}
	if _, err := c.downloadDir(cfg.Dir, false); err != nil {
		return nil, err
	}
	if cfg, err = local.LearnTransport(ctx, cfg, m); err != nil {
		return nil, err
	}
	cluster := c.cluster()
	cluster.url, cluster.certs = k.Address, k.Certs
	err = cluster.connect(ctx, func(conn *client.Client) error {
		id, planned, err := submitRun(ctx, conn, cfg, m, prepared.DefaultClusterOptions(), m.Name)
		if err != nil {
			return clusterError(err)
		}
		_, _ = fmt.Fprintf(c.Err, "run %s at %s\n", id, natsclient.Redacted(cluster.address()))
		err = c.follow(ctx, conn, id, progress.NewLines(c.Err).Update)
		if ctx.Err() != nil {
			ok, err := salvage(ctx, conn, id, cfg.Dir)
			if ok {
				downloaded = planned
			}
			return errors.Join(fmt.Errorf("run %s was interrupted: %w", id, context.Cause(ctx)), err)
		}
		if err != nil {
			return err
		}
		if err := cluster.pull(ctx, conn, id, cfg.Dir); err != nil {
			return err
		}
		downloaded = planned
		cluster.recordDownload(id, cfg.Dir)
		return c.withCheckedRun(ctx, cfg.Dir, planned, func(*fitted.Run) error { return nil })
	})
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) {
		err = errors.Join(err, cause)
	}
	return downloaded, err
}

// salvage stops a run after ctx has ended, and downloads it if it has draws.
func salvage(ctx context.Context, conn *client.Client, run transport.RunID, dir string) (downloaded bool, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), salvageTimeout)
	defer cancel()
	stopErr := conn.Stop(ctx, run, "its client was interrupted", false) // it fails if the run has just ended
	last, err := conn.Watch(ctx, run, func(*transport.RunStatus) {})
	if err != nil {
		return false, fmt.Errorf("it may still be running: %w", errors.Join(stopErr, err))
	}
	if last.Committed == 0 {
		return false, nil
	}
	err = conn.Pull(ctx, run, nil, dir)
	return err == nil, err
}
