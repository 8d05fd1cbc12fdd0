package cmdstan

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// hiddenNeck has 2 % of its mass at tau < 0.1, which chains rarely reach and where, with step halving, they rarely
// diverge.
const hiddenNeck = `
transformed data { vector[8] y = [1.27, 0.11, 0.28, -3.03, 3.9, 2.83, 0.43, 2.22]'; }
parameters { real mu; real<lower=0> tau; vector[8] th; }
model { mu ~ normal(0, 5); tau ~ gamma(0.05, 0.05); th ~ normal(mu, tau); y ~ normal(th, 1); }`

// TestNeckReachesClients: a neck shows on the console, in divergent__ and in diagnose; a healthy model shows none.
// About one chain in three comes near enough, so there are 12. The search for modes finds the neck for every chain.
func TestNeckReachesClients(t *testing.T) {
	for _, defaults := range []string{StanDefaults, DreyDefaults} {
		for program, want := range map[string]bool{hiddenNeck: true, known: false} {
			f := newFolder(t, defaults, program)
			console := f.must("m", strings.Fields(seeded()+"data file=@data.json output file=@o.csv sample num_chains=12")...)
			files := make([]string, 12)
			divergent := false
			for i := range files {
				name := fmt.Sprintf("o_%d.csv", i+1)
				divergent = divergent || slices.Max(chainFiles{f.table(name)}.named("divergent__")[0]) > 0
				files[i] = "@" + name
			}
			if before := console[:strings.LastIndex(console, "[100%]")]; strings.Count(before, "Warning") != strings.Count(console, "Warning") {
				t.Errorf("cmdstanr shows no warning after the last iteration:\n%s", console)
			}
			if n := strings.Count(console, "a plateau, where tau"); (n == len(files)) != want {
				t.Errorf("defaults of %s: %d warnings of the neck's mass\n%s", defaults, n, console)
			}
			diagnosis := f.must("stan/bin/diagnose", files...)
			if divergent != want || strings.Contains(console, "transitions with tau below") != want ||
				strings.Contains(diagnosis, "They gather where tau is below") != want {
				t.Errorf("defaults of %s, want a warning: %v; divergent__: %v\n%s\n%s", defaults, want, divergent, console, diagnosis)
			}
		}
	}
}
