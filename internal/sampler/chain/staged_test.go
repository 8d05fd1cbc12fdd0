package chain_test

import (
	"context"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// nearlyWhite is a regression whose posterior is roughly standard normal. As under a transport map, its parameters pass
// through a product and a loop, which the stage after a pass needs again.
func nearlyWhite(c *model.Context, d survey) {
	const inner = 12
	z := c.Plate("coordinate", inner).Sample("z", dist.Normal(0, 1))
	angles := tensor.Iota(tensor.I32, 0, inner).Float()
	mixed := angles.Outer(angles).Sin().MatMul(z).Tanh()
	_, walk := tensor.ScanN([]tensor.Value{z.At(0)}, []tensor.Value{mixed}, inner, false, func(last, x []tensor.Value) (_, _ []tensor.Value) {
		next := []tensor.Value{last[0].Mul(0.5).Add(x[0])}
		return next, next
	})
	effects := walk[0].Sin().Mul(0.1)
	eta := d.X.MatMul(effects.Slice(0, 0, 3)).Add(effects.Slice(0, 3, 8).At(d.Group))
	c.Plate("row", d.Y.Dim(0)).Observe("obs", dist.BernoulliLogits(eta), d.Y)
}

// countedPass counts the passes of each order, and their positions.
type countedPass struct {
	pass.Pass
	passes, positions [pass.Force + 1]int
}

func (p *countedPass) Sums(ctx context.Context, order pass.Order, positions [][]float64) ([]pass.Sum, error) {
	p.passes[order]++
	p.positions[order] += len(positions)
	return p.Pass.Sums(ctx, order, positions)
}

func orFatal[T any](t *testing.T) func(T, error) T {
	return func(x T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return x
	}
}

// stagedFixture compiles split for nearlyWhite, with its rows outside the chains.
func stagedFixture(t *testing.T, precision string, batch int, stepSize float64) (*fixture, *countedPass) {
	m := orFatal[*model.Model](t)(model.New("test", tensor.F64, nearlyWhite, surveyData()))
	b := orFatal[*model.Bundle](t)(model.Compile(m, model.Options{}))
	whole := m.Whole(b)
	cut, err := whole.Cut("row")
	if err != nil {
		t.Fatal(err)
	}
	run := orFatal[*model.Reduced](t)(whole.Outside(cut, cut.Rows))
	rows := &countedPass{Pass: orFatal[*pass.Holder](t)(pass.NewPass(wasm.Engine{}, run.Surrogate, run.Columns, nil, 1))}
	cfg := chain.DefaultConfig()
	cfg.Seed, cfg.Kernel, cfg.Metric, cfg.Warmup = testseed.Shift(5), chain.Split, adapt.MetricUnit, 0
	cfg.StepPrecision, cfg.HalveSteps, cfg.StepSize, cfg.Batch, cfg.Pass = precision, settings.Yes, stepSize, batch, rows
	f := &fixture{model: m, bundle: b, config: cfg, start: chain.Start{Init: run.Init}}
	f.program = orFatal[*chain.Program](t)(chain.Compile(wasm.Engine{}, run.Bundle, run.Columns, cfg, []chain.Start{f.start}))
	t.Cleanup(func() {
		f.program.Close()
		rows.Close()
	})
	return f, rows
}

// Step sizes at which no trajectory of nearlyWhite is retried, and at which some are.
const shortStep, longStep = 0.15, 0.8

// TestStagedChainsFillEachPass checks that the chains move in step, that no force has 64 bits, and that each trajectory takes one
// pass for its value.
func TestStagedChainsFillEachPass(t *testing.T) {
	const chains, draws = 4, 20
	f, rows := stagedFixture(t, settings.StepsF32, chains, shortStep)
	x := f.fleet(t, chains)
	finishPack(t, f.worker(t), x.chains, draws, time.Hour, x)
	steps := int(x.chains[0].Totals().Leapfrogs)
	want := [...]int{pass.Value: 1 + draws, pass.Gradient: 0, pass.Force: 1 + steps}
	for order, passes := range want {
		if rows.passes[order] != passes || rows.positions[order] != chains*passes {
			t.Errorf("order %d: %d passes of %d positions in all, want %d of %d each", order, rows.passes[order], rows.positions[order], passes, chains)
		}
	}
}

// TestStagedDensityIsExact compares a chain with one whose own programs have the density. With a seed's first chain, both
// draw the same trajectories.
func TestStagedDensityIsExact(t *testing.T) {
	trails := map[string]trail{}
	for _, precision := range []string{"", settings.StepsFull, settings.StepsF32} {
		f, _ := stagedFixture(t, precision, 0, shortStep)
		var x trail
		finish(t, f.worker(t), f.program.NewChain(0, f.start), 3, time.Hour, &x)
		trails[precision] = x
	}
	for precision, tolerance := range map[string]float64{settings.StepsFull: 1e-9, settings.StepsF32: 1e-2} {
		isClose := func(a, b float64) bool { return math.Abs(a-b) < tolerance }
		if !slices.EqualFunc(trails[precision], trails[""], isClose) || trails[""][0] == trails[""][2] {
			t.Errorf("%s: log densities %v, want %v", precision, trails[precision], trails[""])
		}
	}
}

// stepCounts records the steps of each chain's transitions, and passes the draws on.
type stepCounts struct {
	chain.Sink
	steps map[int][]float64
}

func (s stepCounts) Append(b *chain.Batch) error {
	s.steps[b.Chain] = append(s.steps[b.Chain], stat(b, scalar.Steps)...)
	return s.Sink.Append(b)
}

// TestStagedChainsResumeInAnyCompany has retries, which take chains out of step. A pack that is restored from checkpoints,
// and adopted, must still give the draws of single chains that never stopped.
func TestStagedChainsResumeInAnyCompany(t *testing.T) {
	const chains, draws = 3, 30
	for _, precision := range []string{settings.StepsF32, settings.StepsFull} {
		single, _ := stagedFixture(t, precision, 0, longStep)
		want, _ := alone(t, single, chains, draws)

		f, rows := stagedFixture(t, precision, chains+1, longStep)
		x, w := f.fleet(t, chains), f.worker(t)
		sink := stepCounts{Sink: x, steps: map[int][]float64{}}
		resume := func(version uint32, state func(*chain.Chain) []byte) {
			for i, c := range x.chains {
				x.chains[i] = f.program.NewChain(i, f.start)
				if err := x.chains[i].RestoreState(version, state(c)); err != nil {
					t.Fatal(err)
				}
			}
		}
		compact := func(c *chain.Chain) []byte { return c.AppendCompactState(nil, false) }
		for range 100 { // each call ends within a transition
			if err := w.Advance(x.chains, chain.Goal{Draws: draws / 3}, sink); err != nil {
				t.Fatal(err)
			}
			resume(chain.CompactVersion, compact)
		}
		finishPack(t, w, x.chains, draws/2, time.Hour, sink)
		resume(chain.CheckpointVersion, func(c *chain.Chain) []byte { return c.AppendState(nil) })
		if err := f.program.Adopt(x.chains); err != nil {
			t.Fatal(err)
		}
		finishPack(t, w, x.chains, draws, time.Hour, sink)

		if got := x.digests(); !slices.Equal(got, want) {
			t.Errorf("%s: digests %v, want %v", precision, got, want)
		}
		if slices.Equal(sink.steps[0], sink.steps[1]) {
			t.Errorf("%s: no trajectory was retried: %v", precision, sink.steps[0])
		}
		if precision == settings.StepsF32 && rows.passes[pass.Gradient] > 0 {
			t.Errorf("%d passes gave a force in 64 bits", rows.passes[pass.Gradient])
		}
	}
}
