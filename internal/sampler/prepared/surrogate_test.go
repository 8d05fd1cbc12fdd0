package prepared

import (
	"testing"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
)

// TestKernelError checks that the advice does not offer NUTS alone if the rows do not fit in memory.
func TestKernelError(t *testing.T) {
	p := &builder{Sampler: &Sampler{}}
	p.Config.Kernel = "surrogate"
	obstacle := &reduce.Obstacle{Reason: "rows depend on each other", Latent: -1}
	if got, want := p.kernelError(obstacle).Error(), "--kernel surrogate: rows depend on each other: use nuts"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	p.Model.Rows = &modeldata.Rows{}
	if got, want := p.kernelError(obstacle).Error(), "--kernel surrogate: rows depend on each other: use nuts, which needs all rows in memory: use fewer rows, or a larger --memory"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
