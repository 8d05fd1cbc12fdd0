package dense

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/numeric/lanes"
	"github.com/drey-sampler/drey/internal/system/concurrent"
)

// Eigen returns the eigenvalues of a symmetric n × n matrix, in no particular order, and an eigenvector for each. It
// overwrites the matrix. Source: Golub & Van Loan (2013), Matrix Computations, section 8.3.
func Eigen(n int, a []float64) (values []float64, vectors [][]float64) {
	return ParallelEigen(nil, n, a)
}

// ParallelEigen is Eigen on a pool's threads, with the same bits. Most of the work is to transform the identity into the
// eigenvectors, which treats each column apart.
func ParallelEigen(pool *concurrent.Pool, n int, a []float64) (values []float64, vectors [][]float64) {
	values, t := diagonalise(n, a)
	vectors = make([][]float64, n)
	for i := range vectors {
		vectors[i] = make([]float64, n)
	}
	pool.Ranges(n, func(from, to int) {
		for i, part := range t.columns(from, to) {
			copy(vectors[i][from:], part)
		}
	})
	return values, vectors
}

// transformation is an orthogonal matrix, as a sequence of operations on rows.
type transformation struct {
	reflections [][]float64 // one for each row: the Householder vector for those after it, or nil
	rotations   []rotation
}

// rotation is a Givens rotation of a row and the next.
type rotation struct {
	row          int
	sine, cosine float64
}

// columns returns a range of the matrix's columns, row by row.
func (t *transformation) columns(from, to int) [][]float64 {
	rows := make([][]float64, len(t.reflections))
	for i := range rows {
		if rows[i] = make([]float64, to-from); from <= i && i < to {
			rows[i][i-from] = 1
		}
	}
	combined := make([]float64, to-from)
	for k, v := range t.reflections {
		clear(combined)
		for i := range v {
			numeric.AddScaled(combined, v[i], rows[k+1+i])
		}
		for i := range v {
			numeric.AddScaled(rows[k+1+i], -v[i], combined)
		}
	}
	for _, r := range t.rotations {
		upper := rows[r.row]
		lower := rows[r.row+1][:len(upper)]
		for k, x := range upper {
			upper[k], lower[k] = float64(r.cosine*x)-float64(r.sine*lower[k]), float64(r.sine*x)+float64(r.cosine*lower[k])
		}
	}
	return rows
}

// diagonalise returns the eigenvalues, and the matrix whose rows are the eigenvectors. It overwrites a.
func diagonalise(n int, a []float64) (values []float64, t transformation) {
	values, beside := make([]float64, n), make([]float64, n)
	t = transformation{reflections: make([][]float64, n), rotations: make([]rotation, 0, 3*n*n/2)}
	rows := make([][]float64, n)
	for i := range n {
		rows[i] = a[i*n : i*n+n]
	}
	for k, row := range rows {
		if values[k] = row[k]; k+1 < n {
			beside[k], t.reflections[k] = reflect(row[k+1:], rows[k+1:])
		}
	}
	for first := range n {
		for range 60 { // two or three suffice, unless the matrix is not finite
			last := first
			for last+1 < n && math.Abs(beside[last]) > 0x1p-52*(math.Abs(values[last])+math.Abs(values[last+1])) {
				last++
			}
			if last == first {
				break
			}
			t.shiftedQL(values[first:last+1], beside[first:last+1], first)
		}
	}
	return values, t
}

// reflect applies the Householder reflection that maps x to a multiple of the first unit vector to both sides of the
// trailing square of rows. It returns that multiple and the Householder vector, and overwrites x.
func reflect(x []float64, rows [][]float64) (float64, []float64) {
	length := -math.Copysign(math.Sqrt(lanes.Dot(x, x)), x[0])
	if length == 0 {
		return 0, nil
	}
	x[0] -= length
	v := make([]float64, len(x))
	numeric.AddScaled(v, math.Sqrt2/math.Sqrt(lanes.Dot(x, x)), x)
	from := len(rows[0]) - len(v)
	w := make([]float64, len(v))
	for i, row := range rows {
		w[i] = lanes.Dot(row[from:], v)
	}
	numeric.AddScaled(w, -lanes.Dot(w, v)/2, v)
	for i, row := range rows {
		numeric.AddScaled(row[from:], -v[i], w)
		numeric.AddScaled(row[from:], -w[i], v)
	}
	return length, v
}

// shiftedQL makes one implicit QL step with Wilkinson's shift on the tridiagonal matrix with diagonal d, in which e[i]
// lies between d[i] and d[i+1]. It is the block from row first on.
func (t *transformation) shiftedQL(d, e []float64, first int) {
	last := len(d) - 1
	g := (d[1] - d[0]) / (2 * e[0])
	g = d[last] - d[0] + e[0]/(g+math.Copysign(math.Sqrt(float64(g*g)+1), g))
	sine, cosine, shift := 1.0, 1.0, 0.0
	for i := range slices.Backward(d[:last]) {
		f, b := float64(sine*e[i]), float64(cosine*e[i])
		r := math.Sqrt(float64(f*f) + float64(g*g))
		if e[i+1] = r; r == 0 { // the matrix has split
			d[i+1], e[last] = d[i+1]-shift, 0
			return
		}
		sine, cosine, g = f/r, g/r, d[i+1]-shift
		r = float64((d[i]-g)*sine) + float64(2*cosine*b)
		shift = float64(sine * r)
		d[i+1], g = g+shift, float64(cosine*r)-b
		t.rotations = append(t.rotations, rotation{row: first + i, sine: sine, cosine: cosine})
	}
	d[0], e[0], e[last] = d[0]-shift, g, 0
}
