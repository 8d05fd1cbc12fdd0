package laplace

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// localMap gives x for θ and standard normal z:
//
//	x = mean(θ) + (I+N(θ))⁻ᵀ·(exp(logSD(θ)) ∘ stretch(z))
//
// program.go traces the same map for the chains.
type localMap struct {
	features           []feature
	mean, logSD, lower expansions
	// directions are orthonormal, and z is multiplied by 1 + stretches along them. They correct for the entries of the
	// Hessian that the factor lacks.
	directions [][]float64
	stretches  []float64
}

// at returns the normal distribution of x at θ, without the directions.
func (m *localMap) at(theta []float64) *normal {
	values, _ := featureValues(m.features, theta)
	return &normal{theta: theta, mean: m.mean.at(values), lower: m.lower.at(values), sd: each(m.logSD.at(values), exp)}
}

// stretch applies the directions to z in place. It is its own transpose.
func (m *localMap) stretch(z []float64) []float64 {
	for i, d := range m.directions {
		addScaled(z, m.stretches[i]*dot(d, z), d)
	}
	return z
}

// mapped returns the log density of (θ, z) under a map, up to a constant, with its gradients.
func (p *problem) mapped(m *localMap, theta, z []float64) evaluation {
	if len(z) == 0 {
		return p.at(theta, z)
	}
	values, derivatives := featureValues(m.features, theta)
	logSD, lower := m.logSD.at(values), m.lower.at(values)
	sd := each(logSD, exp)
	y := multiply(m.stretch(slices.Clone(z)), sd)
	w := slices.Clone(y)
	p.layout.SolveUpper(lower, w)
	x := m.mean.at(values)
	addScaled(x, 1, w)

	e := p.at(theta, x)
	toFeatures := make([]float64, len(values))
	m.mean.pull(toFeatures, values, e.local)
	a := e.local
	p.layout.SolveLower(lower, a)
	for i := range y {
		y[i] = float64(y[i]*a[i]) + 1
	}
	m.logSD.pull(toFeatures, values, y)
	for k, row := range p.layout.Row {
		lower[k] = -w[row] * a[p.layout.Col[k]]
	}
	m.lower.pull(toFeatures, values, lower)
	for i, f := range m.features[1:] {
		e.global[f.axis] += float64(toFeatures[i+1] * derivatives[i+1])
	}
	return evaluation{e.value + numeric.Sum(logSD), e.global, m.stretch(multiply(a, sd))}
}

// marginal estimates the marginal log density of θ and its gradient, by the mean of the mapped density at ±noise.
func (p *problem) marginal(m *localMap, theta []float64) (value float64, gradient []float64) {
	e := p.mapped(m, theta, p.noise)
	if len(p.z) == 0 {
		return e.value, e.global
	}
	opposite := p.mapped(m, theta, scale(slices.Clone(p.noise), -1))
	return (e.value + opposite.value) / 2, scale(plus(e.global, 1, opposite.global), 0.5)
}

// linearise returns the map that has g's mean and factor at g.theta, and their first derivatives. sd is about the
// posterior's standard deviation of each element of θ. last, which may be nil, is the result at a point nearby.
func (p *problem) linearise(g *normal, sd []float64, last *localMap) *localMap {
	n := len(g.mean)
	m := &localMap{features: linearFeatures(g.theta, slices.Repeat([]float64{1}, len(sd)))}
	if n == 0 {
		return m
	}
	if !p.needsLocalMap() {
		m.mean, m.logSD = expansions{{size: n}}, expansions{{size: n}}
		return m
	}
	offset := p.offset(g)
	a, base := p.average(g.theta, g.mean, offset), *g
	base.lower, base.sd = p.factor(a, g.sd)
	mean := expansion{n, []term{{}}, [][]float64{g.mean}}
	logSD := expansion{n, []term{{}}, [][]float64{each(base.sd, log)}}
	lower := expansion{len(base.lower), []term{{}}, [][]float64{base.lower}}
	add := func(e *expansion, k int, slope []float64) {
		e.terms, e.coefficients = append(e.terms, term{1 + k}), append(e.coefficients, slope)
	}
	for k, d := range parallel(p, len(sd), func(p *problem, k int) derivative { return p.differentiate(&base, a, offset, last, k, sd[k]) }) {
		if add(&mean, k, d.mean); d.logSD != nil {
			add(&logSD, k, d.logSD)
			add(&lower, k, d.lower)
		}
	}
	m.mean, m.logSD, m.lower = expansions{mean}, expansions{logSD}, expansions{lower}
	return m
}

// derivative is that of a normal in one element of θ. It has only the mean if the factor is constant.
type derivative struct{ mean, logSD, lower []float64 }

// differentiate is linearise for element k. a is the average at g.mean ± offset.
func (p *problem) differentiate(g *normal, a *average, offset []float64, last *localMap, k int, sd float64) derivative {
	h, dm := differenceStep*sd, make([]float64, len(g.mean))
	theta := moved(g.theta, k, h)
	if last != nil && !p.exact() { // a start for conjugate gradients
		dm = slices.Clone(last.mean[0].coefficients[1+k])
	}
	after := p.average(theta, plus(g.mean, h, dm), offset)
	addScaled(dm, 1, p.solve(a, g, slope(a.gradient, after.gradient, h), slopeAccuracy/sd))
	if p.quadratic && !p.transformed[k] && last != nil && !slices.Contains(last.logSD[0].terms, term{1 + k}) {
		return derivative{mean: dm} // a coefficient of a linear model
	}
	if !p.quadratic {
		after = p.average(theta, plus(g.mean, h, dm), offset)
	}
	newLower, newSD := p.factor(after, g.sd)
	ds, dn := slope(each(g.sd, log), each(newSD, log), h), slope(g.lower, newLower, h)
	if p.transformed[k] || (norm(ds)+norm(dn))*h > 1e-7 {
		return derivative{dm, ds, dn}
	}
	return derivative{mean: dm}
}

const (
	// differenceStep is the step of finite differences in θ, in standard deviations.
	differenceStep = 0.01
	// slopeAccuracy bounds the error of x, in its standard deviations, when θ moves by one of its own.
	slopeAccuracy = 0.1
)
