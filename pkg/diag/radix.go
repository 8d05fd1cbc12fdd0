package diag

import (
	"cmp"
	"math"
	"math/bits"
	"slices"
)

const (
	digitBits = 11 // of a digit: the counts of one fit into a processor's first cache
	digits    = 3  // that are sorted by
	shortRun  = 16 // numbers that insertion sorts sooner than anything else

	placeBits  = 10      // of a digit of byPlace
	mostPlaced = 1 << 15 // numbers: of more, too many would have a place in common
)

// sortKey returns a number that is ordered as v is, for v that is not NaN: a positive number's bits with the sign set, a
// negative one's inverted.
func sortKey(v float64) uint64 {
	b := math.Float64bits(v)
	return b ^ (uint64(int64(b)>>63) | 1<<63)
}

// radix is the memory of a sort: of numbers' digits, with their index in the lowest indexBits.
type radix struct {
	packed, spare []uint64
	counts        [digits][1 << digitBits]int32
}

// indexBits is what digits leave of a word.
const indexBits = 64 - digits*digitBits

// order returns the indices of values in their ascending order, equal ones in their own, in the memory of dst. None is NaN, and there are
// fewer than 2³¹. It sorts by a few digits, the least significant of them first (Knuth 1998, "The Art of Computer
// Programming" 3, section 5.2.5), then the few that have these in common.
func (r *radix) order(dst []int32, values []float64) []int32 {
	n := len(values)
	r.packed, r.spare, dst = sized(r.packed, n), sized(r.spare, n), sized(dst, n)
	if n == 0 {
		return dst
	}
	counts, width, all := r.counts[:2], placeBits, false
	if !r.byPlace(values) {
		counts, width, all = r.counts[:], digitBits, r.byBits(values)
	}
	from, to := r.packed, r.spare
	for d := range counts {
		at := &counts[d]
		sum := int32(0)
		for k, count := range at[:1<<width] {
			at[k], sum = sum, sum+count
		}
		shift, mask := uint(indexBits+d*width)&63, uint64(1<<width-1)&(1<<digitBits-1)
		for _, x := range from {
			place := &at[x>>shift&mask]
			to[*place] = x
			*place++
		}
		from, to = to, from
	}
	for i, x := range from {
		dst[i] = int32(x & (1<<indexBits - 1))
	}
	if !all {
		finish(from, dst, values)
	}
	return dst
}

// byPlace packs and counts two digits of where each value is between the least and the largest, and reports whether these tell most of them apart. So it is
// with the draws of a usual run, unless they have heavy tails or few values.
func (r *radix) byPlace(values []float64) bool {
	if len(values) > mostPlaced {
		return false
	}
	least, most := values[0], values[0]
	for _, v := range values {
		if v < least {
			least = v
		} else if v > most {
			most = v
		}
	}
	scale := (1<<(2*placeBits) - 1) / (most - least)
	if !(scale > 0 && scale <= math.MaxFloat64) {
		return false
	}
	low, high, packed := r.counts[0][:1<<placeBits], r.counts[1][:1<<placeBits], r.packed[:len(values)]
	clear(low)
	clear(high)
	for i, v := range values {
		place := uint64(int64((v - least) * scale))
		packed[i] = place<<indexBits | uint64(i)
		low[place&(1<<placeBits-1)]++
		high[place>>placeBits&(1<<placeBits-1)]++
	}
	return slices.Max(high) <= 1<<placeBits/2
}

// byBits packs and counts the first digits in which the values differ, and reports whether they differ in no others.
func (r *radix) byBits(values []float64) bool {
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
	return lowest == 0
}

// finish sorts the runs of numbers with the same digits that are out of order.
func finish(packed []uint64, order []int32, values []float64) {
	before := uint64(0)
	for i := 0; i < len(order); i++ {
		if sortKey(values[order[i]]) < before {
			first, common := i-1, packed[i]>>indexBits
			for first > 0 && packed[first-1]>>indexBits == common {
				first--
			}
			for i+1 < len(order) && packed[i+1]>>indexBits == common {
				i++
			}
			sortRun(order[first:i+1], values)
		}
		before = sortKey(values[order[i]])
	}
}

// sortRun sorts indices of values by comparison, those of equal ones as they are.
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
