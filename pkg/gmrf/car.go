package gmrf

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// conditionalAutoregression is a precision on a graph. uᵀQu is a weighted sum of the squared differences between
// neighbours and of the squares of what identifies the level: the values themselves, or the components' sums.
type conditionalAutoregression struct {
	graph *Graph
	edge  tensor.Value // multiplies the differences: a scalar or [edges]
	// own multiplies the values, [areas]. If it is absent, the field sums to 0 in each component. The direction that
	// centring removes, the sum over the square root of the size, is then standard normal.
	own         tensor.Value
	determinant tensor.Value // log det Q
}

func intrinsicCAR(g *Graph, centred bool) conditionalAutoregression {
	s := g.intrinsic()
	weights := make([]float64, len(g.from))
	for k, i := range g.from {
		weights[k] = math.Sqrt(s.factors[g.component[i]])
	}
	p := conditionalAutoregression{graph: g, edge: tensor.Lift(weights[0]), determinant: tensor.Lift(s.logDet)}
	if slices.Min(weights) != slices.Max(weights) {
		p.edge = tensor.Lift(weights)
	}
	if centred {
		p.determinant = tensor.Lift(s.logDet + logProduct(g.bySize(func(n float64) float64 { return n })))
		return p
	}
	isAnchor := make([]float64, len(g.areas))
	for _, i := range s.anchors {
		isAnchor[i] = 1
	}
	p.own = tensor.Lift(isAnchor)
	return p
}

// properCAR writes D − ρW as ρ(D − W) + (1 − ρ)D.
func properCAR(g *Graph, rho tensor.Value) conditionalAutoregression {
	degrees, islands := make([]float64, len(g.areas)), make([]float64, len(g.areas))
	for i := range degrees {
		degrees[i], islands[i] = math.Sqrt(float64(g.degree(i))), float64(1-min(1, g.degree(i)))
	}
	own := tensor.Sub(1.0, rho).Sqrt().Mul(degrees).Add(islands)
	return conditionalAutoregression{g, rho.Sqrt(), own, g.determinant().at(rho)}
}

// bySize returns a function of the size of each component.
func (g *Graph) bySize(f func(n float64) float64) []float64 {
	out := make([]float64, len(g.sizes))
	for k, n := range g.sizes {
		out[k] = f(float64(n))
	}
	return out
}

// sums returns the sum of u over each component, times a function of the component's size.
func (g *Graph) sums(u tensor.Value, axis int, times func(n float64) float64) tensor.Value {
	if len(g.sizes) == 1 {
		return u.Sum(axis).ExpandDims(axis).Mul(g.bySize(times)[0])
	}
	return zerosAlong(u, axis, len(g.sizes)).ScatterAdd(axis, indices(g.component), u).Mul(along(g.bySize(times), axis))
}

// spread gives each area the value of its component. The result broadcasts along the axis.
func (g *Graph) spread(x tensor.Value, axis int) tensor.Value {
	if len(g.sizes) == 1 {
		return x
	}
	return x.Take(indices(g.component), axis)
}

// zerosAlong returns zeros like u, but with n elements along an axis.
func zerosAlong(u tensor.Value, axis, n int) tensor.Value {
	shape := slices.Clone(u.Shape())
	shape[len(shape)+axis] = n
	return tensor.ZerosLike(u.Slice(axis, 0, 1)).BroadcastTo(shape...)
}

func reciprocalRoot(n float64) float64 { return 1 / math.Sqrt(n) }

func (p conditionalAutoregression) whiten(u tensor.Value, axis int) []tensor.Value {
	differences := u.Take(indices(p.graph.from), axis).Sub(u.Take(indices(p.graph.to), axis)).Mul(along(p.edge, axis))
	if p.own.IsValid() {
		return []tensor.Value{differences, u.Mul(along(p.own, axis))}
	}
	return []tensor.Value{differences, p.graph.sums(u, axis, reciprocalRoot)}
}

// transposed returns Bᵀz, for z in the pieces of whiten.
func (p conditionalAutoregression) transposed(z []tensor.Value, axis int) tensor.Value {
	g, flows := p.graph, z[0].Mul(along(p.edge, axis))
	out := zerosAlong(flows, axis, len(g.areas)).ScatterAdd(axis, indices(g.from), flows).ScatterAdd(axis, indices(g.to), flows.Neg())
	if p.own.IsValid() {
		return out.Add(z[1].Mul(along(p.own, axis)))
	}
	return out.Add(g.spread(z[1].Mul(along(g.bySize(reciprocalRoot), axis)), axis))
}

func (p conditionalAutoregression) logDet() tensor.Value { return p.determinant }

func (p conditionalAutoregression) noise() int {
	if p.own.IsValid() {
		return len(p.graph.from) + len(p.graph.areas)
	}
	return len(p.graph.from) + len(p.graph.sizes)
}

// colour solves Q·u = Bᵀz, whose right side has covariance Q (Papandreou & Yuille 2010). Conjugate gradients need no
// factor in the program, and serve for any ρ.
func (p conditionalAutoregression) colour(z tensor.Value, axis int) tensor.Value {
	edges := len(p.graph.from)
	b := p.transposed([]tensor.Value{z.Slice(axis, 0, edges), z.Slice(axis, edges, p.noise())}, axis)
	product := func(u tensor.Value) tensor.Value { return p.transposed(p.whiten(u, axis), axis) }
	return conjugateGradients(product, b, len(p.graph.areas))
}

func (p conditionalAutoregression) centre(u tensor.Value, axis int) tensor.Value {
	if p.own.IsValid() {
		return u
	}
	means := p.graph.sums(u, axis, func(n float64) float64 { return min(1, n-1) / n }) // an island keeps its value
	return u.Sub(p.graph.spread(means, axis))
}

// conjugateGradients solves A·x = b, where product multiplies by A, which is positive definite and has at most n
// distinct eigenvalues.
func conjugateGradients(product func(tensor.Value) tensor.Value, b tensor.Value, n int) tensor.Value {
	type state struct{ Iteration, X, Residual, Direction, Square tensor.Value }
	tolerance := 1e-10 // of the residual, relative to b
	if b.DType() == tensor.F32 {
		tolerance = 1e-6
	}
	limit := 10*n + 100 // n iterations suffice in exact arithmetic
	square := b.Square().Sum()
	goal := square.Mul(tolerance * tolerance)
	return tensor.While(state{tensor.In(b, int32(0)), tensor.In(b, tensor.ZerosLike(b)), b, b, square},
		func(s state) tensor.Value { return s.Square.Gt(goal).And(s.Iteration.Lt(limit)) },
		func(s state) state {
			image := product(s.Direction)
			step := s.Square.Div(s.Direction.Mul(image).Sum())
			residual := s.Residual.Sub(image.Mul(step))
			square := residual.Square().Sum()
			direction := residual.Add(s.Direction.Mul(square.Div(s.Square)))
			return state{s.Iteration.Add(1), s.X.Add(s.Direction.Mul(step)), residual, direction, square}
		}).X
}
