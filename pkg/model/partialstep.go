package model

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// gaps are the missing elements of a column with one row per Scan step. Inside the Scan their site has a value at every
// step, used only where the element is missing. Outside it has just the missing values, like imputedDist.
type gaps struct {
	column tensor.Value // NaN where elements are missing
	count  int          // of these
	number tensor.Value // i32, one step's shape: index among the missing elements; arbitrary where known
	drawn  tensor.Value // the step's resampled elements
}

// imputeStep is Impute in a step of a Scan.
func (c *Context) imputeStep(name string, d dist.Distribution, y Partial, opts []SiteOption) tensor.Value {
	if len(d.Event()) > 0 && len(y.missing) > 0 {
		if !c.predicts() {
			tensor.Fail("impute", "site %q: column %q has missing elements, but only missing scalars can be inferred inside a Scan: observe the elements of a vector one by one, each conditional on the earlier ones, or drop those rows", name, y.name)
		}
		return c.predictStep(name, d, y, opts)
	}
	seen := c.Observe(name, d, y, append(opts, func(s *Site) { s.known = y.column })...)
	s := &Site{Name: name + missingSuffix, Kind: Latent, Dist: dist.Expand(d, seen.Shape()...), imputed: true, inner: c.inner}
	if all := slices.Concat(s.steps(), seen.Shape()); !slices.Equal(all, y.column.Shape()) {
		tensor.Fail("impute", "column %q is %s, and all steps together have the shape %v: want an element for each", y.name, y.column, all)
	}
	if len(y.missing) == 0 {
		return s.part("column", y.column, seen.Rank())
	}
	c.mustInfer(name, d, y)
	missing := y.column.IsNaN()
	number := missing.Reshape(missing.Size()).Convert(tensor.I32).Cumsum(0).Sub(1).Max(0).Reshape(missing.Shape()...)
	now := func(v tensor.Value) tensor.Value { return s.part("column", v, seen.Rank()) }
	gone, column, g := now(missing), now(y.column), &gaps{column: y.column, count: len(y.missing), number: now(number), drawn: seen}
	s.gaps = g
	alone := *c
	alone.plates = nil
	v := alone.visit(s, []SiteOption{Dims(dataset.MissingRow(y.name))})
	return tensor.Select(gone, v, tensor.Select(gone, 0.0, column))
}

// pick gathers v, which has the column's size, at the missing elements.
func (g *gaps) pick(v tensor.Value) tensor.Value {
	n := g.column.Size()
	if v.Size() != n {
		return v
	}
	known := g.column.IsNaN().Not().Reshape(n).Convert(tensor.I32)
	return v.Reshape(n).At(known.Argsort(0).Slice(0, 0, g.count))
}
