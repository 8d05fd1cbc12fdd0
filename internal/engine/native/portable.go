package native

import "github.com/drey-sampler/drey/internal/numeric/lanes"

// cholesky is the definition of package lanes.
func cholesky(l, a []float64, n int) {
	clearAbove(l, n)
	for j := range n {
		lanes.Column(l, a, n, j)
	}
}

// choleskyVJP is the definition of package tensor/eval, on its own type.
func choleskyVJP(f, l, ct []float64, n int, scratch []float64) {
	copyTriangle(f, ct, n)
	for k := n - 1; k >= 0; k-- {
		m, pivot, below := n-1-k, l[k*n+k], (k+1)*n+k
		x, y := scratch[:m], scratch[m:2*m]
		for t := range x {
			x[t], y[t] = l[below+t*n], 0
		}
		for i, scale := range x {
			row := f[below+i*n+1:][:i+1]
			for j, g := range row {
				y[j] += float64(g * scale)
			}
			y[i] += lanes.Dot(row, x[:i+1])
		}
		for t := range y {
			y[t] = (f[below+t*n] - y[t]) / pivot
			f[below+t*n] = y[t]
		}
		f[k*n+k] = (f[k*n+k] - lanes.Dot(x, y)) / (pivot + pivot)
	}
}

// solve is the definition of package tensor/eval, for one column.
func solve(x, l []float64, n int) {
	for i := range n {
		x[i] = (x[i] - lanes.Dot(l[i*n:i*n+i], x)) / l[i*n+i]
	}
}

// solveTransposed is solve for the transpose of l.
func solveTransposed(x, l []float64, n int) {
	for i := n - 1; i >= 0; i-- {
		var s [4]float64
		for k := i + 1; k < n; k++ {
			s[(k-i-1)&3] += float64(l[k*n+i] * x[k])
		}
		x[i] = (x[i] - lanes.Join(&s)) / l[i*n+i]
	}
}

// clearAbove clears what is above the diagonal.
func clearAbove(l []float64, n int) {
	for i := range n {
		clear(l[i*n+i+1 : i*n+n])
	}
}

// copyTriangle copies the lower triangle of ct to f and clears what is above it.
func copyTriangle(f, ct []float64, n int) {
	for i := range n {
		copy(f[i*n:], ct[i*n:i*n+i+1])
	}
	clearAbove(f, n)
}
