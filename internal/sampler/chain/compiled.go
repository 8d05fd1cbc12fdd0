package chain

import (
	"runtime"

	"github.com/drey-sampler/drey/internal/compiler/tile"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// compileFunc compiles f, whose last parameters are p's data columns. If p runs its chains in batches, f is vectorized
// over lanes: perLane reports which of the other parameters differ between lanes.
func (p *Program) compileFunc(f *tensor.Func, perLane func(param int) bool, opt engine.Options) (*compiled.Func, error) {
	first := len(f.In) - len(p.columns)
	f, err := forDevice(p.engine, f)
	if err != nil {
		return nil, err
	}
	return compiled.Compile(p.engine, f, p.columns, opt, p.batching(first, perLane))
}

// batching returns the rewrite of compileFunc, for a program whose columns begin at the parameter first.
func (p *Program) batching(first int, perLane func(param int) bool) compiled.Rewrite {
	return func(f *tensor.Func) (*tensor.Func, error) {
		defer runtime.Gosched() // simplifying and compiling each take milliseconds, so yield the core in between
		f, err := tile.Sums(f, p.cfg.tiles)
		if err != nil || p.cfg.Batch <= 0 {
			return f, err
		}
		batched := make([]bool, len(f.In))
		for i := range first {
			batched[i] = perLane(i)
		}
		return vectorize(p.engine, f, p.cfg.Batch, batched, !p.cfg.stagesDensity(p.bundle))
	}
}
