package dense

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/pkg/lanes"
)

// Eigen returns the eigenvalues of a symmetric n × n matrix, in no particular order, and an eigenvector for each. It
// overwrites the matrix. Source: Golub & Van Loan (2013), Matrix Computations, section 8.3.
func Eigen(n int, a []float64) (values []float64, vectors [][]float64) {
	values, beside := make([]float64, n), make([]float64, n)
	rows, vectors := make([][]float64, n), make([][]float64, n)
	for i := range n {
		rows[i], vectors[i] = a[i*n:i*n+n], make([]float64, n)
		vectors[i][i] = 1
	}
	for k, row := range rows {
		if values[k] = row[k]; k+1 < n {
			beside[k] = reflect(row[k+1:], rows[k+1:], vectors[k+1:])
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
			shiftedQL(values[first:last+1], beside[first:last+1], vectors[first:last+1])
		}
	}
	return values, vectors
}

// reflect applies the Householder reflection that maps x to a multiple of the first unit vector to both sides of the
// trailing square of rows, and to vectors. It returns that multiple, and overwrites x.
func reflect(x []float64, rows, vectors [][]float64) float64 {
	length := -math.Copysign(math.Sqrt(lanes.Dot(x, x)), x[0])
	if length == 0 {
		return 0
	}
	x[0] -= length
	v := make([]float64, len(x))
	numeric.AddScaled(v, math.Sqrt2/math.Sqrt(lanes.Dot(x, x)), x)
	from := len(rows[0]) - len(v)
	w, combined := make([]float64, len(v)), make([]float64, len(vectors[0]))
	for i, row := range rows {
		w[i] = lanes.Dot(row[from:], v)
		numeric.AddScaled(combined, v[i], vectors[i])
	}
	numeric.AddScaled(w, -lanes.Dot(w, v)/2, v)
	for i, row := range rows {
		numeric.AddScaled(row[from:], -v[i], w)
		numeric.AddScaled(row[from:], -w[i], v)
		numeric.AddScaled(vectors[i], -v[i], combined)
	}
	return length
}

// shiftedQL makes one implicit QL step with Wilkinson's shift on the tridiagonal matrix with diagonal d, in which e[i]
// lies between d[i] and d[i+1].
func shiftedQL(d, e []float64, vectors [][]float64) {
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
		upper, lower := vectors[i], vectors[i+1][:len(vectors[i])]
		for k, x := range upper {
			upper[k], lower[k] = float64(cosine*x)-float64(sine*lower[k]), float64(sine*x)+float64(cosine*lower[k])
		}
	}
	d[0], e[0], e[last] = d[0]-shift, g, 0
}
