package cli

import (
	"fmt"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/pkg/store"
)

// made says what draws are that no sampler made, "" for those of one.
func made(run *store.Run) string {
	has := func(kinds ...store.Kind) bool {
		return slices.ContainsFunc(run.Schema.Sites, func(s store.Site) bool { return slices.Contains(kinds, s.Kind) })
	}
	switch {
	case run.Schema.SampleStats:
		return ""
	case has(store.Latent, store.Auxiliary):
		return "from the prior"
	case has(store.Predictive):
		return "predictions"
	}
	return "made from a run"
}

// sampled refuses draws that no sampler made.
func sampled(run *store.Run, at place) error {
	if run.Schema.SampleStats {
		return nil
	}
	return usage("%s has draws that were made from a run or a model: name the directory of the run itself", at.run)
}

// drawn refuses a run without draws, and says how it gets some.
func (c *command) drawn(d results.Draws, at place) error {
	if d.Len(store.Sampling) > 0 {
		return nil
	}
	run := d.Run()
	live, ok := d.(interface{ Live() bool })
	remedy := fmt.Sprintf("%s resume %s goes on with it", c.call(), at.run)
	switch {
	case run.State == store.Running && (at.run != at.dir || ok && live.Live()):
		remedy = "wait until each chain has some"
	case run.State == store.Done:
		remedy = fmt.Sprintf("%s extend %s --draws 1000 adds some", c.call(), at.run)
	}
	return fmt.Errorf("%s has no draws yet: %s", at.run, remedy)
}

// within reports whether a directory has the predictive draws of the rows of the run around it, which has the data.
func within(dir string) bool {
	at, err := filepath.Abs(dir)
	name := filepath.Base(at)
	return err == nil && (name == store.PosteriorPredictive || name == store.PriorPredictive) && store.Exists(around(dir))
}

// around returns the directory that dir is in.
func around(dir string) string {
	if at, err := filepath.Abs(dir); err == nil {
		dir = at
	}
	return filepath.Dir(dir)
}
