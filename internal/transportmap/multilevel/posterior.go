package multilevel

// This file evaluates the posterior, and finds its scales.

import (
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

const (
	// passWidth is the most positions in one pass, which bounds its memory.
	passWidth = 16
	// differenceStep is that of a difference of gradients, in standard deviations. Its error is of that order, and its
	// rounding error in 64 bits far smaller.
	differenceStep = 1e-4
	// scaleStep is the same for a scale, whose effect is exponential.
	scaleStep = 0.01
	// A parameter is a scale if a group's effects or prior change with it at a relative rate of leastChange or more. A standard
	// deviation gives 1 or 2, and half as much in the middle of a bounded range.
	leastChange = 0.1
	// A difference below the share roundingError of its operands counts as none.
	roundingError = 1e-12
)

// posterior evaluates a model with its layout. After the first failure, which err records, all values are NaN.
type posterior struct {
	*layout
	vec.Random
	manifest *bundle.Manifest
	rows     *density.Rows
	pass     marginal.Pass // that of rows, counted

	values, rest *compiled.Session // Rows.Values, and Rows.Rest with its gradient
	termsProgram *tensor.Func      // from traceTerms
	terms        *compiled.Session
	// Of the latest quadratic: see quadratic.compile.
	marginal, means *compiled.Session

	gradients int // of all rows
	err       error
}

// count wraps a pass, so that it is counted and its first error kept.
func (m *posterior) count(pass marginal.Pass) marginal.Pass {
	return func(positions [][]float64) (values []float64, gradients [][]float64, _ error) {
		for some := range slices.Chunk(positions, passWidth) {
			if m.err != nil {
				break
			}
			var v []float64
			var g [][]float64
			v, g, m.err = pass(some)
			values = append(values, v...)
			gradients = append(gradients, g...)
			m.gradients += len(some)
		}
		return values, gradients, m.err
	}
}

// evaluate returns the results of a pass, or NaN.
func (m *posterior) evaluate(pass marginal.Pass, points ...[]float64) (values []float64, gradients [][]float64) {
	values, gradients, err := pass(points)
	if err == nil {
		return values, gradients
	}
	if m.err == nil {
		m.err = err
	}
	gradients = nil
	for range points {
		gradients = append(gradients, notFinite(m.dimension))
	}
	return notFinite(len(points)), gradients
}

// average returns the mean log density and gradient at each point ± offset. For an offset with random signs, that
// antithetic pair estimates their expectations under a normal distribution.
func (m *posterior) average(pass marginal.Pass, offset []float64, points ...[]float64) (values []float64, gradients [][]float64) {
	for some := range slices.Chunk(points, passWidth/2) {
		var sides [][]float64
		for _, point := range some {
			sides = append(sides, vec.Plus(point, 1, offset), vec.Plus(point, -1, offset))
		}
		v, g := m.evaluate(pass, sides...)
		for i := range some {
			values = append(values, float64((v[2*i]+v[2*i+1])/2))
			vec.AddScaled(g[2*i], 1, g[2*i+1])
			gradients = append(gradients, vec.Scale(g[2*i], 0.5))
		}
	}
	return values, gradients
}

func notFinite(n int) []float64 { return slices.Repeat([]float64{math.NaN()}, n) }

// call runs a program without rows or loops, which fails only by a programming mistake.
func (m *posterior) call(s *compiled.Session, args ...*tensor.Array) (results [][]float64) {
	out, err := s.Call(args...)
	if err != nil {
		panic(err)
	}
	for _, a := range out {
		results = append(results, a.Float64s())
	}
	return results
}

// restGradient returns the gradient of the log density without the rows.
func (m *posterior) restGradient(position []float64) []float64 {
	return m.call(m.rest, vec.Vector(position))[1]
}

func ones(n int) []float64 { return slices.Repeat([]float64{1}, n) }

// rowGradients returns the gradients of the rows' log likelihood.
func (m *posterior) rowGradients(positions ...[]float64) [][]float64 {
	_, gradients := m.evaluate(m.pass, positions...)
	for i, position := range positions {
		for j, g := range m.restGradient(position) {
			gradients[i][j] -= g
			if math.Abs(gradients[i][j]) <= roundingError*math.Abs(g) {
				gradients[i][j] = 0
			}
		}
	}
	return gradients
}

// signsOfEffects returns a position with random signs in all groups, and 0 elsewhere.
func (m *posterior) signsOfEffects() []float64 {
	signs := m.Signs(m.dimension)
	return vec.Plus(signs, -1, m.withoutEffects(signs))
}

// findScales moves the scales out of the dense parameters, given a position without effects. The likelihood doesn't depend on
// them there. Correlations between effects count as scales.
func (m *posterior) findScales(origin []float64) error {
	gradient := m.rowGradients(origin)[0]
	candidates := slices.DeleteFunc(slices.Clone(m.dense), func(k int32) bool { return m.groupOf[k] >= 0 || gradient[k] != 0 })
	var positions [][]float64
	for _, k := range candidates {
		positions = append(positions, vec.Moved(origin, int(k), scaleStep))
	}
	changes := func(before, after []float64) bool {
		return slices.ContainsFunc(m.groups, func(group []int32) bool {
			was := vec.Permuted(before, group)
			return vec.Norm(vec.Plus(vec.Permuted(after, group), -1, was)) > leastChange*scaleStep*vec.Norm(was)
		})
	}
	signs := m.signsOfEffects()
	priorCurvature := func(position []float64) []float64 {
		return vec.Plus(m.restGradient(position), -1, m.restGradient(vec.Plus(position, differenceStep, signs)))
	}
	// The rows' gradient is 0 in an effect that multiplies others, such as an item's slope. Its values still respond.
	values := m.valuesAt(origin)
	response := func(position []float64) []float64 {
		return vec.Plus(m.valuesAt(vec.Plus(position, differenceStep, signs)), -1, values)
	}
	curvature, responses := priorCurvature(origin), response(origin)
	responds := func(position []float64) bool {
		if !slices.Equal(m.valuesAt(position), values) {
			return false
		}
		count := 0
		for j, after := range response(position) {
			if math.Abs(after-responses[j]) > leastChange*scaleStep*math.Abs(responses[j]) && responses[j] != 0 {
				count++
			}
		}
		return count > smallGroup
	}
	for i, after := range m.rowGradients(positions...) {
		if changes(gradient, after) || changes(curvature, priorCurvature(positions[i])) || responds(positions[i]) {
			m.scales = append(m.scales, candidates[i])
		}
	}
	m.dense = slices.DeleteFunc(m.dense, func(k int32) bool { return slices.Contains(m.scales, k) })
	if len(m.scales) == 0 || len(m.dense) == 0 {
		return errNoFactors
	}
	return nil
}

// open compiles the programs without rows, and finds the scales from a position without effects.
func (m *posterior) open(origin []float64) error {
	rest, err := bundle.WithGradient(m.rows.Rest, false)
	if err != nil {
		return err
	}
	if m.rest, err = compiled.Open(engines.Host(), simplify.Run(rest), nil); err != nil {
		return err
	}
	if m.values, err = compiled.Open(engines.Host(), m.rows.Values, nil); err != nil {
		return err
	}
	if err := m.findScales(origin); err != nil {
		return err
	}
	if m.termsProgram, err = m.traceTerms(m.rows.Values.Out[0].Shape[0]); err != nil {
		return err
	}
	m.terms, err = compiled.Open(engines.Host(), m.termsProgram, nil)
	return err
}

func (m *posterior) close() error {
	return errors.Join(m.rest.Close(), m.values.Close(), m.terms.Close(), m.marginal.Close(), m.means.Close())
}
