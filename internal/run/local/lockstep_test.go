package local_test

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/cluster/sink"
	"github.com/drey-sampler/drey/internal/dev/require"
	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

func lockstepConfig(t *testing.T, chains, draws int) plan.Config {
	cfg := localtest.Config(12)
	cfg.Chains, cfg.Draws = chains, draws
	if err := cfg.SetKernel("lockstep"); err != nil {
		t.Fatal(err)
	}
	return cfg
}

// TestLockstepResumed interrupts a run in a round of its warmup. Resumed and extended, it has the draws of a longer one.
func TestLockstepResumed(t *testing.T) {
	defer local.QuickEvents()()
	cfg := lockstepConfig(t, 128, 9)
	want := localtest.Run(t, cfg)
	cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), 5
	stop := errors.New("enough")
	ctx, cancel := context.WithCancelCause(t.Context())
	defer cancel(nil)
	r, err := local.Run(ctx, cfg, localtest.Schools(t), func(p local.Progress) {
		if s := p.Status; s.State == transport.Warming && s.Windows == 0 && s.Window > 0 {
			if p.Share() != 0 || !strings.HasPrefix(s.Phase, "warmup, round ") {
				t.Errorf("the phase is %q, and a share of %v is done", s.Phase, p.Share())
			}
			if at, err := sink.Look(cfg.Dir); err != nil || !strings.HasPrefix(at.Phase, "warmup") {
				t.Errorf("another process sees %+v, %v", at, err)
			}
			cancel(stop)
		}
	})
	if !errors.Is(err, stop) || r == nil {
		t.Fatalf("no round was reported: %v", err)
	}
	if _, err := os.Stat(filepath.Join(cfg.Dir, store.StatusFile)); err == nil {
		t.Error("the status file outlives the run")
	}
	r.Draws.Close()
	if r, err = local.Resume(t.Context(), cfg.Dir, localtest.Schools(t), nil); err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
	if r, err = local.Extend(t.Context(), cfg.Dir, 4, localtest.Schools(t), nil); err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
	if got, want := digests(t, cfg.Dir), digests(t, want); got != want {
		t.Errorf("digests %v, want %v", got, want)
	}
}

// TestXLALockstep runs the rounds in lanes, of which the last call leaves some spare, and compares the posterior mean of
// mu, which is 4.4 with an sd of 3.3. The chains are independent, so their means give the Monte Carlo error.
func TestXLALockstep(t *testing.T) {
	require.SlowXLA(t)
	if err := xla.Built(); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	if _, err := plugin.Find("cpu"); err != nil {
		require.Skip(t, "xla", err.Error())
	}
	cfg := lockstepConfig(t, 64, 40)
	cfg.Engine, cfg.Batch = "xla:cpu", 25
	r, err := local.Run(t.Context(), cfg, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	var means []float64
	for chain := range slices.Chunk(localtest.Elements(t, r.Draws, "mu", 0), cfg.Draws) {
		mean, _ := localtest.MeanAndSD(chain)
		means = append(means, mean)
	}
	mean, sd := localtest.MeanAndSD(means)
	if r.State != store.Done || !(sd < 2) || !(math.Abs(mean-4.4) < 4*sd/math.Sqrt(float64(len(means)))) {
		t.Errorf("%s: the chains' means of mu are %.2f ± %.2f", r.State, mean, sd)
	}
}
