package loo

import (
	"errors"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/store"
)

// positions returns n evenly spaced draws on unconstrained space.
func (k *priorChecker) positions(n int) (out [][]float64, err error) {
	f, columns := k.bundle.Unconstrain, k.model.Columns
	e, err := k.evaluators.get(engines.Host(), f, "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, k.evaluators.put(f, "", e)) }()
	sites := f.In[:len(f.In)-len(columns)]
	positions, err := results.NewPositions(e, sites, k.draws)
	if err = errors.Join(err, e.PutColumns(len(sites), columns)); err != nil {
		return nil, err
	}
	length := k.draws.Len(store.Sampling)
	for _, draw := range evenly(k.total, n) {
		x, err := positions.At(draw/length, draw%length)
		if err != nil {
			return nil, err
		}
		out = append(out, x)
	}
	return out, nil
}
