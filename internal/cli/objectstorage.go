package cli

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/archive"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/view/convergence"
	"github.com/drey-sampler/drey/pkg/store"
)

// fetchRun returns the directory of a run that may be in object storage. get is a method of c.archived.
func (c *command) fetchRun(ctx context.Context, get func(context.Context, string) (string, error), run string, o outputFlags) (string, error) {
	if objectstore.IsURL(run) {
		defer c.busy(o, "fetching the run")()
	}
	return get(ctx, run)
}

// saveRun uploads a directory that stands for a URL, even after an interrupt, and returns the name to show for it.
func (c *command) saveRun(ctx context.Context, dir string, o outputFlags) (place string, err error) {
	if place = c.archived.Name(dir); place == dir {
		return dir, nil
	}
	defer c.busy(o, "uploading the run")()
	return place, c.gracefully(func() error { return c.archived.Save(context.WithoutCancel(ctx), dir) })
}

// streamingMemory is the default of --memory for rows that a cluster's workers can read from object storage.
const streamingMemory = 200e6

// leaveRowsToWorkers sets that default, for the kernels whose draws are the same whether or not the rows are in memory.
func (r *runFlags) leaveRowsToWorkers(m *Model) {
	rowwise := settings.TraitsOf(r.config.Kernel).Likelihood != settings.FullLikelihood
	if rowwise && objectstore.IsURL(r.data.path) && r.data.memory == 0 && m.NewOfParts != nil {
		r.data.memory = streamingMemory
	}
}

// stateIncomplete is the state of an archived run whose upload or removal has not ended.
const stateIncomplete = "incomplete"

// archivedRuns is localRuns for a URL. It leaves out the diagnostics, for which it would have to download the draws.
func archivedRuns(ctx context.Context, url string) ([]runLine, error) {
	runs, err := archive.List(ctx, url)
	if err != nil {
		return nil, err
	}
	out := make([]runLine, len(runs))
	err = objectstore.Each(ctx, runs, func(ctx context.Context, r *archive.Run) (err error) {
		line := runLine{State: stateIncomplete, Progress: store.Float(math.NaN())}
		if r.Whole() {
			err = r.Inspect(ctx, func(dir string) { line = localRun(dir) })
		}
		line.Run, line.Bytes = r.URL(), uint64(r.Size())
		line.setConvergence(convergence.Unknown())
		out[slices.Index(runs, r)] = line
		return err
	})
	slices.SortStableFunc(out, func(a, b runLine) int { return strings.Compare(a.Submitted, b.Submitted) })
	return out, err
}
