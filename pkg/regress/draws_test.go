package regress_test

import (
	"errors"
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/regress"
	"github.com/drey-sampler/drey/pkg/rng"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// compiled is computed for what would take the interpreter long.
func compiled(t *testing.T, x []float64, fn func(x tensor.Value) tensor.Value) []float64 {
	t.Helper()
	in := []tensor.Param{{Name: "x", DType: tensor.F64, Shape: []int{len(x)}}}
	f, err := tensor.Trace("f", tensor.F64, in, func(v []tensor.Value) []tensor.Value { return []tensor.Value{fn(v[0])} })
	if err != nil {
		t.Fatal(err)
	}
	exe, err := wasm.Engine{}.Compile(f, engine.Options{})
	if err != nil {
		t.Fatal(err)
	}
	s, err := exe.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	out := make([]byte, engine.SizeOf(f.Out[0]))
	if err := errors.Join(s.Put(0, engine.Bytes(tensor.ArrayOf(tensor.F64, in[0].Shape, x))), s.Run(), s.Get(0, out), s.Close(), exe.Close()); err != nil {
		t.Fatal(err)
	}
	return engine.ArrayOf(tensor.F64, f.Out[0].Shape, out).Float64s()
}

// TestDraws: draws fall where the density says, and have the mean that is told. Densities are compared with the literature's in internal/frontend/formula.
func TestDraws(t *testing.T) {
	const draws, steps = 5000, 20_000
	type of func(x float64) tensor.Value
	for name, c := range map[string]struct {
		make      func(of) dist.Distribution
		low, high float64    // between which nearly all of it lies
		atoms     [2]float64 // probabilities of just these
		all       float64    // the integral of the density
	}{
		"frechet": {func(n of) dist.Distribution { return regress.Frechet(n(2), n(5)) }, 0.1, 100, [2]float64{}, 1},
		"shifted": {func(n of) dist.Distribution { return regress.ShiftedLogNormal(n(0), n(0.5), n(1)) }, 1, 30, [2]float64{}, 1},
		"share":   {func(n of) dist.Distribution { return regress.ConditionalDirichlet(n(0.6), n(1), n(0.5), n(0.2)) }, 0, 0.6, [2]float64{}, 1},
		"cox": {func(n of) dist.Distribution {
			return regress.Cox(n(1.5), n(1).Mul([]float64{0.1, 0.4, 0.05, 0.15, 0.3}), []float64{1, 2, 5})
		}, 1, 61, [2]float64{}, 1},
		// The upper boundary is reached with the probability (1 - exp(-2·drift·start)) / (1 - exp(-2·drift·apart)).
		"upper": {func(n of) dist.Distribution { return regress.Wiener(n(1), n(0.5), n(2), n(0.3), n(0.3)) }, 0.3, 20, [2]float64{}, math.Expm1(-0.6) / math.Expm1(-2)},
		"lower": {func(n of) dist.Distribution { return regress.Wiener(n(0), n(0), n(1), n(0.3), n(0.2)) }, 0.3, 6, [2]float64{}, 0.8},
		"inflated": {func(n of) dist.Distribution {
			return regress.ZeroOneInflated(dist.Beta(n(2), n(3)), n(0), n(math.Log(3)))
		}, 0, 1, [2]float64{0.125, 0.375}, 1},
		// Beta(2, 3) has 6u² - 8u³ + 3u⁴ below u, and 4v³ - 3v⁴ above 1 - v.
		"extended": {func(n of) dist.Distribution { return regress.ExtendedBeta(n(0.4), n(5), n(0.5)) }, 0, 1, [2]float64{67.0 / 256, 13.0 / 256}, 1},
		"mixture": {func(n of) dist.Distribution {
			return regress.Mixture(regress.MultinomialLogit(n(1)), dist.Gamma(n(3), n(1)), dist.Exponential(n(2)))
		}, 0, 30, [2]float64{}, 1},
		"zeros": {func(n of) dist.Distribution { return regress.ZeroInflated(dist.Beta(n(2), n(3)), n(-math.Log(3))) }, 0, 1, [2]float64{0.25, 0}, 1},
	} {
		at, width := make([]float64, steps), (c.high-c.low)/steps
		for i := range at {
			at[i] = c.low + (float64(i)+0.5)*width
		}
		with := func(f func(dist.Distribution, tensor.Value) tensor.Value) []float64 {
			return compiled(t, at, func(x tensor.Value) tensor.Value {
				return f(c.make(func(v float64) tensor.Value { return tensor.In(x, v) }), x)
			})
		}
		density := with(func(d dist.Distribution, x tensor.Value) tensor.Value { return d.LogProb(x).Exp() })
		below, sum, mean := make([]float64, steps), c.atoms[0], c.atoms[1]*c.high
		for i, p := range density {
			below[i], sum, mean = sum+p*width/2, sum+p*width, mean+p*width*at[i]
		}
		if sum += c.atoms[1]; math.Abs(sum-c.all) > 1e-3 {
			t.Errorf("%s: the density adds up to %v, want %v", name, sum, c.all)
		}
		drawn := with(func(d dist.Distribution, x tensor.Value) tensor.Value {
			zero := func(d tensor.DType) tensor.Value { return tensor.In(x, tensor.Zeros(d)) }
			return d.Sample(rng.Key{Seed: zero(tensor.U64), Chain: zero(tensor.U32), Draw: zero(tensor.U32)}, draws)
		})
		for i := 0; i < steps; i += 1 + i/10 {
			n := 0.0
			for _, x := range drawn {
				if x <= at[i] {
					n++
				}
			}
			if want := below[i] / sum; math.Abs(n/draws-want) > 2/math.Sqrt(draws) { // Kolmogorov's bound at 0.1 %
				t.Errorf("%s: %v of the draws are below %v, want %v", name, n/draws, at[i], want)
				break
			}
		}
		if name == "cox" || name == "upper" || name == "lower" {
			continue
		}
		if got := with(func(d dist.Distribution, _ tensor.Value) tensor.Value { return dist.Mean(d) })[0]; math.Abs(got-mean) > 1e-3 {
			t.Errorf("%s: the mean is %v, and that of the density %v", name, got, mean)
		}
	}
}
