package cmdstan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// twoSigns is worth a transport map in a run of 3,000 iterations, and unchanged if lambda and z change sign.
const twoSigns = `
transformed data { vector[200] y; for (i in 1:200) y[i] = 2 * inv_Phi((i - 0.5) / 200); }
parameters { real lambda; vector[200] z; }
model { lambda ~ normal(0, 2); z ~ std_normal(); y ~ normal(lambda * z, 1); }`

// TestModesReachClients: the chains start apart, so that a client's R-hat sees both signs, and each says what it misses.
// Eight chains have one sign in 1 run of 128, so a second eight may follow.
func TestModesReachClients(t *testing.T) {
	f := newFolder(t, DreyDefaults, twoSigns)
	var last []float64
	for _, first := range []int{1, 9} {
		words := fmt.Sprintf("id=%d output file=@o.csv sample num_samples=2000 num_chains=8", first)
		console := f.must("m", strings.Fields(seeded()+words)...)
		if got := strings.Count(console, "Warning: the posterior has a second mode, where lambda"); got != 8 {
			t.Errorf("%d of 8 chains warn:\n%s", got, console)
		}
		for chain := range 8 {
			last = append(last, chainFiles{f.table(fmt.Sprintf("o_%d.csv", first+chain))}.named("lambda")[0][99])
		}
		if slices.Min(last) < -1 && slices.Max(last) > 1 {
			return
		}
	}
	t.Errorf("lambda ends at %v", last)
}
