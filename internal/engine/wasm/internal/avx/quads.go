package avx

import (
	"github.com/drey-sampler/drey/internal/engine/native"
	"github.com/drey-sampler/drey/internal/engine/wasm/internal/schedule"
)

// A quad is four rows, aligned to a vector, that have the same index. reduce.Arrange puts most rows of one factor into
// quads. There a gather is one broadcast, and a scatter-add loads and stores its target once. The host notes how far a
// parameter's quads reach when it is put, and each block chooses its code by that. The order of operations is the same.

// QuadLimit returns what the host must note if the first rows of an index are quads: a block that begins before it lies
// within them.
func QuadLimit(rows int) int { return max(0, rows-schedule.ShortRows+1) }

// Quads is an operand of a loop, whose indices may come in quads.
type Quads struct {
	Index *schedule.Leaf
	Limit int // address of its QuadLimit, an i32
}

// variants writes the loop over count elements once for each operand that may come in quads, and once for none.
func (b *body) variants(count int) {
	var done []int
	for _, q := range b.s.Quads {
		other := b.SkipIf(native.First, native.GreaterEqual, native.At(native.Memory, q.Limit))
		b.quads = q.Index
		b.row(count)
		done = append(done, b.Skip())
		b.Land(other)
	}
	b.quads = nil
	b.row(count)
	for _, skip := range done {
		b.Land(skip)
	}
}

// inQuads adds the updates of each quad in a register.
func (s *Scatter) inQuads(m *machine, count int) {
	to := native.At(native.Memory, s.Out).By(scatterRow, s.format().size)
	s.pointAtBlock(m)
	for first := 0; first < count; first += 4 {
		m.LoadInt32(scatterRow, blockIndex(first))
		m.V(s.format().loadOne, 0, 0, to)
		for i := first; i < min(first+4, count); i++ {
			m.V(s.format().addOne, 0, 0, s.blockUpdate(i))
		}
		m.storeOne(s.format(), to, 0)
	}
}
