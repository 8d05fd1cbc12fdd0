package fitted

import (
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/store"
)

// Kind says where the draws of a run come from, as summaries and lists print it.
type Kind string

// The kinds of draws.
const (
	Sampled     Kind = ""
	FromPrior   Kind = "from the prior"
	Predictions Kind = "predictions"
	Pointwise   Kind = "made from a run" // the log likelihood of each observation
)

// KindOf returns the kind of a run's draws.
func KindOf(run *store.Run) Kind {
	has := func(kinds ...store.Kind) bool {
		return slices.ContainsFunc(run.Schema.Sites, func(s store.Site) bool { return slices.Contains(kinds, s.Kind) })
	}
	switch {
	case run.Schema.SampleStats:
		return Sampled
	case has(store.Latent, store.Auxiliary):
		return FromPrior
	case has(store.Predictive):
		return Predictions
	}
	return Pointwise
}

// parentDir returns the directory that dir is in.
func parentDir(dir string) string {
	if at, err := filepath.Abs(dir); err == nil {
		dir = at
	}
	return filepath.Dir(dir)
}

// Keeps reports whether a run's directory has a copy of an input, such as store.DataFile.
func Keeps(run *store.Run, name string) bool {
	return slices.ContainsFunc(run.Files, func(f store.Input) bool { return f.Name == name })
}

// OutOfCore reports whether a run's data are too large for memory.
func OutOfCore(run *store.Run) bool { return Keeps(run, store.DataFilesFile) }
