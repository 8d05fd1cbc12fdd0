package module

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
)

func TestCountRuns(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for n := range 800 {
		for _, length := range []int{1, 3, 300} {
			var data []byte
			want := 1
			for i := range n {
				if i > 0 && r.IntN(length) == 0 {
					want++
				}
				data = binary.LittleEndian.AppendUint32(data, uint32(want))
			}
			if limit := n/3 + 1; countRuns(data, limit) != min(want, limit) {
				t.Fatalf("%d indices: %d runs, want %d", n, countRuns(data, limit), min(want, limit))
			}
		}
	}
}
