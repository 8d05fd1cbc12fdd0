// Package warmup lets a coordinator take the decisions of pooled warmup.
package warmup

import (
	"github.com/drey-sampler/drey/internal/cluster/coordinator/shell"
	"github.com/drey-sampler/drey/internal/sampler/job"
)

// Decide takes a decision of pooled warmup from the reports of package adapt, as shell.Config has it.
func Decide(b *shell.Barrier) (*shell.Answer, error) {
	d, next, err := job.Decide(b.Manifest, b.Contents, b.Metric)
	if err != nil {
		return nil, err
	}
	return &shell.Answer{StepSize: d.StepSize, Metric: d.Append(nil), Next: next, Suspects: d.Suspects}, nil
}
