package effects

import (
	"context"
	"maps"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/analysis/predict"
	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Which results are estimable. Where coefficients are aliased, a result is computed at two more points that have the same
// likelihood: the posterior mean of those coefficients, and that point moved along the design matrix's null direction.
// What differs between the two is determined by the priors alone.

// substituting gives sites constant values.
type substituting map[string][]float64

func (substituting) Process(*model.Site) {}

func (h substituting) Postprocess(s *model.Site) {
	if values, ok := h[s.Name]; ok {
		s.Value = tensor.In(s.Value, values).Convert(s.Value.DType()).Reshape(s.Value.Shape()...)
	}
}

// equallyLikely returns the two points, or nil if no coefficient is aliased.
func equallyLikely(ctx context.Context, run *fitted.Run) ([]substituting, error) {
	direction := run.NullDirection()
	if direction == nil {
		return nil, nil
	}
	before, after := substituting{}, substituting{}
	for _, site := range slices.Sorted(maps.Keys(direction)) {
		if !slices.ContainsFunc(run.Info.Schema.Sites, func(s store.Site) bool { return s.Name == site }) {
			return nil, nil // an intercept that a prior fixes, and which then can't move
		}
		var wanted []store.Element
		for i := range direction[site] {
			wanted = append(wanted, store.Element{Site: site, Index: i})
		}
		all, err := run.Draws.Elements(ctx, store.Sampling, run.Draws.Len(store.Sampling), wanted)
		if err != nil {
			return nil, err
		}
		for i, chains := range all {
			mean := numeric.Mean(slices.Concat(chains...))
			before[site], after[site] = append(before[site], mean), append(after[site], mean+direction[site][i])
		}
	}
	return []substituting{before, after}, nil
}

// probe computes the result at the points of equallyLikely, if there are any. The other parameters are those of the first draw.
func (r *Result) probe(ctx context.Context, run *fitted.Run, p predict.Bound, m *model.Model, how Method) error {
	points, err := equallyLikely(ctx, run)
	if err != nil {
		return err
	}
	p.Chains, p.Draws = 1, 1
	for _, point := range points {
		at := Result{Prob: r.Prob, grid: r.grid}
		if at.Averages, err = average(ctx, &p, m.With(model.HandlerOf(point)), r.changes(), how); err != nil {
			return err
		}
		r.probes = append(r.probes, &at)
	}
	return nil
}
