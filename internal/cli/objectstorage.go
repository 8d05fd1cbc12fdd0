package cli

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/format/archive"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/verdict"
)

// retrying returns a context whose requests to object storage wait out an outage, and say so.
func (c *command) retrying(ctx context.Context) context.Context {
	return objectstore.WithRetries(ctx, c.note)
}

// uploading is retrying for the upload of dir. Its notices name dir, in case the process is killed while it waits.
func (c *command) uploading(ctx context.Context, dir string) context.Context {
	return objectstore.WithRetries(ctx, func(text string) { c.note(text + "; the run is in " + dir) })
}

// checkpoint uploads checkpoints of the run in dir, if that stands for a URL, until stop is called.
func (c *command) checkpoint(ctx context.Context, dir string) (stop func()) {
	return c.archived.Checkpoint(c.uploading(ctx, dir), dir, c.note)
}

// fetchRun returns the directory of a run that may be in object storage. get is a method of c.archived.
func (c *command) fetchRun(ctx context.Context, get func(context.Context, string) (string, error), run string, o outputFlags) (string, error) {
	if objectstore.IsURL(run) {
		defer c.busy(o, "fetching the run")()
	}
	return get(c.retrying(ctx), run)
}

// saveRun uploads a directory that stands for a URL, even after an interrupt, and returns the name to show for it.
func (c *command) saveRun(ctx context.Context, dir string, o outputFlags) (place string, err error) {
	if place = c.archived.Name(dir); place == dir {
		return dir, nil
	}
	defer c.busy(o, "uploading the run")()
	return place, c.gracefully(func() error { return c.archived.Save(c.uploading(context.WithoutCancel(ctx), dir), dir) })
}

// reportSaved is report for a run that this command has written to dir. If that stands for a URL, the draws have been uploaded
// before the summary, which may take long, so the verdict follows them.
func (c *command) reportSaved(ctx context.Context, d results.Draws, dir, place string, how summaryOptions) error {
	err := c.report(d, place, how)
	if failed := c.archived.Amend(ctx, dir); failed != nil && ctx.Err() == nil {
		c.note(fmt.Sprintf("%s has the run, but not its verdict: %v", c.archived.Name(dir), failed))
	}
	return err
}

// The states that only archived runs have.
const (
	stateIncomplete = "incomplete" // its upload or removal has not ended
	stateCheckpoint = "checkpoint" // it was uploaded while it ran, and its process may or may not be alive
)

// isCheckpoint reports whether a run in object storage was uploaded by its process before it ended.
func isCheckpoint(run *store.Run) bool { return run.State == store.Running && run.Cluster == "" }

// archivedRuns is localRuns for a URL.
func archivedRuns(ctx context.Context, url string) ([]runLine, error) {
	runs, err := archive.List(ctx, url)
	if err != nil {
		return nil, err
	}
	out := make([]runLine, len(runs))
	err = objectstore.Each(ctx, runs, func(ctx context.Context, r *archive.Run) (err error) {
		line := runLine{State: stateIncomplete, Progress: store.Float(math.NaN())}
		line.setVerdict(verdict.Verdict{})
		if r.Whole() {
			err = r.Inspect(ctx, func(dir string) {
				line = localRun(dir)
				if run, err := store.ReadRun(dir); err == nil && isCheckpoint(run) && line.State != stateDamaged {
					line.State = stateCheckpoint
				}
			})
		}
		line.Run, line.Bytes = r.URL(), uint64(r.Size())
		out[slices.Index(runs, r)] = line
		return err
	})
	slices.SortStableFunc(out, func(a, b runLine) int { return strings.Compare(a.Submitted, b.Submitted) })
	return out, err
}
