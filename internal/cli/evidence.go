package cli

import (
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/pkg/store"
)

// addEvidence estimates the log evidence by bridge sampling for a run that stores no such estimate: one of a cluster, of an
// earlier version, or one that was interrupted. Without the model the summary has the sampler's own estimate, and says so.
func (c *command) addEvidence(d results.Draws, at place) {
	run := d.Run()
	if !run.Schema.SampleStats || !run.Settings.Traits().Tempers() || run.Settings.Gibbs != "" {
		return
	}
	if run.Evidence != nil && run.Evidence.Draws == d.Len(store.Sampling) {
		return
	}
	if m, err := c.modelOf("summary", at, run); err == nil {
		run.Evidence, _ = local.EvidenceOf(at.dir, d, m)
	}
}
