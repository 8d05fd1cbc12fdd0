package dist

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

// radixSort is slices.Sort, about twice as fast for a million numbers. It sorts their bits, least significant digit
// first, after mapping them to integers in the same order.
func radixSort(x []float64) {
	const (
		sign          = 1 << 63
		width, digits = 11, 6
		mask          = 1<<width - 1
	)
	keys, spare := make([]uint64, len(x)), make([]uint64, len(x))
	var next [digits][mask + 1]int32 // at first the count of each digit, then where its next key goes
	for i, v := range x {
		k := math.Float64bits(v)
		k ^= uint64(int64(k)>>63) | sign
		if math.IsNaN(v) {
			k = 0 // sorts first, and maps back to a NaN
		}
		keys[i] = k
		for d := range digits {
			next[d][k>>(d*width)&mask]++
		}
	}
	for d := range digits {
		at, start := &next[d], int32(0)
		for i, n := range at {
			at[i], start = start, start+n
		}
		for _, k := range keys {
			digit := k >> (d * width) & mask
			spare[at[digit]] = k
			at[digit]++
		}
		keys, spare = spare, keys
	}
	for i, k := range keys {
		x[i] = math.Float64frombits(k ^ (uint64(int64(^k)>>63) | sign))
	}
}

func TestRadixSort(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	x := []float64{0, 1, 1, math.Inf(1), math.Inf(-1), math.NaN(), math.Nextafter(1, 2), -math.SmallestNonzeroFloat64}
	for range 5000 {
		x = append(x, r.NormFloat64(), math.Float64frombits(r.Uint64()))
	}
	want := slices.Sorted(slices.Values(x))
	if radixSort(x); slices.Compare(x, want) != 0 {
		t.Error("the order differs from that of slices.Sort")
	}
}
