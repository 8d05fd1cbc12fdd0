package prepared

import (
	"cmp"
	"math"

	"github.com/drey-sampler/drey/internal/posterior/marginal"
	"github.com/drey-sampler/drey/internal/transportmap"
	"github.com/drey-sampler/drey/pkg/model"
)

// This file fits the transport map of tall data to a subsample, and checks it on all rows.

// fitTarget returns the density that a map is fitted to. For tall data it adapts the options, and fails with
// marginal.ErrNoMode if the audit has found no mode at which to correct the subsample.
func (b *builder) fitTarget(o *transportmap.Options) (*model.Reduced, error) {
	if !b.facts.Structure.Tall {
		return b.fittedDensity()
	}
	run := b.audit.Corrected()
	if run == nil {
		return nil, marginal.ErrNoMode
	}
	d, err := b.Posterior()
	if err != nil {
		return nil, err
	}
	o.Budget = int(min(float64(o.Budget)*d.Weight, math.MaxInt32))
	o.TargetAccept = cmp.Or(o.TargetAccept, transportmap.PassAcceptance)
	accept := o.Accept
	o.Accept = func(r *transportmap.Result) error {
		if err := r.Retune(run, d.Tall.Pass, *o); err != nil {
			return err
		}
		return accept(r)
	}
	return run, nil
}
