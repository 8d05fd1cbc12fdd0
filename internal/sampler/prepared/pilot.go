package prepared

import (
	"errors"
	"math"
	"time"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/scalar"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// The pilot chain has Stan's warmup and no step halving. At this target a funnel still diverges, and healthy posteriors
// don't. Its seed is fixed, so that runs which differ only in theirs get the same plan.
const pilotWarmup, pilotDraws, pilotDepth, pilotTarget = 200, 1800, 7, 0.9

// runPilot runs a short chain of NUTS. If that fails, so will the run, with a better message.
func (b *builder) runPilot() error {
	b.facts.Pilot = &plan.Pilot{BFMI: math.NaN()}
	run, err := b.inChains()
	if err != nil {
		return err
	}
	if stats, err := b.pilotChain(run.Bundle, run.Columns, run.Init); err == nil {
		b.facts.Pilot = &plan.Pilot{
			Steps: numeric.Mean(stats.steps), Divergences: numeric.Mean(stats.diverging), BFMI: diag.EBFMI([][]float64{stats.energy})[0],
		}
	}
	return nil
}

func (b *builder) pilotChain(bundle *model.Bundle, columns []model.Column, init *tensor.Func) (stats *pilotStats, err error) {
	cfg := chain.DefaultConfig()
	cfg.Warmup, cfg.MaxTreeDepth, cfg.TargetAccept, cfg.HalveSteps = pilotWarmup, pilotDepth, pilotTarget, plan.No
	cfg.Keep = func(string) bool { return false }
	start := chain.Start{Init: init, Given: b.Starts[0].Given}
	program, err := chain.Compile(wasm.Engine{}, bundle, columns, cfg, []chain.Start{start})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, program.Close()) }()
	w, err := program.NewWorker()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, w.Close()) }()
	alone, stats := []*chain.Chain{program.NewChain(0, start)}, &pilotStats{}
	return stats, w.Complete(alone, 1, cfg.Pooling(1), chain.Goal{Draws: pilotDraws, Slice: time.Hour}, stats)
}

// pilotStats is a chain sink that keeps the statistics of a pilot chain.
type pilotStats struct{ energy, steps, diverging []float64 }

func (s *pilotStats) Append(b *chain.Batch) error {
	read := func(statistic int, t tensor.DType) []float64 {
		return engine.ArrayOf(t, []int{b.Len}, b.Stats[statistic][:b.Len*t.Size()]).Float64s()
	}
	s.energy = append(s.energy, read(scalar.Energy, tensor.F64)...)
	s.steps = append(s.steps, read(scalar.Steps, tensor.I32)...)
	s.diverging = append(s.diverging, read(scalar.Diverging, tensor.Bool)...)
	return nil
}
