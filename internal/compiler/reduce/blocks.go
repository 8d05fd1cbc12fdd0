package reduce

import (
	"math"
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// blocks is an upper triangular matrix over the parameters of all groups, followed by the shared parameters. Entries
// that connect different groups are zero.
type blocks struct {
	own    [][][]float64 // [r][k][group]: row r, column k of a group's diagonal block; nil for k < r
	cross  [][]float64   // [r][group·K+k]: row r of a group, shared parameter k of K
	square []float64     // [r·K+k]: the block of the shared parameters
}

func newBlocks(q, n, groups int) blocks {
	b := blocks{own: make([][][]float64, q), cross: make([][]float64, q), square: make([]float64, n*n)}
	for r := range q {
		b.own[r], b.cross[r] = make([][]float64, q), make([]float64, groups*n)
		for k := r; k < q; k++ {
			b.own[r][k] = make([]float64, groups)
		}
	}
	return b
}

// entries returns the number of entries that are nonzero in some group.
func (b *blocks) entries(groups int) (count int) {
	nonzero := func(x float64) bool { return x != 0 }
	for r, cross := range b.cross {
		for _, x := range b.own[r] {
			if slices.ContainsFunc(x, nonzero) {
				count++
			}
		}
		n := len(cross) / max(groups, 1)
		for k := range n {
			for g := range groups {
				if nonzero(cross[g*n+k]) {
					count++
					break
				}
			}
		}
	}
	for _, x := range b.square {
		if nonzero(x) {
			count++
		}
	}
	return count
}

// norms holds the squared column norms of the matrix behind a triangular factor, per group for group-level columns.
type norms struct {
	groups int
	own    [][]float64 // [k][group]
	shared []float64
}

func (b *blocks) norms(groups int) norms {
	q, n := len(b.own), int(math.Sqrt(float64(len(b.square))))
	l := norms{groups: groups, own: make([][]float64, q), shared: make([]float64, n)}
	for k := range l.own {
		l.own[k] = make([]float64, groups)
		for r := range k + 1 {
			for g, x := range b.own[r][k] {
				l.own[k][g] += square(x)
			}
		}
	}
	for _, rows := range append(b.cross[:q:q], b.square) {
		for i, x := range rows {
			l.shared[i%n] += square(x)
		}
	}
	return l
}

// vanishes reports whether a pivot is zero up to rounding, for a column of the given squared norm. The norm must be
// that of the original column: its remainder after orthogonalization may consist entirely of rounding error.
func vanishes(pivot, length float64) bool { return math.Abs(pivot) <= minPivot*math.Sqrt(length) }

// collinearity is the threshold for orthogonalizing a column. Nearly collinear columns, such as one with a large mean
// and a small variance, lose precision when parameters cancel. A column is replaced by its component orthogonal to the
// earlier columns if that component is below this fraction of the rest.
const collinearity = 1.0 / 16

// orthogonalized returns the matrix C that writes the design's columns as x' + x'·C, where x' has the nearly collinear
// columns orthogonalized. ok is false if there are none. b is the design's triangular factor, and whole holds its
// column norms.
func (b *blocks) orthogonalized(whole norms, float tensor.DType) (c blocks, ok bool) {
	k := orthogonalizer{left: *b, whole: whole, groups: whole.groups, n: len(whole.shared), float: float}
	k.c = newBlocks(len(b.own), k.n, whole.groups)
	for j := range b.own {
		ok = k.own(j) || ok
	}
	for j := range k.n {
		ok = k.shared(j) || ok
	}
	return k.c, ok
}

// orthogonalizer builds C. left starts as the triangular factor and becomes that of x'; whole holds the original column
// norms.
type orthogonalizer struct {
	left, c   blocks
	whole     norms
	groups, n int
	float     tensor.DType
}

// square returns x².
func square(x float64) float64 { return float64(x * x) }

// own orthogonalizes group-level column j against the earlier ones if it is nearly collinear with them.
func (k *orthogonalizer) own(j int) bool {
	rest, others := 0.0, 0.0
	for g := range k.groups {
		rest += square(k.left.own[j][j][g])
		for r := range j {
			others += square(k.left.own[r][j][g])
		}
	}
	if rest >= square(collinearity)*others {
		return false
	}
	k.fromOwn(j, func(r, g int) *float64 { return &k.left.own[r][j][g] }, func(r, g int) *float64 { return &k.c.own[r][j][g] })
	return true
}

// shared orthogonalizes shared column j against the earlier shared columns and then against the group-level ones, in
// each case only if it is nearly collinear with them.
func (k *orthogonalizer) shared(j int) bool {
	rest, others := square(k.left.square[j*k.n+j]), 0.0
	for r := range j {
		others += square(k.left.square[r*k.n+j])
	}
	found := rest < square(collinearity)*others
	if found {
		k.fromShared(j)
	}
	rest, others = 0, 0
	for r := range j + 1 {
		rest += square(k.left.square[r*k.n+j])
	}
	for _, row := range k.left.cross {
		for g := range k.groups {
			others += square(row[g*k.n+j])
		}
	}
	if rest >= square(collinearity)*others {
		return found
	}
	k.fromOwn(len(k.left.own), func(r, g int) *float64 { return &k.left.cross[r][g*k.n+j] }, func(r, g int) *float64 { return &k.c.cross[r][g*k.n+j] })
	return true
}

// fromOwn projects each group's first count columns out of column, and stores the coefficients in c.
func (k *orthogonalizer) fromOwn(count int, column, c func(r, g int) *float64) {
	for g := range k.groups {
		for i := count - 1; i >= 0; i-- {
			pivot := k.left.own[i][i][g]
			if vanishes(pivot, k.whole.own[i][g]) {
				continue
			}
			x := halfPrecision(*column(i, g)/pivot, k.float)
			*c(i, g) = x
			for r := range i + 1 {
				*column(r, g) -= float64(x * k.left.own[r][i][g])
			}
		}
	}
}

// fromShared is fromOwn for shared columns.
func (k *orthogonalizer) fromShared(j int) {
	n, m := k.n, k.left.square
	for i := j - 1; i >= 0; i-- {
		if vanishes(m[i*n+i], k.whole.shared[i]) {
			continue
		}
		x := halfPrecision(m[i*n+j]/m[i*n+i], k.float)
		k.c.square[i*n+j] = x
		for r := range i + 1 {
			m[r*n+j] -= float64(x * m[r*n+i])
		}
		for _, row := range k.left.cross {
			for g := range k.groups {
				row[g*n+j] -= float64(x * row[g*n+i])
			}
		}
	}
}

// halfPrecision rounds x to half the significand of a float type, so that the product of two such numbers is exact.
func halfPrecision(x float64, float tensor.DType) float64 {
	if float == tensor.F32 {
		c := float64((1<<41 + 1) * x)
		return c - (c - x)
	}
	high, _ := split(x)
	return high
}

// without returns the design with the columns x' defined by c.
func (d *design) without(c *blocks) *design {
	out := *d
	q, n := len(d.own), len(d.shared)
	out.own, out.shared = slices.Clone(d.own), slices.Clone(d.shared)
	for k := range out.own {
		out.own[k] = d.subtract(d.own[k], func(r, g int) float64 { return c.own[r][k][g] }, out.own[:k], nil, nil)
	}
	for k := range out.shared {
		out.shared[k] = d.subtract(d.shared[k], func(r, g int) float64 { return c.cross[r][g*n+k] }, out.own[:q], func(r int) float64 { return c.square[r*n+k] }, out.shared[:k])
	}
	return &out
}

// subtract returns column x minus multiples of other columns, with per-group and with shared coefficients. It reads one
// column at a time: a row of hundreds of columns, as of a spline or an HSGP, would miss the cache at every element.
func (d *design) subtract(x column, byGroup func(r, g int) float64, own []column, byAll func(r int) float64, shared []column) column {
	sums, changed := make([]compensatedSum, d.rows), false
	for i := range sums {
		sums[i].add(x.at(i))
	}
	for r, from := range own {
		for i := range sums {
			if by := byGroup(r, d.groupOf(i)); by != 0 {
				sums[i].addProduct(-by, from.at(i))
				changed = true
			}
		}
	}
	for r, from := range shared {
		if by := byAll(r); by != 0 {
			for i := range sums {
				sums[i].addProduct(-by, from.at(i))
			}
			changed = true
		}
	}
	if !changed {
		return x
	}
	out := make([]float64, d.rows)
	for i := range out {
		out[i] = sums[i].value()
	}
	return column{x: out, step: 1}
}
