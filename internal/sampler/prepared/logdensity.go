package prepared

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/simplify"
)

// LogDensity evaluates the posterior's log density without its gradient. It is not safe for concurrent use.
type LogDensity struct {
	// ByPasses says that AtEach makes one pass over the rows for all its positions.
	ByPasses bool

	at      func(xs [][]float64) ([]float64, error)
	close   func() error
	seconds float64
	err     error
}

// OpenLogDensity compiles the density of Posterior, and fails where that does. The caller closes it.
//
// Streamed rows are replaced by the run's Taylor expansion if it has one, and only the other terms are then exact.
// Otherwise each evaluation is a pass over them, as each of the run's gradients was.
func (p *Sampler) OpenLogDensity() (*LogDensity, error) {
	d, err := p.Posterior()
	if err != nil {
		return nil, err
	}
	if d.Tall == nil {
		return p.compileLogDensity(d.Run.LogDensity, d.Run.Columns)
	}
	if run := p.unmapped; p.Model.Rows != nil && run.Surrogate != nil && run.Surrogate.Expansion != nil {
		f, err := density.PromoteFunc(run.LogDensity, len(run.Columns))
		if err != nil {
			return nil, err
		}
		return p.compileLogDensity(f, run.Columns)
	}
	return &LogDensity{ByPasses: true, at: d.Tall.Values, close: d.Close, seconds: d.Weight * gradientBound(d.Model, p.Facts.Loops)}, nil
}

// compileLogDensity compiles only the value of an f64 density with a gradient, which is quicker to compile and to run.
func (p *Sampler) compileLogDensity(density *tensor.Func, columns []dataset.Column) (*LogDensity, error) {
	f, err := tensor.TraceLike(density, func(in []tensor.Value) []tensor.Value { return density.ApplyWith(nil, in...)[:1] })
	if err != nil {
		return nil, err
	}
	f = simplify.Run(f)
	program, err := compiled.Open(wasm.Engine{}, f, columns)
	if err != nil {
		return nil, err
	}
	at := func(xs [][]float64) (values []float64, _ error) {
		for _, x := range xs {
			out, err := program.Call(tensor.ArrayOf(tensor.F64, []int{len(x)}, x))
			if err != nil {
				return nil, err
			}
			values = append(values, out[0].Float64s()[0])
		}
		return values, nil
	}
	return &LogDensity{at: at, close: program.Close, seconds: workOf(f.Body).seconds(p.Facts.Loops)}, nil
}

// At returns the log density at an unconstrained position. After an error, which Close returns, the density is 0
// everywhere.
func (d *LogDensity) At(x []float64) float64 { return d.AtEach([][]float64{x})[0] }

// AtEach is At for several positions.
func (d *LogDensity) AtEach(xs [][]float64) (values []float64) {
	if d.err == nil {
		values, d.err = d.at(xs)
	}
	if d.err != nil {
		return slices.Repeat([]float64{math.Inf(-1)}, len(xs))
	}
	return values
}

// Seconds returns a static bound on the CPU time of one evaluation, without that of reading streamed rows.
func (d *LogDensity) Seconds() float64 { return d.seconds }

// Close frees the program, and returns the first error of its evaluations.
func (d *LogDensity) Close() error { return errors.Join(d.err, d.close()) }
