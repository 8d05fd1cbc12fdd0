package adapt_test

import (
	"math"
	"testing"

	"github.com/drey-sampler/drey/pkg/adapt"
)

func TestStepSizeReduction(t *testing.T) {
	for _, c := range []struct {
		divergences, transitions int64
		want                     float64
	}{{0, 690, 1}, {0, 0, 1}, {2, 690, 1}, {10, 700, math.Sqrt(0.5)}, {26, 700, 0.5}} {
		if got := adapt.StepSizeReduction(c.divergences, c.transitions); !near(got, c.want, 1e-15) {
			t.Errorf("%d of %d: %v, want %v", c.divergences, c.transitions, got, c.want)
		}
	}
	if x := adapt.StepSizeReduction(3, 690); x < 0.9 {
		t.Errorf("three divergences shorten steps to %v", x)
	}
	if x := adapt.StepSizeReduction(5, 5); !(x > 0.3) {
		t.Errorf("a short warmup in which all diverged shortens steps to %v", x)
	}
}
