package dispatch

import "testing"

func TestSlowPassesGetShortBlocks(t *testing.T) {
	for _, c := range []struct {
		drawSeconds float64
		sharesRows  bool
		want        int
	}{{0, true, 100}, {0.1, true, 100}, {2, true, 30}, {100, true, 10}, {100, false, 100}} {
		if got := clusterBlock(4000, 1, c.drawSeconds, c.sharesRows); got != c.want {
			t.Errorf("%+v: blocks of %d draws", c, got)
		}
	}
}
