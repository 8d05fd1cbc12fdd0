package local_test

import (
	"context"
	"errors"
	"path/filepath"
	"testing"

	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/transport"
)

// together is a run with enough chains for pooled adaptation to be the default.
func together(seed uint64) plan.Config {
	cfg := localtest.Short(seed)
	cfg.Chains, cfg.Warmup = 18, 450
	return cfg
}

// TestPooled checks that the draws of a pooled run depend on neither the number of workers nor the pack width, that
// pooling is recorded, and that the draws differ from those of per-chain adaptation.
func TestPooled(t *testing.T) {
	dir := localtest.Run(t, together(5))
	want := digests(t, dir)
	for name, change := range map[string]func(*plan.Config){
		"one worker": func(c *plan.Config) { c.Workers = 1 }, "seven workers": func(c *plan.Config) { c.Workers = 7 },
		"packs of 5": func(c *plan.Config) { c.Batch = 5 }, "pooled": func(c *plan.Config) { c.Adapt = plan.AdaptPooled },
	} {
		cfg := together(5)
		change(&cfg)
		if got := digests(t, localtest.Run(t, cfg)); got != want {
			t.Errorf("%s: digests %v, want %v", name, got, want)
		}
	}
	cfg := together(5)
	cfg.Adapt = plan.AdaptPerChain
	alone := localtest.Run(t, cfg)
	if got := digests(t, alone); got[0] == want[0] || got[1] == want[1] {
		t.Error("chains that adapt on their own have the same draws")
	}
	single := localtest.Short(5)
	single.Chains = 1
	for dir, want := range map[string]string{dir: plan.AdaptPooled, alone: plan.AdaptPerChain, localtest.Run(t, single): plan.AdaptPerChain} {
		if r, err := store.ReadRun(dir); err != nil || r.Settings.Adapt != want {
			t.Errorf("adaptation %q is recorded, want %q (%v)", r.Settings.Adapt, want, err)
		}
	}
	cfg.Adapt = "alone"
	if cfg.Validate() == nil {
		t.Error("an unknown adaptation is taken")
	}
}

// TestPooledResume checks that a pooled run that is interrupted up to five times in warmup and three times later, then
// extended, has the draws of an uninterrupted one.
func TestPooledResume(t *testing.T) {
	defer local.QuickEvents()()
	cfg := together(9)
	cfg.Draws, cfg.Thin, cfg.Batch = 400, 16, 4
	want := digests(t, localtest.Run(t, cfg))
	cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), 300
	stop := errors.New("enough")
	warmup, sampling := 0, 0
	for {
		ctx, cancel := context.WithCancelCause(context.Background())
		events := func(p local.Progress) {
			if p.Status.State.Ended() {
				return
			}
			switch {
			case p.Status.State == transport.Warming:
				if warmup == 5 {
					return
				}
				warmup++
			case sampling < 3:
				sampling++
			default:
				return
			}
			cancel(stop)
		}
		var r *local.Result
		var err error
		if warmup+sampling == 0 {
			r, err = local.Run(ctx, cfg, localtest.Schools(t), events)
		} else {
			r, err = local.Resume(ctx, cfg.Dir, localtest.Schools(t), events)
		}
		cancel(nil)
		if r != nil {
			r.Draws.Close()
		}
		if err == nil {
			break
		}
		if !errors.Is(err, stop) || r == nil {
			t.Fatal(err)
		}
	}
	r, err := local.Extend(context.Background(), cfg.Dir, 100, localtest.Schools(t), nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Draws.Close()
	if got := digests(t, cfg.Dir); got != want || warmup+sampling == 0 {
		t.Errorf("after %d stops in warmup and %d in sampling: digests %v, want %v", warmup, sampling, got, want)
	}
	t.Logf("%d stops in warmup, %d in sampling", warmup, sampling)
}

// TestShortWarmups checks that after the shortest possible warmups chains get a metric and a step size, or keep the
// ones they have.
func TestShortWarmups(t *testing.T) {
	for warmup := range 4 {
		for _, chains := range []int{1, 2} {
			cfg := localtest.Short(1)
			cfg.Warmup, cfg.Chains, cfg.Draws = warmup, chains, 5
			if r, err := store.ReadRun(localtest.Run(t, cfg)); err != nil || r.State != store.Done {
				t.Errorf("%d transitions, %d chains: %v, %v", warmup, chains, r, err)
			}
		}
	}
}
