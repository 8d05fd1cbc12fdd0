package dispatch

import "testing"

// TestPackWidth checks that a run has a pack for each slot, and that the packs divide about evenly among the slots.
func TestPackWidth(t *testing.T) {
	for _, c := range []struct{ chains, slots, width int }{
		{4, 2, 1}, {256, 2, 4}, {128, 128, 1}, {128, 1024, 1}, {1000, 160, 4}, {1000, 8, 4}, {4096, 1024, 4}, {256, 0, 1}, {1024, 0, 4},
	} {
		if got := packWidth(c.chains, 0, c.slots, false); got != c.width {
			t.Errorf("%d chains on %d slots: packs of %d, want %d", c.chains, c.slots, got, c.width)
		}
	}
	for chains := 1; chains < 5000; chains += 7 {
		for slots := 1; slots < 1100; slots += 13 {
			width := packWidth(chains, 0, slots, false)
			if packs := (chains + width - 1) / width; packs < min(chains, slots) || packs > max(256, 4*slots) {
				t.Fatalf("%d chains on %d slots: %d packs", chains, slots, packs)
			}
		}
	}
}
