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

// TestFirstEstimate follows a chain whose first 100 transitions take 2.5 s each and the others 50 ms, 345 s in all.
// The mean since the start would predict 80 minutes.
func TestFirstEstimate(t *testing.T) {
	var p progressReporter
	first := int64(0)
	for n := int64(1); n < 1000; n++ {
		c := at(n, 7)
		c.WarmupTime = time.Duration(min(n, 100))*2500*time.Millisecond + time.Duration(max(0, n-100))*50*time.Millisecond
		chains := []chainProgress{c}
		p.observe(chains)
		got, want := secondsLeft(chains, c.WarmupTime.Seconds()), 0.05*float64(2000-n)
		if first == 0 && !math.IsNaN(got) {
			first = n
		}
		if first > 0 && !(math.Abs(got-want) < 1e-6) {
			t.Fatalf("after %d transitions: %v s left, want %v", n, got, want)
		}
	}
	if first == 0 || first > 200 {
		t.Errorf("the first estimate came after %d transitions", first)
	}
}
