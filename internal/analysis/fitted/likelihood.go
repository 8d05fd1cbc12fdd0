package fitted

import (
	"context"
	"fmt"

	"github.com/drey-sampler/drey/internal/analysis/loo"
	"github.com/drey-sampler/drey/internal/store"
)

// Likelihood returns the pointwise log likelihood of the run's model, from its stored program if it has one.
func (in *Inputs) Likelihood() (*loo.Source, error) {
	if in.given && !OutOfCore(in.Info) {
		return loo.FromSampled(*in.model, in.Info)
	}
	if err := in.RequireSampled(); err != nil {
		return nil, err
	}
	if loo.Kept(in.Info) {
		s, err := loo.FromRun(in.Dir, in.Info)
		if err != nil || !in.IsFormula() || s.HasDesign() {
			return s, err
		}
		// An earlier version stored neither the series nor the censoring, which the formula still gives.
		if rebuilt, err := in.modelLikelihood(); err == nil {
			return rebuilt, nil
		}
		return s, nil
	}
	return in.modelLikelihood()
}

func (in *Inputs) modelLikelihood() (*loo.Source, error) {
	m, err := in.InMemory(context.Background())
	if err != nil {
		return nil, err
	}
	s, err := loo.FromModel(m, in.Info)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", in.Name, err)
	}
	return s, nil
}

// WithLikelihood calls f with the log likelihood of a run that has draws. Errors of f are prefixed with the run's name.
func (r *Run) WithLikelihood(ctx context.Context, f func(context.Context, *loo.Source) error) error {
	if err := r.Draws.Damage(); err != nil {
		return err
	}
	source, err := r.Likelihood()
	if err != nil {
		return err
	}
	if err := r.RequireDraws(); err != nil {
		return err
	}
	if notice := r.Draws.Notice(store.Sampling); notice != "" {
		r.Notef("Note: %s.", notice)
	}
	ctx, end := r.Busy(ctx, "computing the log likelihood of "+r.Name)
	defer end()
	if err := f(ctx, source); err != nil {
		return fmt.Errorf("%s: %w", r.Name, err)
	}
	return nil
}
