package fitted

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/store"
)

// LOO estimates the predictive accuracy for an observed site by PSIS-LOO and WAIC; "" means the only observed site.
// groups, which may be nil, are those of another run: see loo.Source.Grouped.
func (r *Run) LOO(ctx context.Context, site string, groups *loo.Groups) (e *loo.Estimate, err error) {
	err = r.WithLikelihood(ctx, func(ctx context.Context, s *loo.Source) (err error) {
		if s.Size() > manyObservations {
			r.Notef("Note: %s has %d observations; --subsample %d is much faster.", r.Name, s.Size(), loo.DefaultSubsample)
		}
		if s, err = s.Grouped(site, groups); err == nil {
			e, err = s.Estimate(ctx, r.Draws, site)
		}
		return err
	})
	return e, err
}

// manyObservations take PSIS-LOO about half a minute of CPU time with 4,000 draws.
const manyObservations = 100_000

// SubsampledLOO is LOO from a random subsample of size rows, if the run has more.
func (r *Run) SubsampledLOO(ctx context.Context, site string, size int) (*loo.Estimate, error) {
	if err := cmp.Or(r.Draws.Damage(), r.RequirePosterior()); err != nil {
		return nil, err
	}
	m, err := r.Traceable()
	if err != nil {
		return nil, err
	}
	busy, end := r.Busy(ctx, "computing the log likelihood of "+r.Name)
	e, err := loo.Subsampled(busy, m, r.Draws, site, size)
	end()
	if errors.Is(err, loo.ErrFewRows) {
		return r.LOO(ctx, site, nil)
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Name, err)
	}
	return e, nil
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
