package kernels_test

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// TestFullDataCheckSchedule checks that 64 of the first 1,024 draws are compared with all rows, 32 of the next 1,024,
// and half as many with each further doubling.
func TestFullDataCheckSchedule(t *testing.T) {
	const draws = 1 << 13
	f := traceFunc(t, nil, func([]tensor.Value) []tensor.Value {
		return []tensor.Value{kernels.Weighed(tensor.Iota(tensor.U32, 0, draws)), kernels.Weighed(tensor.Iota(tensor.U32, 0, draws).Add(uint32(1 << 30)))}
	})
	out := runFunc(t, f, nil)
	weighed := func(i, from, to int) (n int) {
		for _, x := range out[i].Float64s()[from:to] {
			n += int(x)
		}
		return n
	}
	for _, c := range []struct{ from, to, want int }{{0, 16, 1}, {0, 512, 32}, {0, 1024, 64}, {1024, 2048, 32}, {2048, 4096, 16}, {4096, 8192, 8}} {
		if got := weighed(0, c.from, c.to); got != c.want {
			t.Errorf("%d of draws %d to %d, want %d", got, c.from, c.to-1, c.want)
		}
	}
	if got := weighed(1, 0, draws); got > 1 {
		t.Errorf("%d of some draws after the billionth", got)
	}
}
