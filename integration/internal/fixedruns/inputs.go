package fixedruns

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/pkg/rng"
)

// The input files.
const (
	smallTable     = "small.csv"
	mediumTable    = "medium.csv"
	largeTable     = "large.csv"
	relatedEffects = "related.stan"
	baseball       = "baseball.drey"
	hits           = "hits.json"
)

// relatedEffectsText has a dense block of effects with one scale.
const relatedEffectsText = `
data { vector[120] y; }
transformed data {
  matrix[50, 50] root;
  for (i in 1:50) for (j in 1:50) root[i, j] = 1.0 / (1 + abs(i - j));
}
parameters { real<lower=0> tau; vector[50] u; }
model {
  tau ~ lognormal(-2, 0.5);
  u ~ std_normal();
  y[1:50] ~ normal(tau * (root * u), 1);
}`

// WriteInputs writes the models and data of all runs to dir. root is the directory of drey's module.
func WriteInputs(dir, root string) error {
	files := map[string][]byte{
		smallTable:     simulated(120),
		mediumTable:    simulated(4000),
		largeTable:     simulated(60000),
		relatedEffects: []byte(relatedEffectsText),
	}
	for _, name := range []string{baseball, hits} {
		text, err := os.ReadFile(filepath.Join(root, "integration", "stored", "testdata", name))
		if err != nil {
			return err
		}
		files[name] = text
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// simulated returns a CSV table with covariates x and z, factors gN of N levels, an outcome y and its sign, success.
func simulated(rows int) []byte {
	random := rng.NewStream(1, 0, 0, 0, 0)
	uniforms := func(n int) []float64 {
		out := make([]float64, n)
		for i := range out {
			out[i] = float64(random.Intn(2001)-1000) / 1000
		}
		return out
	}
	x, z, y := uniforms(rows), uniforms(rows), uniforms(rows)
	for i := range y {
		y[i] += float64(x[i]*x[i]) + z[i]
	}
	header, labels := "", make([]string, rows)
	for _, levels := range []int{4, 5, 6, 7, 8, 12} {
		header += fmt.Sprintf("g%d,", levels)
		effects := uniforms(levels)
		for i := range labels {
			level := random.Intn(levels)
			labels[i] += fmt.Sprintf("level%d,", level)
			y[i] += effects[level] / 3
		}
	}
	table := []byte(header + "x,z,y,success\n")
	for i := range rows {
		table = fmt.Appendf(table, "%s%v,%v,%v,%t\n", labels[i], x[i], z[i], y[i], y[i] > 0)
	}
	return table
}
