package fitted

import (
	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
)

// NewPositions compiles the unconstraining program of a plan, which must have one, for the draws d.
func NewPositions(p *prepared.Sampler, d results.Draws) (*results.Positions, error) {
	return results.OpenPositions(p.Engines.Main, p.Bundle.Unconstrain, p.Model.Columns, d)
}
