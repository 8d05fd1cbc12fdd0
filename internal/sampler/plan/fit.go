package plan

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/svi"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// fitRounds is the number of rounds per block of a long fit, so that a crash loses at most a tenth of it.
const fitRounds = 5

// IsVariational reports whether the run is a variational fit.
func (c Config) IsVariational() bool { return c.Traits().Variational }

// subsamples reports whether the run uses the minibatches that the model's plates request.
func (p *Plan) subsamples() bool {
	c := &p.Config
	if p.Model.Rows != nil && c.ShareRows == Yes { // all rows are summed instead
		return false
	}
	return c.IsVariational() && svi.Config(c.Fit).Subsamples() && slices.ContainsFunc(p.Bundle.Manifest.Plates, func(p model.PlateInfo) bool { return p.Rows < p.Size })
}

// targetBundle resolves a fit's defaults, and returns the bundle whose density the chains evaluate. That is the
// model's, except for a fit that uses minibatches, seeks the mode on the constrained scale, or has a custom guide.
func (p *Plan) targetBundle() (*model.Bundle, error) {
	sites := p.Bundle.Manifest.Sites
	if i := slices.IndexFunc(sites, func(s model.SiteInfo) bool { return s.Point }); i >= 0 && !p.Config.ModelOptions(nil).Points {
		return nil, &InputError{fmt.Errorf("site %q has no prior, and was exported to be fitted: fit it with the guide normal, for example, or export the model without fit_params", sites[i].Name)}
	}
	if !p.Config.IsVariational() {
		return p.Bundle, nil
	}
	subsamples := p.subsamples()
	c, err := p.resolveFit(subsamples)
	if err != nil {
		return nil, err
	}
	options := p.Config.ModelOptions(nil)
	options.AllRows, options.LatentRows, options.Chains = p.Model.Rows != nil || !subsamples, true, true
	options.NoJacobians, options.Modes, options.Guide = c.Guide == svi.GuideDelta, c.Modes(), c.Guide == svi.GuideOwn
	if options.Guide || c.Anneals() {
		if p.Model.Rows != nil {
			return nil, &InputError{message.Errorf("--guide %s needs all rows in its program, but they don't fit in memory: use another guide", c.Guide)}
		}
		p.Config.ShareRows = No
	}
	if options.Guide && c.Loss != string(svi.Renyi) {
		options.Loss = bundle.Loss(c.Loss)
	}
	if options.AllRows && !options.NoJacobians && !options.Guide && options.Modes == nil {
		return p.Bundle, nil
	}
	other, err := model.Compile(p.Model.Model, options)
	if err != nil {
		return nil, err
	}
	b := *p.Bundle
	b.LogDensity, b.Density, b.Guide = other.LogDensity, other.Density, other.Guide
	b.Guide.Annealed, err = p.annealed(options)
	return &b, err
}

// annealed returns bundle.Guide.Annealed, given the options of the target density.
func (p *Plan) annealed(options model.Options) (*tensor.Func, error) {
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

// fetches reports whether a fit reads minibatches of rows that do not fit in memory.
func (p *Plan) fetches() bool { return p.Model.Rows != nil && p.subsamples() }

// useFetching removes the rows from the fit's programs, so that each step requests its own.
func (p *Plan) useFetching() error {
	i := slices.IndexFunc(p.Bundle.Manifest.Plates, func(x model.PlateInfo) bool { return x.Rows < x.Size && x.Size == p.Model.Rows.Len() })
	if i < 0 {
		return &InputError{errors.New("the rows don't fit in memory, and model.Subsample is on a different plate: move it to theirs, or remove it")}
	}
	rows, err := p.outOfCoreRows()
	var cut *reduce.Cut
	if err == nil {
		cut, _, err = surrogate.CutOf(p.Run, rows, "")
	}
	if err == nil {
		p.Run, err = p.Run.Fetching(cut, min(cut.Rows, chain.ShardRows), p.Bundle.Manifest.Plates[i].Rows)
	}
	if p.Config.ShareRows = No; errors.As(err, new(*reduce.Obstacle)) {
		return fmt.Errorf("the rows don't fit in memory, and can't be read in minibatches: %w: drop rows or columns, or use a larger machine", err)
	}
	return err
}

// subsampleNotes is SubsampleNotes for this run.
func (p *Plan) subsampleNotes() []string {
	switch {
	case p.subsamples():
		return nil
	case p.Config.IsVariational():
		return SubsampleNotes("the fit of "+p.Config.Guide, &p.Bundle.Manifest)
	}
	return SubsampleNotes(p.Config.Kernel, &p.Bundle.Manifest)
}

// fixedParams returns a note for each parameter without a prior that the guide cannot optimise.
func (p *Plan) fixedParams() (lines []string) {
	for _, s := range p.Bundle.Manifest.Sites {
		if (p.Config.Guide == svi.GuidePathfinder || p.Config.Guide == svi.GuideCoupling) && s.Kind == model.ParamSite {
			lines = append(lines, fmt.Sprintf("site %q is a Param of the model, which keeps its initial value: to fit it, give it a prior or use another guide", s.Name))
		}
	}
	return lines
}

// unreadRows returns a warning for each subsampled plate that the fit has too few steps to read in full.
func (p *Plan) unreadRows() (lines []string) {
	for _, x := range p.Bundle.Manifest.Plates {
		if part := float64(p.Config.Steps) * float64(x.Rows) / float64(x.Size); p.subsamples() && x.Rows < x.Size && part < 1 {
			lines = append(lines, fmt.Sprintf("--steps %d reads %.2g %% of the rows of plate %q, so means can be off by %.1f of the posterior's standard deviations or more: omit it to read them several times",
				p.Config.Steps, 100*part, x.Name, 1/math.Sqrt(part)))
		}
	}
	return lines
}
