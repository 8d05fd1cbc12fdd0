package xla_test

import (
	"bytes"
	"math"
	"path/filepath"
	"slices"
	"testing"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/prepared"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// correlatedErrors is a nonlinear regression whose errors have a known Cholesky factor. Its solves have the static bound of a large
// Gaussian process, but take a fraction of the time.
func correlatedErrors(t *testing.T) modeldata.Model {
	const n = 900
	x, y, factor := make([]float64, n), make([]float64, n), make([][]float64, n)
	for i := range n {
		x[i] = float64(i) / n
		y[i] = 2*math.Exp(-3*x[i]) + math.Sin(float64(i*i))
		factor[i] = make([]float64, n)
		factor[i][i/2] = 0.3
		factor[i][i] = 1
	}
	type columns struct{ X, Y, Factor tensor.Value }
	return modeldata.Model{Model: localtest.Bind(t, func(c *model.Context, d columns) {
		height, length, noise := c.Sample("height", dist.Normal(0, 5)), c.Sample("length", dist.LogNormal(0, 1)), c.Sample("noise", dist.LogNormal(0, 1))
		z := d.Factor.TriangularSolve(d.Y.Sub(d.X.Div(length).Neg().Exp().Mul(height)), true, false).Div(noise)
		c.Factor("errors", z.Dot(z).Mul(-0.5).Sub(noise.Log().Mul(float64(n))))
	}, model.Data{"x": x, "y": y, "factor": factor})}
}

// TestDeviceExplores plans a model whose audit, map and checks are left to the device. They find what the host does. A second run with
// the same seed has the same map, and is extended and checked.
func TestDeviceExplores(t *testing.T) {
	cfg, m := onVirtual(t, "1x4000MB"), correlatedErrors(t)
	cfg.Kernel, cfg.Chains, cfg.Warmup, cfg.Draws = "split", 2, 20, 30
	cfg.Engine = "wasm"
	onHost, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer onHost.Draws.Close()
	cfg.Engine = "xla:cpu"
	planned, err := prepared.New(cfg, m)
	if err != nil {
		t.Fatal(err)
	}
	if engines.Usage(planned.Engines.Main).Calls == 0 {
		t.Error("the device was not used")
	}

	cfg.Dir, cfg.Draws = filepath.Join(t.TempDir(), "run"), 20
	first, err := local.Run(t.Context(), cfg, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	// Rounding reaches a mode through differences of gradients, whose steps are about 10⁻⁴.
	got, want := first.Draws.Run().ModeSearch, onHost.Draws.Run().ModeSearch
	isClose := func(a, b float64) bool { return math.Abs(a-b) < 1e-6 }
	if got.Optima != want.Optima || len(got.Position) != 3 || !slices.EqualFunc(got.Position, want.Position, isClose) {
		t.Errorf("the search has found %+v, and on the host %+v", got, want)
	}
	var stored plan.Config
	if err := modeldata.ReadDocuments(&stored, cfg.Dir, first.Draws.Run()); err != nil || !bytes.Equal(stored.Map.Text, planned.Config.Map.Text) {
		t.Errorf("the same seed gives another map (%v)", err)
	}
	begun := localtest.Elements(t, first.Draws, "length", 0)[:cfg.Draws]
	first.Draws.Close()
	extended, err := local.Extend(t.Context(), cfg.Dir, 10, m, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer extended.Draws.Close()
	run := extended.Draws.Run()
	if !slices.Equal(localtest.Elements(t, extended.Draws, "length", 0)[:cfg.Draws], begun) || run.Settings.Draws != 30 {
		t.Errorf("the extended run has %d draws, or other first ones", run.Settings.Draws)
	}
	if run.TailCheck == nil || run.TailCheck.MissedMass != 0 {
		t.Errorf("the check of the tails is %+v: %+v", run.TailCheck, run.ChecksNotMade)
	}
}
