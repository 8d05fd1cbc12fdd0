package block

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/dense"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/numeric/vec"
)

// This file gives each stage of a block map its part of the quadratic: a Schur complement, made positive semidefinite.

// integrate sets each stage's blocks, from the last to the first, and integrates its x out at the centre of θ by block
// Gaussian elimination. It reports whether every block has a positive definite precision there.
func (q *quadratic) integrate() bool {
	q.stageBlocks = make([][][]float64, len(q.stages))
	_, ridge := q.differences()
	for k, s := range slices.Backward(q.stages) {
		m, all := len(s.rows), vec.Indices(s.blocks())
		for g := range all {
			q.stageBlocks[k] = append(q.stageBlocks[k], q.ownCurvature(s, []int{g}))
		}
		if s.clique == nil {
			q.findPattern(s, q.stageBlocks[k])
		}
		for _, w := range q.stageBlocks[k] {
			if !numeric.IsFinite(numeric.Sum(w)) {
				return false
			}
			makePositive(w, s.clique, ridge)
		}
		if k > 0 && s.first < q.last && s.blocks() > 1 { // the later stages have coupled its blocks
			w := q.ownCurvature(s, all)
			for g, block := range q.stageBlocks[k] {
				for a := range m {
					copy(w[((g*m+a)*s.blocks()+g)*m:], block[a*m:][:m])
				}
			}
			if q.eliminate(s, all, w) {
				continue
			}
		}
		for g, w := range q.stageBlocks[k] {
			if !q.eliminate(s, []int{g}, w) {
				return false
			}
		}
	}
	return numeric.IsFinite(numeric.Sum(q.linear))
}

// slots returns the slots of some blocks of a stage, block by block.
func (s *blockStage) slots(blocks []int) (slots []int) {
	for _, g := range blocks {
		for a := range s.rows {
			slots = append(slots, s.slot(a, g))
		}
	}
	return slots
}

// ownCurvature returns W in the slots of some blocks. The last stage gives only one at a time.
func (q *quadratic) ownCurvature(s *blockStage, blocks []int) (w []float64) {
	slots := s.slots(blocks)
	for a, i := range slots {
		for b, j := range slots {
			if i < q.last {
				w = append(w, q.curvature[i][j])
			} else {
				w = append(w, (q.own[i-q.last][b]+q.own[j-q.last][a])/2)
			}
		}
	}
	return w
}

// findPattern records which parts of a stage's quadratic are zero, so that the map's program can leave them out.
func (q *quadratic) findPattern(s *blockStage, blocks [][]float64) {
	m := len(s.rows)
	sets, earlier := newUnion(m), make([]bool, s.first)
	for a := range m {
		linked := false
		for g, w := range blocks {
			for b, v := range w[a*m:][:a] {
				if v != 0 {
					sets.join(a, b)
				}
			}
			for j, v := range q.curvature[s.slot(a, g)][:s.first] {
				linked, earlier[j] = linked || v != 0, earlier[j] || v != 0
			}
		}
		if linked {
			s.linked = append(s.linked, int32(a))
		}
	}
	for a := range m {
		s.clique = append(s.clique, sets.find(a))
	}
	for j, is := range earlier {
		if is {
			s.earlier = append(s.earlier, int32(j))
		}
	}
}

// A curvature below leastCurvature, as of an effect without data, is set to 0. Subnormal products would slow every step.
const leastCurvature = 1e-100

// makePositive zeroes a symmetric matrix outside its cliques, and makes each of those positive semidefinite. A negative
// eigenvalue keeps a fifth of its size: the direction is poorly determined, but not flat. The diagonal grows by the share ridge.
func makePositive(w []float64, clique []int, ridge float64) {
	m := len(clique)
	members := make([][]int, m)
	for a, c := range clique {
		members[c] = append(members[c], a)
		for b := range m {
			if clique[b] != c {
				w[a*m+b] = 0
			}
		}
	}
	for _, rows := range members {
		n := len(rows)
		unit, scaled := make([]float64, n), make([]float64, 0, n*n)
		for i, a := range rows {
			unit[i] = math.Sqrt(math.Abs(w[a*m+a])) + 1e-150
		}
		for i, a := range rows {
			for j, b := range rows {
				scaled = append(scaled, w[a*m+b]/unit[i]/unit[j])
			}
			scaled[i*n+i] += ridge
		}
		if n > 0 && !lanes.Factor(slices.Clone(scaled), n) {
			values, vectors := dense.Eigen(n, slices.Clone(scaled))
			for k, v := range vectors {
				for i := 0; i < n && values[k] < 0; i++ {
					vec.AddScaled(scaled[i*n:][:n], -1.2*values[k]*v[i], v)
				}
			}
		}
		for i, a := range rows {
			for j, b := range rows {
				if w[a*m+b] = scaled[i*n+j] * unit[i] * unit[j]; math.Abs(w[a*m+b]) < leastCurvature {
					w[a*m+b] = 0
				}
			}
		}
	}
}

// design returns the columns of S at the centre for some blocks, in the order of their slots.
func (q *quadratic) design(s *blockStage, blocks []int, factors []float64) (columns [][]entry) {
	index := map[int32]int32{}
	for i, slot := range s.slots(blocks) {
		index[q.effect[slot-len(q.direct)]] = int32(i)
	}
	for _, g := range blocks {
		for _, column := range s.columns {
			entries := slices.Clone(q.columns[column[g]])
			for i, e := range entries {
				entries[i].row, entries[i].scale = index[e.row], e.scale*factors[e.factor]
			}
			columns = append(columns, entries)
		}
	}
	return columns
}

// project returns Sᵀ·X for a matrix X, given by rows.
func project(columns [][]entry, rows [][]float64) (out [][]float64) {
	for _, column := range columns {
		sum := make([]float64, len(rows[0]))
		for _, e := range column {
			vec.AddScaled(sum, e.scale, rows[e.row])
		}
		out = append(out, sum)
	}
	return out
}

// precisionOf returns Sᵀ·W·S, row-major.
func precisionOf(columns [][]entry, w []float64, m int) []float64 {
	return slices.Concat(project(columns, transpose(project(columns, slices.Collect(slices.Chunk(w, m)))))...)
}

// forwardSubstitute replaces a matrix X, given by rows, by L⁻¹·X.
func forwardSubstitute(l []float64, rows [][]float64) {
	for i, row := range rows {
		for j := range i {
			if v := l[i*len(rows)+j]; v != 0 {
				vec.AddScaled(row, -v, rows[j])
			}
		}
		vec.Scale(row, 1/l[i*len(rows)+i])
	}
}

// eliminate integrates the x of some blocks out of the quadratic of the earlier slots, unless their precision is not
// positive definite. w is the blocks' curvature.
func (q *quadratic) eliminate(s *blockStage, blocks []int, w []float64) bool {
	slots, columns := s.slots(blocks), q.design(s, blocks, q.factors)
	l := precisionOf(columns, w, len(slots))
	if !lanes.Factor(l, len(columns)) {
		return false
	}
	first := len(q.direct)
	if s.first == first {
		return true
	}
	offsets := make([]float64, len(slots))
	for a, slot := range slots {
		offsets[a] = q.offsets[slot]
	}
	var rows [][]float64 // the coupling to the earlier slots, then the gradient at x = 0
	for a, slot := range slots {
		rows = append(rows, append(slices.Clone(q.curvature[slot][:s.first]), q.linear[slot]-vec.Dot(offsets, w[a*len(slots):])))
		vec.AddScaled(q.linear[first:s.first], -offsets[a], q.curvature[slot][first:s.first])
	}
	rows = project(columns, rows)
	forwardSubstitute(l, rows)
	for _, y := range rows {
		for j := first; j < s.first; j++ {
			if y[j] != 0 {
				vec.AddScaled(q.curvature[j], -y[j], y[:s.first])
				q.linear[j] -= float64(y[j] * y[s.first])
			}
		}
	}
	return true
}
