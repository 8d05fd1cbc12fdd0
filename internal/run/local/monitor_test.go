package local

import (
	"testing"

	"github.com/drey-sampler/drey/internal/store"
)

// TestTimesUntilKilled checks that a killed run's times cover all its draws, not just those before the last recorded
// times, and that nothing is counted twice.
func TestTimesUntilKilled(t *testing.T) {
	for name, x := range map[string]struct{ noted, clock, want store.Seconds }{
		"never noted": {
			clock: store.Seconds{Compile: 1, Warmup: 3, Sampling: 4, Total: 7.5},
			want:  store.Seconds{Compile: 1, Warmup: 2, Sampling: 4, Total: 7},
		},
		"noted while it warmed up": {
			noted: store.Seconds{Trace: 0.5, Compile: 1, Warmup: 1, Total: 2.5},
			clock: store.Seconds{Compile: 1, Warmup: 3, Sampling: 4, Total: 7},
			want:  store.Seconds{Trace: 0.5, Compile: 1, Warmup: 2, Sampling: 4, Total: 7.5},
		},
		"noted while it sampled": {
			noted: store.Seconds{Trace: 0.5, Compile: 1, Warmup: 2, Sampling: 3, Total: 6.5},
			clock: store.Seconds{Compile: 1, Warmup: 3, Sampling: 4, Total: 7},
			want:  store.Seconds{Trace: 0.5, Compile: 1, Warmup: 2, Sampling: 4, Total: 7.5},
		},
		"noted after the last tick": {
			noted: store.Seconds{Trace: 0.5, Compile: 1, Warmup: 2, Sampling: 4.25, Total: 7.75},
			clock: store.Seconds{Compile: 1, Warmup: 3, Sampling: 4, Total: 7},
			want:  store.Seconds{Trace: 0.5, Compile: 1, Warmup: 2, Sampling: 4.25, Total: 7.75},
		},
	} {
		if got := untilKilled(x.noted, x.clock); got != x.want {
			t.Errorf("%s: %+v, want %+v", name, got, x.want)
		}
	}
}
