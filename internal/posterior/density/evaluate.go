package density

// This file evaluates a log density on the host, with or without its gradient.

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Gradient is a compiled log density with its gradient. It is not safe for concurrent use.
type Gradient struct{ program *compiled.Session }

// OpenGradient compiles a bundle's LogDensity. The caller closes it.
func OpenGradient(eng engine.Engine, logDensity *tensor.Func, columns []dataset.Column) (*Gradient, error) {
	program, err := compiled.Open(eng, logDensity, columns)
	if err != nil {
		return nil, err
	}
	return &Gradient{program: program}, nil
}

// At returns both at an unconstrained position, also where they are not finite.
func (g *Gradient) At(position []float64) (logDensity float64, gradient []float64, _ error) {
	out, err := callAt(g.program, position)
	if err != nil {
		return 0, nil, err
	}
	return out[0].Float64s()[0], out[1].Float64s(), nil
}

// Close frees the program.
func (g *Gradient) Close() error { return g.program.Close() }

func callAt(program *compiled.Session, position []float64) ([]*tensor.Array, error) {
	p := program.Param(0)
	return program.Call(tensor.ArrayOf(p.DType, p.Shape, position))
}

// Values evaluates a log density without its gradient. It is not safe for concurrent use. After an error, which Close
// returns, the density is 0 everywhere.
type Values struct {
	// Program is nil if AtEach makes one pass over the rows, or shares the calls to a device, for all its positions.
	Program *tensor.Func

	at    func(xs [][]float64) ([]float64, error)
	close func() error
	err   error
}

// OpenValues compiles only the value of a bundle's LogDensity, which is quicker to compile and to run. The caller closes it.
func OpenValues(eng engine.Engine, logDensity *tensor.Func, columns []dataset.Column) (*Values, error) {
	f, err := tensor.TraceLike(logDensity, func(in []tensor.Value) []tensor.Value { return logDensity.ApplyWith(nil, in...)[:1] })
	if err != nil {
		return nil, err
	}
	f = simplify.Run(f)
	program, err := compiled.Open(eng, f, columns)
	if err != nil {
		return nil, err
	}
	at := func(xs [][]float64) (values []float64, _ error) {
		for _, x := range xs {
			out, err := callAt(program, x)
			if err != nil {
				return nil, err
			}
			values = append(values, out[0].Float64s()[0])
		}
		return values, nil
	}
	return &Values{Program: f, at: at, close: program.Close}, nil
}

// ByPasses returns the values of a density with tall data. Closing them closes d.
func (d *Density) ByPasses() *Values { return &Values{at: d.Tall.Values, close: d.Close} }

// At returns the log density at an unconstrained position.
func (v *Values) At(x []float64) float64 { return v.AtEach([][]float64{x})[0] }

// AtEach is At for several positions.
func (v *Values) AtEach(xs [][]float64) (values []float64) {
	if v.err == nil {
		values, v.err = v.at(xs)
	}
	if v.err != nil {
		return slices.Repeat([]float64{math.Inf(-1)}, len(xs))
	}
	return values
}

// Close frees the program, and returns the first error of its evaluations.
func (v *Values) Close() error { return errors.Join(v.err, v.close()) }
