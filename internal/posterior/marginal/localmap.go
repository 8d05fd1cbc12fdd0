package marginal

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// LocalMap gives x for θ and standard normal z:
//
//	x = mean(θ) + (I+N(θ))⁻ᵀ·(exp(logSD(θ)) ∘ stretch(z))
//
// Package regression traces the same map for the chains.
type LocalMap struct {
	Features           []Feature
	Mean, LogSD, Lower Expansions
	// Directions are orthonormal, and z is multiplied by 1 + Stretches along them. They correct for the entries of the
	// Hessian that the factor lacks.
	Directions [][]float64
	Stretches  []float64
}

// At returns the normal distribution of x at θ, without the directions.
func (m *LocalMap) At(theta []float64) *Normal {
	values, _ := FeatureValues(m.Features, theta)
	return &Normal{Theta: theta, Mean: m.Mean.at(values), Lower: m.Lower.at(values), SD: vec.Each(m.LogSD.at(values), numeric.Exp)}
}

// stretch applies the directions to z in place. It is its own transpose.
func (m *LocalMap) stretch(z []float64) []float64 {
	for i, d := range m.Directions {
		vec.AddScaled(z, m.Stretches[i]*vec.Dot(d, z), d)
	}
	return z
}

// Mapped returns the log density of (θ, z) under a map, up to a constant, with its gradients.
func (p *Problem) Mapped(m *LocalMap, theta, z []float64) evaluation {
	if len(z) == 0 {
		return p.At(theta, z)
	}
	values, derivatives := FeatureValues(m.Features, theta)
	logSD, lower := m.LogSD.at(values), m.Lower.at(values)
	sd := vec.Each(logSD, numeric.Exp)
	y := vec.Multiply(m.stretch(slices.Clone(z)), sd)
	w := slices.Clone(y)
	p.Layout.SolveUpper(lower, w)
	x := m.Mean.at(values)
	vec.AddScaled(x, 1, w)

	e := p.At(theta, x)
	toFeatures := make([]float64, len(values))
	m.Mean.pull(toFeatures, values, e.Local)
	a := e.Local
	p.Layout.SolveLower(lower, a)
	for i := range y {
		y[i] = float64(y[i]*a[i]) + 1
	}
	m.LogSD.pull(toFeatures, values, y)
	for k, row := range p.Layout.Row {
		lower[k] = -w[row] * a[p.Layout.Col[k]]
	}
	m.Lower.pull(toFeatures, values, lower)
	for i, f := range m.Features[1:] {
		e.Global[f.Axis] += float64(toFeatures[i+1] * derivatives[i+1])
	}
	return evaluation{e.Value + numeric.Sum(logSD), e.Global, m.stretch(vec.Multiply(a, sd))}
}

// Marginal estimates the marginal log density of θ and its gradient, by the mean of the mapped density at ±Noise.
func (p *Problem) Marginal(m *LocalMap, theta []float64) (value float64, gradient []float64) {
	if len(p.Z) == 0 {
		e := p.Mapped(m, theta, p.Noise)
		return e.Value, e.Global
	}
	points := [][]float64{p.Noise, vec.Scale(slices.Clone(p.Noise), -1)}
	at := Collect(p, 2, func(p *Problem, i int) evaluation { return p.Mapped(m, theta, points[i]) })
	e, opposite := at[0], at[1]
	return (e.Value + opposite.Value) / 2, vec.Scale(vec.Plus(e.Global, 1, opposite.Global), 0.5)
}

// linearise returns the map that has g's mean and factor at g.Theta, and their first derivatives. sd is about the
// posterior's standard deviation of each element of θ. last, which may be nil, is the result at a point nearby.
func (p *Problem) linearise(g *Normal, sd []float64, last *LocalMap) *LocalMap {
	n := len(g.Mean)
	m := &LocalMap{Features: LinearFeatures(g.Theta, slices.Repeat([]float64{1}, len(sd)))}
	if n == 0 {
		return m
	}
	if !p.NeedsLocalMap() {
		m.Mean, m.LogSD = Expansions{{Size: n}}, Expansions{{Size: n}}
		return m
	}
	offset := p.offset(g)
	a, base := p.average(g.Theta, g.Mean, offset), *g
	base.Lower, base.SD = p.factor(a, g.SD)
	mean := Expansion{n, []Term{{}}, [][]float64{g.Mean}}
	logSD := Expansion{n, []Term{{}}, [][]float64{vec.Each(base.SD, numeric.Log)}}
	lower := Expansion{len(base.Lower), []Term{{}}, [][]float64{base.Lower}}
	add := func(e *Expansion, k int, slope []float64) {
		e.Terms, e.Coefficients = append(e.Terms, Term{1 + k}), append(e.Coefficients, slope)
	}
	for k, d := range Collect(p, len(sd), func(p *Problem, k int) derivative { return p.differentiate(&base, a, offset, last, k, sd[k]) }) {
		if add(&mean, k, d.mean); d.logSD != nil {
			add(&logSD, k, d.logSD)
			add(&lower, k, d.lower)
		}
	}
	m.Mean, m.LogSD, m.Lower = Expansions{mean}, Expansions{logSD}, Expansions{lower}
	return m
}

// derivative is that of a Normal in one element of θ. It has only the mean if the factor is constant.
type derivative struct{ mean, logSD, lower []float64 }

// differentiate is linearise for element k. a is the average at g.Mean ± offset.
func (p *Problem) differentiate(g *Normal, a *average, offset []float64, last *LocalMap, k int, sd float64) derivative {
	h, dm := DifferenceStep*sd, make([]float64, len(g.Mean))
	theta := vec.Moved(g.Theta, k, h)
	if last != nil && !p.Exact() { // a start for conjugate gradients
		dm = slices.Clone(last.Mean[0].Coefficients[1+k])
	}
	after := p.average(theta, vec.Plus(g.Mean, h, dm), offset)
	vec.AddScaled(dm, 1, p.solve(a, g, vec.Slope(a.gradient, after.gradient, h), slopeAccuracy/sd))
	if p.Quadratic && !p.Transformed[k] && last != nil && !slices.Contains(last.LogSD[0].Terms, Term{1 + k}) {
		return derivative{mean: dm} // a coefficient of a linear model
	}
	if !p.Quadratic {
		after = p.average(theta, vec.Plus(g.Mean, h, dm), offset)
	}
	newLower, newSD := p.factor(after, g.SD)
	ds, dn := vec.Slope(vec.Each(g.SD, numeric.Log), vec.Each(newSD, numeric.Log), h), vec.Slope(g.Lower, newLower, h)
	if p.Transformed[k] || (vec.Norm(ds)+vec.Norm(dn))*h > 1e-7 {
		return derivative{dm, ds, dn}
	}
	return derivative{mean: dm}
}

const (
	// DifferenceStep is the step of finite differences in θ, in standard deviations.
	DifferenceStep = 0.01
	// slopeAccuracy bounds the error of x, in its standard deviations, when θ moves by one of its own.
	slopeAccuracy = 0.1
)
