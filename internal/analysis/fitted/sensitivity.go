package fitted

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/loo"
)

// Sensitivity returns the power-scaling sensitivities of all parameters (Kallioinen et al. 2024). priors are the sites
// whose priors are scaled; none means all latent sites.
func (r *Run) Sensitivity(ctx context.Context, priors []string) ([]loo.Sensitivity, error) {
	if err := r.RequirePosterior(); err != nil {
		return nil, err
	}
	m, err := r.InMemory(ctx)
	if err != nil {
		return nil, err
	}
	ctx, end := r.Busy(ctx, "power-scaling the draws of "+r.Name)
	defer end()
	r.EnsureChecks(ctx)
	list, err := loo.Sensitivities(ctx, m, r.Draws, priors)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Name, err)
	}
	return list, nil
}
