package client

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/drey-sampler/drey/pkg/transport"
)

// How long a coordinator may say nothing while it puts a run's files where they can be fetched. It says every few seconds that it does. Coordinators of an
// earlier drey say nothing until they have done it, and begin anew when they are asked again: each time they are given twice as long. Once one has said that it is at it, silence
// means that it has died.
const (
	preparingTime = 7 * time.Second
	pullTime      = 15 * time.Second
	mostPullTime  = 20 * time.Minute
)

// Fetching is how far Pull is.
type Fetching struct {
	Prepared string // what the cluster says while it puts the run's files together; "" at other times
	Come, Of uint64 // bytes that have come, and of all files; 0 before
}

func (c *Client) far(f Fetching) {
	if c.Fetching != nil {
		c.Fetching(f)
	}
}

// Pull writes the directory of a run, as far as its ledger is, which drey's other commands read: all of it, or at least what is wanted only. The
// directory must be empty or not there.
func (c *Client) Pull(ctx context.Context, run transport.RunID, only *transport.Excerpt, dir string) error {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty: choose another directory", dir)
	}
	return c.pull(ctx, run, only, dir, pullsAgain)
}

// pullsAgain is how often the files of a run are asked for again if one is gone: another run that has the same one may have been removed just then.
const pullsAgain = 3

func (c *Client) pull(ctx context.Context, run transport.RunID, only *transport.Excerpt, dir string, again int) error {
	files, err := askLonger[*transport.Pulled](ctx, c, &transport.Pull{Command: c.command(), Run: run, Only: only}, pullTime, mostPullTime)
	if only != nil && err != nil && transport.KindOf(err) == transport.Corrupt { // coordinators of an earlier drey can't read the request
		return c.pull(ctx, run, nil, dir, again)
	}
	if err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	far := Fetching{}
	for _, f := range files.Files {
		far.Of += f.Object.Size
	}
	told := transport.WithArrivals(ctx, func(bytes int) { c.far(Fetching{Come: min(far.Come+uint64(bytes), far.Of), Of: far.Of}) })
	for _, part := range transport.Parts(files.Files) {
		switch err := c.fetch(told, dir, part); {
		case err == nil:
		case again > 0 && transport.KindOf(err) == transport.NotFound:
			return c.pull(ctx, run, only, dir, again-1)
		default:
			return fmt.Errorf("%s: %w", part[0].Name, err)
		}
		for _, f := range part {
			far.Come += f.Object.Size
		}
	}
	return nil
}

// fetch writes a file of a run whole, or not at all.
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
	err = transport.GetFile(ctx, patient{c.transport.Objects(bucket)}, parts, f)
	if err = errors.Join(err, f.Close()); err != nil {
		return errors.Join(err, os.Remove(path+".tmp"))
	}
	return os.Rename(path+".tmp", path)
}
