package laplace

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
)

// This file fits the localMap: it computes the conditional distribution of x at points spread over the posterior of θ,
// and regresses its mean and factor on features of θ. Errors are weighted as Kullback–Leibler divergences.

const (
	// fineTolerance is the tolerance of conditional at the points of the regression.
	fineTolerance = 0.1
	// The points are designSpread times as widely spread as the posterior, up to designLimit standard deviations.
	designSpread, designLimit = 1.4, 5.2
	// A term must lower the mean divergence by termGain, and by that much more for each termSize coefficients, which every
	// leapfrog step then has to read.
	termGain, termSize = 0.003, 10_000
	// The cost of the first sampledPoints of a design predicts that of the others.
	sampledPoints = 12
)

var errConditional = errors.New("the local parameters are far from normal for some values of the global ones")

// design returns random values of u, spread over the posterior and its tails. They come in opposite pairs, so that odd and
// even terms don't disturb each other.
func (p *problem) design(m *mode) (us [][]float64) {
	wide := len(m.wide)
	for pair := range p.designPairs(wide) {
		u := scale(p.normals(len(m.theta)), designSpread)
		if wide > 0 && pair%2 == 1 { // half of the points go to the tails of one wide element
			scale(u[:wide], 1/designSpread)
			u[pair/2%wide] = designLimit * (0.3 + float64(0.7*p.Float64()))
		}
		us = append(us, u, scale(slices.Clone(u), -1))
	}
	return us
}

// designPairs returns the number of pairs in a design, given that of the wide elements.
func (p *problem) designPairs(wide int) int {
	if wide > 0 && len(p.z) >= cheapLocals { // points are costly, and fitMaps adds more where they are needed
		return 2 + len(p.transformed) + 3*wide
	}
	return 7 + len(p.transformed) + 8*wide
}

// around returns random values of u near the given ones.
func (p *problem) around(spots [][]float64) (us [][]float64) {
	for _, spot := range spots[:min(len(spots), 8)] {
		for range 6 {
			us = append(us, plus(spot, 0.6, p.normals(len(spot))))
		}
	}
	return us
}

// conditionals returns the conditional distributions at some values of u. guide gives the starting points.
func (p *problem) conditionals(m *mode, global *globalMap, guide *localMap, us [][]float64) (points []*normal, err error) {
	began := p.count
	for i, g := range parallel(p, len(us), func(p *problem, i int) *normal {
		theta, _, _ := global.at(each(us[i], func(x float64) float64 { return clamp(x, -designLimit, designLimit) }))
		guess := guide.at(theta)
		if guide == m.tangent && len(m.wide) > 0 { // a tangent is no guide far from its point
			guess.lower, guess.sd = m.lower, m.sd
		}
		if !p.quadratic {
			guess.mean = p.better(guess, m.mean)
		}
		return p.conditional(guess, fineTolerance)
	}) {
		if g != nil {
			points = append(points, g)
		} else if failed := i + 1 - len(points); 10*failed > len(us) {
			return nil, errConditional
		}
		if done := i + 1; done >= sampledPoints && (p.count-began)*(len(us)-done)/done > p.left() {
			p.err = cmp.Or(p.err, ErrTooLong)
			return nil, p.err
		}
	}
	return points, nil
}

// trainer regresses the parts of a localMap.
type trainer struct {
	*problem
	points    []*normal
	reference *normal
	features  []feature
	values    [][]float64
	// precision has, for each group and point, the geometric mean of the reference's sd over the point's. It makes errors
	// count for more in the neck of a funnel.
	precision [][]float64
}

// fitLocal returns the map that fits the points.
func (p *problem) fitLocal(m *mode, global *globalMap, points []*normal) *localMap {
	t := &trainer{problem: p, points: points, reference: m.normal, features: linearFeatures(global.centre, m.deviation)}
	for k, path := range global.paths {
		var quantiles [4]float64
		for i := range quantiles {
			quantiles[i] = global.along(k, 1.5*float64(i-1))[path.axis]
		}
		t.features = append(t.features, wideFeatures(path.axis, quantiles)...)
	}
	for _, k := range m.narrow {
		if p.transformed[k] && len(m.wide) > 0 { // the neck of a funnel needs exact ratios of the other scales
			t.features = append(t.features, feature{exponential, k, global.centre[k], 1}, feature{exponential, k, global.centre[k], -1})
		}
	}
	for _, g := range points {
		values, _ := featureValues(t.features, g.theta)
		t.values = append(t.values, values)
	}
	out := &localMap{features: t.features}
	for i := range len(p.groups) - 1 {
		out.logSD = append(out.logSD, t.logSD(p.groups[i], p.groups[i+1]))
		out.mean = append(out.mean, t.mean(p.groups[i], p.groups[i+1], t.precision[i]))
	}
	if len(p.layout.Row) > 0 {
		out.lower = expansions{t.lower()}
	}
	return out
}

// fit is fitExpansion for the vectors that part selects. whiten scales a vector by the cost of its errors.
func (t *trainer) fit(weights []float64, part func(*normal) []float64, whiten func([]float64) []float64) expansion {
	var ys, errors [][]float64
	for _, g := range t.points {
		y := part(g)
		ys, errors = append(ys, y), append(errors, whiten(y))
	}
	gain := termGain * (1 + float64(len(ys[0]))/termSize)
	if !t.quadratic { // skewness leaves a larger divergence than that anyway
		gain *= 3
	}
	return fitExpansion(t.features, t.values, weights, ys, errors, 2*gain)
}

func (t *trainer) logSD(from, to int) expansion {
	var precision []float64
	reference := numeric.Sum(each(t.reference.sd[from:to], log))
	e := t.fit(slices.Repeat([]float64{math.Sqrt2}, len(t.points)),
		func(g *normal) []float64 {
			y := each(g.sd[from:to], log)
			precision = append(precision, exp((reference-numeric.Sum(y))/float64(to-from)))
			return y
		},
		func(y []float64) []float64 { return y })
	t.precision = append(t.precision, precision)
	return e
}

func (t *trainer) mean(from, to int, weights []float64) expansion {
	return t.fit(weights, func(g *normal) []float64 { return g.mean[from:to] }, func(y []float64) []float64 {
		x := make([]float64, len(t.z))
		copy(x[from:], y)
		out := t.innovations(t.reference.lower, x, t.reference.sd, true)
		if len(t.layout.Row) == 0 {
			return slices.Clone(out[from:to])
		}
		return out
	})
}

// lower measures errors of N by their effect on one draw of x.
func (t *trainer) lower() expansion {
	w := t.spread(t.reference, t.z)
	// An entry matters more as the sd of its column shrinks relative to that of its row.
	weights := slices.Repeat([]float64{1}, len(t.points))
	group := func(element int32) int {
		i, _ := slices.BinarySearch(t.groups, int(element)+1)
		return i - 1
	}
	for k := 0; k < len(t.layout.Row); k += 1 + len(t.layout.Row)/97 {
		row, col := t.precision[group(t.layout.Row[k])], t.precision[group(t.layout.Col[k])]
		for i := range weights {
			weights[i] = max(weights[i], col[i]/row[i])
		}
	}
	return t.fit(weights, func(g *normal) []float64 { return g.lower }, func(y []float64) []float64 { return t.innovations(y, w, t.reference.sd, false) })
}

// innovations returns Nᵀx, plus x if diagonal is set, in units of sd.
func (p *problem) innovations(lower, x, sd []float64, diagonal bool) []float64 {
	out := make([]float64, len(x))
	if diagonal {
		copy(out, x)
	}
	for k, row := range p.layout.Row {
		out[p.layout.Col[k]] += float64(lower[k] * x[row])
	}
	for i := range out {
		out[i] /= sd[i]
	}
	return out
}

// divergence returns the mean Kullback–Leibler divergence of a map from the conditional distributions at some points,
// to second order and estimated from one draw.
func (p *problem) divergence(m *localMap, points []*normal) (mean float64) {
	for _, g := range points {
		fitted := m.at(g.theta)
		x := plus(plus(fitted.mean, -1, g.mean), 1, p.spread(fitted, p.z))
		z := plus(p.innovations(g.lower, x, g.sd, true), -1, p.z)
		mean += dot(z, z) / float64(2*len(points))
	}
	return mean
}
