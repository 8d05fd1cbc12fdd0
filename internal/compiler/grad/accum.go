package grad

import (
	"slices"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// accum collects the cotangents of one Value until the reverse pass reaches the instruction that produced it.
type accum struct {
	dtype  tensor.DType
	shape  []int
	terms  []lin
	pieces []piece
	adds   []func(base tensor.Value) tensor.Value
	dense  bool // some contribution has no zeros caused by a selection
}

// piece is the cotangent of x[lo:hi] along an axis. Pieces that tile the axis become one concatenation, not a sum of
// padded terms, so a position vector sliced into parameters costs one instruction in the reverse pass.
type piece struct {
	axis, lo, hi int
	l            lin
}

// isZero reports whether all contributions were symbolic zeros.
func (a *accum) isZero() bool { return len(a.terms) == 0 && len(a.pieces) == 0 && len(a.adds) == 0 }

// total adds all contributions to base, which may be absent.
func (a *accum) total(base tensor.Value) lin {
	terms := slices.Clone(a.terms)
	if base.IsValid() {
		terms = append(terms, fullLin(base))
	}
	for _, layer := range a.layers() {
		terms = append(terms, fullLin(a.joined(layer)))
	}
	sum := lin{dtype: a.dtype, shape: a.shape, zero: true}
	if len(terms) > 0 {
		sum = sumOf(terms)
	}
	for _, add := range a.adds {
		sum = fullLin(add(sum.value()))
	}
	return sum
}

// layers groups the pieces into lists along one axis that do not overlap, each in order of position.
func (a *accum) layers() [][]piece {
	var merged []piece
	index := map[[3]int]int{}
	for _, p := range a.pieces {
		key := [3]int{p.axis, p.lo, p.hi}
		if i, ok := index[key]; ok {
			merged[i].l = merged[i].l.plus(p.l)
		} else {
			index[key], merged = len(merged), append(merged, p)
		}
	}
	slices.SortStableFunc(merged, func(p, q piece) int {
		if p.axis != q.axis {
			return p.axis - q.axis
		}
		return p.lo - q.lo
	})
	merged = slices.DeleteFunc(merged, func(p piece) bool { return p.l.zero || p.lo == p.hi })
	var layers [][]piece
	for len(merged) > 0 {
		n := slices.IndexFunc(merged, func(p piece) bool { return p.axis != merged[0].axis })
		if n < 0 {
			n = len(merged)
		}
		layers, merged = append(layers, firstFit(merged[:n])...), merged[n:]
	}
	return layers
}

// firstFit puts each piece in the first layer that ends before it, by a sweep over their starts and ends. The pieces
// have one axis, and are sorted by their starts.
func firstFit(pieces []piece) (layers [][]piece) {
	byEnd, layerOf := make([]int, len(pieces)), make([]int, len(pieces))
	for i := range byEnd {
		byEnd[i] = i
	}
	slices.SortFunc(byEnd, func(i, j int) int { return pieces[i].hi - pieces[j].hi })
	var free []int // the layers that have ended, in descending order
	for i, p := range pieces {
		for ; pieces[byEnd[0]].hi <= p.lo; byEnd = byEnd[1:] {
			at, _ := slices.BinarySearchFunc(free, layerOf[byEnd[0]], func(a, b int) int { return b - a })
			free = slices.Insert(free, at, layerOf[byEnd[0]])
		}
		if len(free) == 0 {
			free, layers = append(free, len(layers)), append(layers, nil)
		}
		layerOf[i], free = free[len(free)-1], free[:len(free)-1]
		layers[layerOf[i]] = append(layers[layerOf[i]], p)
	}
	return layers
}

// joined materialises one layer, filling its gaps with zeros.
func (a *accum) joined(layer []piece) tensor.Value {
	axis, end := layer[0].axis, a.shape[layer[0].axis]
	if len(layer) == 1 {
		p := layer[0]
		low, high := make([]int, len(a.shape)), make([]int, len(a.shape))
		low[axis], high[axis] = p.lo, end-p.hi
		if p.lo == 0 && p.hi == end {
			return p.l.value()
		}
		return p.l.value().Pad(number(a.dtype, 0), low, high)
	}
	var parts []any
	gap := func(n int) {
		if n > 0 {
			shape := slices.Clone(a.shape)
			shape[axis] = n
			parts = append(parts, tensor.Zeros(a.dtype, shape...))
		}
	}
	at := 0
	for _, p := range layer {
		gap(p.lo - at)
		parts = append(parts, p.l.value())
		at = p.hi
	}
	gap(end - at)
	return tensor.Concat(axis, parts...)
}
