package dist

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Supports with computed bounds have the same description, and equal supports can have different ones.
func TestMixtureGeneralSupport(t *testing.T) {
	x := []float64{-1, 0, 2, 4, 6}
	out := program(t, tensor.F64, func(k rng.Key) []tensor.Value {
		computed := func(v float64) tensor.Value { return k.Chain.Float().Add(v) } // the chain is 0
		half := Categorical([]float64{0.5, 0.5})
		uniforms := MixtureGeneral(half, Uniform(0, computed(3)), Uniform(0, computed(5)))
		counts := MixtureGeneral(half, Binomial(computed(3), 0.5), Binomial(computed(5), 0.5))
		positive := MixtureGeneral(half, HalfNormal(1), Truncated(Normal(0, 1), 0, nil))
		at := tensor.In(k.Seed, x)
		return []tensor.Value{
			uniforms.Support().Check(at).Float(), counts.Support().Check(at).Float(), positive.Support().Check(at).Float(),
			uniforms.LogProb(at).Exp(),
		}
	})
	for i, want := range [][]float64{{0, 1, 1, 1, 0}, {0, 1, 1, 1, 0}, {0, 1, 1, 1, 1}} {
		if got := out[i].Float64s(); !slices.Equal(got, want) {
			t.Errorf("mixture %d: membership of %v is %v, want %v", i, x, got, want)
		}
	}
	if got := out[3].Float64s()[3]; math.Abs(got-0.1) > 1e-15 {
		t.Errorf("the density at 4 is %v, want 0.1", got)
	}
	_, err := tensor.Trace("disjoint", tensor.F64, nil, func([]tensor.Value) []tensor.Value {
		return []tensor.Value{MixtureGeneral(Categorical(two), Uniform(0, 1), Uniform(2, 3)).Mean()}
	})
	if err == nil {
		t.Error("components with disjoint supports were accepted")
	}
}
