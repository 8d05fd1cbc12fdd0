package model

// This file adapts the programs of an imported model that read a minibatch of its subsampled plates.

import (
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// minibatchParams returns the indices of each subsampled plate, and the weights of these rows.
func (k *importer) minibatchParams() (indices, weights []tensor.Param) {
	for _, p := range k.from.Manifest.Plates {
		if p.Rows < p.Size {
			indices = append(indices, tensor.Param{Name: bundle.IndexPrefix + p.Name, DType: tensor.I32, Shape: []int{p.Rows}})
			weights = append(weights, tensor.Param{Name: bundle.ParamPrefix + p.Name, DType: k.m.Float, Shape: []int{p.Rows}})
		}
	}
	return indices, weights
}

// minibatches checks the plates and the log density of a minibatch, which a model needs unless its rows are streamed.
func (k *importer) minibatches() error {
	seen := map[string]bool{}
	for _, p := range k.from.Manifest.Plates {
		if p.Name == "" || seen[p.Name] || p.Rows < 1 || p.Rows > p.Size {
			return k.problem("plate %q takes %d of %d elements: want distinct names, and between 1 and all elements", p.Name, p.Rows, p.Size)
		}
		seen[p.Name] = true
	}
	indices, weights := k.minibatchParams()
	density := &k.from.Guide.Annealed
	switch {
	case *density == nil && (indices == nil || k.from.Streamed != nil):
		return nil
	case *density == nil || indices == nil:
		return k.problem("subsampled plates and the program minibatch_log_density come together")
	}
	trail := slices.Concat(indices, weights)
	if err := k.named(density, "minibatch_log_density", slices.Concat(k.position(), trail), k.densityResults()); err != nil {
		return err
	}
	return k.trailing(density, 1, len(trail))
}

// trailing moves the n parameters of a named program that begin at index at behind the data, where a Bundle has them.
func (k *importer) trailing(program **tensor.Func, at, n int) error {
	f := *program
	params := slices.Concat(f.In[:at], f.In[at+n:], f.In[at:at+n])
	g, err := tensor.Trace(f.Name, k.m.Float, params, func(args []tensor.Value) []tensor.Value {
		end := len(args) - n
		return f.Apply(anys(slices.Concat(args[:at], args[end:], args[at:end]))...)
	})
	if err != nil {
		return k.problem("program %s: %v", f.Name, err)
	}
	copy(g.Out, f.Out)
	*program = g
	return nil
}

// minibatchDensity returns Bundle.LogDensity for subsampled plates. Unless weighted is set, all weights are 1.
func (k *importer) minibatchDensity(weighted bool) (*tensor.Func, error) {
	f := k.from.Guide.Annealed
	if weighted {
		return f, nil
	}
	_, weights := k.minibatchParams()
	g, err := tensor.Trace("log_density", k.m.Float, f.In[:len(f.In)-len(weights)], func(args []tensor.Value) []tensor.Value {
		all := anys(args)
		for _, w := range weights {
			all = append(all, tensor.In(args[0], tensor.Zeros(w.DType, w.Shape...)).Add(1))
		}
		return f.Apply(all...)
	})
	if err != nil {
		return nil, err
	}
	copy(g.Out, f.Out)
	return simplify.Run(g), nil
}
