package native

import "unsafe"

// tile is what the kernels of products know. They add up count products for each element of tileRows rows of two vectors. Distances are in bytes.
type tile struct {
	a, b, out      *float64
	rows           [tileRows - 1]int // from the first row of a to the others
	nextA, nextB   int               // from a product's factors to those of the next one
	count, nextOut int               // nextOut: from a row of the result to the next
}

// tileAVX2 writes 8 columns.
//
//go:noescape
func tileAVX2(t *tile)

// tileAVX512 writes 16 columns. Each element has a lane of its own, so that wider vectors change no sum.
//
//go:noescape
func tileAVX512(t *tile)

// tiled is multiply by tiles of a width.
type tiled int

func (w tiled) multiply(mem []float64, p Product) {
	scratch := aligned(mem[p.Scratch:][:p.Room()])
	m := &multiplication{Product: p, mem: mem, sums: scratch[:4*tileRows*widestTile], packed: scratch[4*tileRows*widestTile:]}
	if p.Blocked {
		m.blocks(int(w))
		return
	}
	down := 8 * p.A.Down
	for j, width := 0, int(w); j < p.Columns; j += width {
		if p.Columns-j <= widestTile/2 {
			width = widestTile / 2
		}
		panel := m.packed[:p.Inner*width]
		p.B.pack(mem, panel, j, min(width, p.Columns-j), width)
		for i := 0; i < p.Rows; i += tileRows {
			last := p.Rows - i - 1 // a missing row is the last again
			m.tile.rows = [...]int{min(1, last) * down, min(2, last) * down, min(3, last) * down}
			m.write(mem, p.A.At+i*p.A.Down, p.A.Across, panel, width, i, j)
		}
	}
}

// aligned returns the part of x that begins with a cache line.
func aligned(x []float64) []float64 { return x[-uintptr(unsafe.Pointer(&x[0]))%(8*line)/8:] }

// multiplication is a product in progress.
type multiplication struct {
	Product
	mem, sums, packed []float64
	tile              tile
	pause             pause
}

// blocks multiplies copies of both factors: a block of A stays in the cache while the panels of a slab of B pass it.
func (m *multiplication) blocks(width int) {
	step, transposed := m.blockRows(), Matrix{m.A.At, m.A.Across, m.A.Down}
	block, slab := m.packed[:step*m.Inner], aligned(m.packed[step*m.Inner:])
	m.tile.rows = [...]int{8, 16, 24}
	for left := 0; left < m.Columns; left += slabColumns {
		right := min(left+slabColumns, m.Columns)
		panel := func(j int) []float64 { return slab[(j-left)*m.Inner:][:width*m.Inner] }
		for j := left; j < right; j += width {
			m.B.pack(m.mem, panel(j), j, min(width, right-j), width)
		}
		for top := 0; top < m.Rows; top += step {
			bottom := min(top+step, m.Rows)
			for i := top; i < bottom; i += tileRows {
				transposed.pack(m.mem, block[(i-top)*m.Inner:][:tileRows*m.Inner], i, min(tileRows, bottom-i), tileRows)
			}
			for j := left; j < right; j += width {
				for i := top; i < bottom; i += tileRows {
					m.write(block, (i-top)*m.Inner, tileRows, panel(j), width, i, j)
				}
			}
		}
	}
}

// write computes the tile at row i and column j. The first row of A begins at a[at], and its elements are across apart.
func (m *multiplication) write(a []float64, at, across int, panel []float64, width, i, j int) {
	m.pause.after(m.Inner * width)
	t, w := &m.tile, tiled(width)
	rows, columns, out := min(tileRows, m.Rows-i), min(width, m.Columns-j), m.Out.At+i*m.Out.Down+j
	t.a, t.b, t.out = &a[at], &panel[0], &m.sums[0]
	t.nextA, t.nextB, t.nextOut, t.count = 8*across, 8*width, 8*width, m.Inner
	switch {
	case m.Lanes:
		m.byLanes(a, at, across, panel, width)
	case rows == tileRows && columns == width:
		t.out, t.nextOut = &m.mem[out], 8*m.Out.Down
		w.run(t)
		return
	default:
		w.run(t)
	}
	for r := range rows {
		copy(m.mem[out+r*m.Out.Down:][:columns], m.sums[r*width:])
	}
}

func (w tiled) run(t *tile) {
	if w == widestTile {
		tileAVX512(t)
	} else {
		tileAVX2(t)
	}
}

// pack copies some columns of x, from the first on, to a panel with rows of a width. The rest of a row is 0, since
// subnormal numbers there would be slow.
func (x Matrix) pack(mem, panel []float64, first, columns, width int) {
	if columns < width {
		clear(panel)
	}
	at := x.At + first*x.Across
	if x.Across == 1 && columns > 4 {
		for to := 0; to < len(panel); to, at = to+width, at+x.Down {
			copy(panel[to:][:columns], mem[at:])
		}
		return
	}
	for ; columns >= 4; columns, at, panel = columns-4, at+4*x.Across, panel[4:] {
		for to, from, next := 0, at, x.Across; to < len(panel); to, from = to+width, from+x.Down {
			row := panel[to:][:4]
			row[0], row[1], row[2], row[3] = mem[from], mem[from+next], mem[from+2*next], mem[from+3*next]
		}
	}
	for c := range columns {
		for to, from := c, at+c*x.Across; to < len(panel); to, from = to+width, from+x.Down {
			panel[to] = mem[from]
		}
	}
}

// byLanes makes a tile for each lane, of every fourth product, and joins them in the first.
func (m *multiplication) byLanes(a []float64, at, across int, panel []float64, width int) {
	t, n := &m.tile, tileRows*width
	t.nextA, t.nextB = 4*8*across, 4*8*width
	for lane := range 4 {
		if t.count = (m.Inner - lane + 3) / 4; t.count == 0 {
			clear(m.sums[lane*n:][:n])
			continue
		}
		t.a, t.b, t.out = &a[at+lane*across], &panel[lane*width], &m.sums[lane*n]
		tiled(width).run(t)
	}
	joinTiles(&m.sums[0], 8*n)
}

// joinTiles puts (l0+l2)+(l1+l3) of four tiles of so many bytes into the first.
//
//go:noescape
func joinTiles(first *float64, bytes int)
