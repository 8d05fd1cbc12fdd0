package prepared

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/sampler/compiled"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// LogDensity is the log density that the chains sampled, compiled without its gradient. It is not safe for concurrent use.
type LogDensity struct {
	program *compiled.Session
	float   tensor.DType
	err     error
}

// OpenLogDensity compiles the density on the model's unconstrained space. It fails unless the chains evaluate just that,
// on all rows at once: only then does an evaluation cost no more than one of their gradients. The caller closes it.
func (p *Sampler) OpenLogDensity() (*LogDensity, error) {
	if err := p.densityUnavailable(); err != nil {
		return nil, err
	}
	b := p.unmapped
	if p.Form != plan.InChains || p.Facts.Gibbs || len(p.Config.Transport.Text) > 0 || len(b.LogDensity.In) != 1+len(b.Columns) {
		return nil, errors.New("the chains evaluate the density in parts or in other coordinates")
	}
	f, err := tensor.Trace("log_density", b.LogDensity.Float, b.LogDensity.In, func(in []tensor.Value) []tensor.Value {
		return b.Manifest.DataEnv(in[1:]).Apply(b.LogDensity, in[0])[:1]
	})
	if err != nil {
		return nil, err
	}
	program, err := compiled.Open(wasm.Engine{}, f, b.Columns)
	if err != nil {
		return nil, err
	}
	return &LogDensity{program: program, float: f.Float}, nil
}

// At returns the log density at a position. After an engine error, which Close returns, the density is 0 everywhere.
func (d *LogDensity) At(x []float64) float64 {
	var out []*tensor.Array
	if d.err == nil {
		out, d.err = d.program.Call(tensor.ArrayOf(d.float, []int{len(x)}, x))
	}
	if d.err != nil {
		return math.Inf(-1)
	}
	return out[0].Float64s()[0]
}

// Close frees the program, and returns the first error of its evaluations.
func (d *LogDensity) Close() error { return errors.Join(d.err, d.program.Close()) }
