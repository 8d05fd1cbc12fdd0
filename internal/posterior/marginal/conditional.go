package marginal

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// This file fits a normal distribution to x given θ. It matches the mean of the gradient and of the Hessian over two
// opposite points, m ± L⁻ᵀz, instead of their values at the mode: that is the variational approximation (Opper &
// Archambeau 2009), which follows the mass of a skewed distribution. The elements of z are ±1, so the two points are a
// Gauss–Hermite rule for each element.

const (
	// ProbeSize is the step of the finite differences of gradients, in conditional standard deviations.
	ProbeSize = 1e-4
	// maxNewton and maxConjugate bound the iterations of Newton's method and of each linear solve.
	maxNewton, maxConjugate = 30, 80
	// With more colours than CheapColours, a Hessian costs more than a linear solve by conjugate gradients.
	CheapColours = 4
	// tolerancePerElement loosens the tolerance for large models, whose skewness leaves a larger error anyway.
	tolerancePerElement = 5e-5
)

// Normal is a distribution of x given θ, with precision (I+N)·diag(sd)⁻²·(I+N)ᵀ.
type Normal struct {
	Theta, Mean []float64
	Lower, SD   []float64 // N, in the order of the layout
}

// Exact reports whether the factor has every entry of the Hessian, or none is wanted.
func (p *Problem) Exact() bool { return p.Diagonal || (p.Layout.Complete && p.detached == nil) }

// Spread returns L⁻ᵀz: the deviation from the mean that corresponds to standard normal z.
func (p *Problem) Spread(g *Normal, z []float64) []float64 {
	w := vec.Multiply(slices.Clone(z), g.SD)
	p.Layout.SolveUpper(g.Lower, w)
	return w
}

// whiten returns L⁻¹·gradient: the gradient with respect to z.
func (p *Problem) whiten(g *Normal, gradient []float64) []float64 {
	a := slices.Clone(gradient)
	p.Layout.SolveLower(g.Lower, a)
	return vec.Multiply(a, g.SD)
}

// isQuadratic reports whether the gradient in x has a zero second difference along z.
func (p *Problem) isQuadratic(theta []float64) bool {
	g := Collect(p, 3, func(p *Problem, i int) []float64 {
		return p.At(theta, vec.Scale(slices.Clone(p.Z), 0.3*float64(i))).Local
	})
	first, second := vec.Plus(g[1], -1, g[0]), vec.Plus(g[2], -1, g[1])
	return vec.Norm(vec.Plus(second, -1, first)) <= 1e-9*vec.Norm(first)
}

// average holds the model's values at the points over which a normal distribution is fitted.
type average struct {
	theta             []float64
	points, gradients [][]float64
	value             float64
	gradient, global  []float64 // in x and in θ
}

// average evaluates the model at mean ± offset, or at the mean if offset is nil.
func (p *Problem) average(theta, mean, offset []float64) *average {
	a := &average{theta: theta, points: [][]float64{mean}, gradient: make([]float64, len(mean)), global: make([]float64, len(theta))}
	if offset != nil {
		a.points = [][]float64{vec.Plus(mean, 1, offset), vec.Plus(mean, -1, offset)}
	}
	for _, e := range Collect(p, len(a.points), func(p *Problem, i int) evaluation { return p.At(theta, a.points[i]) }) {
		a.gradients = append(a.gradients, e.Local)
		a.value += e.Value / float64(len(a.points))
		vec.AddScaled(a.gradient, 1/float64(len(a.points)), e.Local)
		vec.AddScaled(a.global, 1/float64(len(a.points)), e.Global)
	}
	return a
}

// offset returns the offset for average, given the current approximation.
func (p *Problem) offset(g *Normal) []float64 {
	if p.Quadratic || len(g.Mean) == 0 {
		return nil
	}
	return p.Spread(g, p.Z)
}

// factor returns the factor of the mean negative Hessian, whose entries it reads from one difference of gradients for
// each colour (Coleman & Moré 1984). sd is a guess of the result's.
func (p *Problem) factor(a *average, sd []float64) (lower, newSD []float64) {
	if len(sd) == 0 {
		return nil, nil
	}
	points, colours := len(a.points), p.Layout.Colours
	probes := colours
	if p.detached != nil { // a colour without elements gives its gradient at the point itself
		probes++
	}
	gradients := Collect(p, probes*points, func(p *Problem, task int) []float64 {
		point, c := a.points[task%points], task/points
		x := slices.Clone(point)
		for j, colour := range p.Layout.Colour {
			if int(colour) == c {
				x[j] += float64(ProbeSize * sd[j])
			}
		}
		return p.Anchored(a.theta, point, x)
	})
	bases := a.gradients
	if p.detached != nil {
		bases = gradients[colours*points:]
	}
	products := make([][]float64, colours)
	by := 1 / (ProbeSize * float64(points))
	for c := range products {
		products[c] = make([]float64, len(sd))
		for i, base := range bases {
			g := gradients[c*points+i]
			vec.AddScaled(g, -1, base)
			vec.AddScaled(products[c], -by, g)
		}
	}
	lower, d, _ := p.Layout.Factor(p.Layout.Extract(products, sd))
	return lower, vec.Each(d, func(d float64) float64 { return 1 / math.Sqrt(d) })
}

// product multiplies z by the whole mean negative Hessian, whitened by g.
func (p *Problem) product(a *average, g *Normal, z []float64) []float64 {
	h := ProbeSize * math.Sqrt(float64(len(z))) / vec.Norm(z) / 10
	w, out := p.Spread(g, z), make([]float64, len(z))
	for i, after := range Collect(p, len(a.points), func(p *Problem, i int) []float64 {
		return p.At(a.theta, vec.Plus(a.points[i], h, w)).Local
	}) {
		vec.AddScaled(after, -1, a.gradients[i])
		vec.AddScaled(out, -1/(h*float64(len(a.points))), after)
	}
	return p.whiten(g, out)
}

// solve returns H⁻¹·gradient for the mean negative Hessian H. If the factor lacks entries, it preconditions conjugate
// gradients, which stop when the whitened residual is below the tolerance.
func (p *Problem) solve(a *average, g *Normal, gradient []float64, tolerance float64) []float64 {
	if p.Exact() {
		return p.Spread(g, p.whiten(g, gradient))
	}
	return p.conjugate(a, g, gradient, tolerance)
}

// conjugate is solve for a factor that is only approximate.
func (p *Problem) conjugate(a *average, g *Normal, gradient []float64, tolerance float64) []float64 {
	r := p.whiten(g, gradient)
	z, direction, rr := make([]float64, len(r)), slices.Clone(r), vec.Dot(r, r)
	for k := 0; k < maxConjugate && rr > vec.Square(tolerance*p.Tighten); k++ {
		hd := p.product(a, g, direction)
		curvature := vec.Dot(direction, hd)
		if !(curvature > 0) {
			if k == 0 {
				z = r
			}
			break
		}
		vec.AddScaled(z, rr/curvature, direction)
		vec.AddScaled(r, -rr/curvature, hd)
		next := vec.Dot(r, r)
		direction, rr = vec.Plus(r, next/rr, direction), next
	}
	return p.Spread(g, z)
}

// Conditional fits x given guess.Theta by Newton's method, from a guess. It stops after a step whose squared length, in
// standard deviations, is below the tolerance. It returns nil if it does not get there.
func (p *Problem) Conditional(guess *Normal, tolerance float64) *Normal {
	g := *guess
	if !p.NeedsLocalMap() {
		return &Normal{Theta: g.Theta, Mean: make([]float64, len(p.Z)), SD: slices.Repeat([]float64{1}, len(p.Z))}
	}
	refining := tolerance < roughTolerance // the guess has a useful factor
	tolerance += float64(tolerancePerElement * float64(len(g.Mean)))
	for range maxNewton {
		offset, before := p.offset(&g), g.SD
		a := p.average(g.Theta, g.Mean, offset)
		if refining && !p.Quadratic && p.Layout.Colours > CheapColours {
			a = p.approach(a, &g, offset, tolerance)
		}
		if !numeric.IsFinite(a.value + numeric.Sum(a.gradient)) {
			return nil
		}
		g.Lower, g.SD = p.factor(a, g.SD)
		accuracy := math.Sqrt(tolerance) / 4
		if !p.Quadratic {
			accuracy = max(accuracy, vec.Norm(p.whiten(&g, a.gradient))/100)
		}
		step := p.solve(a, &g, a.gradient, accuracy)
		length, changed := vec.Dot(step, a.gradient), 0.0
		for i, sd := range g.SD {
			changed += vec.Square((sd - before[i]) / (sd + before[i]))
		}
		if !numeric.IsFinite(length + changed) {
			return nil
		}
		// Differences over a poor guess of the sd are inaccurate, even for a quadratic.
		if p.Quadratic && changed < 0.9*float64(len(step)) && length < 1e8 || length+changed/20 < tolerance {
			g.Mean = vec.Plus(g.Mean, 1, step)
			return &g
		}
		g.Mean = p.ascend(a, g.Mean, offset, step, length)
	}
	return nil
}

// approach moves g's mean towards the optimum without a new factor, and returns the average there.
func (p *Problem) approach(a *average, g *Normal, offset []float64, tolerance float64) *average {
	for range 4 {
		size := vec.Norm(p.whiten(g, a.gradient))
		if !(vec.Square(size) > tolerance/2) {
			break
		}
		step := p.conjugate(a, g, a.gradient, max(math.Sqrt(tolerance)/2, size/20))
		g.Mean = p.ascend(a, g.Mean, offset, step, vec.Dot(step, a.gradient))
		a = p.average(g.Theta, g.Mean, offset)
	}
	return a
}

// ascend returns the mean after a Newton step, which it shortens until the mean log density rises.
func (p *Problem) ascend(a *average, mean, offset, step []float64, length float64) []float64 {
	if p.Quadratic || length < 1 {
		return vec.Plus(mean, 1, step)
	}
	for by := 1.0; by > 1e-4; by /= 3 {
		if next := vec.Plus(mean, by, step); p.average(a.theta, next, offset).value > a.value {
			return next
		}
	}
	return mean
}

// Bound estimates the marginal log density of g.Theta, up to a constant, by the evidence lower bound. It is −Inf for nil.
func (p *Problem) Bound(g *Normal) float64 {
	value, _ := p.boundAt(g, p.Noise)
	return value
}

// boundAt estimates the bound from the points ±z. It also returns the gradient in θ, to which changes of an optimal g add nothing.
func (p *Problem) boundAt(g *Normal, z []float64) (value float64, gradient []float64) {
	if g == nil {
		return math.Inf(-1), nil
	}
	var offset []float64
	if len(g.Mean) > 0 {
		offset = p.Spread(g, z)
	}
	a := p.average(g.Theta, g.Mean, offset)
	if value := a.value + numeric.Sum(vec.Each(g.SD, numeric.Log)); numeric.IsFinite(value) {
		return value, a.global
	}
	return math.Inf(-1), nil
}

// Innovations returns Nᵀx, plus x if diagonal is set, in units of sd.
func (p *Problem) Innovations(lower, x, sd []float64, diagonal bool) []float64 {
	out := make([]float64, len(x))
	if diagonal {
		copy(out, x)
	}
	for k, row := range p.Layout.Row {
		out[p.Layout.Col[k]] += float64(lower[k] * x[row])
	}
	for i := range out {
		out[i] /= sd[i]
	}
	return out
}
