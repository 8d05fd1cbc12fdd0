package local_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/store"
)

// TestXLAPack compares 64 chains vectorised by XLA with the exact posterior, in one pack and in several including
// narrower ones. No draws are lost, even when the run is extended.
func TestXLAPack(t *testing.T) {
	require.SlowXLA(t)
	if err := xla.Built(); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	if _, err := plugin.Find("cpu"); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	cfg := localtest.Config(20260102)
	cfg.Chains, cfg.Warmup, cfg.Draws, cfg.Engine = 64, 300, 250, "xla:cpu"
	cfg.Kernel = "chees" // a transport map would leave no warmup to test
	for _, batch := range []int{0, 25} {
		cfg.Batch, cfg.Dir, cfg.Save = batch, t.TempDir(), everySite()
		var announced atomic.Bool
		cfg.Stage = func(text string, took time.Duration) {
			if strings.HasPrefix(text, "compiling") && took == 0 {
				announced.Store(true)
			}
		}
		r, err := local.Run(context.Background(), cfg, localtest.Schools(t), func(local.Progress) {})
		if err != nil {
			t.Fatal(err)
		}
		if !announced.Load() {
			t.Error("the run did not say at once that it was compiling")
		}
		compareWithExact(t, cfg, r)
		want := batch
		if batch == 0 {
			want = 64
		}
		if run := r.Draws.Run(); run.Settings.Batch != want || run.Counts.Leapfrogs < int64(2*cfg.Chains*cfg.Draws) || r.Draws.Notice(store.Sampling) != "" {
			t.Errorf("batches of %d, %+v, %q", run.Settings.Batch, run.Counts, r.Draws.Notice(store.Sampling))
		}
		if err := r.Draws.Close(); err != nil {
			t.Error(err)
		}
	}
	r, err := local.Extend(context.Background(), cfg.Dir, 7, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	if n := r.Draws.Len(store.Sampling); n != 257 || r.Draws.Run().Settings.Batch != 25 {
		t.Errorf("extended to %d draws, in batches of %d", n, r.Draws.Run().Settings.Batch)
	}
	if err := r.Draws.Close(); err != nil {
		t.Error(err)
	}
}
