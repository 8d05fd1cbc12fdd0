package manyrows

import (
	"slices"
	"strings"
	"testing"

	"github.com/drey-sampler/drey"
	"github.com/drey-sampler/drey/internal/format/shards"
)

// TestUnsuitedKernelRuns: half of the rows are in a category without events. A kernel that was asked for still runs, and says
// that before the plan and in the summary.
func TestUnsuitedKernelRuns(t *testing.T) {
	const rows = shards.Size + 100
	x, y, g := make([]float64, rows), make([]float64, rows), make([]float64, rows)
	for i := range rows {
		x[i], g[i] = float64(i)/rows, float64(i%2)
		if i%6 == 0 {
			y[i] = 1
		}
	}
	for _, kernel := range []string{"hmcecs", "surrogate"} {
		var notes strings.Builder
		p, err := drey.Formula(t.Context(), "y ~ x + g; family bernoulli", drey.Data{"x": x, "y": y, "g": g},
			drey.Kernel(kernel), drey.Chains(1), drey.Warmup(100), drey.Draws(20), drey.Seed(1), drey.Progress(&notes))
		if err != nil {
			t.Fatalf("%s: %v", kernel, err)
		}
		want := "The kernel " + kernel + " does not suit this model: its intervals may be far too narrow"
		if before, _, _ := strings.Cut(notes.String(), "plan: "); !strings.Contains(before, want) {
			t.Errorf("%s: the notes are\n%s", kernel, &notes)
		}
		s := p.Summary()
		if s.Draws != 20 || !slices.ContainsFunc(s.Advice, func(text string) bool { return strings.HasPrefix(text, want) }) {
			t.Errorf("%s: %d draws, with the advice %q", kernel, s.Draws, s.Advice)
		}
	}
}
