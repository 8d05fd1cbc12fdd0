package worker

import (
	"math"
	"testing"
	"time"
)

// TestPace checks that blocks that take longer than the heartbeat interval give a steady speed, not zero followed by a
// spike, and that an idle worker reports none.
func TestPace(t *testing.T) {
	begin := time.Now()
	p := rateMeter{made: begin, at: begin}
	for i, x := range []struct {
		leapfrogs  int64
		used       time.Duration
		rate, busy float64
	}{
		{0, 4 * time.Second, 0, 1},      // the first block is not there yet
		{0, 8 * time.Second, 0, 1},      // nor now
		{600, 12 * time.Second, 100, 1}, // in 6 s
		{600, 14 * time.Second, 100, 0.5},
		{1000, 16 * time.Second, 100, 0.5}, // in 4 s
		{1000, 16 * time.Second, 0, 0},
		{1000, 16 * time.Second, 0, 0},
		{1100, 17 * time.Second, 50, 0.25}, // idle time does not count
	} {
		p.update(begin.Add(time.Duration(i+1)*2*time.Second), x.leapfrogs, x.used, 2)
		if math.Abs(p.rate-x.rate) > 1e-9 || math.Abs(p.busy-x.busy) > 1e-9 {
			t.Errorf("heartbeat %d: %v leapfrogs a second, %v busy, want %v and %v", i, p.rate, p.busy, x.rate, x.busy)
		}
	}
}
