package fitted

import (
	"context"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/pkg/store"
)

// LOO estimates the predictive accuracy for an observed site by PSIS-LOO and WAIC; "" means the only observed site.
// groups, which may be nil, are those of another run: see loo.Source.Grouped.
func (r *Run) LOO(ctx context.Context, site string, groups *loo.Groups) (e *loo.Estimate, err error) {
	err = r.WithLikelihood(ctx, func(ctx context.Context, s *loo.Source) (err error) {
		if s, err = s.Grouped(site, groups); err == nil {
			e, err = s.Estimate(ctx, r.Draws, site)
		}
		return err
	})
	return e, err
}

// SaveLikelihood writes the pointwise log likelihood of each draw to a new directory. It returns the description of
// what it wrote, and the observed sites.
func (r *Run) SaveLikelihood(ctx context.Context, dir string) (saved store.Run, sites []string, err error) {
	err = r.WithLikelihood(ctx, func(ctx context.Context, s *loo.Source) error {
		d, err := s.Draws(ctx, r.Draws, dir)
		if err != nil {
			return err
		}
		saved, sites = *d.Run(), s.Sites()
		return d.Close()
	})
	return saved, sites, err
}
