package native

import (
	"math"
	"unsafe"

	"github.com/drey-sampler/drey/internal/numeric/lanes"
)

// panel is what the kernels of the factorisation know of four columns, the first of which, j, is a multiple of four.
type panel struct {
	rows, a unsafe.Pointer // L[i][0] and A[i][j]
	top     unsafe.Pointer // L[j][0]
	stride  int            // bytes of a row
	offset  [3]int         // bytes from the first row of four to the others
	before  int            // bytes of a row before column j
	groups  int            // of four rows
	pivot   [4]float64     // L[j+k][j+k]
	cross   [6]float64     // L[j+1][j], L[j+2][j], L[j+2][j+1], L[j+3][j], …
	lanes   [10][4]float64 // of the products of rows j … j+3 with each other before column j: 00, 10, 11, 20, …
}

// factorRows writes the panel's columns of groups of four rows below the diagonal.
//
//go:noescape
func factorRows(p *panel)

// factorDots writes the lanes of the products of the panel's first rows.
//
//go:noescape
func factorDots(p *panel)

// cachedElements is how much of the factor is kept in the second-level cache: half of a megabyte.
const cachedElements = 1 << 16

// choleskyAVX2 is cholesky, four columns at a time. It finishes a block of rows that fits in the cache before it begins
// the next (the bordered, or up-looking, order), which changes no sum.
func choleskyAVX2(l, a []float64, n int) {
	clearAbove(l, n)
	p := &panel{stride: 8 * n}
	var pause pause
	for top, bottom := 0, 0; top < n; top = bottom {
		bottom = min(n, top+max(4, min(256, cachedElements/(top+128))&^3))
		for j := 0; j < bottom; j += 4 {
			p.before, p.top = 8*j, unsafe.Pointer(&l[j*n])
			if j < top {
				p.recall(l[j*n+j:], n)
			} else {
				size := min(4, n-j)
				p.group(size)
				factorDots(p)
				p.diagonal(l[j*n+j:], a[j*n+j:], n, size)
			}
			p.group(4)
			for i := max(top, j+4); i < bottom; i += 4 * p.groups {
				p.rows, p.a = unsafe.Pointer(&l[i*n]), unsafe.Pointer(&a[i*n+j])
				if p.groups = (bottom - i) / 4; p.groups == 0 {
					p.group(bottom - i)
					p.groups = 1
				}
				factorRows(p)
				pause.after(16 * p.groups * (j + 4))
			}
		}
	}
}

// recall reads a block on the diagonal that has been written before.
func (p *panel) recall(l []float64, n int) {
	p.pivot = [4]float64{l[0], l[n+1], l[2*n+2], l[3*n+3]}
	p.cross = [6]float64{l[n], l[2*n], l[2*n+1], l[3*n], l[3*n+1], l[3*n+2]}
}

// group sets the offsets of a group that has so many rows, at most four. The last stands for those that are missing: it is computed again.
func (p *panel) group(rows int) {
	for i := range p.offset {
		p.offset[i] = min(i+1, rows-1) * p.stride
	}
}

// diagonal writes the lower triangle of the block on the diagonal, of so many rows.
func (p *panel) diagonal(l, a []float64, n, rows int) {
	k := 0
	for i := range rows {
		for j := range i + 1 {
			s := &p.lanes[k]
			for t := range j {
				s[t] += float64(l[i*n+t] * l[j*n+t])
			}
			x := a[i*n+j] - lanes.Join(s)
			if i == j {
				x = math.Sqrt(x)
				p.pivot[i] = x
			} else {
				x /= p.pivot[j]
				p.cross[k-i] = x
			}
			l[i*n+j] = x
			k++
		}
	}
}
