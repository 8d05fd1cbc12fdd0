package native

import "github.com/drey-sampler/drey/internal/numeric/lanes"

// Matrix says where one lies in some memory: its first element, and how far it is from there to the next row and to the next column, in elements.
type Matrix struct{ At, Down, Across int }

// Product is that of a Rows × Inner matrix A and an Inner × Columns matrix B. The elements of a row of Out lie together.
type Product struct {
	A, B, Out            Matrix
	Rows, Inner, Columns int
	Lanes                bool // sums have four lanes; else they are in the order of the index
	Scratch              int  // where there are Room() elements
	Blocked              bool // blocks of both factors are copied to fit the cache, which pays for large ones
}

// A tile of the result stays in registers: so many rows, and at most so many columns.
const (
	tileRows   = 4
	widestTile = 16
	// line is the elements of a line of the cache. A vector that lies in two takes twice as long to read.
	line = 8
)

// A blocked product copies slabColumns columns of B at a time, and about blockElements elements of A: a quarter of a
// second-level cache (Goto and van de Geijn 2008, "Anatomy of high-performance matrix multiplication").
const (
	slabColumns   = 256
	blockElements = 1 << 15
)

// ProductRoom returns the scratch elements that a product needs unless it is blocked: some columns of B, and a tile for each lane.
func ProductRoom(inner int) int { return (inner+4*tileRows)*widestTile + line }

// Room returns the number of scratch elements that the product needs.
func (p Product) Room() int {
	if !p.Blocked {
		return ProductRoom(p.Inner)
	}
	return ProductRoom(p.Inner) + (min(slabColumns, p.Columns)+p.blockRows())*p.Inner + line
}

// blockRows returns how many rows of A a blocked product copies at a time.
func (p Product) blockRows() int {
	return tileRows * max(1, min(p.Rows, blockElements/p.Inner)/tileRows)
}

// multiply is the definition of package tensor/eval.
func multiply(mem []float64, p Product) {
	for i := range p.Rows {
		for j := range p.Columns {
			var s [4]float64
			for k := range p.Inner {
				lane := 0
				if p.Lanes {
					lane = k & 3
				}
				s[lane] += float64(mem[p.A.At+i*p.A.Down+k*p.A.Across] * mem[p.B.At+k*p.B.Down+j*p.B.Across])
			}
			if p.Lanes {
				s[0] = lanes.Join(&s)
			}
			mem[p.Out.At+i*p.Out.Down+j] = s[0]
		}
	}
}
