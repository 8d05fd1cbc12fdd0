package prepared

import (
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// Unplanned returns a sampler that can only be evaluated. It has an engine, a bundle and starts, and its Run is the
// model's density with sufficient statistics if it has any. Unlike New it measures and decides nothing, and it
// accepts sites without a prior, which only a fit can run.
func Unplanned(cfg plan.Config, m modeldata.Model) (*Sampler, error) {
	p, err := compile(cfg, m)
	if err != nil {
		return nil, err
	}
	p.Facts.Loops = p.countLoops()
	p.Run, err = (&builder{Sampler: p}).withSufficientStatistics(p.Bundle)
	if m.Rows == nil {
		p.setPosterior(p.separatePosterior)
	}
	return p, err
}
