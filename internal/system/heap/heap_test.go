package heap

import "testing"

func TestGCPercent(t *testing.T) {
	const mb = 1 << 20
	for _, c := range []struct {
		live, scanned uint64
		want          int
	}{{0, 0, 100}, {40 * mb, mb, 100}, {192 * mb, mb, 25}, {2000 * mb, mb, minGCPercent}, {2000 * mb, 1000 * mb, 25}} {
		if got := gcPercent(c.live, c.scanned); got != c.want {
			t.Errorf("%d bytes live, %d scanned: %d %%, want %d", c.live, c.scanned, got, c.want)
		}
	}
}
