package prepared

import (
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestWidths checks that packs are balanced and follow the device's or the user's width.
func TestWidths(t *testing.T) {
	large := []model.Column{{Bytes: make([]byte, 8<<20)}}
	if got, _ := batchWidth(plan.Config{Run: settings.Run{Settings: settings.Settings{Chains: 4}, Workers: 2}}, "wasm", 0, large); got != 2 {
		t.Errorf("4 chains of large data on two cores: packs of %d, want 2", got)
	}
	for _, c := range []struct {
		engine              string
		chains, asked, want int
	}{
		{"wasm", 1000, 0, 1}, {"wasm", 5, 9, 5}, {"xla:cpu", 40, 0, 40}, {"xla:cpu", 100, 0, 50}, {"xla:cpu", 10_000, 0, 64},
		{"xla:cpu", 10_000, 256, 256}, {"xla:cuda", 1000, 0, 1000}, {"xla:cuda", 1500, 0, 750},
	} {
		if got, _ := batchWidth(plan.Config{Run: settings.Run{Settings: settings.Settings{Chains: c.chains, Batch: c.asked}}}, c.engine, 0, nil); got != c.want {
			t.Errorf("%d chains on %s, %d asked for: packs of %d, want %d", c.chains, c.engine, c.asked, got, c.want)
		}
	}
}
