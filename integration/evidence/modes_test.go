package evidence

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/view/summary"
)

// spikeAndSlab returns a program in which a share of x comes from the slab, a log density, and the rest is standard normal.
func spikeAndSlab(dim int, share float64, slab string) string {
	return fmt.Sprintf(`parameters { vector[%d] x; vector[3] z; }
		model { z ~ std_normal(); target += log_mix(%g, %s, normal_lpdf(x | 0, 1)); }`, dim, share, slab)
}

// corners returns a program with 2^dim modes. One with k positive elements has the mass 0.7^k 0.3^(dim - k).
func corners(dim int) string {
	return fmt.Sprintf(`parameters { vector[%d] x; }
		model { for (i in 1:size(x)) target += log_mix(0.3, normal_lpdf(x[i] | -3, 0.2), normal_lpdf(x[i] | 3, 0.2)); }`, dim)
}

func fullDraws(c *plan.Config) { c.Warmup = 150 }

// TestWideComponent: a component without a maximum of its own gets its weight. Without jumps, smc loses the slab of the
// first target and the spike of the second.
func TestWideComponent(t *testing.T) {
	for _, x := range []struct {
		kernel       string
		dim          int
		share, width float64
	}{{"smc", 1, 0.05, 100}, {"smc", 10, 0.05, 10}, {"tempering", 3, 0.2, 1000}} {
		m := compile(t, spikeAndSlab(x.dim, x.share, fmt.Sprintf("normal_lpdf(x | 0, %g)", x.width)), nil)
		s, _ := sample(t, m, x.kernel, 1, fullDraws)
		variance, fourth := x.share*x.width*x.width+1-x.share, 3*(x.share*math.Pow(x.width, 4)+1-x.share)
		se := math.Sqrt((fourth - variance*variance) / 4000 / (4 * variance)) // of the sd of independent draws
		if got := s.Parameters[0].SD; math.Abs(got-math.Sqrt(variance)) > 4*se || math.Abs(s.Tempering.LogEvidence) > 4*s.Tempering.Error {
			t.Errorf("%+v: sd %.3g, want %.3g ± %.2g; %+v", x, got, math.Sqrt(variance), se, s.Tempering)
		}
		modes := s.Tempering.Bridge.Modes
		if len(modes) != 2 || !strings.HasPrefix(modes[1].Near, fmt.Sprintf("x[1] = 0 ± %g", x.width)) || says(s, "posterior") {
			t.Errorf("%+v: %+v, %q", x, modes, summary.Advice(s))
		}
	}
}

// TestLostComponent: the search misses the first slab, which no barrier separates from the spike. The second has such
// heavy tails that particles stay in them. The draws are then wrong, and the summary says so.
func TestLostComponent(t *testing.T) {
	for program, want := range map[string]string{
		spikeAndSlab(1, 0.05, "double_exponential_lpdf(x | 0, 100)"): "lies beyond nearly all draws, in the tails of x[1]",
		spikeAndSlab(10, 0.05, "cauchy_lpdf(x | 0, 10)"):             "of the draws, so means and intervals are biased",
	} {
		if s, _ := sample(t, compile(t, program, nil), "smc", 1, fullDraws); !says(s, want) || says(s, "--transport") || says(s, "--each") {
			t.Errorf("want %q, got %q", want, summary.Advice(s))
		}
	}
}

// TestModeNames: each of 16 modes has the mass that its name implies.
func TestModeNames(t *testing.T) {
	s, _ := sample(t, compile(t, corners(4), nil), "smc", 1, short)
	names := map[string]bool{}
	for _, m := range s.Tempering.Bridge.Modes {
		names[m.Near] = true
		want := math.Pow(0.7, float64(strings.Count(m.Near, "= 3"))) * math.Pow(0.3, float64(strings.Count(m.Near, "= -3")))
		if math.Abs(float64(m.Mass)-want) > 4*float64(m.Error) {
			t.Errorf("%+v, want the mass %.4f", m, want)
		}
	}
	if len(names) != 16 {
		t.Errorf("names: %v", names)
	}
}

// TestTooManyModes: with 256 modes no masses are stated, correct draws are not called biased, and the log evidence holds.
func TestTooManyModes(t *testing.T) {
	m := compile(t, corners(8), nil)
	for _, kernel := range kernels {
		s, _ := sample(t, m, kernel, 1, fullDraws)
		if e := s.Tempering; !e.Bridged() || len(e.Bridge.Modes) > 0 || says(s, "biased") || math.Abs(e.LogEvidence) > 4*e.Error {
			t.Errorf("%s: %+v, %q", kernel, e.Bridge, summary.Advice(s))
		}
	}
}
