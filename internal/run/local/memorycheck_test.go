package local_test

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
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

// largeTemporaries returns a short run of a model with one parameter, whose gradient has arrays of 1 MB that only the
// engine's memory plan shows.
func largeTemporaries(t *testing.T) (plan.Config, modeldata.Model) {
	cfg := localtest.Config(1)
	cfg.Chains, cfg.Workers, cfg.Warmup, cfg.Draws, cfg.MaxTreeDepth = 4, 4, 2, 2, 1
	return cfg, modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, _ struct{}) {
		x := tensor.Iota(tensor.F64, 0, 125_000).Add(c.Sample("a", dist.Normal(0, 1))).Abs()
		c.Factor("f", x.Div(x.Sum()).Mul(x.Reverse(0)).Sum().Mul(1e-6))
	}, model.Data{})}
}

// TestMemoryPlan: a run is refused if the engine's plan for all its threads does not fit, and the remedy works.
func TestMemoryPlan(t *testing.T) {
	cfg, m := largeTemporaries(t)
	for _, c := range []struct {
		free    int64
		threads int
		want    string
	}{
		{1e6, 1, "MB of memory, and 1.0 MB are free: make its arrays smaller"},
		{roomForTwoThreads, 4, "are free: run fewer chains at once with drey.Workers(2)"},
		{roomForTwoThreads, 2, ""},
	} {
		undo := local.SetFreeMemory(c.free)
		cfg.Workers = c.threads
		_, err := local.Run(t.Context(), cfg, m, nil)
		undo()
		_, refused := errors.AsType[*plan.InputError](err)
		if c.want == "" && err != nil || c.want != "" && (!refused || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%d threads in %d bytes: %v, want %q", c.threads, c.free, err, c.want)
		}
	}
}

// roomForTwoThreads is enough memory for one run of largeTemporaries on two threads, but not on three, nor for two runs.
const roomForTwoThreads = 23e6

// TestFitsShareMemory: a fit waits for memory that another holds, and is refused only if it does not fit alone.
func TestFitsShareMemory(t *testing.T) {
	cfg, m := largeTemporaries(t)
	bind := func() (modeldata.Model, error) { return m, nil }
	f, err := local.NewFitter(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	defer local.SetFreeMemory(1e6)()
	if _, err := f.Fit(t.Context(), bind); err == nil || !strings.HasPrefix(err.Error(), "sampling this model takes") {
		t.Errorf("without room: %v", err)
	}
	defer local.SetFreeMemory(roomForTwoThreads)()
	release, err := f.Reserve(t.Context(), bind)
	if err != nil {
		t.Fatal(err)
	}
	var fits sync.WaitGroup
	for range 3 {
		fits.Go(func() {
			if _, err := f.Fit(t.Context(), bind); err != nil {
				t.Error(err)
			}
		})
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := f.Reserve(cancelled, bind); !errors.Is(err, context.Canceled) {
		t.Errorf("a second fit did not wait: %v", err)
	}
	release()
	fits.Wait()
}
