package remote

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/cluster/client"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/natsclient"
)

// salvageTimeout bounds the time to stop an interrupted run and download its draws.
const salvageTimeout = 30 * time.Second

// Sample submits a run, follows it, downloads it into s.Config.Dir and checks it. It returns the plan of the run if it has
// downloaded it. It may do so with an error: if ctx ends, the run is stopped, and its draws so far are downloaded.
func (c Cluster) Sample(ctx context.Context, s Submission, show func(Snapshot)) (downloaded *prepared.Sampler, err error) {
	dir := s.Config.Dir
	err = c.Connect(ctx, func(conn *client.Client) error {
		id, planned, err := Submit(ctx, conn, s)
		if err != nil {
			return Rejection(err)
		}
		_, _ = fmt.Fprintf(c.Notices, "run %s at %s\n", id, natsclient.Redacted(c.URL()))
		last, err := Follow(ctx, conn, id, show)
		switch {
		case ctx.Err() != nil:
			ok, err := salvage(ctx, conn, id, dir)
			if ok {
				downloaded = planned
			}
			return errors.Join(fmt.Errorf("run %s was interrupted: %w", id, context.Cause(ctx)), err)
		case err != nil:
			return err
		case last.State == transport.Stopped && last.Committed == 0:
			return fmt.Errorf("run %s was stopped without draws", id)
		}
		files, err := conn.Download(ctx, id, nil, dir)
		if err != nil {
			return err
		}
		downloaded = planned
		c.RecordDownload(id, dir)
		r, err := new(fitted.Host).Open(dir, dir)
		if err != nil {
			return err
		}
		r.Origin = Origin(conn, id, files, s.Model.Notice)
		return errors.Join(r.RecordChecks(ctx, fitted.Checker{}, planned), r.Close())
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
