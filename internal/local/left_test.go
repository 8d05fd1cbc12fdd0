package local

import (
	"math"
	"testing"
	"time"
)

// TestSecondsLeft checks that the remaining work is divided among the chains that run at once, but that no chain is
// assumed to be faster than it is alone.
func TestSecondsLeft(t *testing.T) {
	// 500 of 1000 draws, in the given sampling time, after one second of warmup.
	half := func(took time.Duration) chainProgress {
		c := at(1500, 7)
		c.WarmupTime, c.SampleTime = time.Second, took
		return c
	}
	before := half(time.Second) // 400 of them were made before the run was resumed
	before.WarmupTime, before.first = 0, 1400
	for name, c := range map[string]struct {
		chains  []chainProgress
		elapsed float64
		want    float64
	}{
		"two at once":         {[]chainProgress{half(2 * time.Second), half(2 * time.Second), half(2 * time.Second), half(2 * time.Second)}, 6, 4},
		"one is slow":         {[]chainProgress{at(2000, 7), at(2000, 7), half(9 * time.Second)}, 10, 9},
		"one has yet to move": {[]chainProgress{half(time.Second), at(0, 0)}, 2, 2},
		"it went on":          {[]chainProgress{before}, 1, 5},
		"nothing has moved":   {[]chainProgress{at(0, 0)}, 1, math.NaN()},
		"nothing is left":     {[]chainProgress{at(2000, 7)}, 1, math.NaN()},
	} {
		if got := secondsLeft(c.chains, c.elapsed); !(math.Abs(got-c.want) < 1e-9) && !(math.IsNaN(got) && math.IsNaN(c.want)) {
			t.Errorf("%s: %v s, want %v", name, got, c.want)
		}
	}
}
