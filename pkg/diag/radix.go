package diag

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

const (
	digitBits = 11 // bits per digit: one digit's counts fit in the L1 cache
	digits    = 3  // number of radix passes
	shortRun  = 16 // insertion sort is fastest up to this length

	placeBits  = 10      // bits per digit in byPlace, at most
	spareBits  = 7       // its keys have this many bits more than the number of values, so that few collide
	mostPlaced = 1 << 15 // input limit for byPlace: beyond it too many keys collide
)

// sortKey maps a non-NaN v to an integer with the same order: it sets the sign bit of a positive number and inverts all
// bits of a negative one.
func sortKey(v float64) uint64 {
	b := math.Float64bits(v)
	return b ^ (uint64(int64(b)>>63) | 1<<63)
}

// radix holds the buffers of a radix sort. Each word packs a key's digits above its index, which takes the low
// indexBits.
type radix struct {
	packed, spare []uint64
	counts        [digits][1 << digitBits]int32
}

// indexBits is the number of bits in a word that the digits leave free.
const indexBits = 64 - digits*digitBits

// sort sets order to the stable ascending permutation of values, and sorted to the values in that order. All three have
// the same length, below 2³¹, and there is no NaN. It runs a least-significant-digit radix sort on a short key (Knuth
// 1998, "The Art of Computer Programming" 3, section 5.2.5), then sorts the few values whose keys collide.
func (r *radix) sort(order []int32, sorted, values []float64) {
	n := len(values)
	if n <= shortRun {
		for i := range order {
			order[i] = int32(i)
		}
		sortRun(order, values)
		for i, at := range order {
			sorted[i] = values[at]
		}
		return
	}
	r.packed, r.spare = sized(r.packed, n), sized(r.spare, n)
	counts, width := r.counts[:2], min(placeBits, (bits.Len(uint(n))+spareBits)/2)
	if !r.byPlace(values, width) {
		counts, width = r.counts[:], digitBits
		r.byBits(values)
	}
	from, to := r.packed, r.spare
	for d := range counts {
		distribute(to, from, &counts[d], indexBits+d*width, width)
		from, to = to, from
	}
	finish(from, order, sorted, values)
}

// distribute is one pass of the sort, on the digit of the given width at a bit offset. at holds the digit's counts.
func distribute(to, from []uint64, at *[1 << digitBits]int32, offset, width int) {
	sum := int32(0)
	for k, count := range at[:1<<width] {
		at[k], sum = sum, sum+count
	}
	shift, mask := uint(offset)&63, uint64(1<<width-1)&(1<<digitBits-1)
	for _, x := range from {
		place := &at[x>>shift&mask]
		k := *place
		*place, to[k] = k+1, x
	}
}

// byPlace packs and counts a two-digit key: each value's linear position between the minimum and the maximum. It
// reports whether the keys separate most values, as they do unless the draws are heavy-tailed or have few distinct
// values.
func (r *radix) byPlace(values []float64, width int) bool {
	if len(values) > mostPlaced {
		return false
	}
	least, most, _ := extent(values)
	scale := float64(int(1)<<(2*width)-1) / (most - least)
	if !(scale > 0 && scale <= math.MaxFloat64) {
		return false
	}
	low, high, packed := &r.counts[0], &r.counts[1], r.packed[:len(values)]
	clear(low[:1<<width])
	clear(high[:1<<width])
	shift, mask := uint(width)&63, uint64(1<<width-1)&(1<<digitBits-1)
	for i, v := range values {
		place := uint64(int64((v - least) * scale))
		packed[i] = place<<indexBits | uint64(i)
		low[place&mask]++
		high[place>>shift&mask]++
	}
	return slices.Max(high[:1<<width]) <= 1<<width/2
}

// byBits packs and counts the leading digits in which the values differ.
func (r *radix) byBits(values []float64) {
	differ, first := uint64(0), sortKey(values[0])
	for _, v := range values {
		differ |= sortKey(v) ^ first
	}
	lowest := max(0, bits.Len64(differ)-digits*digitBits)
	clear(r.counts[:])
	for i, v := range values {
		x := sortKey(v)>>lowest<<indexBits | uint64(i)
		r.packed[i] = x
		r.counts[0][x>>indexBits&(1<<digitBits-1)]++
		r.counts[1][x>>(indexBits+digitBits)&(1<<digitBits-1)]++
		r.counts[2][x>>(indexBits+2*digitBits)]++
	}
}

// finish unpacks the order and the sorted values, and sorts any run of equal keys that is out of order.
func finish(packed []uint64, order []int32, sorted, values []float64) {
	const indexMask = 1<<indexBits - 1
	order, sorted = order[:len(packed)], sorted[:len(packed)]
	before := uint64(0)
	for i := 0; i < len(packed); i++ {
		at := packed[i] & indexMask
		order[i], sorted[i] = int32(at), values[at]
		if key := sortKey(values[at]); key >= before {
			before = key
			continue
		}
		first, common := i-1, packed[i]>>indexBits
		for first > 0 && packed[first-1]>>indexBits == common {
			first--
		}
		for ; i+1 < len(packed) && packed[i+1]>>indexBits == common; i++ {
			order[i+1] = int32(packed[i+1] & indexMask)
		}
		sortRun(order[first:i+1], values)
		for k := first; k <= i; k++ {
			sorted[k] = values[order[k]]
		}
		before = sortKey(sorted[i])
	}
}

// sortRun stably sorts indices of values by comparison.
func sortRun(order []int32, values []float64) {
	if len(order) > shortRun {
		sortLongRun(order, values)
		return
	}
	for a := 1; a < len(order); a++ {
		index := order[a]
		key, b := sortKey(values[index]), a
		for ; b > 0 && key < sortKey(values[order[b-1]]); b-- {
			order[b] = order[b-1]
		}
		order[b] = index
	}
}

func sortLongRun(order []int32, values []float64) {
	type pair struct {
		key uint64
		at  int32
	}
	all := make([]pair, len(order))
	for i, at := range order {
		all[i] = pair{sortKey(values[at]), at}
	}
	slices.SortStableFunc(all, func(a, b pair) int { return cmp.Compare(a.key, b.key) })
	for i, p := range all {
		order[i] = p.at
	}
}
