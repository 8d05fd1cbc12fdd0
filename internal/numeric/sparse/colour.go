package sparse

import "math/bits"

// A probe is the product of A with the sum of the unit vectors of one colour. Entry (i, j) can be read in row i of j's
// probe if no other element of row i has j's colour. By symmetry one of the two rows suffices, as in the star colouring
// of Coleman & Moré (1984), "Estimation of sparse Hessian matrices and graph coloring problems", Math. Program. 28.

// maxColours is the most probes that a layout with off-diagonal entries may need. Each costs a gradient or two every
// time that A is measured. It must not exceed the size of a colourSet.
const maxColours = 100

// colourSet is a set of colours below 128.
type colourSet struct{ low, high uint64 }

func (s colourSet) union(t colourSet) colourSet { return colourSet{s.low | t.low, s.high | t.high} }

// firstAbsent returns the lowest colour that is not in s, and the set of that colour alone.
func (s colourSet) firstAbsent() (int32, colourSet) {
	if c := bits.TrailingZeros64(^s.low); c < 64 {
		return int32(c), colourSet{low: 1 << c}
	}
	c := bits.TrailingZeros64(^s.high)
	return int32(64 + c), colourSet{high: 1 << c}
}

// reads reports whether entry (i, j) is read in row i rather than in row j. The shorter row is chosen, because it
// constrains fewer colours: the levels of a small factor then need a colour each, and their neighbours only one.
func (g Graph) reads(i, j int32) bool {
	di, dj := g.degree(i), g.degree(j)
	return di < dj || di == dj && i < j
}

// colourBlocks colours the nodes greedily, in the given order, so that the diagonal and the entries within blocks can be
// read. It returns nil as soon as that needs more than maxColours.
func colourBlocks(g Graph, block, order []int32) []int32 {
	// For each row: the colours of all its elements so far, and of those that are read in it. Both include the diagonal.
	rows := make([]struct{ all, read colourSet }, g.Len())
	colour := make([]int32, g.Len())
	for _, j := range order {
		taken := rows[j].all
		for _, i := range g.Neighbours(int(j)) {
			if block[i] == block[j] && g.reads(i, j) {
				taken = taken.union(rows[i].all)
			} else {
				taken = taken.union(rows[i].read)
			}
		}
		c, set := taken.firstAbsent()
		if c >= maxColours {
			return nil
		}
		colour[j], rows[j].all, rows[j].read = c, rows[j].all.union(set), rows[j].read.union(set)
		for _, i := range g.Neighbours(int(j)) {
			rows[i].all = rows[i].all.union(set)
			if block[i] == block[j] && g.reads(i, j) {
				rows[i].read = rows[i].read.union(set)
			}
		}
	}
	return colour
}

// colourDiagonal colours the nodes greedily, in the given order, so that neighbours differ. That suffices to read the
// diagonal. The number of colours is not limited.
func colourDiagonal(g Graph, order []int32) []int32 {
	colour, takenFor := filled(g.Len(), -1), filled(g.Len(), -1)
	for _, j := range order {
		for _, i := range g.Neighbours(int(j)) {
			if colour[i] >= 0 {
				takenFor[colour[i]] = j
			}
		}
		for colour[j] = 0; takenFor[colour[j]] == j; {
			colour[j]++
		}
	}
	return colour
}

func (l *Layout) setColours(colour []int32) {
	l.Colour = colour
	for _, c := range colour {
		l.Colours = max(l.Colours, int(c)+1)
	}
}

// Extract returns the entries of A in the order of Row and Col (0 for fill), and its diagonal. products[c] is
// A·(scale ∘ indicator of colour c), and scale is positive. Dropped edges don't affect the result.
func (l *Layout) Extract(products [][]float64, scale []float64) (offDiagonal, diagonal []float64) {
	offDiagonal, diagonal = make([]float64, len(l.Row)), make([]float64, l.Len())
	for k, s := range l.source {
		switch i, j := l.Row[k], l.Col[k]; s {
		case inRow:
			offDiagonal[k] = products[l.Colour[j]][i] / scale[j]
		case inCol:
			offDiagonal[k] = products[l.Colour[i]][j] / scale[i]
		}
	}
	for i, c := range l.Colour {
		diagonal[i] = products[c][i] / scale[i]
	}
	return offDiagonal, diagonal
}
