package plan

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/engine"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogDensity is the log density that the chains sampled, compiled without its gradient. It is not safe for concurrent use.
type LogDensity struct {
	program *chain.Evaluator
	float   tensor.DType
	err     error
}

// OpenLogDensity compiles the density on the model's unconstrained space. It fails unless the chains evaluate just that,
// on all rows at once: only then does an evaluation cost no more than one of their gradients. The caller closes it.
func (p *Plan) OpenLogDensity() (*LogDensity, error) {
	if err := p.densityUnavailable(); err != nil {
		return nil, err
	}
	b := p.Run.Bundle
	if p.Config.Traits().Likelihood != settings.FullLikelihood || p.Config.ShareRows != No || p.usesGibbs() ||
		len(chain.Subsampled(b)) > 0 || len(p.Config.Transport.Text) > 0 || p.hasMap() ||
		len(b.LogDensity.In) != 1+len(p.Run.Columns) {
		return nil, errors.New("the chains evaluate the density in parts or in other coordinates")
	}
	f, err := tensor.Trace("log_density", b.LogDensity.Float, b.LogDensity.In, func(in []tensor.Value) []tensor.Value {
		return b.Manifest.DataEnv(in[1:]).Apply(b.LogDensity, in[0])[:1]
	})
	if err != nil {
		return nil, err
	}
	used, d := newHostProgram(f, 1), &LogDensity{float: f.Float}
	if d.program, err = chain.NewEvaluator(wasm.Engine{}, used.f); err != nil {
		return nil, err
	}
	for i, column := range used.columns {
		if err := d.program.Put(1+i, p.Run.Columns[column].Bytes); err != nil {
			return nil, errors.Join(err, d.Close())
		}
	}
	return d, nil
}

// At returns the log density at a position. After an engine error, which Close returns, the density is 0 everywhere.
func (d *LogDensity) At(x []float64) float64 {
	if d.err == nil {
		d.err = errors.Join(d.program.Put(0, engine.Bytes(tensor.ArrayOf(d.float, []int{len(x)}, x))), d.program.Run())
	}
	if d.err != nil {
		return math.Inf(-1)
	}
	return d.program.Results()[0].Float64s()[0]
}

// Close frees the program, and returns the first error of its evaluations.
func (d *LogDensity) Close() error { return errors.Join(d.err, d.program.Close()) }
