package sparse

import "math"

// minPivot is the smallest safe ratio of a pivot to its diagonal entry. A smaller one is mostly rounding error, which
// reaches about 10⁻¹² in the last pivot of a singular matrix with 10⁴ rows.
const minPivot = 1e-11

// Factor returns N, in the order of Row and Col, and the diagonal of D, in new slices. The arguments are as Extract
// returns them. A pivot that is not safely positive is increased (modified Cholesky), and counted in repaired. The
// results are finite and D is positive, even if A has entries that are not finite.
//
// The algorithm is left-looking, with updates from a supernode to a column: Ng & Peyton (1993), "Block sparse Cholesky
// algorithms on advanced uniprocessor computers", SIAM J. Sci. Comput. 14(5).
func (l *Layout) Factor(offDiagonal, diagonal []float64) (n, d []float64, repaired int) {
	size, supernodes := l.Len(), int32(len(l.supernodes)-1)
	f := factorisation{
		Layout: l, n: make([]float64, len(l.Row)), d: make([]float64, size),
		column: make([]float64, size), sum: make([]float64, size),
		waiting: filled(size, -1), next: make([]int32, supernodes), tail: make([]int32, supernodes),
	}
	for s := range supernodes {
		first, end := l.supernodes[s], l.supernodes[s+1]
		for t := first; t < end; t++ {
			j, from, to := l.order[t], l.start[t], l.start[t+1]
			f.column[j] = diagonal[j]
			for k := from; k < to; k++ {
				f.column[l.Row[k]] = offDiagonal[k]
			}
			for earlier := f.waiting[j]; earlier >= 0; {
				next := f.next[earlier]
				f.update(l.supernodes[earlier], l.supernodes[earlier+1], f.tail[earlier])
				f.wait(earlier, f.tail[earlier]-1)
				earlier = next
			}
			if t > first {
				f.update(first, t, to-from+1)
			}
			if !f.divide(t, diagonal) {
				repaired++
			}
		}
		f.wait(s, l.start[end]-l.start[end-1])
	}
	return f.n, f.d, repaired
}

// factorisation is the state of Factor.
type factorisation struct {
	*Layout
	n, d   []float64
	column []float64 // the current column of the Schur complement, by element
	sum    []float64 // a supernode's update, by row of its tail
	// Each finished supernode waits in the list of the next column that it updates: the first of its last tail rows.
	waiting, next, tail []int32
}

// wait records that the last tail rows of supernode s are yet to be updated by it.
func (f *factorisation) wait(s, tail int32) {
	if tail > 0 {
		j := f.Row[f.start[f.supernodes[s+1]]-tail]
		f.tail[s], f.next[s], f.waiting[j] = tail, f.waiting[j], s
	}
}

// update subtracts the contribution of the columns from first to end, which share their last tail rows. The first of
// those rows is the current column's own.
func (f *factorisation) update(first, end, tail int32) {
	rows, column := f.Row[f.start[end]-tail:f.start[end]], f.column
	scaled := func(t int32) ([]float64, float64) {
		c := f.n[f.start[t+1]-tail : f.start[t+1]]
		return c, float64(c[0] * f.d[f.order[t]])
	}
	t := first
	for ; (end-t)%4 != 0; t++ {
		a, wa := scaled(t)
		for k, v := range a[:len(rows)] {
			column[rows[k]] -= float64(wa * v)
		}
	}
	if t == end {
		return
	}
	sum := f.sum[:len(rows)]
	for ; t < end; t += 4 {
		a, wa := scaled(t)
		b, wb := scaled(t + 1)
		c, wc := scaled(t + 2)
		d, wd := scaled(t + 3)
		addFour(sum, a, b, c, d, [4]float64{wa, wb, wc, wd})
	}
	for k, i := range rows {
		column[i] -= sum[k]
		sum[k] = 0
	}
}

// addFour adds a linear combination of four columns to sum. Inlined, its loop would run out of registers.
//
//go:noinline
func addFour(sum, a, b, c, d []float64, w [4]float64) {
	a, b, c, d = a[:len(sum)], b[:len(sum)], c[:len(sum)], d[:len(sum)]
	wa, wb, wc, wd := w[0], w[1], w[2], w[3]
	for k := range sum {
		sum[k] += (float64(wa*a[k]) + float64(wb*b[k])) + (float64(wc*c[k]) + float64(wd*d[k]))
	}
}

// divide stores the pivot of column t and the column divided by it. It reports whether the pivot was safe.
//
// If A is positive definite, the pivot exceeds c²/A[i,i] for each entry c of the column in row i. A pivot below half of
// that would make later pivots hugely negative, so it is repaired too. Like that of Gill, Murray & Wright (1981),
// Practical Optimization, the repair bounds the entries of N, but it doesn't depend on the scales of the elements.
func (f *factorisation) divide(t int32, diagonal []float64) (safe bool) {
	j, rows, n := f.order[t], f.Row[f.start[t]:f.start[t+1]], f.n[f.start[t]:f.start[t+1]]
	least, finite := 0.0, true
	for k, i := range rows {
		c := f.column[i]
		if square := float64(c * c); !(square <= math.MaxFloat64) {
			c, finite = 0, false
		} else if a := math.Abs(diagonal[i]); square > float64(least*a) && a > 0 {
			least = square / a
		}
		n[k] = c
	}
	pivot, own := f.column[j], math.Abs(diagonal[j])
	safe = finite && pivot > float64(minPivot*own) && pivot >= least/2 && pivot <= math.MaxFloat64
	if !safe {
		if pivot = max(math.Abs(pivot), own, least); !(pivot > 0 && pivot <= math.MaxFloat64) {
			pivot = 1
			clear(n)
		}
	}
	for k := range n {
		n[k] /= pivot
	}
	f.d[j] = pivot
	return safe
}

// SolveLower replaces x by (I+N)⁻¹ x.
func (l *Layout) SolveLower(n, x []float64) {
	for k, i := range l.Row {
		x[i] -= float64(n[k] * x[l.Col[k]])
	}
}

// SolveUpper replaces x by (I+N)⁻ᵀ x.
func (l *Layout) SolveUpper(n, x []float64) {
	for t := l.Len() - 1; t >= 0; t-- {
		sum := x[l.order[t]]
		for k := l.start[t+1] - 1; k >= l.start[t]; k-- {
			sum -= float64(n[k] * x[l.Row[k]])
		}
		x[l.order[t]] = sum
	}
}
