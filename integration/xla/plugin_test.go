package xla_test

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/engine/xla"
	"github.com/drey-sampler/drey/internal/engine/xla/plugin"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/store"
)

// drawsOf returns the draws of a run of groupedModel, and closes it.
func drawsOf(t *testing.T, r *local.Result, err error) ([]float64, store.Run) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Draws.Close()
	return localtest.Elements(t, r.Draws, "a", 1), *r.Draws.Run()
}

// TestResumeKeepsPacking extends a run that was packed for a small device on a large one. Its draws are those of one run on
// the small device.
func TestResumeKeepsPacking(t *testing.T) {
	const small = "1x3MB"
	cfg, m := onVirtual(t, small), groupedModel(t, 20_000)
	cfg.Chains, cfg.Warmup, cfg.Draws, cfg.StepSize, cfg.MaxTreeDepth = 8, 0, 12, 0.005, 3
	r, err := local.Run(t.Context(), cfg, m, nil)
	want, whole := drawsOf(t, r, err)
	if whole.Packing == nil || whole.Packing.Tiles == 0 {
		t.Fatalf("the packing is %+v, want tiles", whole.Packing)
	}
	cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), 4
	r, err = local.Run(t.Context(), cfg, m, nil)
	drawsOf(t, r, err)
	t.Setenv(xla.VirtualVariable, "1x500MB")
	r, err = local.Extend(t.Context(), cfg.Dir, 8, m, nil)
	got, run := drawsOf(t, r, err)
	if !reflect.DeepEqual(run.Packing, whole.Packing) || !slices.Equal(got, want) {
		t.Errorf("the packing is %+v, want %+v; the same draws: %t", run.Packing, whole.Packing, slices.Equal(got, want))
	}
}

// TestPluginLeavesWasmAlone runs a model whose rows wasm shares among its cores, with plugins that are never loaded or
// don't load. The plan and the draws are those without a plugin.
func TestPluginLeavesWasmAlone(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	t.Setenv(plugin.DirVariable, "")
	t.Setenv("CUDA_VISIBLE_DEVICES", "")
	m := groupedModel(t, 500_000)
	run := func(named string) ([]float64, store.Run) {
		t.Setenv(plugin.Variable, named)
		cfg := localtest.Config(7)
		cfg.Engine, cfg.Kernel, cfg.Chains, cfg.Warmup, cfg.Draws = "auto", "split", 2, 10, 10
		r, err := local.Run(t.Context(), cfg, m, nil)
		return drawsOf(t, r, err)
	}
	want, bare := run("")
	if !strings.Contains(bare.Plan.Summary, "shared rows") {
		t.Fatalf("the plan is %s", bare.Plan.Summary)
	}
	for _, name := range []string{"xla_cuda_plugin.so", "xla_cpu_pjrt.so"} {
		path := filepath.Join(t.TempDir(), name)
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		got, with := run(path)
		if !reflect.DeepEqual(with.Plan, bare.Plan) || !reflect.DeepEqual(with.Settings, bare.Settings) || !slices.Equal(got, want) {
			t.Errorf("with %s the plan is %q, want %q; the same draws: %t", name, with.Plan.Summary, bare.Plan.Summary, slices.Equal(got, want))
		}
	}
}
