package lockstep_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"testing"

	"gonum.org/v1/gonum/floats"
	"gonum.org/v1/gonum/stat"
	"gonum.org/v1/gonum/stat/distuv"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// target is a log density of a vector.
type target struct {
	dim        int
	logDensity func(x tensor.Value) tensor.Value
}

// outcome is what a warmup has decided.
type outcome struct {
	*adapt.Decision
	lockstep.Progress
	steps, replaced, otherMode float64
	modes                      []store.WarmupMode
}

// column returns a coordinate of the chains' positions.
func (o outcome) column(k int) (x []float64) {
	for _, p := range o.Points {
		x = append(x, p[1+k])
	}
	return x
}

type warmer struct {
	program *chain.Program
	start   chain.Start
	threads int
}

func (x target) compile(t *testing.T, metric adapt.MetricKind, batch int) warmer {
	t.Helper()
	return compileModel(t, metric, batch, func(c *model.Context) {
		c.Factor("density", x.logDensity(c.Sample("x", dist.ImproperUniform(dist.Real, nil, []int{x.dim}))))
	})
}

func compileModel(t *testing.T, metric adapt.MetricKind, batch int, body func(*model.Context)) warmer {
	t.Helper()
	m, err := model.New("target", tensor.F64, func(c *model.Context, _ struct{}) { body(c) }, nil)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	cfg, start := chain.DefaultConfig(), chain.Start{Init: b.Init}
	cfg.Kernel, cfg.Pooled, cfg.Warmup, cfg.Metric, cfg.Batch = chain.Lockstep, true, 1, metric, batch
	p, err := chain.Compile(wasm.Engine{}, b, m.Columns, cfg, []chain.Start{start})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { p.Close() })
	return warmer{p, start, 1}
}

func (w warmer) try(ctx context.Context, chains int, seed uint64) (o outcome, err error) {
	p := w.program.WithSeed(seed)
	rounds, err := p.NewRounds(w.threads)
	if err != nil {
		return o, err
	}
	o.Decision, o.Progress, err = p.WarmUp(ctx, chain.Ensemble{Chains: chains, Starts: []chain.Start{w.start}, Threads: w.threads}, rounds)
	if err == nil {
		o.steps, o.replaced, o.otherMode = o.Shared[0], o.Shared[2], o.Shared[3]
		o.modes = lockstep.ModesOf(o.Decision, chains)
		o.Points = o.Points[:chains]
	}
	return o, errors.Join(err, rounds.Close(), p.Close())
}

func (w warmer) run(t *testing.T, chains int, seed uint64) outcome {
	t.Helper()
	o, err := w.try(t.Context(), chains, testseed.Shift(seed))
	if err != nil {
		t.Fatal(err)
	}
	return o
}

// ridge has coordinates with the mean 3 and the sd 0.5, whose sum is known to 0.01.
func ridge(dim int) target {
	return target{dim, func(x tensor.Value) tensor.Value {
		z := x.Sub(3.0)
		return z.Square().Sum().Mul(-2.0).Sub(z.Sum().Square().Mul(5000.0))
	}}
}

// TestCorrelatedNormal: the chains end as draws of an ill-conditioned normal, in few gradients, in each dimension and under
// each metric that can describe it.
func TestCorrelatedNormal(t *testing.T) {
	for _, c := range []struct {
		dim    int
		metric adapt.MetricKind
	}{{1, adapt.MetricDenseGradients}, {1, adapt.MetricWindows}, {2, adapt.MetricDenseGradients}, {20, adapt.MetricDenseGradients}, {120, adapt.MetricLowRankDiagonal}} {
		t.Run(fmt.Sprint(c.dim, " ", c.metric.Name()), func(t *testing.T) {
			const chains = 128
			o := ridge(c.dim).compile(t, c.metric, 0).run(t, chains, 1)
			if o.Gradients > 1000 || o.steps < 1 || o.steps > 16 || !math.IsNaN(o.otherMode) { // a diagonal metric would need maxSteps
				t.Errorf("%d gradients, %v steps, other mode %v", o.Gradients, o.steps, o.otherMode)
			}
			sd := math.Sqrt(0.25 - 0.25*2500/(1+2500*float64(c.dim)))
			mean, got := stat.MeanStdDev(o.column(0), nil)
			if math.Abs(mean-3) > 4*sd/math.Sqrt(chains) || math.Abs(got/sd-1) > 4/math.Sqrt(2*chains) {
				t.Errorf("mean %v and sd %v, want 3 and %v", mean, got, sd)
			}
		})
	}
}

// twoModes has a mode at 1 in the first coordinate, and one at -1 that is 50 times as wide and has the given log mass
// relative to it. Each attracts half of the starts.
func twoModes(logMass float64) target {
	return target{10, func(x tensor.Value) tensor.Value {
		first := x.At(0)
		sd := tensor.Select(first.Gt(0.0), 0.002, tensor.In(first, 0.1))
		squares := x.Square().Sum().Sub(first.Abs().Mul(2.0)).Add(1.0)
		return squares.Div(sd.Square()).Mul(-0.5).Sub(sd.Log().Mul(10.0)).Add(tensor.Select(first.Gt(0.0), 0.0, tensor.In(first, logMass)))
	}}
}

// TestGuard: the chains of the wide mode are replaced for their low density. The guard finds it again, weighs it, and
// gives the chains to the heavier mode. It says nothing of a negligible one.
func TestGuard(t *testing.T) {
	for _, logMass := range []float64{-30, -3, 4} {
		w := twoModes(logMass).compile(t, adapt.MetricDenseGradients, 0)
		for seed, chains := range []int{16, 16, 128} {
			o := w.run(t, chains, uint64(seed))
			weighed := math.Abs(o.otherMode+math.Abs(logMass)) < 2.5
			if logMass < -10 {
				weighed = math.IsNaN(o.otherMode)
			}
			if at := stat.Mean(o.column(0), nil); !weighed || o.replaced == 0 || math.Abs(at+math.Copysign(1, logMass)) > 0.2 {
				t.Errorf("log mass %v, %d chains: other mode %.1f, %v replaced, mean %.2f", logMass, chains, o.otherMode, o.replaced, at)
			}
			var centres, want []float64
			for _, m := range o.modes {
				centres = append(centres, m.Position[0])
			}
			if side := math.Copysign(1, logMass); !math.IsNaN(o.otherMode) {
				want = []float64{-side, side}
			}
			if !floats.EqualApprox(centres, want, 0.2) {
				t.Errorf("log mass %v, %d chains: the candidates are at %v, want %v", logMass, chains, centres, want)
			}
		}
	}
}

// TestGuardAfterAttrition: the chains of a wide mode lie so little below the others that they are replaced one by one, up
// to the last rounds. Their recent points must not count as part of the mode that remains.
func TestGuardAfterAttrition(t *testing.T) {
	w := target{10, func(x tensor.Value) tensor.Value {
		mode := func(weight, mean, sd, otherSD float64) tensor.Value {
			squares := x.At(0).Sub(mean).Div(sd).Square().Add(x.Slice(0, 1, 10).Div(otherSD).Square().Sum())
			return squares.Mul(-0.5).Add(math.Log(weight/sd) - 9*math.Log(otherSD))
		}
		return mode(0.75, 1, 0.3, 0.5).LogAddExp(mode(0.25, -2, 0.2, 3))
	}}.compile(t, adapt.MetricDenseGradients, 0)
	for seed := range uint64(6) {
		if o := w.run(t, 32, seed); math.IsNaN(o.otherMode) && floats.Min(o.column(0))*floats.Max(o.column(0)) > 0 {
			t.Errorf("seed %d: the chains are in one mode, and the other is not reported", seed)
		}
	}
}

// TestHierarchyFarFromStarts: 30 centred effects around 240 must travel together from starts near 0. If stragglers were
// chosen by their log density, or the climb were an optimiser, all chains would end in the neck, where the effects are equal and the noise explains all.
func TestHierarchyFarFromStarts(t *testing.T) {
	const groups, each, noise, spread = 30, 5, 6.0, 14.0
	means := make([]float64, groups)
	for j := range means {
		means[j] = 240 + spread*distuv.UnitNormal.Quantile((float64(j)+0.5)/groups)
	}
	w := target{3 + groups, func(x tensor.Value) tensor.Value {
		mu, logSpread, logNoise, effects := x.At(0), x.At(1), x.At(2), x.Slice(0, 3, 3+groups)
		normal := func(squares, logSD tensor.Value, n float64) tensor.Value { // with a flat prior on the sd
			return squares.Mul(logSD.Mul(-2.0).Exp()).Mul(-0.5).Sub(logSD.Mul(n - 1))
		}
		residuals := effects.Sub(means).Square().Sum().Mul(float64(each)).Add(groups * (each - 1) * noise * noise)
		return normal(effects.Sub(mu).Square().Sum(), logSpread, groups).Add(normal(residuals, logNoise, groups*each)).Sub(mu.Square().Div(2e4))
	}}.compile(t, adapt.MetricDenseGradients, 0)
	for seed, chains := range []int{128, 128, 16, 16, 16, 16} {
		if got := math.Exp(floats.Max(w.run(t, chains, uint64(seed)).column(2))); got > 1.5*noise {
			t.Errorf("seed %d: one of %d chains ends with a noise of %.1f, want about %v", seed, chains, got, noise)
		}
	}
}

// TestHandOver: NUTS takes over where trajectories diverge however short their steps, as at a wall, and where the chains
// never forget their past, as in two modes of one height.
func TestHandOver(t *testing.T) {
	for name, logDensity := range map[string]func(x tensor.Value) tensor.Value{
		"wall": func(x tensor.Value) tensor.Value {
			return tensor.Select(x.At(0).Gt(-1.0), x.Square().Sum().Mul(-0.5), math.Inf(-1))
		},
		"modes": func(x tensor.Value) tensor.Value { return x.Square().Sub(1.0).Square().Sum().Mul(-200.0) },
	} {
		if o := (target{2, logDensity}).compile(t, adapt.MetricDenseGradients, 0).run(t, 32, 1); o.steps != 0 || !(o.StepSize > 0.01) {
			t.Errorf("%s: trajectories of %v steps of size %v", name, o.steps, o.StepSize)
		}
	}
}

// TestSameBits: neither threads nor lanes change the decision, which survives its encoding.
func TestSameBits(t *testing.T) {
	alone, together := twoModes(0).compile(t, adapt.MetricDenseGradients, 0), twoModes(0).compile(t, adapt.MetricDenseGradients, 5)
	together.threads = 3
	want := alone.run(t, 17, 4).Append(nil)
	if !bytes.Equal(together.run(t, 17, 4).Append(nil), want) {
		t.Error("three threads of five lanes decide otherwise than one")
	}
	if d, err := adapt.ParseDecision(want); err != nil || len(d.Points) != 17 || !bytes.Equal(d.Append(nil), want) {
		t.Errorf("the decision does not parse to itself: %v", err)
	}
}

// TestThreadsChangeNoMetric has enough dimensions for the driver's loops to be divided.
func TestThreadsChangeNoMetric(t *testing.T) {
	for _, metric := range []adapt.MetricKind{adapt.MetricDenseGradients, adapt.MetricLowRankDiagonal} {
		w := ridge(37).compile(t, metric, 0)
		want := w.run(t, 32, 1)
		if metric == adapt.MetricLowRankDiagonal && len(want.Directions) == 0 {
			t.Error("the ridge was not found")
		}
		w.threads = 5
		if !bytes.Equal(w.run(t, 32, 1).Append(nil), want.Append(nil)) {
			t.Errorf("%v: five threads decide otherwise than one", metric)
		}
	}
}

// TestFewValidStarts: a density that is finite at a sixteenth of the starts is sampled, and one that is nowhere is an error.
func TestFewValidStarts(t *testing.T) {
	beyond := func(wall float64) warmer {
		return target{2, func(x tensor.Value) tensor.Value {
			return tensor.Select(x.Gt(wall).All(), x.Sub(3.0).Square().Sum().Mul(-8.0), math.Inf(-1))
		}}.compile(t, adapt.MetricDenseGradients, 0)
	}
	if mean := stat.Mean(beyond(1).run(t, 16, 1).column(0), nil); math.Abs(mean-3) > 0.25 {
		t.Errorf("mean %v, want 3", mean)
	}
	if _, err := beyond(5).try(t.Context(), 16, 1); err == nil {
		t.Error("no error without a valid start")
	}
}

func TestInterrupted(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := ridge(2).compile(t, adapt.MetricUnit, 0).try(ctx, 16, 1); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
