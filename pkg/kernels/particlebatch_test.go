package kernels

import (
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/eval"
)

// compiled returns the bundle of a model without data, with the given discrete sites sampled instead of marginalised.
func compiled(t *testing.T, fn func(*model.Context, struct{}), drawn ...string) *bundle.Bundle {
	t.Helper()
	m, err := model.New("test", tensor.F64, fn, nil)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{Chains: true, Drawn: drawn})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// computed evaluates a traced function of a key.
func computed(t *testing.T, fn func(k rng.Key) []tensor.Value) []*tensor.Array {
	t.Helper()
	f, err := tensor.Trace("test", tensor.F64, []tensor.Param{{Name: "seed", DType: tensor.U64}}, func(v []tensor.Value) []tensor.Value {
		return fn(rng.Key{Seed: v[0], Chain: v[0].Convert(tensor.U32), Draw: v[0].Convert(tensor.U32)})
	})
	if err != nil {
		t.Fatal(err)
	}
	out, err := eval.Run(f, []*tensor.Array{{DType: tensor.U64, Bits: []uint64{40}}})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// TestParticleBatchVectorization checks that a small target is vectorised over particles without changing any bits, and
// that a large one is not.
func TestParticleBatchVectorization(t *testing.T) {
	for _, groups := range []int{5, 2 * smallArray} {
		target := bundle.Target{LogDensity: compiled(t, func(c *model.Context, _ struct{}) {
			c.Plate("group", groups).Sample("x", dist.Normal(1, c.Sample("tau", dist.HalfCauchy(5))))
		}).LogDensity}
		out := computed(t, func(k rng.Key) []tensor.Value {
			f := newParticleBatch(target, bundle.Env{}, 100, SMC{Reach: 10}.referenceOf(k.Normal(target.Dim())))
			if lanes := f.lanes != nil; lanes != (groups < smallArray) {
				t.Errorf("%d groups: in lanes: %v", groups, lanes)
			}
			plain, z := f, k.Normal(target.Dim(), f.size)
			plain.lanes = nil
			return append(tensor.Flatten(f.at(z)), tensor.Flatten(plain.at(z))...)
		})
		for i, a := range out[:3] {
			if !slices.Equal(a.Bits, out[3+i].Bits) {
				t.Errorf("%d groups: result %d has other bits", groups, i)
			}
		}
	}
}
