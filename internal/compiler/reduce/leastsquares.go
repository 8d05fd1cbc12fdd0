package reduce

import (
	"github.com/drey-sampler/drey/pkg/tensor"
)

// design is the design matrix of a weighted sum of squares. The residual of a row is
//
//	root·(offset + Σ own[k]·V[k][group] + Σ shared[k]·u[k])
//
// where V holds the group-level parameters, u holds the shared ones, and everything else is data.
type design struct {
	rows        int
	float       tensor.DType // type of the parameters
	root        column       // square roots of the weights; rows with 0 are skipped
	group       []int32      // by row; nil if there is one group
	groups      int
	own, shared []column
	offset      column
}

// leastSquares is a design's sum of squares in QR form. With φ = (V, u) + C·(V, u) - (centre, sharedCentre), it is the
// sum of the squares of
//
//	left[r][g] + R·φ  for each group g and each row r of its block
//	last[r] + R·φ     for each row r of the shared block
//
// plus rss, which is one number, or one per group if there are no shared parameters.
type leastSquares struct {
	factor             blocks  // R
	mixture            *blocks // C, with a zero diagonal; nil if it is all zero
	left, centre       [][]float64
	last, sharedCentre []float64
	rss                []float64
}

// newLeastSquares factors a design. The centre is close to the least-squares solution, where the posterior is
// concentrated, so rounding errors there are small. The residuals at the centre are computed in double-double
// precision, so that the sum does not depend on the choice of centre. It returns nil if so many columns are nearly
// collinear that C has more entries than the design allows.
func newLeastSquares(d *design) *leastSquares {
	f := &leastSquares{centre: make([][]float64, len(d.own)), sharedCentre: make([]float64, len(d.shared))}
	for k := range f.centre {
		f.centre[k] = make([]float64, d.groups)
	}
	order, ends := d.byGroup()
	offset := make([]float64, d.rows)
	for i := range offset {
		offset[i] = d.offset.at(i)
	}
	f.factorize(d, order, ends, offset)
	whole := f.factor.norms(d.groups)
	if c, ok := f.factor.orthogonalized(whole, d.float); ok {
		if c.entries(d.groups) > d.maxEntries() {
			return nil
		}
		f.mixture, d = &c, d.without(&c)
		f.factorize(d, order, ends, offset)
	}
	f.solve(d, whole)
	for i := range offset {
		offset[i] = d.residual(f, i)
	}
	f.factorize(d, order, ends, offset)
	return f
}

// maxEntries limits the nonzero entries of C. Each takes about a millisecond and 100 KB to compile, which a run saves
// again on some 200 elements of the design.
func (d *design) maxEntries() int {
	return min(max(d.rows*(len(d.own)+len(d.shared))/200, 500), 50_000)
}

// byGroup returns the rows with nonzero weight, sorted by group, and the end of each group.
func (d *design) byGroup() (order []int32, ends []int) {
	ends = make([]int, d.groups+1)
	for i := range d.rows {
		if d.root.at(i) != 0 {
			ends[d.groupOf(i)+1]++
		}
	}
	for g := range d.groups {
		ends[g+1] += ends[g]
	}
	order = make([]int32, ends[d.groups])
	for i := range d.rows {
		if d.root.at(i) != 0 {
			g := d.groupOf(i)
			order[ends[g]] = int32(i)
			ends[g]++
		}
	}
	return order, ends[:d.groups]
}

func (d *design) groupOf(i int) int {
	if d.group == nil {
		return 0
	}
	return int(d.group[i])
}

// factorize computes the QR decomposition of the design augmented with offset. It leaves the centre unchanged.
func (f *leastSquares) factorize(d *design, order []int32, ends []int, offset []float64) {
	q, n := len(d.own), len(d.shared)
	f.factor, f.left = newBlocks(q, n, d.groups), make([][]float64, q)
	for r := range f.left {
		f.left[r] = make([]float64, d.groups)
	}
	f.last, f.rss = make([]float64, n), make([]float64, 1)
	if n == 0 {
		f.rss = make([]float64, d.groups)
	}
	each, all := newHouseholderQR(q+n+1), newHouseholderQR(n+1)
	columns := append(append([]column(nil), d.own...), d.shared...)
	if q == 0 && n > 0 {
		each = all // there are no group-level columns to eliminate
	}
	at := 0
	for g, end := range ends {
		for ; at < end; at++ {
			i := int(order[at])
			root := d.root.at(i)
			each.add(func(k int) float64 {
				if k == len(columns) {
					return float64(root * offset[i])
				}
				return float64(root * columns[k].at(i))
			})
		}
		if each == all {
			continue
		}
		each.flush()
		f.storeGroup(each, g, q, n)
		for r := q; r < each.width && n > 0; r++ {
			all.add(func(k int) float64 { return each.at(r, q+k) })
		}
		if n == 0 {
			f.rss[g] = float64(each.at(q, q) * each.at(q, q))
		}
		each.clear()
	}
	if n == 0 {
		return
	}
	all.flush()
	for r := range n {
		copy(f.factor.square[r*n:(r+1)*n], all.r[r*all.width:])
		f.last[r] = all.at(r, n)
	}
	f.rss[0] = float64(all.at(n, n) * all.at(n, n))
}

// storeGroup copies the first q rows of a group's triangular factor.
func (f *leastSquares) storeGroup(t *householderQR, g, q, n int) {
	for r := range q {
		for k := r; k < q; k++ {
			f.factor.own[r][k][g] = t.at(r, k)
		}
		for k := range n {
			f.factor.cross[r][g*n+k] = t.at(r, q+k)
		}
		f.left[r][g] = t.at(r, q+n)
	}
}

// solve finds the centre by back substitution. whole holds the column norms before orthogonalization.
func (f *leastSquares) solve(d *design, whole norms) {
	n := len(d.shared)
	for r := n - 1; r >= 0; r-- {
		target := -f.last[r]
		for k := r + 1; k < n; k++ {
			target -= float64(f.factor.square[r*n+k] * f.sharedCentre[k])
		}
		f.sharedCentre[r] = centre(target, f.factor.square[r*n+r], whole.shared[r], d.float)
	}
	for g := range d.groups {
		for r := len(d.own) - 1; r >= 0; r-- {
			target := -f.left[r][g]
			for k, m := range f.sharedCentre {
				target -= float64(f.factor.cross[r][g*n+k] * m)
			}
			for k := r + 1; k < len(d.own); k++ {
				target -= float64(f.factor.own[r][k][g] * f.centre[k][g])
			}
			f.centre[r][g] = centre(target, f.factor.own[r][r][g], whole.own[r][g], d.float)
		}
	}
}

// minPivot is the smallest pivot, relative to its column's norm, that is not attributed to rounding.
const minPivot = 1e-12

// centre returns target/pivot rounded to the parameters' type, or 0 if the pivot vanishes and any value will do.
func centre(target, pivot, length float64, float tensor.DType) float64 {
	if vanishes(pivot, length) {
		return 0
	}
	return tensor.DecodeFloat(float, tensor.EncodeFloat(float, target/pivot))
}

// residual returns the residual of row i at the centre of f.
func (d *design) residual(f *leastSquares, i int) float64 {
	var s compensatedSum
	s.add(d.offset.at(i))
	for k, c := range d.own {
		s.addProduct(c.at(i), f.centre[k][d.groupOf(i)])
	}
	for k, c := range d.shared {
		s.addProduct(c.at(i), f.sharedCentre[k])
	}
	return s.value()
}

// finite reports whether all numbers in f are finite.
func (f *leastSquares) finite() bool {
	sum := 0.0
	add := func(x []float64) {
		for _, v := range x {
			sum += v - v // 0, or NaN
		}
	}
	for r := range f.left {
		for _, x := range f.factor.own[r] {
			add(x)
		}
		add(f.factor.cross[r])
		add(f.left[r])
		add(f.centre[r])
	}
	for _, x := range [][]float64{f.factor.square, f.last, f.sharedCentre, f.rss} {
		add(x)
	}
	return sum == 0
}
