package block

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/normal"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/internal/transportmap/pilot"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// This file has the affine map from q to (t, z), which is fitted to the draws of a pilot.

// affineMap takes q to centre + R·(sd ∘ (q + Σ stretch·u·uᵀq)). R is root in the first elements, and the identity in the others.
type affineMap struct {
	centre, sd []float64
	root       [][]float64 // the rows of a lower triangular matrix
	directions [][]float64 // u
	stretches  []float64
}

// The root covers all elements if they are at most denseElements, and otherwise θ if that is.
const denseElements = 64

// lowRankDraws is the least number of draws in which directions are sought.
const lowRankDraws = 96

func newAffineMap(dim, globals int) *affineMap {
	m := &affineMap{centre: make([]float64, dim), sd: slices.Repeat([]float64{1}, dim)}
	if dim <= denseElements {
		globals = dim
	}
	for i := 0; i < globals && globals <= denseElements; i++ {
		m.root = append(m.root, vec.Moved(make([]float64, globals), i, 1))
	}
	return m
}

func (m *affineMap) stretch(x []float64) []float64 {
	out := slices.Clone(x)
	for k, u := range m.directions {
		vec.AddScaled(out, m.stretches[k]*vec.Dot(u, x), u)
	}
	return out
}

// Push returns the linear part times a vector.
func (m *affineMap) Push(q []float64) []float64 {
	v := vec.Multiply(m.stretch(q), m.sd)
	for i, row := range slices.Backward(m.root) {
		v[i] = vec.Dot(row[:i+1], v)
	}
	return v
}

// Pull returns the transposed linear part times a gradient.
func (m *affineMap) Pull(gradient []float64) []float64 {
	return m.stretch(vec.Multiply(m.pullRoot(gradient), m.sd))
}

func (m *affineMap) pullRoot(gradient []float64) []float64 {
	out := slices.Clone(gradient)
	clear(out[:len(m.root)])
	for i, row := range m.root {
		vec.AddScaled(out[:i+1], gradient[i], row)
	}
	return out
}

func (m *affineMap) solveRoot(v []float64) []float64 {
	out := slices.Clone(v)
	for i, row := range m.root {
		out[i] = (v[i] - vec.Dot(row[:i], out)) / row[i]
	}
	return out
}

// invert returns the q that the map takes to v.
func (m *affineMap) invert(v []float64) []float64 {
	x := vec.Multiply(m.solveRoot(vec.Plus(v, -1, m.centre)), vec.Each(m.sd, func(sd float64) float64 { return 1 / sd }))
	q := slices.Clone(x)
	for k, u := range m.directions {
		vec.AddScaled(q, (1/(1+m.stretches[k])-1)*vec.Dot(u, x), u)
	}
	return q
}

// refit returns the map under which some states are most nearly standard normal. With fresh, they are in other coordinates
// than m was fitted to. New directions, which cost most, are sought only with lowRank.
func (m *affineMap) refit(pool *concurrent.Pool, states []pilot.State, fresh, lowRank bool) *affineMap {
	if !lowRank && len(m.directions) > 0 {
		return m
	}
	xs, gs := make([][]float64, len(states)), make([][]float64, len(states))
	for i, s := range states {
		xs[i], gs[i] = s.Q, s.Gradient
	}
	out, k := &affineMap{root: m.root}, len(m.root)
	out.centre, _ = columnMoments(xs)
	meanGradient, _ := columnMoments(gs)
	headX, headG := make([][]float64, len(xs)), make([][]float64, len(xs))
	for i := range xs {
		xs[i], gs[i] = vec.Plus(xs[i], -1, out.centre), vec.Plus(gs[i], -1, meanGradient)
		headX[i], headG[i] = xs[i][:k], gs[i][:k]
	}
	if fresh {
		out.root = nil
		for i, variance := range fisherVariances(headX, headG) {
			out.root = append(out.root, vec.Moved(make([]float64, k), i, math.Sqrt(variance)))
		}
	}
	if k > 1 {
		out.root = slices.Collect(slices.Chunk(normal.FisherDenseFactor(slices.Concat(out.root...), headX, headG), k))
	}
	for i := range xs {
		xs[i], gs[i] = out.solveRoot(xs[i]), out.pullRoot(gs[i])
	}
	variances := fisherVariances(xs, gs)
	if lowRank && len(xs) >= lowRankDraws && k < len(variances) {
		variances, out.directions, out.stretches = normal.FisherLowRank(pool, xs, gs, variances)
	}
	out.sd = vec.Each(variances, math.Sqrt)
	return out
}

// fisherVariances returns the diagonal estimate for draws and their gradients; 1 where they say nothing.
func fisherVariances(xs, gs [][]float64) []float64 {
	_, variances := columnMoments(xs)
	_, slopes := columnMoments(gs)
	for i, slope := range slopes {
		if variances[i] = math.Sqrt(variances[i] / slope); !(variances[i] > normal.MinVariance && variances[i] < normal.MaxVariance) {
			variances[i] = 1
		}
	}
	return variances
}

// constantArrays returns the columns of traceConstant.
func constantArrays(m *affineMap, skews []skew) (columns []dataset.Column) {
	add := func(name string, rows ...[]float64) {
		if len(rows) > 0 && len(rows[0]) > 0 {
			columns = append(columns, dataset.ColumnOf(transportmap.ColumnPrefix+name, vec.Matrix(rows)))
		}
	}
	var coefficients [][]float64
	for _, s := range skews {
		coefficients = append(coefficients, append([]float64{s.a, s.b}, s.tails[:]...))
	}
	add("affine", m.centre, m.sd)
	add("root", m.root...)
	add("directions", m.directions...)
	add("skews", transpose(coefficients)...)
	return columns
}

// traceConstant returns (θ, z) for q, and the log determinant up to a constant.
func traceConstant(env bundle.Env, m *affineMap, globals int, q tensor.Value) (v, logDet tensor.Value) {
	v = transportmap.TraceStretch(env, m.stretches, q).Mul(transportmap.Column(env, "affine").At(1))
	if k := len(m.root); k > 0 {
		v = transportmap.Join(transportmap.Column(env, "root").MatMul(v.Slice(0, 0, k)), v.Slice(0, k, v.Size()))
	}
	v = v.Add(transportmap.Column(env, "affine").At(0))
	theta, slope := traceSkews(transportmap.Column(env, "skews"), v.Slice(0, 0, globals))
	return transportmap.Join(theta, v.Slice(0, globals, v.Size())), slope.Log().Sum()
}
