package regression

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap"
)

// This file fits the marginal.LocalMap: it computes the conditional distribution of x at points spread over the posterior of θ,
// and regresses its mean and factor on features of θ. Errors are weighted as Kullback–Leibler divergences.

const (
	// fineTolerance is the tolerance of Problem.Conditional at the points of the regression.
	fineTolerance = 0.1
	// The points are designSpread times as widely spread as the posterior, up to designLimit standard deviations.
	designSpread, designLimit = 1.4, 5.2
	// A term must lower the mean divergence by termGain, and by that much more for each termSize coefficients, which every
	// leapfrog step then has to read.
	termGain, termSize = 0.003, 10_000
	// The cost of the first sampledPoints of a design predicts that of the others.
	sampledPoints = 12
)

// design returns random values of u, spread over the posterior and its tails. They come in opposite pairs, so that odd and
// even terms don't disturb each other.
func design(p *marginal.Problem, m *marginal.Mode) (us [][]float64) {
	wide := len(m.Wide)
	for pair := range designPairs(p, wide) {
		u := vec.Scale(p.Normals(len(m.Theta)), designSpread)
		if wide > 0 && pair%2 == 1 { // half of the points go to the tails of one wide element
			vec.Scale(u[:wide], 1/designSpread)
			u[pair/2%wide] = designLimit * (0.3 + float64(0.7*p.Float64()))
		}
		us = append(us, u, vec.Scale(slices.Clone(u), -1))
	}
	return us
}

// designPairs returns the number of pairs in a design, given that of the wide elements.
func designPairs(p *marginal.Problem, wide int) int {
	if wide > 0 && len(p.Z) >= cheapLocals { // points are costly, and fitMaps adds more where they are needed
		return 2 + len(p.Transformed) + 3*wide
	}
	return 7 + len(p.Transformed) + 8*wide
}

// around returns random values of u near the given ones.
func around(p *marginal.Problem, spots [][]float64) (us [][]float64) {
	for _, spot := range spots[:min(len(spots), 8)] {
		for range 6 {
			us = append(us, vec.Plus(spot, 0.6, p.Normals(len(spot))))
		}
	}
	return us
}

// conditionals returns the conditional distributions at some values of u. guide gives the starting points.
func conditionals(p *marginal.Problem, m *marginal.Mode, global *globalMap, guide *marginal.LocalMap, us [][]float64) (points []*marginal.Normal, err error) {
	began := p.Count
	for i, g := range marginal.Parallel(p, len(us), func(p *marginal.Problem, i int) *marginal.Normal {
		theta, _, _ := global.at(vec.Each(us[i], func(x float64) float64 { return vec.Clamp(x, -designLimit, designLimit) }))
		guess := guide.At(theta)
		if guide == m.Tangent && len(m.Wide) > 0 { // a tangent is no guide far from its point
			guess.Lower, guess.SD = m.Lower, m.SD
		}
		if !p.Quadratic {
			guess.Mean = p.Better(guess, m.Mean)
		}
		return p.Conditional(guess, fineTolerance)
	}) {
		if g != nil {
			points = append(points, g)
		} else if failed := i + 1 - len(points); 10*failed > len(us) {
			return nil, transportmap.ErrConditional
		}
		if done := i + 1; done >= sampledPoints && (p.Count-began)*(len(us)-done)/done > p.Left() {
			p.Err = cmp.Or(p.Err, marginal.ErrTooLong)
			return nil, p.Err
		}
	}
	return points, nil
}

// trainer regresses the parts of a marginal.LocalMap.
type trainer struct {
	*marginal.Problem
	points    []*marginal.Normal
	reference *marginal.Normal
	features  []marginal.Feature
	values    [][]float64
	// precision has, for each group and point, the geometric mean of the reference's sd over the point's. It makes errors
	// count for more in the neck of a funnel.
	precision [][]float64
}

// fitLocal returns the map that fits the points.
func fitLocal(p *marginal.Problem, m *marginal.Mode, global *globalMap, points []*marginal.Normal) *marginal.LocalMap {
	t := &trainer{Problem: p, points: points, reference: m.Normal, features: marginal.LinearFeatures(global.centre, m.Deviation)}
	for k, path := range global.paths {
		var quantiles [4]float64
		for i := range quantiles {
			quantiles[i] = global.along(k, 1.5*float64(i-1))[path.axis]
		}
		t.features = append(t.features, wideFeatures(path.axis, quantiles)...)
	}
	for _, k := range m.Narrow {
		if p.Transformed[k] && len(m.Wide) > 0 { // the neck of a funnel needs exact ratios of the other scales
			t.features = append(t.features,
				marginal.Feature{Shape: marginal.Exponential, Axis: k, Centre: global.centre[k], Slope: 1},
				marginal.Feature{Shape: marginal.Exponential, Axis: k, Centre: global.centre[k], Slope: -1})
		}
	}
	for _, g := range points {
		values, _ := marginal.FeatureValues(t.features, g.Theta)
		t.values = append(t.values, values)
	}
	out := &marginal.LocalMap{Features: t.features}
	for i := range len(p.Groups) - 1 {
		out.LogSD = append(out.LogSD, t.logSD(p.Groups[i], p.Groups[i+1]))
		out.Mean = append(out.Mean, t.mean(p.Groups[i], p.Groups[i+1], t.precision[i]))
	}
	if len(p.Layout.Row) > 0 {
		out.Lower = marginal.Expansions{t.lower()}
	}
	return out
}

// fit is fitExpansion for the vectors that part selects. whiten scales a vector by the cost of its errors.
func (t *trainer) fit(weights []float64, part func(*marginal.Normal) []float64, whiten func([]float64) []float64) marginal.Expansion {
	var ys, errors [][]float64
	for _, g := range t.points {
		y := part(g)
		ys, errors = append(ys, y), append(errors, whiten(y))
	}
	gain := termGain * (1 + float64(len(ys[0]))/termSize)
	if !t.Quadratic { // skewness leaves a larger divergence than that anyway
		gain *= 3
	}
	return fitExpansion(t.features, t.values, weights, ys, errors, 2*gain)
}

func (t *trainer) logSD(from, to int) marginal.Expansion {
	var precision []float64
	reference := numeric.Sum(vec.Each(t.reference.SD[from:to], numeric.Log))
	e := t.fit(slices.Repeat([]float64{math.Sqrt2}, len(t.points)),
		func(g *marginal.Normal) []float64 {
			y := vec.Each(g.SD[from:to], numeric.Log)
			precision = append(precision, numeric.Exp((reference-numeric.Sum(y))/float64(to-from)))
			return y
		},
		func(y []float64) []float64 { return y })
	t.precision = append(t.precision, precision)
	return e
}

func (t *trainer) mean(from, to int, weights []float64) marginal.Expansion {
	return t.fit(weights, func(g *marginal.Normal) []float64 { return g.Mean[from:to] }, func(y []float64) []float64 {
		x := make([]float64, len(t.Z))
		copy(x[from:], y)
		out := t.Innovations(t.reference.Lower, x, t.reference.SD, true)
		if len(t.Layout.Row) == 0 {
			return slices.Clone(out[from:to])
		}
		return out
	})
}

// lower measures errors of N by their effect on one draw of x.
func (t *trainer) lower() marginal.Expansion {
	w := t.Spread(t.reference, t.Z)
	// An entry matters more as the sd of its column shrinks relative to that of its row.
	weights := slices.Repeat([]float64{1}, len(t.points))
	group := func(element int32) int {
		i, _ := slices.BinarySearch(t.Groups, int(element)+1)
		return i - 1
	}
	for k := 0; k < len(t.Layout.Row); k += 1 + len(t.Layout.Row)/97 {
		row, col := t.precision[group(t.Layout.Row[k])], t.precision[group(t.Layout.Col[k])]
		for i := range weights {
			weights[i] = max(weights[i], col[i]/row[i])
		}
	}
	return t.fit(weights, func(g *marginal.Normal) []float64 { return g.Lower }, func(y []float64) []float64 { return t.Innovations(y, w, t.reference.SD, false) })
}

// divergence returns the mean Kullback–Leibler divergence of a map from the conditional distributions at some points,
// to second order and estimated from one draw.
func divergence(p *marginal.Problem, m *marginal.LocalMap, points []*marginal.Normal) (mean float64) {
	for _, g := range points {
		fitted := m.At(g.Theta)
		x := vec.Plus(vec.Plus(fitted.Mean, -1, g.Mean), 1, p.Spread(fitted, p.Z))
		z := vec.Plus(p.Innovations(g.Lower, x, g.SD, true), -1, p.Z)
		mean += vec.Dot(z, z) / float64(2*len(points))
	}
	return mean
}
