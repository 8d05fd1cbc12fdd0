package plan

import (
	"testing"

	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// TestRefused: nuts is no way out by itself where the rows don't fit in memory.
func TestRefused(t *testing.T) {
	p := &Plan{}
	p.Config.Kernel = "surrogate"
	obstacle := &reduce.Obstacle{Reason: "rows depend on each other", Latent: -1}
	if got, want := p.refused(obstacle).Error(), "--kernel surrogate: rows depend on each other: use nuts"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	p.Model.Rows = &Rows{}
	if got, want := p.refused(obstacle).Error(), "--kernel surrogate: rows depend on each other: use nuts, which needs all rows in memory: take fewer, or a larger --memory"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
