package block

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// This file finds the blocks of a site that is too large for the other stages, because its elements are coupled along an
// axis such as time, or weakly between units, as players are by their matches. The map leaves out the terms between units.

// Blocks are loosely coupled if moving half of them changes the gradient in the others by less than looseLeak of the change in
// their own. An estimate, not tuned: with m matches for each player, that share should be about 1/√m.
const looseLeak = 0.3

// looseStage returns a last stage with a block for each unit of the largest site, or nil if that needs none or has none.
// units has the result of unitsOf for each site. Those that join the stage, such as a random walk's start, become nil.
func (b *cutModel) looseStage(at *probePoint, units []*blockStage) *blockStage {
	s := units[0]
	if len(s.rows)*s.blocks() <= maxEarlier || s.blocks() == 1 {
		return nil
	}
	if len(s.columns) <= maxUnrolled && (b.separate(at, s.rows) || b.joinUnits(at, s).independent) {
		return nil
	}
	longest, rotates := maxUnrolled, b.hasOneScale(0)
	if rotates {
		longest = max(longest, min(maxDenseBlock, maxCross/s.size()))
	}
	var loose *blockStage
	for joined := range s.groupings(1, longest) {
		if b.leak(at, joined.rows) < looseLeak {
			loose = joined
			break
		}
	}
	if loose == nil {
		return nil
	}
	rotates, units[0] = rotates && b.isNonCentred(0), nil
	for site, other := range units {
		if other == nil || other.blocks() != loose.blocks() {
			continue
		}
		both, bothRotate := merged(manyBlocks, loose, other), rotates && b.hasOneScale(site) && b.isNonCentred(site)
		if (bothRotate || len(both.columns) <= maxUnrolled) && b.leak(at, both.rows) < looseLeak {
			loose, rotates, units[site] = both, bothRotate, nil
		}
	}
	if len(loose.columns) > maxUnrolled {
		loose.form = eigenBlock
	}
	loose.independent, loose.loose = true, true
	return loose
}

// isNonCentred reports whether the first effect of a site is the site itself, under a prior of its own.
func (b *cutModel) isNonCentred(site int) bool {
	first := b.columns[b.cut.Sites[site].Offset][0]
	return first.factor == 0 && b.solitary[b.effectOf[first.row]]
}

// leak moves a random half of some blocks, and returns the root mean square change of the gradient in the others, relative to
// that in the moved ones. Solitary effects are left out.
func (b *cutModel) leak(at *probePoint, rows [][]int32) float64 {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row []int32) bool { return b.solitary[b.effectOf[row[0]]] })
	if len(rows) == 0 {
		return 0
	}
	effects, moves := slices.Clone(at.effects), b.Signs(len(rows[0]))
	moves[0], moves[1] = 1, -1 // neither half may be empty
	for _, row := range rows {
		for g, sign := range b.Signs(len(row)) {
			effects[row[g]] += float64(max(moves[g], 0) * sign * at.steps[row[g]])
		}
	}
	gradient := b.outer(effects, at.position)
	var squares, counts [2]float64 // of the blocks that stayed, and of those that moved
	for _, row := range rows {
		for g, e := range row {
			moved := int(max(moves[g], 0))
			squares[moved] += vec.Square((gradient[e] - at.gradient[e]) * at.steps[e])
			counts[moved]++
		}
	}
	return math.Sqrt(squares[0] / counts[0] * counts[1] / squares[1])
}

// blockSigns returns the direction in which a probe of the curvature moves each block of a stage. With random ones, the terms
// between loose blocks cancel in the mean (Bekas, Kokiopoulou & Saad 2007, "An estimator for the diagonal of a matrix").
func (b *cutModel) blockSigns(s *blockStage) []float64 {
	if s.loose {
		return b.Signs(s.blocks())
	}
	return slices.Repeat([]float64{1}, s.blocks())
}
