package block

// This file groups the columns of S so that no two of a group share a row. One evaluation of the effects then measures a
// whole group (Curtis, Powell & Reid 1974), and their number doesn't grow with the units. The pattern is unknown, so the
// groups are residue classes, and weighted probes tell which column has reached a row.

import (
	"math"

	"github.com/drey-sampler/drey/internal/numeric"
	"github.com/drey-sampler/drey/internal/posterior/marginal"
)

// moduli are the numbers of groups that are tried in turn. A prime separates the elements of a unit if it has no more, unless
// it divides their stride.
var moduli = []int{17, 19, 67, 163}

const (
	// A modulus takes probesPerClass evaluations for each class, where a single column takes two.
	probesPerClass = 5
	// The weights of a probe are multiples of loudProbe, so that the rounding of an effect's offset doesn't count.
	loudProbe = 1 << 30
	// A row has a single column if a third probe agrees with it within the share sameColumn.
	sameColumn = 1e-9
)

// colouring puts element i of each site into the group i mod count. An effect depends on one site, so all are probed at once.
type colouring struct {
	count     int
	quotients [][]int32 // for each group and row, i div count of its column; nil if each group has one
}

// element returns the index in its site of the column of a group that has an entry in a row.
func (c colouring) element(group, row int) int {
	if c.quotients == nil {
		return group
	}
	return group + c.count*int(c.quotients[group][row])
}

// colourColumns returns the first colouring that is valid at a position, given the offsets of the effects there.
func (b *cutModel) colourColumns(at, offsets []float64) (colouring, error) {
	largest := b.cut.Sites[0].Size
	for _, count := range moduli {
		if probesPerClass*count > 2*largest {
			break
		}
		c := colouring{count: count}
		for _, quotients := range marginal.Parallel(b, count, func(b *cutModel, group int) []int32 { return b.decode(at, offsets, group, count) }) {
			if quotients == nil {
				break
			}
			c.quotients = append(c.quotients, quotients)
		}
		if len(c.quotients) == count {
			return c, nil
		}
	}
	if largest > maxEarlier { // an effect depends on hundreds of them, which are then one block
		return colouring{}, errLargeBlock
	}
	return colouring{count: largest}, nil
}

// decode returns the quotients of a group, or nil if two of its columns share a row.
func (b *cutModel) decode(at, offsets []float64, group, count int) []int32 {
	probe := func(weight func(quotient int) float64) []float64 {
		return b.effects(at, b.sourceOf(group, count, func(quotient int) float64 { return loudProbe * weight(quotient) }))
	}
	// Two columns would give the mean of their square roots, which is not the root of their mean.
	root := func(quotient int) float64 { return math.Sqrt(float64(quotient + 1)) }
	plain, numbered, rooted := probe(func(int) float64 { return 1 }), probe(func(quotient int) float64 { return float64(quotient + 1) }), probe(root)
	quotients := make([]int32, len(offsets))
	for _, e := range b.cut.Effects {
		size := b.cut.Sites[e.Site].Size
		for row := e.From; row < e.To; row++ {
			value, byNumber, byRoot := plain[row]-offsets[row], numbered[row]-offsets[row], rooted[row]-offsets[row]
			if (value == 0 && byNumber == 0) || !numeric.IsFinite(value) {
				continue
			}
			quotient := math.Round(byNumber/value) - 1
			if !(quotient >= 0 && float64(group)+float64(float64(count)*quotient) < float64(size)) {
				return nil
			}
			want := float64(value * root(int(quotient)))
			if !(math.Abs(byRoot-want) <= sameColumn*(math.Abs(want)+math.Abs(offsets[row]))) {
				return nil
			}
			quotients[row] = int32(quotient)
		}
	}
	return quotients
}

// sourceOf returns a value of x that has weights in a group, by the quotients of its elements, and is 0 elsewhere.
func (b *cutModel) sourceOf(group, count int, weight func(quotient int) float64) []float64 {
	source := make([]float64, b.inner.In[0].Shape[0])
	for _, s := range b.cut.Sites {
		for i := group; i < s.Size; i += count {
			source[s.Offset+i] = weight(i / count)
		}
	}
	return source
}
