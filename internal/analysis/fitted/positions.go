package fitted

import (
	"errors"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
)

// NewPositions compiles the unconstraining program of a plan, which must have one, for the draws d.
func NewPositions(p *prepared.Sampler, d results.Draws) (*results.Positions, error) {
	f, columns := p.Bundle.Unconstrain, p.Model.Columns
	e, err := chain.NewEvaluator(p.Engine, f, columns...)
	if err != nil {
		return nil, err
	}
	x, err := results.NewPositions(e, f.In[:len(f.In)-len(columns)], d)
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return x, nil
}
