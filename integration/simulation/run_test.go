package simulation

import (
	"context"
	"fmt"
	"sync"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/dispatch"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
	"github.com/drey-sampler/drey/pkg/transport/memory"
)

// run is a submission with pooled warmup, and the draws that it must end with.
type run struct {
	inputs   [][]byte
	manifest []byte
	want     [][]float64

	requested bool // a worker submits it, for a request

	// Only a run on streamed rows has the fields below.
	rows    *shards.Source
	table   shards.Table
	digests []shards.Digest
}

type observations struct {
	Y tensor.Value `drey:"y"`
}

// newRun returns a run of three packs with so many parameters.
func newRun(t *testing.T, parameters int) *run {
	t.Helper()
	m, err := model.New("means", tensor.F64, func(c *model.Context, d observations) {
		rows := c.Plate("row", d.Y.Dim(0))
		rows.Sample("mean", dist.Normal(d.Y, 1))
	}, model.Data{"y": make([]float64, parameters)})
	if err != nil {
		t.Fatal(err)
	}
	return prepareRun(t, runConfig(), modeldata.Model{Model: m})
}

func runConfig() plan.Config {
	seed, cfg := uint64(74), plan.DefaultConfig()
	cfg.Kernel, cfg.Chains, cfg.Batch, cfg.Warmup, cfg.Draws, cfg.Seed, cfg.Engine = "mala", 5, 2, 45, 20, &seed, engines.Wasm
	cfg.Adapt = plan.AdaptPooled
	return cfg
}

// prepareRun samples a model on this machine, and records its submission.
func prepareRun(t *testing.T, cfg plan.Config, m modeldata.Model) *run {
	t.Helper()
	alone, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	j, manifest, err := dispatch.Manifest(cfg, m, dispatch.DefaultClusterOptions())
	if err != nil {
		t.Fatal(err)
	}
	manifest.Block = 10
	inputs := &recorder{}
	must(j.Put(t.Context(), inputs, manifest))
	text, err := transport.Encode(manifest)
	must(err)
	want, err := drawsOf(alone.Draws)
	must(err)
	return &run{inputs: inputs.all, manifest: text, want: want}
}

// recorder remembers what is put.
type recorder struct {
	memory.Objects
	all [][]byte
}

func (r *recorder) Put(ctx context.Context, data []byte) (transport.Digest, error) {
	r.all = append(r.all, append([]byte{}, data...))
	return r.Objects.Put(ctx, data)
}

// drawsOf returns each chain's draws of the first parameter and of the log density, which depends on all.
func drawsOf(d results.Draws) (out [][]float64, err error) {
	site, err := d.Site("mean", store.Sampling)
	if err != nil {
		return nil, err
	}
	density, err := d.Stat("lp", store.Sampling)
	if err != nil {
		return nil, err
	}
	for _, a := range []results.Array{site, density} {
		chains, err := a.Element(0)
		if err != nil {
			return nil, err
		}
		out = append(out, chains...)
	}
	return out, nil
}

// sharing is the wasm engine, which compiles each program once for all workers.
type sharing struct {
	wasm.Engine
	compiled *sync.Map
}

var shared = sharing{compiled: new(sync.Map)}

func (s sharing) Compile(f *tensor.Func, opt engine.Options) (engine.Executable, error) {
	key := fmt.Sprint(f.Digest(), opt)
	exe, ok := s.compiled.Load(key)
	if !ok {
		fresh, err := s.Engine.Compile(f, opt)
		if err != nil {
			return nil, err
		}
		exe, _ = s.compiled.LoadOrStore(key, kept{fresh})
	}
	return exe.(kept), nil
}

// kept is an executable that survives Close.
type kept struct{ engine.Executable }

func (kept) Close() error { return nil }
