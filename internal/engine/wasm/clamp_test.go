package wasm

import (
	"bytes"
	"encoding/binary"
	"math"
	"testing"
)

// TestPutClamped puts one index that may be out of range at every position among valid ones.
func TestPutClamped(t *testing.T) {
	const n = 19
	for _, highest := range []int32{0, 6, math.MaxInt32 - 1} {
		for _, index := range []int32{math.MinInt32, -1, 0, highest + 1, math.MaxInt32} {
			for at := range n {
				src := bytes.Repeat(binary.LittleEndian.AppendUint32(nil, uint32(highest)), n)
				got, want := make([]byte, len(src)), bytes.Clone(src)
				binary.LittleEndian.PutUint32(src[4*at:], uint32(index))
				binary.LittleEndian.PutUint32(want[4*at:], uint32(min(max(index, 0), highest)))
				putClamped(got, src, highest)
				if !bytes.Equal(got, want) {
					t.Fatalf("index %d at %d, of at most %d: got %x", index, at, highest, got)
				}
			}
		}
	}
}
