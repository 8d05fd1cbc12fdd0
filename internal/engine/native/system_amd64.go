package native

// equation is one step of a substitution, for the two vectors of a panel's row. Each column has a lane of its own.
type equation struct {
	a, known *float64 // the first coefficient, and the row of the panel that it multiplies
	row      *float64 // of the panel: the right-hand side, then the solution
	nextA    int      // bytes from a coefficient to the next
	count    int      // of known rows
	pivot    float64
}

// equationAVX2 solves for 8 columns.
//
//go:noescape
func equationAVX2(e *equation)

// equationAVX512 solves for 16 columns.
//
//go:noescape
func equationAVX512(e *equation)

// substitute is the portable substitute, on panels of a tile's width.
func (w tiled) substitute(mem []float64, s System) {
	scratch := aligned(mem[s.Scratch:][:s.Room()])
	if s.copiesMatrix() {
		s.A = s.copyMatrix(mem, s.Scratch+s.Room()-s.Rows*s.Rows)
	}
	var pause pause
	for j, width := 0, int(w); j < s.Columns; j += width {
		if s.Columns-j <= widestTile/2 {
			width = widestTile / 2
		}
		panel, columns := scratch[:s.Rows*width], min(width, s.Columns-j)
		s.B.pack(mem, panel, j, columns, width)
		s.solvePanel(mem, panel, width, &pause)
		for i := range s.Rows {
			copy(mem[s.Out.At+i*s.Out.Down+j:][:columns], panel[i*width:])
		}
	}
}

// copyMatrix copies the triangle of A row by row to mem[at:], reading a cache line of its transpose at a time.
func (s *System) copyMatrix(mem []float64, at int) Matrix {
	for top := 0; top < s.Rows; top += line {
		bottom := min(top+line, s.Rows)
		from, to := top, s.Rows
		if s.Lower {
			from, to = 0, bottom
		}
		for k := from; k < to; k++ {
			for i := top; i < bottom; i++ {
				mem[at+i*s.Rows+k] = mem[s.A.At+i*s.A.Down+k*s.A.Across]
			}
		}
	}
	return Matrix{at, s.Rows, 1}
}

// solvePanel solves for the columns in a panel, in place.
func (s *System) solvePanel(mem, panel []float64, width int, pause *pause) {
	e := &equation{nextA: 8 * s.A.Across}
	for t := range s.Rows {
		i, first := s.known(t)
		if t == 0 {
			first = i // nothing is read there
		}
		row := s.A.At + i*s.A.Down
		e.a, e.known, e.row = &mem[row+first*s.A.Across], &panel[first*width], &panel[i*width]
		e.count, e.pivot = t, mem[row+i*s.A.Across]
		if width == widestTile {
			equationAVX512(e)
		} else {
			equationAVX2(e)
		}
		pause.after(t * width / 4)
	}
}
