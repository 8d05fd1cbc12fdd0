package library

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/pkg/diag"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestAutoChains checks that a run stops at the same draw in memory and on disk, and that naming the chains and the
// kernel repeats it on another number of cores.
func TestAutoChains(t *testing.T) {
	run := func(options ...drey.Option) *drey.Posterior {
		p, err := drey.Sample(t.Context(), EightSchools, schoolsData(), append(options, drey.Seed(testseed.Shift(4)))...)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { p.Close() })
		return p
	}
	for kernel, chains := range map[string]int{"split": 6, "lockstep": 18} {
		auto := []drey.Option{drey.AutoChains(), drey.Workers(6)}
		if kernel == "lockstep" { // the plan prefers a transport map for this model
			auto = append(auto, drey.Kernel(kernel))
		}
		memory := run(auto...)
		shape := memory.Draws("mu").Shape()
		if shape[0] != chains || shape[1] >= 1000 {
			t.Fatalf("%d chains of %d draws, want %d that stop early", shape[0], shape[1], chains)
		}
		if text := memory.Summary().String(); strings.Contains(text, "effective sample size") || strings.Contains(text, "R-hat is") {
			t.Errorf("the run stopped before it had converged:\n%s", text)
		}
		disk := run(append(auto, drey.Out(filepath.Join(t.TempDir(), "run")))...)
		same(t, "mu on disk", memory.Draws("mu"), disk.Draws("mu"))
		named := run(drey.Chains(chains), drey.Kernel(kernel), drey.Draws(shape[1]), drey.Workers(1))
		same(t, "mu with named chains", memory.Draws("mu"), named.Draws("mu"))
	}
}

// TestJoinedChains: ArviZ's groups of a converged run have four chains that pass the standard R-hat. Chains in two
// modes stay apart, and so do chains whose number was given.
func TestJoinedChains(t *testing.T) {
	const chains = 8
	mirrored := func(c *model.Context, _ struct{}) {
		x := c.Sample("x", dist.Normal(0, 10))
		c.Observe("y", dist.Normal(x.Mul(x), 1), 100.0)
	}
	for name, c := range map[string]struct {
		chains drey.Option
		other  float64 // the initial value of every second chain
		want   int
	}{
		"one mode":  {drey.AutoChains(), 10, 4},
		"two modes": {drey.AutoChains(), -10, chains},
		"given":     {drey.Chains(chains), 10, chains},
	} {
		starts := slices.Repeat([]map[string]any{{"x": 10.0}, {"x": c.other}}, chains/2)
		p, err := drey.Sample(t.Context(), mirrored, nil, c.chains, drey.Kernel("nuts"), drey.Init(starts...), drey.Seed(testseed.Shift(1)))
		if err != nil {
			t.Fatal(err)
		}
		defer p.Close()
		groups, err := p.InferenceData(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		x := groups["posterior"].Variables["x"]
		for _, v := range []drey.Variable{x, groups["sample_stats"].Variables["lp"], groups["log_likelihood"].Variables["y"]} {
			if want := []int{c.want, len(x.Values) / c.want}; !slices.Equal(v.Shape, want) {
				t.Errorf("%s: shape %v, want %v", name, v.Shape, want)
			}
		}
		if rhat := diag.RHat(slices.Collect(slices.Chunk(x.Values, x.Shape[1]))); (rhat <= diag.MaxRHat) != (c.other > 0) {
			t.Errorf("%s: R-hat %v", name, rhat)
		}
	}
}
