package native

import (
	"unsafe"

	"github.com/drey-sampler/drey/internal/numeric/lanes"
)

// column is what the kernels of the adjoint know of a column of the factor. The block is what the result has right of the column, below its diagonal
// element.
type column struct {
	rows   [4]unsafe.Pointer // of the block, from which on groups are read; or the elements below the diagonal
	x, y   unsafe.Pointer    // the column of L below the diagonal, and the product of the block with it
	stride int               // bytes of a row
	first  int               // bytes of x before the group
	groups int               // of four rows
	pivot  float64
	lanes  [4]float64 // of the product of x with the column of the result
}

// adjointRows adds the products of groups of four rows of the block to y.
//
//go:noescape
func adjointRows(c *column)

// adjointGather copies the column of L to x in groups of four elements.
//
//go:noescape
func adjointGather(c *column)

// adjointScale writes the column of the result in groups of four elements.
//
//go:noescape
func adjointScale(c *column)

// choleskyVJPAVX2 is choleskyVJP, four rows at a time.
func choleskyVJPAVX2(f, l, ct []float64, n int, scratch []float64) {
	copyTriangle(f, ct, n)
	room := n + 4 // a group may reach beyond the last row
	x, y, zeros := scratch[:room], scratch[room:2*room], scratch[2*room:3*room]
	clear(x)
	clear(zeros)
	c := &column{stride: 8 * n, x: unsafe.Pointer(&x[0]), y: unsafe.Pointer(&y[0])}
	var pause pause
	for k := n - 1; k >= 0; k-- {
		m, pivot, below := n-1-k, l[k*n+k], (k+1)*n+k
		if c.groups = m / 4; c.groups > 0 {
			c.rows[0] = unsafe.Pointer(&l[below])
			adjointGather(c)
		}
		for t := m &^ 3; t < m; t++ {
			x[t] = l[below+t*n]
		}
		for i := 0; i < m; i += 4 * c.groups {
			c.first, c.groups = 8*i, max(1, min((m-i)/4, longest/(4*i+1)))
			for r := range c.rows {
				c.rows[r] = unsafe.Pointer(&zeros[0])
				if i+r < m {
					c.rows[r] = unsafe.Pointer(&f[below+(i+r)*n+1])
				}
			}
			adjointRows(c)
			pause.after(4 * c.groups * (i + 4*c.groups))
		}
		c.lanes, c.groups, c.pivot = [4]float64{}, m/4, pivot
		if c.groups > 0 {
			c.rows[0] = unsafe.Pointer(&f[below])
			adjointScale(c)
		}
		for t := m &^ 3; t < m; t++ {
			v := (f[below+t*n] - y[t]) / pivot
			f[below+t*n] = v
			c.lanes[t&3] += float64(x[t] * v)
		}
		f[k*n+k] = (f[k*n+k] - lanes.Join(&c.lanes)) / (pivot + pivot)
	}
}
