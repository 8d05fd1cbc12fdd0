package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/dev/benchtable"
)

// print writes a table of the models, for docs/internals/warmup-tables.md, and its summary, for docs/benchmarks.md.
func (s settings) print(w io.Writer, results []result) error {
	slices.SortFunc(results, func(a, b result) int { return cmp.Compare(a.name, b.name) })
	models := benchtable.Header("model", "ESS per gradient: baseline", "default", "ratio", "divergences: baseline", "default", "R-hat, default")
	logs, worst := 0.0, math.Inf(1)
	for _, r := range results {
		a, b := r.runs[before], r.runs[now]
		ratio, name, n := r.ratio(), r.name, float64(r.seeds)
		if r.seeds != s.seeds {
			name = fmt.Sprintf("%s, %d runs", name, r.seeds)
		}
		logs, worst = logs+math.Log(ratio), min(worst, ratio)
		models += fmt.Sprintf("| %s | %.2g | %.2g | %.2f | %d | %d | %.3f |\n", name, a.worth/n, b.worth/n, ratio, a.divergences, b.divergences, b.rhat)
	}
	summary := benchtable.Header("models", "default over baseline: geometric mean", "smallest ratio") +
		fmt.Sprintf("| %d | %.2f | %.2f |\n", len(results), math.Exp(logs/float64(len(results))), worst)
	name := "efficiency"
	if s.others {
		name += "-others"
	}
	_, err := io.WriteString(w, benchtable.Mark(name+"-by-model", models)+benchtable.Mark(name, summary))
	return err
}
