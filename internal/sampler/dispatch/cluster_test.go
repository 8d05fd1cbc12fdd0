package dispatch

import (
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/transport"
)

// TestManifest checks that a cluster's manifest has the run's stop rule, blocks that make no extra draws, and no extra
// warmup blocks for a short run.
func TestManifest(t *testing.T) {
	for draws, block := range map[int]uint32{0: 10, 1: 1, 7: 7, 15: 5, 100: 10, 1000: 50, 100_000: 100} {
		cfg := plan.DefaultConfig()
		cfg.Draws, cfg.Warmup, cfg.StopRHat, cfg.StopESS = draws, 1000, 1.01, 400
		_, m, err := Manifest(cfg, pairModel(t), DefaultClusterOptions())
		if err != nil {
			t.Fatal(err)
		}
		if m.Block != block || uint32(draws)%m.Block != 0 {
			t.Errorf("%d draws in blocks of %d, want %d", draws, m.Block, block)
		}
		if want := (transport.StopRule{RHat: 1.01, ESS: 400, Every: 1}); m.Stop != want {
			t.Errorf("the rule is %+v, want %+v", m.Stop, want)
		}
		if len(m.Warmup) > 25 { // its windows are cut, too
			t.Errorf("%d draws: warmup has %d blocks", draws, len(m.Warmup))
		}
	}
}

// TestBlocksOfManyPacks checks that quick blocks get longer with the number of packs, up to the usual limit.
func TestBlocksOfManyPacks(t *testing.T) {
	for chains, block := range map[int]uint32{1: 20, 12: 20, 32: 50, 256: 100} {
		cfg := plan.DefaultConfig()
		cfg.Kernel, cfg.Chains, cfg.Draws = "nuts", chains, 400
		if _, m, err := Manifest(cfg, pairModel(t), DefaultClusterOptions()); err != nil || m.Block != block {
			t.Errorf("%d chains: %+v, want blocks of %d; error %v", chains, m, block, err)
		}
	}
}

// TestPacksOfACluster checks that unbatched chains get their own packs where possible, to occupy all cores, and that
// batched ones stay together.
func TestPacksOfACluster(t *testing.T) {
	for _, x := range []struct {
		chains, batch int
		engine        string
		lanes         bool // of the workers that are there
		width         uint32
	}{
		{1, 0, "auto", false, 1}, {4, 0, "auto", false, 1}, {4, 0, "wasm", true, 1}, {4, 0, "auto", true, 4}, {4, 0, "xla", false, 4}, {4, 3, "auto", false, 3},
		{64, 0, "auto", false, 1}, {257, 0, "wasm", false, 2}, {64, 0, "xla:cuda", false, 8}, {1000, 0, "auto", false, 4}, {1000, 0, "xla", false, 63},
	} {
		cfg, opts := plan.DefaultConfig(), DefaultClusterOptions()
		cfg.Chains, cfg.Batch, cfg.Engine, opts.Lanes = x.chains, x.batch, x.engine, x.lanes
		_, m, err := Manifest(cfg, pairModel(t), opts)
		if err != nil {
			t.Fatal(err)
		}
		if m.Width != x.width {
			t.Errorf("%+v: packs of %d chains", x, m.Width)
		}
	}
}

// TestEngineReason checks the reasons for the engine and the batch size, which differ between local and cluster runs.
func TestEngineReason(t *testing.T) {
	p, err := prepared.New(plan.DefaultConfig(), pairModel(t))
	if err != nil {
		t.Fatal(err)
	}
	cluster := clusterReasons(p.Reasons, p.Config.Engine)
	if !strings.HasPrefix(p.Reasons["engine"], "wasm") || cluster["engine"] != clusterEngineReason || cluster["batch"] != clusterBatchReason {
		t.Errorf("local: %q; cluster: %q", p.Reasons, cluster)
	}
}

func pairModel(t *testing.T) modeldata.Model {
	t.Helper()
	m, err := model.New("pair", model.F64.Float(), func(c *model.Context, _ struct{}) { c.Plate("n", 2).Sample("x", dist.Normal(0, 1)) }, nil)
	if err != nil {
		t.Fatal(err)
	}
	return modeldata.Model{Model: m}
}
