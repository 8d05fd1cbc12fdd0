package chain_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/model"
)

// raised is the standard target with its density multiplied by e⁵⁰⁰⁰, so that stale energies would be obviously wrong.
func raised(c *model.Context, _ struct{}) {
	c.Sample("x", normal2())
	c.Factor("constant", 5000.0)
}

// elsewhere is a target with zero density where the standard one has its mass.
func elsewhere(c *model.Context, _ struct{}) {
	x := c.Sample("x", normal2())
	c.Factor("bound", x.Sub(1e6).Log().Sum())
}

// trail records the log densities of draws.
type trail []float64

func (x *trail) Append(b *chain.Batch) error {
	*x = append(*x, stat(b, scalar.LogDensity)...)
	return nil
}

// TestAdopt checks that a chain resumes and mixes under a program with a different density, from between transitions
// and from within one. If nothing has changed, the draws after a transition equal those of a chain that was not
// adopted.
func TestAdopt(t *testing.T) {
	for _, kernel := range []chain.Kernel{chain.NUTS, chain.HMC} {
		cfg := chain.DefaultConfig()
		cfg.Kernel, cfg.Warmup, cfg.Seed = kernel, 100, testseed.Shift(3)
		old, same := build(t, standard, nil, wasm.Engine{}, cfg), build(t, standard, nil, wasm.Engine{}, cfg)
		other, bounded := build(t, raised, nil, wasm.Engine{}, cfg), build(t, elsewhere, nil, wasm.Engine{}, cfg)
		for _, within := range []bool{false, true} {
			c, w := old.program.NewChain(0, old.start), old.worker(t)
			finish(t, w, c, 5, time.Hour, &counter{})
			w.LimitTicks(1)
			for within && c.Part("Running")[0] == 0 {
				if err := w.Advance([]*chain.Chain{c}, chain.Goal{Draws: 1000}, &counter{}); err != nil {
					t.Fatal(err)
				}
			}
			state := c.AppendState(nil)
			restored := func(f *fixture) (*chain.Chain, error) {
				c := f.program.NewChain(0, f.start)
				if err := c.RestoreState(chain.CheckpointVersion, state); err != nil {
					t.Fatal(err)
				}
				return c, f.program.Adopt([]*chain.Chain{c})
			}
			if c, err := restored(same); err != nil {
				t.Error(err)
			} else if !within {
				untouched := same.program.NewChain(0, same.start)
				if err := untouched.RestoreState(chain.CheckpointVersion, state); err != nil {
					t.Fatal(err)
				}
				var places [2]trail
				finish(t, same.worker(t), c, 50, time.Hour, &places[0])
				finish(t, same.worker(t), untouched, 50, time.Hour, &places[1])
				if len(places[0]) != 45 || !slices.Equal(places[0], places[1]) {
					t.Errorf("%s: the same program makes other draws", kernel)
				}
			}
			if _, err := restored(bounded); err == nil || !strings.Contains(err.Error(), "start the run again") {
				t.Errorf("%s: a chain goes on where there is no density: %v", kernel, err)
			}
			c, err := restored(other)
			if err != nil {
				t.Fatal(err)
			}
			before, r := c.Totals(), &trail{}
			const draws = 100
			finish(t, other.worker(t), c, int(before.Kept)+draws, time.Hour, r)
			slices.Sort(*r)
			n := len(slices.Compact(*r))
			if after := c.Totals(); after.Kept != before.Kept+draws || after.Divergences != before.Divergences || n < draws*3/4 {
				t.Errorf("%s, within a transition %v: %d different draws of %d, %d divergences", kernel, within, n, draws, after.Divergences-before.Divergences)
			}
		}
	}
}
