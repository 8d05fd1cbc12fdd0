package dist

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A truncated distribution has a finite moment only if no tail that is too heavy for it remains.
func TestTruncatedHeavyTails(t *testing.T) {
	nan, inf := math.NaN(), math.Inf(1)
	mixed := func() Distribution { return MixtureGeneral(Categorical(two), Uniform(0, 1), Cauchy(0, 1)) }
	for name, c := range map[string]struct {
		of   func() tensor.Value
		want []float64
	}{
		"HalfCauchy": {func() tensor.Value { return Truncated(HalfCauchy(1), 1, nil).Mean() }, []float64{inf}},
		"bounded HalfCauchy": {func() tensor.Value { return Truncated(HalfCauchy(1), nil, []float64{1, inf}).Mean() },
			[]float64{2 * math.Ln2 / math.Pi, inf}},
		"StudentT": {func() tensor.Value { return Truncated(StudentT([]float64{0.5, 1, 2}, 0, 1), 0, nil).Mean() },
			[]float64{nan, nan, math.Sqrt2}},
		"StudentT variance": {func() tensor.Value { return Truncated(StudentT([]float64{2, 4}, 0, 1), nil, 0).Variance() },
			[]float64{inf, 1}},
		"Pareto":  {func() tensor.Value { return Truncated(Pareto(1, []float64{1, 3}), 2, nil).Mean() }, []float64{inf, 3}},
		"Levy":    {func() tensor.Value { return Truncated(Levy(0, 1), 2, nil).Mean() }, []float64{inf}},
		"mixture": {func() tensor.Value { return Truncated(mixed(), 2, nil).Mean() }, []float64{nan}},
		"mixture of one family": {func() tensor.Value {
			return Truncated(MixtureSameFamily(Categorical(two), StudentT([]float64{5, 1}, 0, 1)), 2, nil).Mean()
		}, []float64{nan}},
	} {
		t.Run(name, func(t *testing.T) {
			got := program(t, tensor.F64, func(rng.Key) []tensor.Value { return []tensor.Value{c.of()} })[0].Float64s()
			for i, want := range c.want {
				if !(relative(got[i], want) < 1e-8) && !(math.IsNaN(want) && math.IsNaN(got[i])) {
					t.Errorf("%v, want %v", got, c.want)
				}
			}
		})
	}
}

// Each tail of a mixture is the heaviest of its components' tails.
func TestTailsOfMixtures(t *testing.T) {
	got := program(t, tensor.F64, func(rng.Key) []tensor.Value {
		general := tailsOf(MixtureGeneral(Categorical(two), Uniform(0, 1), Cauchy(0, 1)))
		same := tailsOf(MixtureSameFamily(Categorical(two), StudentT([]float64{5, 3}, 0, 1)))
		return []tensor.Value{general.lower, general.upper, same.lower, same.upper}
	})
	for i, want := range []float64{1, 1, 3, 3} {
		if index := got[i].Float64s(); len(index) != 1 || index[0] != want {
			t.Errorf("tail %d has the index %v, want %v", i, index, want)
		}
	}
}
