package prepared

// This file fits a transport map for chains in mixed precision, and chooses the workers that suit a map.

import (
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// fittedDensity returns the density that a map is fitted to. It is in f64, since the fit takes differences of gradients.
// The map reads only the model's own columns, so it applies to the density in mixed precision too.
func (b *builder) fittedDensity() (*model.Reduced, error) {
	if !b.facts.Mixed {
		return b.inChains()
	}
	d, err := b.Posterior()
	if err != nil {
		return nil, err
	}
	return d.Run, nil
}

// loopSteps returns plan.MapFit.LoopSteps.
func loopSteps(m *transportmap.Map) int {
	return scanSteps(m.Forward().Body) + scanSteps(m.Pullback().Body)
}

// scanSteps counts the iterations of a region's scans, including nested ones.
func scanSteps(r *tensor.Region) (steps int) {
	for _, n := range r.Nodes {
		inner := 0
		for _, region := range n.Regions {
			inner += scanSteps(region)
		}
		if n.Op == tensor.OpScan {
			inner = n.Attr.Length * (1 + inner)
		}
		steps += inner
	}
	return steps
}
