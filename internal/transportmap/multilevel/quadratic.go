package multilevel

// This file has the quadratic that stands for the likelihood, and its closed forms for any scales.

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/simplify"
	"github.com/drey-sampler/drey/internal/execute/compiled"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// quadratic approximates the log likelihood by linear·y − yᵀ·curvature·y/2 in the effects y, which equal the elements
// when the scales are those of the anchor. The posterior's conditional mean is then the anchor.
type quadratic struct {
	*posterior
	*reference
	anchor []float64

	levelCurvature *levelMatrix
	levelLinear    []float64
	onSaddle       bool // as most levels of some factor are
	// The dense parameters have the levels integrated out, and include their priors unless they are in a group.
	denseCurvature []float64 // row-major
	denseLinear    []float64
	// coupling takes a change in the dense effects to the fall in levelLinear.
	coupling lowRank
}

// setLevelCurvature takes the negative Hessian of the posterior, and returns its factor. Where a level's likelihood is not
// concave, as that of Student's t far from its rows, it counts as flat.
func (q *quadratic) setLevelCurvature(hessian *levelMatrix) *levelFactor {
	prior, _ := q.levelPrior()
	q.levelCurvature = &levelMatrix{layout: q.layout}
	for i, precision := range prior.diagonal {
		hessian.diagonal[i] = max(hessian.diagonal[i], precision)
	}
	q.levelCurvature.diagonal = vec.Plus(hessian.diagonal, -1, prior.diagonal)
	for k, entries := range prior.entries {
		q.levelCurvature.entries = append(q.levelCurvature.entries, vec.Plus(hessian.entries[k], -1, entries))
	}
	for i, f := range q.factors {
		if f.twins[0] == i && len(f.twins) > 1 && 2*q.levelCurvature.flattenSaddles(f.twins, hessian) > f.to-f.from {
			q.onSaddle = true
		}
	}
	return hessian.factorise()
}

// setDenseCurvature takes the posterior's marginal precision.
func (q *quadratic) setDenseCurvature(precision []float64) {
	n := len(q.dense)
	curvature := slices.Clone(precision)
	for i, prior := range q.atAnchor.dense.precision {
		curvature[i*n+i] -= prior
	}
	q.denseCurvature = newSpectrum(curvature, vec.Diagonal(precision, n)).matrix(0)
}

// setAnchor completes the quadratic, given the conditional mean.
func (q *quadratic) setAnchor(position []float64) error {
	prior, priorLinear := q.levelPrior()
	q.anchor = position
	levels := vec.Permuted(position, q.levels)
	q.levelLinear = q.levelCurvature.times(levels)
	vec.AddScaled(q.levelLinear, 1, prior.times(levels))
	vec.AddScaled(q.levelLinear, -1, priorLinear)

	dense := vec.Permuted(position, q.dense)
	q.denseLinear = project(slices.Collect(slices.Chunk(q.denseCurvature, len(dense))), dense)
	vec.AddScaled(q.denseLinear, 1, vec.Multiply(dense, q.atAnchor.dense.precision))
	vec.AddScaled(q.denseLinear, -1, q.atAnchor.dense.linear)
	return q.compile()
}

// compile replaces the programs of logMarginal and meanAt.
func (q *quadratic) compile() error {
	columns := q.columns()
	replace := func(session **compiled.Session, body func(*conditional, tensor.Value) []tensor.Value) error {
		in := []tensor.Param{{Name: "scales", DType: tensor.F64, Shape: []int{len(q.scales)}}}
		f, err := marginal.TraceWith("conditional", in, columns, func(env bundle.Env, args []tensor.Value) []tensor.Value {
			return body(q.given(env, args[0]), args[0])
		})
		if err = errors.Join(err, (*session).Close()); err != nil {
			*session = nil
			return err
		}
		*session, err = compiled.Open(engines.Host(), simplify.Run(f), columns)
		return err
	}
	err := replace(&q.marginal, func(c *conditional, _ tensor.Value) []tensor.Value { return []tensor.Value{c.logMarginal()} })
	return errors.Join(err, replace(&q.means, func(c *conditional, scales tensor.Value) []tensor.Value {
		dense := c.spreadDense(c.denseCentre())
		levels := c.spreadLevels(c.levelCentres(c.levelLinearGiven(dense)))
		position := q.assemble(append([]tensor.Value{scales, dense}, levels...))
		return append([]tensor.Value{position, transportmap.Join(c.sd...).Reciprocal()}, c.entries...)
	}))
}

// logMarginal is conditional.logMarginal.
func (q *quadratic) logMarginal(scales []float64) float64 {
	return q.call(q.marginal, vec.Vector(scales))[0][0]
}

// meanAt returns the position at which all other parameters have their mean given some scales, and the levels' factor.
func (q *quadratic) meanAt(scales []float64) ([]float64, *levelFactor) {
	out := q.call(q.means, vec.Vector(scales))
	return out[0], &levelFactor{levelMatrix{layout: q.layout, diagonal: out[1], entries: out[2:]}}
}

const (
	// A scale moves by at most maxScaleChange in a round, since the likelihood is only nearly quadratic.
	maxScaleChange = 2
	// goldenSteps locate it within 5·10⁻⁴, the standard deviation that two million levels would give.
	goldenSteps = 19
)

// bestScales maximises logMarginal in each scale in turn, by golden-section search, and returns the gain too.
func (q *quadratic) bestScales() (scales []float64, gain float64) {
	const golden = 0.381966
	scales = q.anchorScales
	first := q.logMarginal(scales)
	best := first
	for k := range scales {
		low, high := scales[k]-maxScaleChange, scales[k]+maxScaleChange
		for range goldenSteps {
			near, far := &low, &high
			if scales[k]-low > high-scales[k] {
				near, far = far, near
			}
			trial := vec.Moved(scales, k, golden*(*far-scales[k]))
			if value := q.logMarginal(trial); value > best {
				*near = scales[k]
				scales = trial
				best = value
			} else {
				*far = trial[k]
			}
		}
	}
	return scales, best - first
}
