package svi

import (
	"github.com/drey-sampler/drey/internal/numeric/lbfgs"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Frame is a normal distribution whose covariance is an L-BFGS inverse Hessian with the given History, or diagonal if
// that is 0. Pathfinder estimates it. It serves as a preconditioner: a guide is fitted in its whitened coordinates,
// where one learning rate suits all parameters.
type Frame struct{ Dim, History int }

// Size returns the number of parameters: the factor's log determinant, the mean and the factor.
func (f Frame) Size() int { return 1 + 2*f.Dim + f.History*(2*f.Dim+1) }

// of packs a mean and a factor into parameters.
func (f Frame) of(mean tensor.Value, c lbfgs.Factor) tensor.Value {
	if f.History == 0 {
		c = lbfgs.Factor{Root: c.Root}
	}
	return ravel(c.LogDet(), mean, c.Root, c.P, c.Q, c.Inverses)
}

// around returns the parameters of Normal(mean, 1).
func (f Frame) around(mean tensor.Value) tensor.Value {
	c := lbfgs.Factor{Root: filled(mean, 1, f.Dim)}
	if f.History > 0 {
		c.P, c.Q, c.Inverses = filled(mean, 0, f.History, f.Dim), filled(mean, 0, f.History, f.Dim), filled(mean, 1, f.History)
	}
	return f.of(mean, c)
}

func (f Frame) parts(params tensor.Value) (logDet, mean tensor.Value, c lbfgs.Factor) {
	r := reader{from: params}
	logDet, mean, c.Root = r.next(), r.next(f.Dim), r.next(f.Dim)
	if f.History > 0 {
		c.P, c.Q, c.Inverses = r.next(f.History, f.Dim), r.next(f.History, f.Dim), r.next(f.History)
	}
	return logDet, mean, c
}

// Draw returns mean + C noise.
func (f Frame) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	return f.transform(params, noise, stdNormalLogDensity(noise))
}

// transform maps a draw and its log density from the frame's coordinates to unconstrained space.
func (f Frame) transform(params, draw, before tensor.Value) (position, logDensity tensor.Value) {
	logDet, mean, c := f.parts(params)
	return mean.Add(c.Times(draw)), before.Sub(logDet)
}

// logDensity returns the frame's log density at a position.
func (f Frame) logDensity(params, position tensor.Value) tensor.Value {
	logDet, mean, c := f.parts(params)
	return stdNormalLogDensity(c.Solve(position.Sub(mean))).Sub(logDet)
}

// framed is a guide composed with a frame. Its parameters are the frame's followed by the guide's.
type framed struct {
	frame Frame
	guide Guide
}

func (f framed) Size() int { return f.frame.Size() + f.guide.Size() }

// bind binds the guide to a draw context and to the frame's parameters.
func (f framed) bind(at drawContext, frame tensor.Value) framed {
	_, mean, c := f.frame.parts(frame)
	at.mean, at.root = mean, c.Root
	return framed{f.frame, withContext(f.guide, at)}
}

func (f framed) Draw(params, noise tensor.Value) (position, logDensity tensor.Value) {
	r := reader{from: params}
	return f.draw(r.next(f.frame.Size()), r.next(f.guide.Size()), noise)
}

func (f framed) draw(frame, params, noise tensor.Value) (position, logDensity tensor.Value) {
	position, logDensity = f.guide.Draw(params, noise)
	return f.frame.transform(frame, position, logDensity)
}
