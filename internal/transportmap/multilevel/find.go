package multilevel

// This file finds the mode. Each round measures the curvature, moves all other parameters to their conditional mean, and then
// moves the scales to the mode of the quadratic's marginal density.

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/system/concurrent"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/rng"
)

const (
	// The rounds end once a climb gains less than settledGain, plus settledPerLevel for each level. Derived: the levels have
	// then moved by a fourteenth of a standard deviation, which changes their curvature by a few per cent. The scales must
	// gain less than settledGain too, or move by less than settledScale.
	settledGain, settledPerLevel, settledScale = 2, 0.0025, 0.05
	// maxRounds allow a scale to be e¹² times its start. A resource bound.
	maxRounds = 14
	// firstUnit is the guess at a dense parameter's conditional standard deviation. The differences are repeated, at most
	// maxRescalings times, while one turns out to be smaller by more than the factor wrongUnit.
	firstUnit, wrongUnit, maxRescalings = 0.01, 100, 6
)

var errNoMode = errors.New("the passes over the rows found no mode")

// Mode is a normal approximation at a mode of the posterior, which is valid until Close.
type Mode struct {
	*quadratic
	run    *bundle.Reduced
	best   []float64 // the scales at the mode
	offset []float64 // like the position: a standard deviation of each level, with a random sign

	// The curvature was measured in these coordinates.
	factor   *levelFactor
	units    []float64 // of the dense parameters
	subspace *subspace
	root     [][]float64 // Σ r·rᵀ is the covariance of the dense parameters
	response lowRank     // from their change to the fall of the whitened levels
}

// Find returns the mode that a start leads to, or why there is none. The start is a position, or nil for the origin; its
// effects are ignored. d must have Rows. The caller closes the result.
func Find(d *density.Density, s *structure.Structure, cut *structure.Cut, start []float64) (_ *Mode, err error) {
	defer concurrent.Stage("fit")()
	l, err := newLayout(s, cut)
	if err != nil {
		return nil, err
	}
	rows, err := d.Rows()
	if err != nil {
		return nil, err
	}
	m := &posterior{layout: l, manifest: &d.Run.Manifest, rows: rows}
	m.Random = vec.Random{Stream: rng.NewStream(0, 0, 5, rng.PurposeInit, 0)}
	m.pass = m.count(rows.Pass)
	if start == nil {
		start = make([]float64, l.dimension)
	}
	mode := &Mode{run: d.Run}
	err = mode.find(m, l.withoutEffects(start))
	if err = cmp.Or(m.err, err); err != nil {
		return nil, errors.Join(err, m.close())
	}
	return mode, nil
}

// Close frees the programs. It does nothing for nil.
func (mode *Mode) Close() error {
	if mode == nil {
		return nil
	}
	return mode.close()
}

func (mode *Mode) find(m *posterior, position []float64) error {
	if err := m.open(position); err != nil {
		return err
	}
	mode.units = slices.Repeat([]float64{firstUnit}, len(m.dense))
	mode.offset = make([]float64, m.dimension)
	signs := m.Signs(len(m.levels))
	sd := ones(len(m.levels))
	for round := range maxRounds {
		err := mode.measureLevels(m, position, sd)
		if round == 0 && mode.onSaddle {
			position = m.leaveSaddle(position)
			err = mode.measureLevels(m, position, sd)
		}
		if err != nil {
			return err
		}
		mode.measureSubspace()
		if round > 0 { // before, the curvature says little about the levels' spread
			assign(mode.offset, m.levels, mode.factor.spread(signs))
		}
		top, climbed := mode.climb()
		if err := mode.setAnchor(top); err != nil {
			return err
		}
		var rescaled float64
		mode.best, rescaled = mode.bestScales()
		if !numeric.IsFinite(climbed + rescaled) {
			return errNoMode
		}
		levelsRest := climbed < settledGain+float64(settledPerLevel*float64(len(m.levels)))
		scalesRest := rescaled < settledGain || vec.Norm(vec.Plus(mode.best, -1, mode.anchorScales)) < settledScale
		if round > 1 && levelsRest && scalesRest {
			return nil
		}
		var factor *levelFactor
		position, factor = mode.meanAt(mode.best)
		assign(mode.offset, m.levels, factor.spread(signs))
		sd = factor.conditionalSD()
	}
	return errNoMode
}

func reciprocal(x float64) float64 { return 1 / x }

// measureLevels begins a quadratic with the curvature of the levels. sd is about that of each.
func (mode *Mode) measureLevels(m *posterior, position, sd []float64) error {
	origin := m.withoutEffects(position)
	q := &quadratic{posterior: m, reference: m.newReference(origin), anchor: position}
	mode.quadratic = q
	if err := q.checkPrior(origin); err != nil {
		return err
	}
	mode.factor = q.setLevelCurvature(m.levelHessian(position, mode.offset, sd))
	if !numeric.IsFinite(numeric.Sum(vec.Each(mode.factor.diagonal, reciprocal))) {
		return errNoMode
	}
	return nil
}

// measureSubspace completes the quadratic, apart from its linear terms.
func (mode *Mode) measureSubspace() {
	m := mode.posterior
	mode.measureAxes()

	// Moving all levels of a factor is undone exactly by an intercept, or by another factor.
	var means [][]float64
	for _, f := range m.factors {
		shift := make([]float64, len(m.levels))
		copy(f.of(shift), ones(f.to-f.from))
		means = append(means, mode.factor.unspread(shift))
	}
	mode.subspace.add(means)
	mode.setReduction(mode.subspace.followAxes())
}

// measureAxes sets the subspace, with units that suit the dense parameters.
func (mode *Mode) measureAxes() {
	n := len(mode.dense)
	for range maxRescalings {
		mode.subspace = newSubspace(mode.hessianAt(vec.Plus(mode.anchor, 1, mode.offset)), n, len(mode.levels))
		sizes := vec.Diagonal(mode.subspace.a, n)
		tooLong := func(size float64) bool { return !(math.Abs(size) < wrongUnit*wrongUnit) }
		if !slices.ContainsFunc(sizes, tooLong) {
			return
		}
		for k, size := range sizes {
			if tooLong(size) {
				mode.units[k] /= wrongUnit
			}
		}
	}
}

// hessianAt returns the products at a position, by forward differences, in the present units and factor.
func (mode *Mode) hessianAt(position []float64) hessian {
	m, n := mode.posterior, len(mode.dense)
	factor, units := mode.factor, slices.Clone(mode.units)
	var base []float64
	return func(directions [][]float64) (images [][]float64) {
		var points [][]float64
		for _, v := range directions {
			point := moved(position, m.dense, differenceStep, vec.Multiply(slices.Clone(v[:n]), units))
			points = append(points, moved(point, m.levels, differenceStep, factor.spread(v[n:])))
		}
		if base == nil {
			points = append(points, position)
		}
		_, gradients := m.evaluate(m.pass, points...)
		if base == nil {
			base = gradients[len(directions)]
		}
		for _, gradient := range gradients[:len(directions)] {
			fall := vec.Slope(gradient, base, differenceStep)
			images = append(images, append(vec.Multiply(vec.Permuted(fall, m.dense), units), factor.whiten(vec.Permuted(fall, m.levels))...))
		}
		return images
	}
}

// setReduction converts it from the units to the model's coordinates.
func (mode *Mode) setReduction(r reduction) {
	n := len(mode.dense)
	perUnit := vec.Each(mode.units, reciprocal)
	precision := r.precision.matrix(leastEigenvalue)
	for i := range precision {
		precision[i] *= perUnit[i/n] * perUnit[i%n]
	}
	mode.setDenseCurvature(precision)

	mode.response = mode.subspace.response(r)
	mode.coupling = lowRank{from: mode.response.from}
	for i, from := range mode.response.from {
		vec.Multiply(from, perUnit)
		mode.coupling.to = append(mode.coupling.to, mode.factor.unwhiten(mode.response.to[i]))
	}
	mode.root = r.root
	for _, row := range mode.root {
		vec.Multiply(row, mode.units)
	}
}

// Normal returns the mean of the approximation as a position, and a standard deviation for each element. Those of the levels
// are conditional on all other parameters.
func (mode *Mode) Normal() (mean, sd []float64) {
	mean, factor := mode.meanAt(mode.best)
	sd = make([]float64, mode.dimension)
	assign(sd, mode.levels, factor.conditionalSD())
	for i, element := range mode.dense {
		sd[element] = vec.Norm(mode.rootColumn(i))
	}
	for k, element := range mode.scales {
		sd[element] = mode.scaleDeviation(k)
	}
	return mean, sd
}

// rootColumn returns the weights on the rows of root that make up a dense parameter.
func (mode *Mode) rootColumn(i int) (weights []float64) {
	for _, row := range mode.root {
		weights = append(weights, row[i])
	}
	return weights
}

// scaleDeviation returns the standard deviation of a scale by its curvature at the mode, but at most 1.
func (mode *Mode) scaleDeviation(k int) float64 {
	sides := mode.logMarginal(vec.Moved(mode.best, k, scaleStep)) + mode.logMarginal(vec.Moved(mode.best, k, -scaleStep))
	curvature := (float64(2*mode.logMarginal(mode.best)) - sides) / (scaleStep * scaleStep)
	return 1 / math.Sqrt(max(curvature, 1))
}

// isTransformed reports whether an element is on a log or logit scale.
func (m *posterior) isTransformed(element int32) bool {
	return marginal.IsTransformed(m.manifest, int(element))
}
