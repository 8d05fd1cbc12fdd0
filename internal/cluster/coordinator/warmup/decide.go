// Package warmup connects the coordinator to pooled (cross-chain) adaptation. It is separate so that package shell does
// not depend on the sampler.
package warmup

import (
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/sampler/job"
)

// Decide computes the next step size and mass matrix from the packs' reports. It implements shell.Config.Decide.
func Decide(b *shell.Barrier) (*shell.Answer, error) {
	d, next, err := job.Decide(b.Manifest, b.Contents, b.Metric)
	if err != nil {
		return nil, err
	}
	return &shell.Answer{StepSize: d.StepSize, Metric: d.Append(nil), Next: next, Suspects: d.Suspects}, nil
}
