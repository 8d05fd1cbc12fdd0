package manyrows

import (
	"context"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/integration/internal/compare"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// subsampled has the rows estimated from 100 of them.
func subsampled(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
	return surrogate.Subsampled(context.Background(), wasm.Engine{}, m.Whole(b), nil, 0, nil, nil, &surrogate.Subsample{Plate: "row", Size: 100, Blocks: 20, Proxy: model.Taylor2}, nil)
}

// distorted is subsampled with a mistake in the proxy: the slope of the sum over all rows is not that of the rows.
func distorted(m *model.Model, b *model.Bundle) (*model.Reduced, error) {
	r, err := subsampled(m, b)
	if err != nil {
		return nil, err
	}
	hessian := slices.IndexFunc(r.Columns, func(c model.Column) bool { return len(c.Shape) == 2 && c.Shape[0] == c.Shape[1] })
	slope := r.Columns[hessian-2].Array().Float64s()
	slope[0] += 5
	r.Columns[hessian-2].Bytes = engine.Bytes(tensor.ArrayOf(tensor.F64, []int{len(slope)}, slope))
	return r, nil
}

// TestHMCECS: where a subsample tells much, its means are those of NUTS on all rows. A mistake in the proxy must fail.
func TestHMCECS(t *testing.T) {
	if testing.Short() {
		t.Skip("skipped: sampling takes some seconds")
	}
	some := []Case{Cases()[0], Cases()[1], Cases()[4]}
	for _, c := range some {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			reference := c.reference(t)
			r := compare.Means(c.against(reference, c.sample(t, chain.HMCECS, subsampled)), seed)
			if t.Logf("%v", r); r.Fails(len(some)) {
				t.Errorf("the means are not those of nuts: %v", r)
			}
			if c.Name != "logistic" {
				return
			}
			if r := compare.Means(c.against(reference, c.sample(t, chain.HMCECS, distorted)), seed); !r.Fails(len(some)) {
				t.Errorf("a mistake in the proxy passes: %v", r)
			}
		})
	}
}
