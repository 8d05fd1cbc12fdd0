package model_test

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestKnownElementsStay: predictions of the run's own rows have an imputed column as the model went on with it, of vectors and in steps too: known elements as
// the data have them, the others as they were inferred.
func TestKnownElementsStay(t *testing.T) {
	nan := math.NaN()
	for name, c := range map[string]struct {
		fn       func(*model.Context, gapped)
		data     model.Data
		position []float64
		want     []float64
	}{
		"numbers": {func(c *model.Context, d gapped) {
			c.Plate("row", d.Y.Dim(0)).Impute("y", dist.Normal(0, 1), d.Y)
		}, model.Data{"y": []float64{1, nan, 3, nan}}, []float64{5, 6}, []float64{1, 5, 3, 6}},
		"within a part that is used again": {func(c *model.Context, d gapped) {
			model.With(func(c *model.Context, d gapped) { c.Impute("y", dist.Normal(0, 1), d.Y) }, model.Scope("shop"))(c, d)
		}, model.Data{"y": []float64{1, nan}}, []float64{5}, []float64{1, 5}},
		"steps": {func(c *model.Context, d gapped) {
			model.Scan(c, "day", d.Y.Dim(0), tensor.Lift(0.5), func(c *model.Context, y, _ tensor.Value) tensor.Value {
				return c.Impute("y", dist.Normal(y, 1), d.Y)
			})
		}, model.Data{"y": []float64{nan, 2, 3, nan}}, []float64{5, 6}, []float64{5, 2, 3, 6}},
		"vectors": {func(c *model.Context, d gapped) {
			c.Impute("y", dist.MultivariateNormal([]float64{0, 0}, [][]float64{{1, 0.5}, {0.5, 1}}), d.Y)
		}, model.Data{"y": [][]float64{{1, nan}, {nan, 4}}}, []float64{5, 6}, []float64{1, 5, 6, 4}},
		"none missing": {func(c *model.Context, d gapped) {
			c.Sample("a", dist.Normal(0, 1))
			c.Impute("y", dist.Normal(0, 1), d.Y)
		}, model.Data{"y": []float64{1, 2}}, []float64{5}, []float64{1, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			m, b := compile(t, c.fn, c.data)
			out := run(t, m, b.Predictive, append([]*tensor.Array{f64s(c.position...)}, key(1, 0, 0)...))
			if got := out[0].Float64s(); !slices.Equal(got, c.want) {
				t.Errorf("%s: %v, want %v", b.Predictive.Out[0].Name, got, c.want)
			}
		})
	}
}

type gapped struct {
	Y model.Partial `drey:"y"`
}
