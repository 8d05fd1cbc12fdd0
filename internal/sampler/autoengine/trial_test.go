package autoengine

import (
	"errors"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// standIn is wasm under the name of an XLA engine with three devices. It refuses to compile if it has a reason.
type standIn struct {
	wasm.Engine
	refusal error
}

func (standIn) Name() string            { return "xla:cpu" }
func (standIn) Devices() engine.Devices { return engine.Devices{Count: 3} }

func (d standIn) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	if d.refusal != nil {
		return nil, d.refusal
	}
	return d.Engine.Compile(f, opt)
}

// TestTrySampler checks that the trial times both samplers and changes the plan only if XLA wins. The waits of a pack
// decide here, so that no timing does.
func TestTrySampler(t *testing.T) {
	for _, c := range []struct {
		device standIn
		waits  float64
		says   string
		wins   bool
	}{
		{standIn{refusal: errors.New("ptxas refuses sm_70")}, 0, "auto: wasm: xla:cpu cannot run this model here: ptxas refuses sm_70", false},
		{standIn{}, 1e9, "auto: wasm: a step of the sampler takes", false},
		{standIn{}, -1, "on xla:cpu in packs of 2", true},
	} {
		cfg, said := plan.DefaultConfig(), ""
		cfg.Chains, cfg.Notice = 6, func(line string) { said += line }
		p, err := prepared.New(cfg, pairModel(t))
		if err != nil {
			t.Fatal(err)
		}
		choice := &engineChoice{leapfrogs: 1, waits: c.waits}
		adopt(p, trySampler(p, p.On(c.device), choice))
		if !strings.Contains(said, c.says) || c.device.refusal == nil && !(choice.wasmStep > 0 && choice.step.seconds > 0) {
			t.Errorf("%q and %+v, want %q", said, choice, c.says)
		}
		if engines.Of(p.Engines.Main).Vectorises() != c.wins || (p.Chain.HalveSteps == plan.No) != c.wins || (p.Batch == 2 && p.Slots() == 3) != c.wins {
			t.Errorf("%s: %s in %d packs of %d, halving %s", said, p.Engines.Main.Name(), p.Slots(), p.Batch, p.Chain.HalveSteps)
		}
	}
}
