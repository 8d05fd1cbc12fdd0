package plan

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/surrogate"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/svi"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/tensor/reduce"
)

// fitRounds is how many rounds of a long fit are a block: who dies loses a tenth of it at most.
const fitRounds = 5

// Fits reports whether the run is a fit.
func (c Config) Fits() bool { return c.Traits().Variational }

// subsamples reports whether the run takes the subsamples that a model's plates ask for.
func (p *Plan) subsamples() bool {
	c := &p.Config
	if p.Model.Rows != nil && c.ShareRows == Yes { // which are summed
		return false
	}
	return c.Fits() && svi.Config(c.Fit).Subsamples() && slices.ContainsFunc(p.Bundle.Manifest.Plates, func(p model.PlateInfo) bool { return p.Rows < p.Size })
}

// climbed makes the choices that a fit leaves open, and returns the bundle whose density chains evaluate: the model's, but for a fit that takes subsamples,
// looks for the mode of the constrained values, or has the model's own guide.
func (p *Plan) climbed() (*model.Bundle, error) {
	sites := p.Bundle.Manifest.Sites
	if i := slices.IndexFunc(sites, func(s model.SiteInfo) bool { return s.Point }); i >= 0 && !p.Config.ModelOptions(nil).Points {
		return nil, &InputError{fmt.Errorf("site %q has no prior, and was exported to be fitted: fit it by the guide normal, for example, or export the model without fit_params", sites[i].Name)}
	}
	if !p.Config.Fits() {
		return p.Bundle, nil
	}
	subsamples := p.subsamples()
	c, err := svi.Config(p.Config.Fit).Complete(&p.Bundle.Manifest, subsamples)
	if err != nil {
		return nil, &InputError{err}
	}
	p.Config.Fit = settings.Fit(c)
	options := p.Config.ModelOptions(nil)
	options.AllRows, options.LatentRows, options.Chains = p.Model.Rows != nil || !subsamples, true, true
	options.NoJacobians, options.Modes, options.Guide = c.Guide == svi.GuideDelta, c.Modes(), c.Guide == svi.GuideOwn
	if options.Guide || c.Anneals() {
		if p.Model.Rows != nil {
			return nil, &InputError{fmt.Errorf("--guide %s has the rows in its program, and they don't fit in memory: take another guide", c.Guide)}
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

// annealed returns bundle.Guide.Annealed, given the options of the density that chains evaluate.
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

// fetches reports whether a fit reads subsamples of rows that don't fit in memory.
func (p *Plan) fetches() bool { return p.Model.Rows != nil && p.subsamples() }

// fetch has it run without the rows, and ask for those of each step.
func (p *Plan) fetch() error {
	i := slices.IndexFunc(p.Bundle.Manifest.Plates, func(x model.PlateInfo) bool { return x.Rows < x.Size && x.Size == p.Model.Rows.Len() })
	if i < 0 {
		return &InputError{errors.New("the rows don't fit in memory, and the plate that has model.Subsample is another than theirs: move it there, or leave it out")}
	}
	rows, err := p.manyRows()
	var cut *reduce.Cut
	if err == nil {
		cut, _, err = surrogate.CutOf(p.Run, rows, "")
	}
	if err == nil {
		p.Run, err = p.Run.Fetching(cut, min(cut.Rows, chain.ShardRows), p.Bundle.Manifest.Plates[i].Rows)
	}
	if p.Config.ShareRows = No; errors.As(err, new(*reduce.Obstacle)) {
		return fmt.Errorf("the rows don't fit in memory, and can't be read a few at a time: %w: leave out rows or columns, or take a larger machine", err)
	}
	return err
}

// wholePlates is WholePlates of the run.
func (p *Plan) wholePlates() []string {
	switch {
	case p.subsamples():
		return nil
	case p.Config.Fits():
		return WholePlates("the fit of "+p.Config.Guide, &p.Bundle.Manifest)
	}
	return WholePlates(p.Config.Kernel, &p.Bundle.Manifest)
}

// fixedParams says of each parameter without a prior that the fit leaves it as it is, where its guide can do no other.
func (p *Plan) fixedParams() (lines []string) {
	for _, s := range p.Bundle.Manifest.Sites {
		if (p.Config.Guide == svi.GuidePathfinder || p.Config.Guide == svi.GuideCoupling) && s.Kind == model.ParamSite {
			lines = append(lines, fmt.Sprintf("site %q is a Param of the model, which stays at its first value: to have it fitted, give it a prior, or take another guide", s.Name))
		}
	}
	return lines
}

// unreadRows says of each subsampled plate that the fit's steps are too few to read, what that does.
func (p *Plan) unreadRows() (lines []string) {
	for _, x := range p.Bundle.Manifest.Plates {
		if part := float64(p.Config.Steps) * float64(x.Rows) / float64(x.Size); p.subsamples() && x.Rows < x.Size && part < 1 {
			lines = append(lines, fmt.Sprintf("--steps %d reads %.2g %% of the rows of plate %q, so means can be off by %.1f of the posterior's standard deviations, and more: leave it out to read them several times",
				p.Config.Steps, 100*part, x.Name, 1/math.Sqrt(part)))
		}
	}
	return lines
}
