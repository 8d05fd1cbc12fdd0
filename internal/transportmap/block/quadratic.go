package block

import (
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/vec"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// This file fits the quadratic that stands for the outer density in a block map. With v the slots less their centres, and
// the effects among them multiplied by their classes' weights w(θ), its gradient in the effects is w∘(w∘linear − W·v).

// quadratic is such a fit.
type quadratic struct {
	*cutModel
	centre, linear []float64     // for each slot
	curvature      [][]float64   // W, for each slot, in the columns before last
	own            [][]float64   // for each slot from last on, W in the rows of its own block
	powers         [][]float64   // for each class, the derivatives of log w in the first slots
	factors        []float64     // of S at the centre
	offsets        []float64     // for each slot, the effect for x = 0 less its centre
	stageBlocks    [][][]float64 // for each stage and block, W with the later stages integrated out, row-major
}

// The curvature is averaged over up to curvaturePoints, in about curvatureGradients.
const curvaturePoints, curvatureGradients = 16, 400

// fitQuadratic returns the quadratic for some points, or nil if it is not finite.
func (b *cutModel) fitQuadratic(points []*probePoint) *quadratic {
	slots, probes := len(b.direct)+len(b.effect), b.curvatureProbes()
	q := &quadratic{cutModel: b, centre: make([]float64, slots), linear: make([]float64, slots)}
	for s := range slots {
		if q.curvature = append(q.curvature, make([]float64, b.last)); s >= b.last {
			q.own = append(q.own, make([]float64, len(b.stages[len(b.stages)-1].rows)))
		}
	}
	for k, i := range b.direct {
		q.centre[k] = points[0].position[b.globals[i]]
	}
	for _, p := range points { // the means of a linear gradient lie on it
		vec.AddScaled(q.centre[len(b.direct):], 1/float64(len(points)), vec.Permuted(p.effects, b.effect))
		vec.AddScaled(q.linear[len(b.direct):], 1/float64(len(points)), vec.Permuted(p.gradient, b.effect))
	}
	count := min(max(2, curvatureGradients/(len(probes)+len(b.direct))), curvaturePoints, len(points))
	if b.quadratic && !b.stages[len(b.stages)-1].loose {
		count = 1
	}
	q.fitPowers(points[0])
	q.addCurvature(points[:count], probes)
	q.addCoupling(points)
	for i := len(b.direct); i < b.last; i++ {
		for j := len(b.direct); j < i; j++ {
			mean := (q.curvature[i][j] + q.curvature[j][i]) / 2
			q.curvature[i][j], q.curvature[j][i] = mean, mean
		}
	}
	factors, offsets := b.factorsAt(points[0].position)
	q.factors, q.offsets = factors, vec.Plus(slices.Concat(q.centre[:len(b.direct)], vec.Permuted(offsets, b.effect)), -1, q.centre)
	if !q.integrate() {
		return nil
	}
	return q
}

// curvatureProbes returns the sets of slots that one difference of the gradient can move together.
func (b *cutModel) curvatureProbes() (probes [][]int32) {
	var solitary []int32
	for _, s := range b.stages {
		for a, row := range s.rows {
			var together []int32
			for g, e := range row {
				if slot := int32(s.slot(a, g)); b.solitary[b.effectOf[e]] {
					solitary = append(solitary, slot)
				} else if s.first < b.last {
					probes = append(probes, []int32{slot})
				} else {
					together = append(together, slot)
				}
			}
			if len(together) > 0 {
				probes = append(probes, together)
			}
		}
	}
	return append(probes, solitary)
}

// differences returns the factor on the steps that measure the curvature, and its relative error. A quadratic allows long
// steps. A smooth needs that accuracy where the data cover little of its domain, which makes its basis nearly collinear.
func (b *cutModel) differences() (stretch, relativeError float64) {
	if b.quadratic {
		return 1e4, 1e-12
	}
	return 1, 1e-7
}

// addCurvature adds the mean curvature at some points.
func (q *quadratic) addCurvature(points []*probePoint, probes [][]int32) {
	share := 1 / float64(len(points))
	first, last := len(q.direct), q.stages[len(q.stages)-1]
	stretch, _ := q.differences()
	signs := make([][]float64, len(points)) // the same for all rows, so that the errors keep the structure of a block
	for i := range signs {
		signs[i] = q.blockSigns(last)
	}
	move := func(point, slot int) float64 {
		step := float64(stretch * points[point].steps[q.effect[slot-first]])
		if slot >= q.last {
			step *= signs[point][(slot-q.last)%last.blocks()]
		}
		return step
	}
	for task, change := range marginal.Parallel(q.cutModel, len(points)*len(probes), func(b *cutModel, task int) []float64 {
		at, p := points[task/len(probes)], task%len(probes)
		effects := slices.Clone(at.effects)
		for _, slot := range probes[p] {
			effects[q.effect[int(slot)-first]] += move(task/len(probes), int(slot))
		}
		return vec.Permuted(vec.Plus(b.outer(effects, at.position), -1, at.gradient), q.effect)
	}) {
		p := task % len(probes)
		for _, s := range probes[p] {
			slot, solitary := int(s), p == len(probes)-1
			by := -share / move(task/len(probes), slot)
			if slot < q.last {
				for i := range change {
					if !solitary || first+i == slot {
						q.curvature[first+i][slot] += float64(by * change[i])
					}
				}
				continue
			}
			row, g := (slot-q.last)/last.blocks(), (slot-q.last)%last.blocks()
			for a := range last.rows {
				if other := last.slot(a, g); !solitary || a == row {
					q.own[other-q.last][row] += float64(by * change[other-first])
				}
			}
		}
	}
}

// fitPowers measures how the curvature along a random direction in each class changes with each scale.
func (q *quadratic) fitPowers(at *probePoint) {
	var directions [][]float64
	for _, members := range q.members {
		direction := make([]float64, len(at.effects))
		for i, sign := range q.Signs(len(members)) {
			direction[members[i]] = sign * at.steps[members[i]]
		}
		directions, q.powers = append(directions, direction), append(q.powers, make([]float64, len(q.direct)))
	}
	curvatures := func(b *cutModel, position []float64) []float64 {
		gradients := marginal.Collect(b, len(directions), func(b *cutModel, c int) []float64 { // the first direction is 0
			return b.outer(vec.Plus(at.effects, 1, directions[c]), position)
		})
		out := make([]float64, len(directions))
		for c, gradient := range gradients {
			out[c] = vec.Dot(directions[c], vec.Plus(gradients[0], -1, gradient))
		}
		return out
	}
	const step = 0.1
	before := curvatures(q.cutModel, at.position)
	for k, moved := range marginal.Parallel(q.cutModel, len(q.direct), func(b *cutModel, k int) []float64 {
		if !q.transformed[q.direct[k]] {
			return nil
		}
		return curvatures(b, vec.Moved(at.position, int(q.globals[q.direct[k]]), step))
	}) {
		for c, after := range moved {
			if after > 0 && before[c] > 0 {
				q.powers[c][k] = vec.Clamp(numeric.Log(after/before[c])/(2*step), -1, 1)
			}
		}
	}
}

// addCoupling sets the curvature between the effects and the first slots, less the part that the weights explain.
func (q *quadratic) addCoupling(points []*probePoint) {
	first := len(q.direct)
	pairs := points[:min(len(points), max(1, curvatureGradients/max(1, first)))]
	if q.quadratic { // then the mean over all points is the value at their centre
		mean := &probePoint{position: points[0].position, effects: slices.Clone(points[0].effects)}
		for i, e := range q.effect {
			mean.effects[e] = q.centre[first+i]
		}
		mean.gradient = q.outer(mean.effects, mean.position)
		pairs = []*probePoint{mean}
	}
	const step = scaleStep / 100
	for task, gradient := range marginal.Parallel(q.cutModel, first*len(pairs), func(b *cutModel, task int) []float64 {
		k, p := task/len(pairs), pairs[task%len(pairs)]
		return b.outer(p.effects, vec.Moved(p.position, int(q.globals[q.direct[k]]), step))
	}) {
		k, p := task/len(pairs), pairs[task%len(pairs)]
		for s, e := range q.effect {
			explained := float64(2 * q.powers[q.class[e]][k] * p.gradient[e])
			q.curvature[first+s][k] += (explained - (gradient[e]-p.gradient[e])/step) / float64(len(pairs))
		}
	}
}
