package jumps_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/frontend/stan"
	"github.com/drey-sampler/drey/internal/run/local"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestShareOfDraws: a Student-t slab gets its 5 % of the draws, and the log evidence is 0. Without jumps, tempering
// gives it a third and smc all of them. Without the Student-t proposals, smc gives it 10 %.
func TestShareOfDraws(t *testing.T) {
	const share, dim = 0.05, 10
	p, err := stan.Read(`parameters { vector[10] x; }
		model { target += log_mix(0.95, normal_lpdf(x | 0, 1), student_t_lpdf(x | 5, 0, 10)); }
		generated quantities { real slab = dot_self(x) > 45; }`, nil)
	if err != nil {
		t.Fatal(err)
	}
	m, err := p.Function().New(model.F64, "slab", nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, kernel := range []string{"tempering", "smc"} {
		t.Run(kernel, func(t *testing.T) {
			cfg := plan.DefaultConfig()
			cfg.Engine = "wasm"
			cfg.Kernel = kernel
			cfg.Seed = new(testseed.Shift(uint64(1)))
			r, err := local.Run(t.Context(), cfg, modeldata.Model{Model: m}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Draws.Close()
			s, err := results.Summarise(r.Draws, 0.9)
			if err != nil {
				t.Fatal(err)
			}
			se := math.Sqrt(share * (1 - share) / 4000) // the jumps make the draws nearly independent
			if got := s.Parameters[dim].Mean; !(math.Abs(got-share) < 4.5*se) {
				t.Errorf("seed %d: the slab has %.3f of the draws, want %.3f ± %.3f", *cfg.Seed, got, share, se)
			}
			if e := s.Tempering; !(math.Abs(e.LogEvidence) < 4.5*e.Error) {
				t.Errorf("seed %d: log evidence %.4f ± %.4f, want 0", *cfg.Seed, e.LogEvidence, e.Error)
			}
		})
	}
}
