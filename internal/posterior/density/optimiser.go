package density

// This file maximises a log density by L-BFGS, within one compiled program.

import (
	"errors"
	"math"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/numeric/lbfgs"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// History is the number of curvature pairs that drey's own searches keep. Stan's default is 5.
const History = 8

// A Climb is an optimisation that is being traced.
type Climb struct {
	lbfgs.State
	Evaluations tensor.Value   // i32[]
	Results     []tensor.Value // the objective's further ones, at Position
}

// An Objective traces a log density f[] and its gradient at a position, and any further results.
type Objective func(position tensor.Value) (logDensity, gradient tensor.Value, results []tensor.Value)

// NewClimb returns a climb from a position. results stand for those of the objective until it has been finite.
func NewClimb(start tensor.Value, history int, results ...tensor.Value) Climb {
	return Climb{State: lbfgs.Init(start, history), Evaluations: tensor.In(start, int32(0)), Results: results}
}

// Run traces the loop that continues c until it is done, or has made the given evaluations or iterations, both i32[].
func (c Climb) Run(objective Objective, evaluations, iterations tensor.Value) Climb {
	goesOn := func(c Climb) tensor.Value {
		return c.Done.Not().And(c.Evaluations.Lt(evaluations)).And(c.Iterations.Lt(iterations))
	}
	return tensor.While(c, goesOn, func(c Climb) Climb {
		logDensity, gradient, results := objective(c.Trial)
		state, moved := c.Tell(logDensity, gradient)
		next := Climb{State: state, Evaluations: c.Evaluations.Add(1)}
		for i, before := range c.Results {
			next.Results = append(next.Results, tensor.Select(moved, results[i], before))
		}
		return next
	})
}

// Optimum is the last iterate of an optimiser.
type Optimum struct {
	Position, Gradient      []float64
	LogDensity              float64 // -Inf if it or the gradient is not finite at the start
	Evaluations, Iterations int
	Converged               bool
}

// Limits end an optimisation. One that is 0 does not apply.
type Limits struct{ Evaluations, Iterations int }

// Optimiser is a model's log density on unconstrained space, compiled together with L-BFGS. It is not safe for concurrent
// use. After an error of the engine, which Close returns, the density is 0 everywhere.
type Optimiser struct {
	program *compiled.Session
	float   tensor.DType
	err     error
}

// OpenOptimiser compiles the density of a bundle. The caller closes it.
func OpenOptimiser(eng engine.Engine, b *bundle.Bundle, columns []dataset.Column, history int) (*Optimiser, error) {
	limits := []tensor.Param{{Name: "evaluations", DType: tensor.I32}, {Name: "iterations", DType: tensor.I32}}
	f, err := tensor.Trace("optimise", b.LogDensity.Float, append(limits, b.LogDensity.In...), func(in []tensor.Value) []tensor.Value {
		env := b.Manifest.DataEnv(in[3:])
		objective := func(position tensor.Value) (logDensity, gradient tensor.Value, _ []tensor.Value) {
			at := env.Apply(b.LogDensity, position)
			return at[0], at[1], nil
		}
		end := NewClimb(in[2], history).Run(objective, in[0], in[1])
		logDensity := tensor.Select(end.Begun, end.LogDensity, math.Inf(-1))
		return []tensor.Value{end.Position, end.Gradient, logDensity, end.Evaluations, end.Iterations, end.Converged}
	})
	if err != nil {
		return nil, err
	}
	program, err := compiled.Open(eng, f, columns)
	if err != nil {
		return nil, err
	}
	return &Optimiser{program: program, float: f.Float}, nil
}

// Maximise runs L-BFGS from start.
func (o *Optimiser) Maximise(start []float64, limits Limits) Optimum {
	var out []*tensor.Array
	if o.err == nil {
		from := tensor.ArrayOf(o.float, []int{len(start)}, start)
		out, o.err = o.program.Call(limitOf(limits.Evaluations), limitOf(limits.Iterations), from)
	}
	if o.err != nil {
		return Optimum{LogDensity: math.Inf(-1), Evaluations: limits.Evaluations}
	}
	return Optimum{
		Position:    out[0].Float64s(),
		Gradient:    out[1].Float64s(),
		LogDensity:  out[2].Float64s()[0],
		Evaluations: int(out[3].Float64s()[0]),
		Iterations:  int(out[4].Float64s()[0]),
		Converged:   out[5].Float64s()[0] != 0,
	}
}

// limitOf returns one of Limits as an argument of the program.
func limitOf(n int) *tensor.Array {
	if n == 0 || n > math.MaxInt32 {
		n = math.MaxInt32
	}
	return tensor.ArrayOf(tensor.I32, nil, []float64{float64(n)})
}

// At evaluates the density and its gradient, without the second compilation that a Gradient would take.
func (o *Optimiser) At(position []float64) Optimum {
	return o.Maximise(position, Limits{Evaluations: 1})
}

// Epsilon returns the machine epsilon of the density's float type.
func (o *Optimiser) Epsilon() float64 {
	if o.float == tensor.F32 {
		return 0x1p-23
	}
	return 0x1p-52
}

// Close frees the program, and returns the first error of its evaluations.
func (o *Optimiser) Close() error { return errors.Join(o.err, o.program.Close()) }
