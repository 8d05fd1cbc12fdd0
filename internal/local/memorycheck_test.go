package local_test

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/local"
	"github.com/drey-sampler/drey/internal/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/engines"
	"github.com/drey-sampler/drey/internal/sampler/plan"
)

// TestRoom: chains and draws that can't fit in memory are refused before any is made.
func TestRoom(t *testing.T) {
	defer local.SetFreeMemory(1 << 30)()
	for _, c := range []struct {
		chains, draws int
		dir           string
		want          string
	}{
		{1 << 20, 10, t.TempDir(), "1048576 chains of this model take about "},
		{4, 100_000_000, "", "4 × 100000000 draws take "},
	} {
		cfg := plan.DefaultConfig()
		cfg.Chains, cfg.Draws, cfg.Dir, cfg.Engine = c.chains, c.draws, c.dir, engines.Wasm
		_, err := local.Run(t.Context(), cfg, localtest.Schools(t), nil)
		if err == nil || !strings.HasPrefix(err.Error(), c.want) || !strings.Contains(err.Error(), "1.1 GB are free") {
			t.Errorf("%d chains of %d draws: %v", c.chains, c.draws, err)
		}
	}
}
