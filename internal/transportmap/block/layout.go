package block

import (
	"cmp"
	"errors"
	"iter"
	"slices"

	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/transportmap"
)

// This file divides x into blocks, and the blocks into stages that are drawn in turn.

// A stageForm says how a stage's precision is factorised in each step.
type stageForm int

const (
	manyBlocks stageForm = iota // small Cholesky factors, unrolled and vectorised over the blocks
	denseBlock                  // one Cholesky factor
	eigenBlock                  // blocks with one scale, which fixed rotations make diagonal
)

const (
	// maxUnrolled bounds the size of manyBlocks' blocks, maxDenseBlock that of a denseBlock, and maxEarlier the effects that
	// don't belong to a last stage of independent blocks.
	maxUnrolled, maxDenseBlock, maxEarlier = 16, structure.MaxDenseEffects, 2500
	// Sites of up to smallSite elements join the dense block while that has at most cheapDense.
	smallSite, cheapDense = 24, 96
	// maxCross bounds the matrix that couples the last stage to the others, if it has more than fewEarlier columns.
	maxCross, fewEarlier = 8 << 20, 256
)

var errLargeBlock = errors.New("too many effects are coupled")

// stage is a set of blocks of equal shape.
type blockStage struct {
	form stageForm
	// columns[i][g] is the index in the position of element i of block g, and rows[a][g] that of its effect a.
	columns, rows [][]int32
	independent   bool // the outer density has no terms between different blocks
	loose         bool // it has weak ones, which the map leaves out
	first         int  // slot of rows[0][0]: see cutModel

	// The rest is the pattern of the quadratic, which the first fit sets.
	clique  []int   // for each row, the first of the rows that are coupled to it
	linked  []int32 // the rows that are coupled to earlier slots
	earlier []int32 // those slots
}

func (s *blockStage) blocks() int { return len(s.columns[0]) }

func (s *blockStage) size() int { return len(s.columns) * s.blocks() }

func (s *blockStage) slot(row, block int) int { return s.first + row*s.blocks() + block }

// merged returns a stage whose blocks join those of others with as many.
func merged(form stageForm, stages ...*blockStage) *blockStage {
	out := &blockStage{form: form, independent: form == manyBlocks}
	for _, s := range stages {
		out.columns, out.rows = append(out.columns, s.columns...), append(out.rows, s.rows...)
	}
	return out
}

// single returns a stage as one block.
func (s *blockStage) single(form stageForm) *blockStage {
	flat := func(x [][]int32) [][]int32 { return slices.Collect(slices.Chunk(slices.Concat(x...), 1)) }
	return &blockStage{form: form, columns: flat(s.columns), rows: flat(s.rows)}
}

// arrange sets the stages: a dense block of coefficients, smooths and small factors, and then the others by size.
func (b *cutModel) arrange(at *probePoint) error {
	var dense, others []*blockStage
	denseSize := 0
	units := make([]*blockStage, len(b.cut.Sites))
	for site := range units {
		if units[site] = b.unitsOf(site); units[site] == nil {
			return transportmap.ErrConditional
		}
	}
	loose := b.looseStage(at, units)
	for site, s := range slices.Backward(units) {
		if s == nil {
			continue
		}
		size, splits := s.size(), s.blocks() > 1 && len(s.columns) <= maxUnrolled
		s.independent = splits && b.separate(at, s.rows)
		if splits && !s.independent && denseSize+size > maxDenseBlock {
			s = b.joinUnits(at, s)
		}
		switch {
		case size <= smallSite && denseSize+size <= cheapDense:
			dense, denseSize = append(dense, s.single(denseBlock)), denseSize+size
		case s.independent:
			others = b.align(at, others, s)
		case size > 2*smallSite && b.hasOneScale(site):
			others = append(others, s.single(eigenBlock))
		case denseSize+size <= maxDenseBlock:
			dense, denseSize = append(dense, s.single(denseBlock)), denseSize+size
		case splits: // as under a shrinkage prior: the map ignores the terms between its elements
			others = append(others, s)
		default:
			return errLargeBlock
		}
	}
	rank := func(s *blockStage) int {
		if s.independent {
			return len(b.columns) + s.size()
		}
		return s.size()
	}
	slices.SortStableFunc(others, func(a, b *blockStage) int { return cmp.Compare(rank(a), rank(b)) })
	if b.stages = others; len(dense) > 0 {
		b.stages = slices.Insert(others, 0, merged(denseBlock, dense...))
	}
	if loose != nil {
		b.stages = append(b.stages, loose)
	}
	return nil
}

// align adds a stage of independent blocks to a list. It joins one for the same groups, such as a subject's other parameters.
func (b *cutModel) align(at *probePoint, stages []*blockStage, s *blockStage) []*blockStage {
	for i, other := range stages {
		if other.independent && other.blocks() == s.blocks() && len(other.columns)+len(s.columns) <= maxUnrolled {
			if both := merged(manyBlocks, other, s); b.separate(at, both.rows) {
				stages[i] = both
				return stages
			}
		}
	}
	return append(stages, s)
}

// unitsOf returns the blocks of a site's elements that share effects, or one block unless all have the same shape. It returns
// nil if an element has no effect.
func (b *cutModel) unitsOf(site int) *blockStage {
	s, owner := b.cut.Sites[site], map[int32]int{}
	sets := newUnion(s.Size)
	for i, column := range b.columns[s.Offset:][:s.Size] {
		if len(column) == 0 {
			return nil
		}
		for _, e := range column {
			if other, ok := owner[e.row]; ok {
				sets.join(i, other)
			}
			owner[e.row] = i
		}
	}
	columns, rows := make([][]int32, s.Size), make([][]int32, s.Size)
	// In falling order, a lower triangular S makes the effects a triangular function of z, which then changes least with θ.
	for i := s.Size - 1; i >= 0; i-- {
		columns[sets.find(i)] = append(columns[sets.find(i)], int32(s.Offset+i))
	}
	for row := range int32(len(b.shifts)) {
		if i, ok := owner[row]; ok {
			rows[sets.find(i)] = append(rows[sets.find(i)], row)
		}
	}
	isEmpty := func(x []int32) bool { return len(x) == 0 }
	columns, rows = slices.DeleteFunc(columns, isEmpty), slices.DeleteFunc(rows, isEmpty)
	for g := range columns {
		if len(columns[g]) != len(columns[0]) || len(rows[g]) != len(rows[0]) {
			columns, rows = [][]int32{slices.Concat(columns...)}, [][]int32{slices.Concat(rows...)}
			break
		}
	}
	return &blockStage{columns: transpose(columns), rows: transpose(rows)}
}

// joinUnits returns the smallest independent blocks that each join those of a unit, such as the channels of a region. If there
// are none, it returns s.
func (b *cutModel) joinUnits(at *probePoint, s *blockStage) *blockStage {
	for joined := range s.groupings(2, maxUnrolled) {
		if joined.independent = b.separate(at, joined.rows); joined.independent {
			return joined
		}
	}
	return s
}

// groupings yields the ways to join at least fewest blocks of a stage at a time, into blocks of up to longest elements, the
// smallest first. A unit's blocks are consecutive or evenly spaced, as along either axis of a matrix.
func (s *blockStage) groupings(fewest, longest int) iter.Seq[*blockStage] {
	return func(yield func(*blockStage) bool) {
		for each := fewest; each*len(s.columns) <= longest && each < s.blocks(); each++ {
			if s.blocks()%each != 0 {
				continue
			}
			consecutive := func(byBlock []int32) [][]int32 { return transpose(slices.Collect(slices.Chunk(byBlock, each))) }
			spaced := func(byBlock []int32) [][]int32 { return slices.Collect(slices.Chunk(byBlock, s.blocks()/each)) }
			for _, split := range []func([]int32) [][]int32{consecutive, spaced} {
				joined := &blockStage{}
				for _, column := range s.columns {
					joined.columns = append(joined.columns, split(column)...)
				}
				for _, row := range s.rows {
					joined.rows = append(joined.rows, split(row)...)
				}
				if !yield(joined) {
					return
				}
			}
		}
	}
}

// hasOneScale reports whether a site has two effects, each a fixed affine function of it times one factor.
func (b *cutModel) hasOneScale(site int) bool {
	s, factors := b.cut.Sites[site], map[int]int32{}
	for _, column := range b.columns[s.Offset:][:s.Size] {
		for _, e := range column {
			if known, ok := factors[b.effectOf[e.row]]; ok && known != e.factor || b.shifts[e.row] {
				return false
			}
			factors[b.effectOf[e.row]] = e.factor
		}
	}
	return len(factors) == 2
}

// separate reports whether the outer density has no terms between different blocks of some rows.
func (b *cutModel) separate(at *probePoint, rows [][]int32) bool {
	return !b.leaks(at, rows, slices.Concat(rows...))
}

// leaks reports whether moving the effects of some blocks changes the gradient in one of the watched effects that stayed.
// It tries the even blocks, and the first half.
func (b *cutModel) leaks(at *probePoint, rows [][]int32, watched []int32) bool {
	blocks := len(rows[0])
	for _, moves := range []func(int) bool{func(g int) bool { return g%2 == 0 }, func(g int) bool { return 2*g < blocks }} {
		effects := slices.Clone(at.effects)
		for _, row := range rows {
			for g, e := range row {
				if moves(g) {
					effects[e] += float64(at.steps[e] * (1 + b.Float64()))
				}
			}
		}
		gradient := b.outer(effects, at.position)
		if slices.ContainsFunc(watched, func(e int32) bool { return effects[e] == at.effects[e] && gradient[e] != at.gradient[e] }) {
			return true
		}
	}
	return false
}

func transpose[T any](x [][]T) [][]T {
	out := make([][]T, len(x[0]))
	for _, row := range x {
		for i, v := range row {
			out[i] = append(out[i], v)
		}
	}
	return out
}

// union is a disjoint-set forest, whose roots are the least members.
type union []int

func newUnion(n int) union {
	u := make(union, n)
	for i := range u {
		u[i] = i
	}
	return u
}

func (u union) find(i int) int {
	for ; u[i] != i; i = u[i] {
		u[i] = u[u[i]]
	}
	return i
}

func (u union) join(i, j int) {
	i, j = u.find(i), u.find(j)
	u[max(i, j)] = min(i, j)
}

// int32s returns the numbers below n.
func int32s(n int) []int32 {
	out := make([]int32, n)
	for i := range out {
		out[i] = int32(i)
	}
	return out
}
