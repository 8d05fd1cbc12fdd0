package prepared

// This file provides the posterior's exact density on every route.

import (
	"cmp"
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/dataset"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Posterior returns the density of the posterior in f64, on the model's own unconstrained space. It is made on first
// use. The error is a clause that says why there is none.
func (p *Sampler) Posterior() (*density.Density, error) {
	if err := p.posteriorUnavailable(); err != nil {
		return nil, err
	}
	return p.posterior()
}

// posteriorUnavailable returns why the model has no such density, or nil.
func (p *Sampler) posteriorUnavailable() error {
	isDrawn := func(s model.SiteInfo) bool { return s.Drawn }
	isCircular := func(s model.SiteInfo) bool { return s.IsLatent() && s.Constraint == structure.Circular }
	switch sites := p.Bundle.Manifest.Sites; {
	case p.Model.BlackBox() != nil:
		return errors.New("the density is a black-box function")
	case slices.ContainsFunc(sites, isDrawn):
		return errors.New("the model has discrete parameters that are sampled")
	case slices.ContainsFunc(sites, isCircular):
		return errors.New("the density is periodic in a circular parameter")
	case len(p.Bundle.LogDensity.In) != 1+len(p.Model.Columns):
		return errors.New("the density subsamples its data")
	case p.posterior == nil:
		return errors.New("the model has no plan")
	}
	return nil
}

// setPosterior sets the function that makes the result of Posterior.
func (p *Sampler) setPosterior(build func() (*density.Density, error)) {
	p.posterior = sync.OnceValues(func() (d *density.Density, err error) {
		err = chain.Guard(func() (err error) {
			d, err = build()
			return err
		})
		return d, err
	})
}

// offerPosterior enables Posterior. base and inChains must still be in the model's own coordinates.
func (b *builder) offerPosterior() {
	base, inChains := b.base, b.inChains
	otherTarget := b.given.IsVariational() || b.given.Traits().Likelihood == settings.SubsampledLikelihood
	switch {
	case b.Model.Rows != nil:
		b.setPosterior(b.streamedPosterior)
	case otherTarget || b.Model.Precision() != model.F64:
		b.setPosterior(func() (*density.Density, error) {
			d, err := b.separatePosterior()
			if err == nil {
				b.offerDevice(d, d.Run)
			}
			return d, err
		})
	default:
		b.setPosterior(func() (*density.Density, error) {
			d, err := density.InMemory(b.Model.Whole(b.Bundle), base, inChains, b.posteriorOptions())
			if err == nil {
				b.offerDevice(d, base)
			}
			return d, err
		})
	}
}

// offerDevice lets the run's device evaluate a density, if that pays. form is d.Run before its rows were arranged. Tall data have
// their passes instead.
func (b *builder) offerDevice(d *density.Density, form *model.Reduced) {
	eng := b.Engines.Main
	if d.Tall != nil || !engines.OnDevice(eng) {
		return
	}
	costs := cmp.Or(engines.Of(eng).Costs, engines.DeviceCosts) // a virtual device has none
	if batch, pays := plan.ExploresOnDevice(b.given, b.facts, b.facts.Loops.Estimate(form.LogDensity), costs); pays {
		d.OfferDevice(eng, form, batch.Lanes, batch.Seconds)
	}
}

// separatePosterior makes a density that the chains do not share. Its rows are not arranged, since that would keep
// another copy of them, in f64.
func (p *Sampler) separatePosterior() (_ *density.Density, err error) {
	whole := p.Model.Whole(p.Bundle)
	if p.Model.Precision() != model.F64 {
		if whole, err = density.Promote(whole); err != nil {
			return nil, err
		}
	}
	run := whole
	if p.given.Reduce {
		if run, err = whole.Reduce(whole.Columns, false); err != nil {
			return nil, err
		}
	}
	return density.InMemory(whole, run, func() (*model.Reduced, error) { return run, nil }, p.posteriorOptions())
}

// streamedPosterior makes the density of out-of-core rows.
func (b *builder) streamedPosterior() (*density.Density, error) {
	rows, err := b.rows()
	if err != nil {
		return nil, err
	}
	whole := b.Model.Whole(b.Bundle)
	cut, err := whole.Cut("")
	if err != nil {
		return nil, err
	}
	return density.OfTable(whole, cut, rows, b.posteriorOptions())
}

func (p *Sampler) posteriorOptions() density.Options {
	c := &p.given
	forMap := c.Kernel == plan.KernelAuto || c.Traits().FitsMap
	var later []pass.Order
	if p.MayStepInF32() && forMap {
		later = []pass.Order{pass.Force, pass.Value}
	}
	return density.Options{
		LaterOrders:  later,
		Context:      c.Context,
		Engine:       p.Engines.Main,
		Threads:      cmp.Or(p.threads, c.Threads()),
		ForMap:       forMap,
		ForExpansion: c.Traits().Likelihood != settings.FullLikelihood,
	}
}

// LogDensity evaluates the posterior's log density without its gradient.
type LogDensity struct {
	*density.Values
	// Seconds is a static bound on the time of one evaluation, without that of reading streamed rows.
	Seconds float64
}

// OpenLogDensity compiles the density of Posterior, and fails where that does. The caller closes it.
//
// Streamed rows are replaced by the run's Taylor expansion if it has one, and only the other terms are then exact.
// Otherwise each evaluation is a pass over them, as each of the run's gradients was.
func (p *Sampler) OpenLogDensity() (*LogDensity, error) {
	d, err := p.Posterior()
	if err != nil {
		return nil, err
	}
	if d.Device != nil && d.Rows == nil { // the audit has compiled it, and the engine keeps programs on disk
		return &LogDensity{Values: d.Device.Values(), Seconds: d.Device.Seconds}, nil
	}
	if d.Tall == nil {
		return p.compileLogDensity(d.Run.LogDensity, d.Run.Columns)
	}
	if run := p.unmapped; p.Model.Rows != nil && run.Surrogate != nil && run.Surrogate.Expansion != nil {
		f, err := density.PromoteFunc(run.LogDensity, len(run.Columns))
		if err != nil {
			return nil, err
		}
		return p.compileLogDensity(f, run.Columns)
	}
	return &LogDensity{Values: d.ByPasses(), Seconds: d.Weight * p.Facts.Loops.Estimate(d.Model.LogDensity).Seconds}, nil
}

func (p *Sampler) compileLogDensity(f *tensor.Func, columns []dataset.Column) (*LogDensity, error) {
	values, err := density.OpenValues(p.Engines.Host, f, columns)
	if err != nil {
		return nil, err
	}
	return &LogDensity{Values: values, Seconds: p.Facts.Loops.Estimate(values.Program).Seconds}, nil
}
