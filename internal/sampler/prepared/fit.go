package prepared

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// subsamples reports whether the run uses the minibatches that the model's plates request.
func (p *Sampler) subsamples() bool {
	c := &p.Config
	if p.Model.Rows != nil && c.ShareRows == plan.Yes { // all rows are summed instead
		return false
	}
	return c.IsVariational() && svi.Config(c.Fit).Subsamples() && slices.ContainsFunc(p.Bundle.Manifest.Plates, func(p model.PlateInfo) bool { return p.Rows < p.Size })
}

// targetBundle resolves a fit's defaults, and returns the bundle whose density the chains evaluate. That is the
// model's, except for a fit that uses minibatches, seeks the mode on the constrained scale, or has a custom guide.
func (p *Sampler) targetBundle() (*model.Bundle, error) {
	sites := p.Bundle.Manifest.Sites
	if i := slices.IndexFunc(sites, func(s model.SiteInfo) bool { return s.Point }); i >= 0 && !p.Config.ModelOptions(nil).Points {
		return nil, &plan.InputError{Err: fmt.Errorf("site %q has no prior, and was exported to be fitted: fit it with the guide normal, for example, or export the model without fit_params", sites[i].Name)}
	}
	if !p.Config.IsVariational() {
		return p.Bundle, nil
	}
	subsamples := p.subsamples()
	c, err := svi.Config(p.Config.Fit).Complete(&p.Bundle.Manifest, subsamples)
	if err != nil {
		return nil, &plan.InputError{Err: err}
	}
	p.Config.Fit = settings.Fit(c)
	options := p.Config.ModelOptions(nil)
	options.AllRows, options.LatentRows, options.Chains = p.Model.Rows != nil || !subsamples, true, true
	options.NoJacobians, options.Modes, options.Guide = c.Guide == svi.GuideDelta, c.Modes(), c.Guide == svi.GuideOwn
	if (options.Guide || c.Anneals()) && p.Model.Rows != nil {
		return nil, &plan.InputError{Err: message.Errorf("--guide %s needs all rows in its program, but they don't fit in memory: use another guide", c.Guide)}
	}
	if options.Guide && c.Loss != string(svi.Renyi) {
		options.Loss = bundle.Loss(c.Loss)
	}
	if options.AllRows && !options.NoJacobians && !options.Guide && options.Modes == nil {
		return p.Bundle, nil
	}
	other, err := p.Model.Compile(p.Config, options)
	if err != nil {
		return nil, err
	}
	b := *p.Bundle
	b.LogDensity, b.Density, b.Guide = other.LogDensity, other.Density, other.Guide
	b.Guide.Annealed, err = p.annealed(options)
	return &b, err
}

// annealed returns bundle.Guide.Annealed, given the options of the target density.
func (p *Sampler) annealed(options model.Options) (*tensor.Func, error) {
	switch p.Config.Guide {
	case svi.GuideSemiDAIS:
		return p.Bundle.LogDensity, nil
	case svi.GuideSurrogateDAIS:
		options.Weighted = true
		b, err := model.Compile(p.Model.Model, options)
		if err != nil {
			return nil, err
		}
		return b.LogDensity, nil
	}
	return nil, nil
}

// fetching removes the rows from a fit's programs, so that each step requests its own.
func (b *builder) fetching() (run *model.Reduced, err error) {
	plates := b.Bundle.Manifest.Plates
	i := slices.IndexFunc(plates, func(x model.PlateInfo) bool { return x.Rows < x.Size && x.Size == b.Model.Rows.Len() })
	if i < 0 {
		return nil, &plan.InputError{Err: errors.New("the rows don't fit in memory, and model.Subsample is on a different plate: move it to theirs, or remove it")}
	}
	_, err = b.rows()
	var cut *reduce.Cut
	if err == nil {
		cut, err = b.base.Cut("")
	}
	if err == nil {
		run, err = b.base.Fetching(cut, min(cut.Rows, pass.ShardRows), plates[i].Rows)
	}
	if errors.As(err, new(*reduce.Obstacle)) {
		return nil, fmt.Errorf("the rows don't fit in memory, and can't be read in minibatches: %w: drop rows or columns, or use a larger machine", err)
	}
	return run, err
}

// SubsampleNotes returns a note for each subsampled plate that the kernel reads in full.
func SubsampleNotes(kernel string, m *model.Manifest) (lines []string) {
	for _, plate := range m.Plates {
		if plate.Rows < plate.Size && settings.TraitsOf(kernel).Likelihood != settings.SubsampledLikelihood {
			lines = append(lines, fmt.Sprintf("plate %q: %s uses all %d elements, not a subsample of %d", plate.Name, kernel, plate.Size, plate.Rows))
		}
	}
	return lines
}

// subsampleNotes is SubsampleNotes for this run.
func (p *Sampler) subsampleNotes() []string {
	switch {
	case p.subsamples():
		return nil
	case p.Config.IsVariational():
		return SubsampleNotes("the fit of "+p.Config.Guide, &p.Bundle.Manifest)
	}
	return SubsampleNotes(p.Config.Kernel, &p.Bundle.Manifest)
}

// fixedParams returns a note for each parameter without a prior that the guide cannot optimise.
func (p *Sampler) fixedParams() (lines []string) {
	for _, s := range p.Bundle.Manifest.Sites {
		if (p.Config.Guide == svi.GuidePathfinder || p.Config.Guide == svi.GuideCoupling) && s.Kind == model.ParamSite {
			lines = append(lines, fmt.Sprintf("site %q is a Param of the model, which keeps its initial value: to fit it, give it a prior or use another guide", s.Name))
		}
	}
	return lines
}

// unreadRows returns a warning for each subsampled plate that the fit has too few steps to read in full.
func (p *Sampler) unreadRows() (lines []string) {
	for _, x := range p.Bundle.Manifest.Plates {
		if part := float64(p.Config.Steps) * float64(x.Rows) / float64(x.Size); p.subsamples() && x.Rows < x.Size && part < 1 {
			lines = append(lines, fmt.Sprintf("--steps %d reads %.2g %% of the rows of plate %q, so means can be off by %.1f of the posterior's standard deviations or more: omit it to read them several times",
				p.Config.Steps, 100*part, x.Name, 1/math.Sqrt(part)))
		}
	}
	return lines
}
