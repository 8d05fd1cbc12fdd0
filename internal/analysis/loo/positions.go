package loo

import (
	"errors"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/store"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// positions returns n evenly spaced draws on unconstrained space.
func (k *priorChecker) positions(n int) (out [][]float64, err error) {
	f, columns := k.bundle.Unconstrain, k.model.Columns
	e, err := k.evaluators.get(wasm.Engine{}, f, "")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, k.evaluators.put(f, "", e)) }()
	sites := f.In[:len(f.In)-len(columns)]
	for i, c := range columns {
		if err := e.Put(len(sites)+i, c.Bytes); err != nil {
			return nil, err
		}
	}
	length := k.draws.Len(store.Sampling)
	for _, draw := range evenly(k.total, n) {
		x, err := unconstrained(e, sites, k.draws, draw/length, draw%length)
		if err != nil {
			return nil, err
		}
		out = append(out, x)
	}
	return out, nil
}

// unconstrained returns the position of a draw. e evaluates Bundle.Unconstrain, whose first parameters are sites.
func unconstrained(e *chain.Evaluator, sites []tensor.Param, d results.Draws, chain, draw int) ([]float64, error) {
	for i, in := range sites {
		_, name, _ := strings.Cut(in.Name, ":")
		site, err := d.Site(name, store.Sampling)
		if err != nil {
			return nil, err
		}
		values := make([]float64, tensor.NumElements(in.Shape))
		if err := errors.Join(site.Draw(values, chain, draw), putFloats(e, i, in, values)); err != nil {
			return nil, err
		}
	}
	if err := e.Run(); err != nil {
		return nil, err
	}
	return slices.Clone(e.Results()[0].Float64s()), nil
}
