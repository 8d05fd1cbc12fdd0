package client

// This file downloads files from the object store: results of jobs, and checkpoints.

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Timeouts while a coordinator prepares a run's files for download. It reports progress every few seconds, so once it
// has done so, silence means that it has died. Any other request is given twice as long at each attempt.
const (
	preparingTimeout = 7 * time.Second
	pullTimeout      = 15 * time.Second
	maxPullTimeout   = 20 * time.Minute
)

// Fetching is the progress of Pull.
type Fetching struct {
	Prepared string // the cluster's progress message while it prepares the files; otherwise ""
	Come, Of uint64 // bytes received and bytes in total; 0 until the download starts
}

func (c *Client) reportProgress(f Fetching) {
	if c.Fetching != nil {
		c.Fetching(f)
	}
}

// pullCheckpoints downloads a run's checkpoints by transport.Pull.
func (c *Client) pullCheckpoints(ctx context.Context, run transport.RunID, dir string) error {
	request := &transport.Pull{Command: c.command(), Run: run, Only: &transport.Excerpt{Checkpoints: true}}
	reply, err := askLonger[*transport.Pulled](ctx, c, request, pullTimeout, maxPullTimeout)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for _, parts := range transport.Parts(reply.Files) {
		if err := c.fetchFrom(ctx, transport.Outcome, dir, parts); err != nil {
			return fmt.Errorf("%s: %w", parts[0].Name, err)
		}
	}
	return nil
}

// fetchFrom downloads a file atomically.
func (c *Client) fetchFrom(ctx context.Context, bucket transport.Bucket, dir string, parts []transport.File) error {
	name := parts[0].Name
	if err := checkName(name); err != nil {
		return err
	}
	path := filepath.Join(dir, name)
	f, err := os.Create(path + ".tmp")
	if err != nil {
		return err
	}
	err = transport.GetFile(ctx, retryingObjects{c.transport.Objects(bucket)}, parts, f)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path+".tmp"))
	}
	return store.OS{}.Rename(path+".tmp", path)
}

// checkName returns an error unless a name from the coordinator is that of a file directly in a directory.
func checkName(name string) error {
	if !filepath.IsLocal(name) || name != filepath.Base(name) {
		return transport.Errorf(transport.Refused, "pull", "the coordinator names a file outside its directory")
	}
	return nil
}

// JobResult decodes the result of a finished job into a pointer.
func (c *Client) JobResult(ctx context.Context, job transport.RunID, result any) error {
	reply, err := askLonger[*transport.Pulled](ctx, c, &transport.JobResult{Command: c.command(), Run: job}, replyTimeout, maxPullTimeout)
	if err != nil {
		return err
	}
	return task.ReadResult(ctx, retryingObjects{c.transport.Objects(transport.Outcome)}, reply, result)
}
