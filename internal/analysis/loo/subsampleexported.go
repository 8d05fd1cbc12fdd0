package loo

// This file subsamples the observations of an exported program, which can't be traced again for fewer rows. Each draw
// evaluates all of them, so it saves the smoothing and the memory of the others, and not their likelihood.

import (
	"context"
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// subsampleElements is Subsampled for such a program. The observations of an array are numbered in row-major order.
func subsampleElements(ctx context.Context, m modeldata.Model, d results.Draws, site string, size int) (*Estimate, error) {
	s, err := FromModel(m, d.Run())
	if err != nil {
		return nil, err
	}
	at, err := s.find(site)
	if err != nil {
		return nil, err
	}
	all, err := s.Observations(d, site)
	if err != nil {
		return nil, err
	}
	if len(all.Elements) <= size {
		return s.Estimate(ctx, d, site)
	}
	densities, err := s.atPosteriorMean(d, at)
	if err != nil {
		return nil, err
	}
	pass := startPlugIn(modeldata.RandomRows(len(all.Elements), size))
	for i, row := range pass.rows {
		pass.rows[i] = all.Elements[row]
	}
	counts := make([]uint64, len(densities))
	for _, element := range all.Elements {
		counts[element] = 1
	}
	pass.record(0, densities, counts)
	some, err := s.ofElements(at, pass.rows)
	if err != nil {
		return nil, err
	}
	return pass.estimate(ctx, some, d, site)
}

// atPosteriorMean returns the log densities of the site at an index.
func (s *Source) atPosteriorMean(d results.Draws, at int) (_ []float64, err error) {
	mean, err := s.posteriorMean(d)
	if err != nil {
		return nil, err
	}
	f, err := s.results(resultsPerSite * at)
	if err != nil {
		return nil, err
	}
	program, err := compiled.Open(engines.Host(), f, s.columns)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, program.Close()) }()
	out, err := program.Call(tensor.ArrayOf(f.In[0].DType, f.In[0].Shape, mean))
	if err != nil {
		return nil, err
	}
	return out[0].Float64s(), nil
}

// ofElements returns a source with only some observations of the site at an index.
func (s *Source) ofElements(at int, elements []int) (*Source, error) {
	first := resultsPerSite * at
	whole, err := s.results(first, first+1, first+2)
	if err != nil {
		return nil, err
	}
	shape := whole.Out[0].Shape
	some := &Source{manifest: s.manifest, columns: s.columns, data: s.data, design: s.design}
	some.program, err = tensor.TraceLike(whole, func(args []tensor.Value) []tensor.Value {
		out := whole.ApplyWith(nil, args...)
		for i, x := range out {
			if x.Rank() >= len(shape) && slices.Equal(x.Shape()[:len(shape)], shape) { // unknown values have no such axes
				flat := slices.Concat([]int{tensor.NumElements(shape)}, x.Shape()[len(shape):])
				out[i] = x.Reshape(flat...).Take(vec.Integers(elements), 0)
			}
		}
		return out
	})
	return some, err
}
