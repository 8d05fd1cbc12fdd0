package kernels

import (
	"math"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestParallelUpdateMatchesSequential checks that conditionally independent elements get the same values in a parallel
// update as in a sequential one, with fewer evaluations. Elements that share a term are updated sequentially.
func TestParallelUpdateMatchesSequential(t *testing.T) {
	const n = 6
	y := []float64{-1, 0.5, 2, 0, 3, 1}
	labels := func(c *model.Context) (*model.Context, tensor.Value) {
		row := c.Plate("row", n)
		return row, row.Sample("z", dist.Categorical([]float64{0.2, 0.5, 0.3}))
	}
	observed := func(mean func(z tensor.Value) tensor.Value) func(*model.Context, struct{}) {
		return func(c *model.Context, _ struct{}) {
			row, z := labels(c)
			row.Observe("y", dist.Normal(mean(z), 1), y)
		}
	}
	for name, c := range map[string]struct {
		fn    func(*model.Context, struct{})
		apart int // sites
	}{
		"mixture":  {observed(func(z tensor.Value) tensor.Value { return tensor.In(z, []float64{-2, 0, 2}).At(z) }), 1},
		"reversed": {observed(func(z tensor.Value) tensor.Value { return z.Float().Reverse(0) }), 1},
		"rows of a table": {observed(func(z tensor.Value) tensor.Value {
			return tensor.In(z, [][]float64{{-2, 1}, {0, 0}, {2, 1}}).At(z).Sum(1)
		}), 1},
		"three sites": {func(c *model.Context, _ struct{}) {
			row, z := labels(c)
			shift := c.Sample("shift", dist.Bernoulli(0.4))
			row.Observe("y", dist.Normal(z.Add(shift).Add(row.Sample("count", dist.Geometric(0.4))).Float(), 1), y)
		}, 2},
		"sum":        {observed(func(z tensor.Value) tensor.Value { return z.Float().Sub(z.Float().Mean()) }), 0},
		"neighbours": {observed(func(z tensor.Value) tensor.Value { return z.Float().Sub(z.Float().Reverse(0)) }), 0},
		"cumulative": {observed(func(z tensor.Value) tensor.Value { return z.Float().Cumsum(0) }), 0},
		"own index":  {observed(func(z tensor.Value) tensor.Value { return z.Float().At(z) }), 0},
		"in a loop": {observed(func(z tensor.Value) tensor.Value {
			_, ys := tensor.Scan(tensor.In(z, 0.0), tensor.In(z, y), func(c, x tensor.Value) (tensor.Value, tensor.Value) { return c, x.Mul(z.Float().Mean()) })
			return ys
		}), 0},
	} {
		b := compiled(t, c.fn, []string{"z", "shift"}[:max(1, c.apart)]...)
		target, kernel := bundle.Target{LogDensity: b.LogDensity}, Discrete{}
		for _, s := range b.Manifest.Sites {
			if size := s.UnconstrainedSize; size > 0 {
				kernel.Lowest, kernel.Values = append(kernel.Lowest, slices.Repeat([]int{s.Lowest}, size)...), append(kernel.Values, slices.Repeat([]int{s.Values}, size)...)
				kernel.Sites = append(kernel.Sites, size)
			}
		}
		for _, kernel.Proposal = range Proposals() {
			out := computed(t, func(k rng.Key) []tensor.Value {
				e, plain, start := bundle.Env{Warming: k.Draw.Gt(0)}, kernel, tensor.In(k.Seed, make([]float64, target.Dim()))
				if sites := kernel.independentSites(target, e, start); len(sites) != c.apart {
					t.Errorf("%s: independent elements in %v, want %d sites", name, sites, c.apart)
				}
				plain.Sites = nil
				return append(swept(k, target, e, kernel, start), swept(k, target, e, plain, start)...)
			})
			got, want := out[:4], out[4:]
			for i, what := range []string{"values", "log density", "widths"} {
				if a, b := got[i].Float64s(), want[i].Float64s(); !slices.EqualFunc(a, b, func(x, y float64) bool { return math.Abs(x-y) < 1e-9 }) {
					t.Errorf("%s, %s: %s %v, in turn %v", name, kernel.Proposal, what, a, b)
				}
			}
			if fewer := got[3].Bits[0] < want[3].Bits[0]; fewer != (c.apart > 0) {
				t.Errorf("%s, %s: %d evaluations, in turn %d", name, kernel.Proposal, got[3].Bits[0], want[3].Bits[0])
			}
		}
	}
}

// swept returns the values, log density and widths after a few transitions, and the last one's evaluation count.
func swept(k rng.Key, t Target, e bundle.Env, c Discrete, start tensor.Value) []tensor.Value {
	s := foriLoop(tensor.In(start, int32(0)), tensor.In(start, int32(4)), c.Init(t, e, start), func(i tensor.Value, s DiscreteState) DiscreteState {
		return tensor.While(tickResult[DiscreteState]{c.Begin(k, t, e, Params{}, s), tensor.In(start, false)},
			func(x tickResult[DiscreteState]) tensor.Value { return x.Done.Not() },
			func(x tickResult[DiscreteState]) tickResult[DiscreteState] {
				x.State, x.Done = c.Tick(k.FoldAt(i), t, e, Params{}, x.State)
				return x
			}).State
	})
	return []tensor.Value{s.Chain.Position, s.Chain.LogDensity, s.Widths, s.Steps}
}
