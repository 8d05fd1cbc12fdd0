package local_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
)

// TestLongRun checks that a run of many blocks, which reuses their memory once they are on disk, has the same draws as
// an in-memory run.
func TestLongRun(t *testing.T) {
	cfg := localtest.Config(5)
	cfg.Chains, cfg.Warmup, cfg.Draws = 3, 200, 70_000
	var want [][]float64
	for _, dir := range []string{"", filepath.Join(t.TempDir(), "run")} {
		cfg.Dir = dir
		r, err := local.Run(t.Context(), cfg, localtest.Schools(t), nil)
		if err != nil {
			t.Fatal(err)
		}
		var got [][]float64
		for chain := range cfg.Chains {
			got = append(got, column(t, r.Draws, chain))
		}
		r.Draws.Close()
		if want == nil {
			want = got
		}
		for chain := range got {
			if len(got[chain]) != cfg.Draws || !slices.Equal(got[chain], want[chain]) {
				t.Errorf("chain %d has %d draws on disk that are not those in memory", chain, len(got[chain]))
			}
		}
	}
}
