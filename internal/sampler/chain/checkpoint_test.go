package chain_test

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestResumeIsExact checks that a chain stopped anywhere, even mid-trajectory, and restored in a recompiled program
// makes the same draws as one that never stopped.
func TestResumeIsExact(t *testing.T) {
	for _, name := range append(chain.Kernels(), "gibbs") {
		kernel, blocks, warmup, draws := chain.Kernel(name), "", 25, 20
		switch kernel {
		case chain.Surrogate, chain.HMCECS, chain.MALA, chain.Barker: // these need many rows, or cannot stop mid-transition
			continue
		case chain.Lockstep: // which needs many chains: package local interrupts and resumes them
			continue
		case chain.NUTS, chain.HMC:
			warmup, draws = 160, 120
		case "gibbs":
			kernel, blocks = chain.MAMS, "slice: tau"
		}
		config := func(c *chain.Config) {
			c.Kernel, c.Gibbs, c.Warmup, c.SaveWarmup, c.Population, c.OwnElements = kernel, blocks, warmup, true, 16, true
			if kernel.Lacks("metric") {
				c.Metric = adapt.MetricUnit
			}
			switch kernel { // a tick of these has dozens of moves, and a step is to have several ticks
			case chain.AIES, chain.ESS:
				c.Walkers = 400
			case chain.ChEES:
				c.StepSize = 0.002
			}
		}
		f := schoolsFixture(t, config)
		whole := f.recorder(t)
		finish(t, f.worker(t), f.program.NewChain(5, f.start), draws, time.Hour, whole)
		g := schoolsFixture(t, config)
		random := rand.New(rand.NewPCG(1, 2))
		programs := []*fixture{f, g}
		workers := []*chain.Worker{f.worker(t), g.worker(t)}
		at, r, middle := 0, f.recorder(t), false // the program that has the chain
		c := f.program.NewChain(5, f.start)
		for !c.Done(draws) {
			ticks, calls := 1+random.IntN(40), 1+random.IntN(draws/4)
			if !middle { // a few random stops can all fall between short trajectories
				ticks, calls = 1, 1
			}
			workers[at].LimitTicks(int32(ticks))
			for range calls {
				if err := workers[at].Advance([]*chain.Chain{c}, chain.Goal{Draws: draws}, r); err != nil {
					t.Fatal(err)
				}
			}
			middle = middle || c.Part("Running")[0] != 0
			state := c.AppendState(nil)
			at = 1 - at
			c = programs[at].program.NewChain(5, programs[at].start)
			if err := c.RestoreState(chain.CheckpointVersion, state); err != nil {
				t.Fatal(err)
			}
			if got := c.AppendState(nil); !slices.Equal(got, state) {
				t.Fatal("a restored state is another")
			}
		}
		if !middle {
			t.Errorf("%s: no stop was in the middle of a trajectory", name)
		}
		if r.digest() != whole.digest() {
			t.Errorf("%s: %d + %d draws, not those of a run without stops", kernel, len(r.rows[1]), len(r.rows[0]))
		}
	}
}

// TestForeignCheckpoints checks that a checkpoint of another program, version or length is rejected and leaves the
// chain unchanged.
func TestForeignCheckpoints(t *testing.T) {
	f := schoolsFixture(t, func(c *chain.Config) { c.Warmup = 30 })
	c := f.program.NewChain(0, f.start)
	finish(t, f.worker(t), c, 3, time.Hour, &counter{})
	state := c.AppendState(nil)
	other := schoolsFixture(t, func(c *chain.Config) { c.Warmup, c.MaxTreeDepth = 30, 5 })
	shorter := schoolsFixture(t, func(c *chain.Config) { c.Warmup = 0 })
	for name, try := range map[string]error{
		"another program": other.program.NewChain(0, other.start).RestoreState(chain.CheckpointVersion, state),
		"fewer windows":   shorter.program.NewChain(0, shorter.start).RestoreState(chain.CheckpointVersion, state),
		"another version": f.program.NewChain(0, f.start).RestoreState(chain.CompactVersion+1, state),
		"too short":       f.program.NewChain(0, f.start).RestoreState(chain.CheckpointVersion, state[:len(state)-1]),
		"too long":        f.program.NewChain(0, f.start).RestoreState(chain.CheckpointVersion, append(slices.Clone(state), 0)),
		"empty":           f.program.NewChain(0, f.start).RestoreState(chain.CheckpointVersion, nil),
	} {
		if try == nil {
			t.Errorf("%s: no error", name)
		}
	}
	fresh := f.program.NewChain(0, f.start)
	if fresh.RestoreState(chain.CheckpointVersion, state[:len(state)-1]) == nil || fresh.Started() {
		t.Error("a refused state was taken")
	}
	r := &counter{}
	finish(t, f.worker(t), fresh, 3, time.Hour, r)
	if r.draws != 3 || !slices.Equal(fresh.AppendState(nil), state) {
		t.Error("after a refused state the chain is another")
	}
}

// standard is a two-dimensional normal target, small enough for the fuzzer.
func standard(c *modelContext, _ struct{}) { c.Sample("x", normal2()) }

// FuzzRestoreState checks that RestoreState returns for any input, and that accepted input round-trips, apart from the
// buffer row.
func FuzzRestoreState(f *testing.F) {
	cfg := chain.DefaultConfig()
	cfg.Warmup = 25
	x := build(f, standard, nil, wasm.Engine{}, cfg)
	c := x.program.NewChain(0, x.start)
	w := x.worker(f)
	f.Add([]byte{})
	for range 3 {
		w.LimitTicks(5)
		if err := w.Advance([]*chain.Chain{c}, chain.Goal{Draws: 100}, &counter{}); err != nil {
			f.Fatal(err)
		}
		state := c.AppendState(nil)
		f.Add(state)
		f.Add(state[:len(state)/2])
	}
	f.Fuzz(func(t *testing.T, state []byte) {
		c := x.program.NewChain(0, x.start)
		if err := c.RestoreState(chain.CheckpointVersion, state); err != nil {
			return
		}
		if got := c.AppendState(nil); len(got) != len(state) {
			t.Errorf("%d bytes came back as %d", len(state), len(got))
		}
		if row := engine.ArrayOf(tensor.I32, nil, c.Part("Counts.Row")).Bits[0]; row != 0 {
			t.Errorf("restored with %d rows in the buffers", row)
		}
		c.Status()
		c.Totals()
	})
}
