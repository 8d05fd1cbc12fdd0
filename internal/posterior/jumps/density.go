package jumps

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/engine/wasm"
	"github.com/drey-sampler/drey/pkg/lbfgs"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// searchHistory is the L-BFGS history size. Stan's default is 5.
const searchHistory = 8

// Optimum is the last iterate of an optimiser.
type Optimum struct {
	Position, Gradient []float64
	LogDensity         float64 // -Inf if it or the gradient is not finite at the start
	Evaluations        int
	Converged          bool
}

// Density is a model's log density compiled together with L-BFGS. It is not safe for concurrent use.
type Density struct {
	program *compiled.Session
	float   tensor.DType
	err     error
}

// Open compiles the density of a bundle on unconstrained space. The caller closes it.
func Open(b *bundle.Bundle, columns []dataset.Column) (*Density, error) {
	f, err := optimiserOf(b)
	if err != nil {
		return nil, err
	}
	program, err := compiled.Open(wasm.Engine{}, f, columns)
	if err != nil {
		return nil, err
	}
	return &Density{program: program, float: f.Float}, nil
}

// optimiserOf traces the program (maximum evaluations, start, columns…) → the fields of Optimum.
func optimiserOf(b *bundle.Bundle) (*tensor.Func, error) {
	params := append([]tensor.Param{{Name: "evaluations", DType: tensor.I32}}, b.LogDensity.In...)
	return tensor.Trace("optimise", b.LogDensity.Float, params, func(in []tensor.Value) []tensor.Value {
		type progress struct {
			State       lbfgs.State
			Evaluations tensor.Value
		}
		env := b.Manifest.DataEnv(in[2:])
		end := tensor.While(progress{lbfgs.Init(in[1], searchHistory), tensor.ZerosLike(in[0])},
			func(x progress) tensor.Value { return x.State.Done.Not().And(x.Evaluations.Lt(in[0])) },
			func(x progress) progress {
				at := env.Apply(b.LogDensity, x.State.Trial)
				next, _ := x.State.Tell(at[0], at[1])
				return progress{next, x.Evaluations.Add(1)}
			})
		s := end.State
		return []tensor.Value{s.Position, s.Gradient, tensor.Select(s.Begun, s.LogDensity, math.Inf(-1)), end.Evaluations, s.Converged}
	})
}

// Maximise runs L-BFGS from start for at most the given evaluations; with 1 it just evaluates the density. After an
// engine error, which Close returns, the density is 0 everywhere.
func (d *Density) Maximise(start []float64, evaluations int) Optimum {
	var out []*tensor.Array
	if d.err == nil {
		limit, from := tensor.ArrayOf(tensor.I32, nil, []float64{float64(evaluations)}), tensor.ArrayOf(d.float, []int{len(start)}, start)
		out, d.err = d.program.Call(limit, from)
	}
	if d.err != nil {
		return Optimum{LogDensity: math.Inf(-1), Evaluations: evaluations}
	}
	return Optimum{
		Position: out[0].Float64s(), Gradient: out[1].Float64s(), LogDensity: out[2].Float64s()[0],
		Evaluations: int(out[3].Float64s()[0]), Converged: out[4].Float64s()[0] != 0,
	}
}

// Epsilon returns the machine epsilon of the density's float type.
func (d *Density) Epsilon() float64 {
	if d.float == tensor.F32 {
		return 0x1p-23
	}
	return 0x1p-52
}

// Close frees the program, and returns the first error of its evaluations.
func (d *Density) Close() error { return errors.Join(d.err, d.program.Close()) }
