package marginal

// This file evaluates a density by passes over a table of rows.

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A Pass evaluates the log density and its gradient at several positions, and reads the rows once for all of them.
type Pass func(positions [][]float64) (values []float64, gradients [][]float64, err error)

// OfPass returns the density that a pass evaluates. It has no threads, and serves MeanField and Bound.
func OfPass(ctx context.Context, pass Pass) *Density {
	return &Density{ctx: ctx, pass: pass, Limit: math.MaxInt, Budget: math.MaxInt, programs: &programs{}}
}

func (p *Problem) makePass(theta []float64, xs ...[]float64) (at []evaluation) {
	var values []float64
	var positions, gradients [][]float64
	for _, x := range xs {
		positions = append(positions, p.Joined(theta, x))
	}
	if p.charge() {
		values, gradients, p.Err = p.pass(positions)
	}
	k := len(theta)
	for i := range xs {
		value, gradient := math.NaN(), slices.Repeat([]float64{math.NaN()}, len(p.Order))
		if p.Err == nil {
			value, gradient = values[i], vec.Permuted(gradients[i], p.Order)
		}
		at = append(at, evaluation{Value: value, Global: gradient[:k:k], Local: gradient[k:]})
	}
	return at
}

// InCoordinates returns the pass in those of a structure.Structure, which may be nil, and a function that frees it.
func (pass Pass) InCoordinates(run *bundle.Reduced, coordinates *tensor.Func) (_ Pass, release func() error, _ error) {
	if coordinates == nil {
		return pass, func() error { return nil }, nil
	}
	forward := func(env bundle.Env, args []tensor.Value) []tensor.Value { return env.Apply(coordinates, args[0]) }
	pullback := func(env bundle.Env, args []tensor.Value) []tensor.Value {
		return []tensor.Value{PullCoordinates(env, coordinates, args[0], args[1])}
	}
	return pass.Compose(run.LogDensity.In[0], run.Columns, forward, pullback)
}

// Compose returns the pass in other coordinates q, and a function that frees it. forward traces the position and the log
// determinant for q. pullback traces the gradient in q, from q and the model's gradient.
func (pass Pass) Compose(q tensor.Param, columns []dataset.Column, forward, pullback Body) (_ Pass, release func() error, _ error) {
	open := func(body Body, in ...tensor.Param) (*compiled.Session, error) {
		f, err := TraceWith("coordinates", in, columns, body)
		if err != nil {
			return nil, err
		}
		return compiled.Open(engines.Host(), f, columns)
	}
	c := &composedPass{pass: pass}
	var err error
	if c.forward, err = open(forward, q); err != nil {
		return nil, nil, err
	}
	if c.pullback, err = open(pullback, q, tensor.Param{Name: "gradient", DType: q.DType, Shape: q.Shape}); err != nil {
		return nil, nil, errors.Join(err, c.close())
	}
	return c.at, c.close, nil
}

type composedPass struct {
	pass              Pass
	forward, pullback *compiled.Session
}

func (c *composedPass) at(points [][]float64) (values []float64, gradients [][]float64, err error) {
	var positions [][]float64
	var logDets []float64
	for _, q := range points {
		out, err := c.forward.Call(vec.Vector(q))
		if err != nil {
			return nil, nil, err
		}
		positions = append(positions, out[0].Float64s())
		logDets = append(logDets, out[1].Float64s()[0])
	}
	if values, gradients, err = c.pass(positions); err != nil {
		return nil, nil, err
	}
	for i, q := range points {
		out, err := c.pullback.Call(vec.Vector(q), vec.Vector(gradients[i]))
		if err != nil {
			return nil, nil, err
		}
		values[i] += logDets[i]
		gradients[i] = out[0].Float64s()
	}
	return values, gradients, nil
}

func (c *composedPass) close() error { return errors.Join(c.forward.Close(), c.pullback.Close()) }

// Sides returns the points over which the fit of g averages, in the order of the position.
func (p *Problem) Sides(g *Normal) [][]float64 {
	if len(p.Z) == 0 {
		return [][]float64{p.Joined(g.Theta, nil)}
	}
	offset := p.Spread(g, p.Z)
	return [][]float64{p.Joined(g.Theta, vec.Plus(g.Mean, 1, offset)), p.Joined(g.Theta, vec.Plus(g.Mean, -1, offset))}
}
