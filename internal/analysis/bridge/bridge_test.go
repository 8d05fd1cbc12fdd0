package bridge

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/engine/wasm"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestMisweightedSlab: a third of the draws lie in a slab with 5 % of the mass, which no search has reported. It gets a
// region of its own, so its mass and the log evidence are right.
func TestMisweightedSlab(t *testing.T) {
	p, err := stan.Read(`parameters { vector[10] x; }
		model { target += log_mix(0.95, normal_lpdf(x | 0, 1), logistic_lpdf(x | 0, 10)); }`, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := p.Function().New(model.F64, "slab", nil)
	if err != nil {
		t.Fatal(err)
	}
	b, err := model.Compile(m, model.Options{})
	if err != nil {
		t.Fatal(err)
	}
	d, err := density.OpenOptimiser(wasm.Engine{}, b, nil, density.History)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	seed := testseed.Shift(uint64(1))
	random := rand.New(rand.NewPCG(seed, 0))
	chain := make([]Draw, 1500)
	for i := range chain {
		x := make([]float64, 10)
		for j := range x {
			if i%3 == 0 {
				x[j] = 10 * math.Log(1/random.Float64()-1)
			} else {
				x[j] = random.NormFloat64()
			}
		}
		at := d.At(x)
		chain[i] = Draw{Position: x, Gradient: at.Gradient, LogDensity: at.LogDensity}
	}
	e, err := Estimate(d, [][]Draw{chain}, nil, seed)
	if err != nil || len(e.Modes) != 2 {
		t.Fatalf("seed %d: %d modes, want 2; error %v", seed, len(e.Modes), err)
	}
	if slab := e.Modes[1]; math.Abs(slab.Mass-0.05) > 4*slab.Error || math.Abs(slab.Draws-1.0/3) > 0.01 {
		t.Errorf("seed %d: mass %.3f and share of the draws %.3f, want 0.05 and 1/3", seed, slab.Mass, slab.Draws)
	}
	if !(math.Abs(e.LogEvidence) < 4.5*e.Error) {
		t.Errorf("seed %d: log evidence %.4f ± %.4f, want 0", seed, e.LogEvidence, e.Error)
	}
}
