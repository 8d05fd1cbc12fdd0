package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/internal/execute/task"
	"github.com/drey-sampler/drey/internal/system/desktop"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Timeouts while a coordinator prepares a run's files for download. It reports progress every few seconds, so once it
// has done so, silence means that it has died. Older coordinators stay silent until they finish and start over on every
// retry, so each attempt gives them twice as long.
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

// Pull downloads a run, up to its current ledger, into a run directory that drey's other commands can read. If only is
// not nil, the directory has at least the parts it names. dir must be empty or not exist.
func (c *Client) Pull(ctx context.Context, run transport.RunID, only *transport.Excerpt, dir string) error {
	_, err := c.Download(ctx, run, only, dir)
	return err
}

// Download is Pull, and returns the objects that held the files. They last for some hours, unless the run is removed.
func (c *Client) Download(ctx context.Context, run transport.RunID, only *transport.Excerpt, dir string) ([]transport.File, error) {
	if entries, err := desktop.ReadDir(dir); err == nil && len(entries) > 0 {
		return nil, fmt.Errorf("%s is not empty: choose another directory", dir)
	}
	return c.pull(ctx, run, only, dir, pullRetries)
}

// pullRetries is how often a download restarts when a file has vanished, which happens if another run that shares it is
// removed at that moment.
const pullRetries = 3

func (c *Client) pull(ctx context.Context, run transport.RunID, only *transport.Excerpt, dir string, again int) ([]transport.File, error) {
	files, err := askLonger[*transport.Pulled](ctx, c, &transport.Pull{Command: c.command(), Run: run, Only: only}, pullTimeout, maxPullTimeout)
	if only != nil && err != nil && transport.KindOf(err) == transport.Corrupt { // older coordinators cannot decode the request
		return c.pull(ctx, run, nil, dir, again)
	}
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	far := Fetching{}
	for _, f := range files.Files {
		far.Of += f.Object.Size
	}
	told := transport.WithArrivals(ctx, func(bytes int) { c.reportProgress(Fetching{Come: min(far.Come+uint64(bytes), far.Of), Of: far.Of}) })
	for _, part := range transport.Parts(files.Files) {
		switch err := c.fetch(told, dir, part); {
		case err == nil:
		case again > 0 && transport.KindOf(err) == transport.NotFound:
			return c.pull(ctx, run, only, dir, again-1)
		default:
			return nil, fmt.Errorf("%s: %w", part[0].Name, err)
		}
		for _, f := range part {
			far.Come += f.Object.Size
		}
	}
	return files.Files, nil
}

// fetch downloads one of a run's files atomically.
func (c *Client) fetch(ctx context.Context, dir string, parts []transport.File) error {
	return c.fetchFrom(ctx, transport.Outcome, dir, parts)
}

func (c *Client) fetchFrom(ctx context.Context, bucket transport.Bucket, dir string, parts []transport.File) error {
	name := parts[0].Name
	if !filepath.IsLocal(name) || name != filepath.Base(name) {
		return transport.Errorf(transport.Refused, "pull", "the coordinator names a file outside its directory")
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

// JobResult decodes the result of a finished job into a pointer.
func (c *Client) JobResult(ctx context.Context, job transport.RunID, result any) error {
	reply, err := askLonger[*transport.Pulled](ctx, c, &transport.JobResult{Command: c.command(), Run: job}, replyTimeout, maxPullTimeout)
	if err != nil {
		return err
	}
	return task.ReadResult(ctx, retryingObjects{c.transport.Objects(transport.Outcome)}, reply, result)
}
