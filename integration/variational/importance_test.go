package variational

import (
	"math"
	"strings"
	"testing"

	"github.com/drey-sampler/drey/internal/dev/testseed"
	"github.com/drey-sampler/drey/internal/run/local/localtest"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/view/summary"
	"github.com/drey-sampler/drey/pkg/dist"
	"github.com/drey-sampler/drey/pkg/model"
)

// TestImportanceVerdict: for a bivariate normal with correlation ρ, the weights of the mean-field guide have the Pareto
// shape ρ. With ρ = 0.99 the resampled draws have a standard deviation near 0.25 instead of 1, and the estimate of k
// is below 0.7 for some seeds. No fit may call such draws trustworthy, and a correction that works must be accepted.
func TestImportanceVerdict(t *testing.T) {
	for _, rho := range []float64{0.4, 0.9, 0.99} {
		m := localtest.Bind(t, func(c *model.Context, _ struct{}) {
			c.Sample("b", dist.Normal(c.Sample("a", dist.Normal(0, 1)).Mul(rho), math.Sqrt(1-rho*rho)))
		}, nil)
		for seed := range uint64(6) {
			cfg := fitting(settings.Fit{Importance: 58})
			*cfg.Seed = testseed.Shift(seed + 1)
			s := run(t, cfg, m)
			advice := strings.Join(summary.Advice(s), " ")
			t.Logf("ρ %g, seed %d: sd %.2f, %d repeats: %s", rho, *cfg.Seed, s.Parameters[0].SD, s.Fit.Repeats, advice)
			if trusted := strings.Contains(advice, "can be trusted"); trusted != (rho < 0.5) {
				t.Errorf("ρ %g, seed %d: the sd is %.2f for 1, and the advice is %q", rho, *cfg.Seed, s.Parameters[0].SD, advice)
			} else if trusted {
				expect(t, s, 0, 0, 1)
			}
		}
	}
}
