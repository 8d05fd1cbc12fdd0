package native

import (
	"unsafe"

	"github.com/drey-sampler/drey/internal/numeric/lanes"
)

// unknowns is what the kernels of triangular systems know.
type unknowns struct {
	matrix unsafe.Pointer // where the matrix has the first factor
	x      unsafe.Pointer // the unknowns that are known already
	offset [3]int         // bytes from the first row to the others
	known  int            // how many unknowns are taken, a multiple of four above zero
	lanes  [4][4]float64  // of the products
}

// solveRows writes the lanes of four rows.
//
//go:noescape
func solveRows(s *unknowns)

// solveColumn writes the lanes of a column.
//
//go:noescape
func solveColumn(s *unknowns)

// solveAVX2 is solve, four unknowns at a time.
func solveAVX2(x, l []float64, n int) {
	s := &unknowns{}
	var pause pause
	for i := 0; i < n; i += 4 {
		pause.after(4 * i)
		rows := min(4, n-i)
		s.lanes = [4][4]float64{}
		if i > 0 {
			s.matrix, s.x, s.known = unsafe.Pointer(&l[i*n]), unsafe.Pointer(&x[0]), i
			for r := range s.offset { // a row that is missing is the last again
				s.offset[r] = 8 * n * min(r+1, rows-1)
			}
			solveRows(s)
		}
		for r := range rows {
			row, sums := l[(i+r)*n+i:], &s.lanes[r]
			for k := range r {
				sums[k] += float64(row[k] * x[i+k])
			}
			x[i+r] = (x[i+r] - lanes.Join(sums)) / row[r]
		}
	}
}

// solveTransposedAVX2 is solveTransposed, four products at a time.
func solveTransposedAVX2(x, l []float64, n int) {
	s := &unknowns{offset: [3]int{8 * n}}
	var pause pause
	for i := n - 1; i >= 0; i-- {
		pause.after(n - i)
		first, sums := i+1, &s.lanes[0]
		*sums = [4]float64{}
		if s.known = (n - first) &^ 3; s.known > 0 {
			s.matrix, s.x = unsafe.Pointer(&l[first*n+i]), unsafe.Pointer(&x[first])
			solveColumn(s)
		}
		for k := first + s.known; k < n; k++ {
			sums[(k-first)&3] += float64(l[k*n+i] * x[k])
		}
		x[i] = (x[i] - lanes.Join(sums)) / l[i*n+i]
	}
}
