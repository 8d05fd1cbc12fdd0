package native

import "github.com/drey-sampler/drey/internal/numeric/lanes"

// System is A·X = B, where A is a Rows × Rows triangular matrix, and B and the solution Out have Columns columns. The
// other triangle of A is not read. The elements of a row of Out are adjacent.
type System struct {
	A, B, Out     Matrix
	Rows, Columns int
	Lower         bool
	Scratch       int // where there are Room() elements
}

// Room returns the number of scratch elements that the system needs: some columns of X, and perhaps a copy of A.
func (s System) Room() int {
	if s.copiesMatrix() {
		return s.Rows*(widestTile+s.Rows) + line
	}
	return s.Rows*widestTile + line
}

// copiesMatrix reports whether A is a large transposed matrix that is read several times. Each element would then miss the cache.
func (s System) copiesMatrix() bool {
	return s.A.Across != 1 && s.Rows >= 128 && s.Columns > widestTile
}

// known returns the row that is solved after t others, and the first of those.
func (s System) known(t int) (row, first int) {
	if s.Lower {
		return t, 0
	}
	return s.Rows - 1 - t, s.Rows - t
}

// substitute is forward or back substitution, as package tensor/eval defines it.
func substitute(mem []float64, s System) {
	for j := range s.Columns {
		for t := range s.Rows {
			i, first := s.known(t)
			row := s.A.At + i*s.A.Down
			var sums [4]float64
			for k := range t {
				sums[k&3] += float64(mem[row+(first+k)*s.A.Across] * mem[s.Out.At+(first+k)*s.Out.Down+j])
			}
			mem[s.Out.At+i*s.Out.Down+j] = (mem[s.B.At+i*s.B.Down+j*s.B.Across] - lanes.Join(&sums)) / mem[row+i*s.A.Across]
		}
	}
}
