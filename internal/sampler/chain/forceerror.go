package chain

import (
	"context"
	"errors"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// ForceError returns the squared distance between the force of steps in 32 bits and the exact gradient of a density with
// external rows, averaged over some positions. It is NaN or infinite if either is not finite. It takes two passes.
func ForceError(ctx context.Context, run *bundle.Reduced, rows pass.Pass, positions [][]float64) (square float64, err error) {
	cfg := Config{Kernel: Split, Batch: len(positions)}
	cfg.StepPrecision = settings.StepsF32
	p := &Program{cfg: cfg, bundle: run.Bundle, engine: engines.Host(), columns: compiled.Data(run.Columns), pass: rows}
	d, err := p.compileStages()
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	float := d.position.DType
	all := make([]byte, d.lanes*engine.SizeOf(d.position))
	var lanes []int
	for lane, position := range positions {
		writeStrided(all[lane*float.Size():], position, d.lanes*float.Size(), float)
		lanes = append(lanes, lane)
	}
	var gradients [][]float64
	keep := func(_, gradient []byte) error {
		gradients = append(gradients, engine.ArrayOf(float, []int{d.lanes * tensor.NumElements(d.position.Shape)}, gradient).Float64s())
		return nil
	}
	for _, n := range []need{forceOnly, exactGradient} {
		if err := d.at(ctx, all, lanes, n, keep); err != nil {
			return 0, err
		}
	}
	for i, force := range gradients[0] {
		difference := force - gradients[1][i]
		square += float64(difference * difference)
	}
	return square / float64(d.lanes), nil
}
