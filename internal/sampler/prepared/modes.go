package prepared

import (
	"errors"
	"slices"

	"github.com/drey-sampler/drey/internal/posterior/audit"
	"github.com/drey-sampler/drey/internal/posterior/density"
	"github.com/drey-sampler/drey/internal/posterior/jumps"
	"github.com/drey-sampler/drey/internal/posterior/structure"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
)

const (
	// The mode search gets searchPerWarmup gradients per warmup transition, about a tenth of what four default chains
	// use. The budget is at most searchSeconds by the plan's static estimate, and at least minSearchGradients.
	searchPerWarmup, searchSeconds, minSearchGradients = 50, 10, 2000
	// The Cholesky factors of the modes that chains jump to have at most jumpNumbers elements, since each proposal reads
	// them all.
	jumpNumbers = 1 << 16
)

// HasEvidence reports whether the run estimates the log evidence.
func (p *Sampler) HasEvidence() bool { return p.Config.Traits().Tempers() && !p.UsesGibbs() }

// findModes fits a normal proposal to each mode of the posterior, and enables mode jumps if there are several. Its search
// and the audit each get the other's modes.
func (b *builder) findModes() error {
	dim := b.Bundle.Manifest.Dimension
	if !b.HasEvidence() || b.searchesLater() || dim > jumps.MaxDim || b.densityUnavailable() != nil {
		return nil
	}
	defer b.timeStage(plan.SearchModes)()
	audited, err := b.auditedModes()
	if err != nil {
		return err
	}
	d, err := b.OpenDensity()
	if err != nil {
		return err
	}
	b.modes, b.jumpStarts = jumps.Adopt(d, b.search(d), audited)
	if n := min(len(b.modes), jumpNumbers/(dim*dim)); n > 1 {
		b.Run.Manifest.Modes = b.modes[:n]
	}
	b.considerProposals()
	return d.Close()
}

// auditedModes returns the positions of the audit's modes. A stored run makes no audit, and has kept those that it needs.
func (b *builder) auditedModes() ([][]float64, error) {
	switch {
	case b.given.Stored:
		misfits := func(start []float64) bool { return len(start) != b.Bundle.Manifest.Dimension }
		if slices.ContainsFunc(b.given.JumpStarts, misfits) {
			return nil, errors.New("the model has changed since: it has another number of parameters; sample it with run, or restore the old one")
		}
		return b.given.JumpStarts, nil
	case b.explorer.Audit == nil:
		return nil, nil
	}
	return b.explorer.Audit.Positions()
}

// considerProposals gives the audit the modes of findModes as candidates.
func (b *builder) considerProposals() {
	var candidates []audit.Candidate
	for _, m := range b.modes {
		candidates = append(candidates, audit.Candidate{Position: m.Position})
	}
	b.explorer.Consider(candidates)
}

// searchesLater reports whether the chains cannot use modes, so that the search is deferred to Modes.
func (p *Sampler) searchesLater() bool { return p.Config.Series || len(p.Config.Transport.Text) > 0 }

// Modes returns the modes that multi-start optimisation finds, heaviest first. d is from OpenDensity.
func (p *Sampler) Modes(d *density.Optimiser) []bundle.Mode {
	if p.searchesLater() {
		return p.search(d)
	}
	return p.modes
}

// search draws its starting points from the kernel's reference distribution.
func (p *Sampler) search(d *density.Optimiser) []bundle.Mode {
	dim := p.Bundle.Manifest.Dimension
	s := jumps.Config{Centre: make([]float64, dim), Scale: slices.Repeat([]float64{p.Config.Reach}, dim), Seed: *p.Config.Seed}
	if r := p.Bundle.Manifest.Reference; r != nil {
		s.Centre, s.Scale = r.Mean, r.SD
	}
	affordable := p.Facts.Loops.Affordable(searchSeconds, p.GradientSeconds())
	s.Evaluations = max(minSearchGradients, min(searchPerWarmup*p.Config.Warmup, affordable))
	return jumps.Search(d, s)
}

// densityUnavailable explains why the model's density cannot be optimised and integrated outside the chains; nil if it
// can.
func (p *Sampler) densityUnavailable() error {
	if p.Model.Rows != nil {
		return errors.New("the data do not fit in memory")
	}
	return p.unsearchable()
}

// unsearchable returns plan.Facts.Unsearchable.
func (p *Sampler) unsearchable() error {
	switch {
	case p.Model.BlackBox() != nil:
		return errors.New("the density is a black-box function")
	case slices.ContainsFunc(p.Bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.IsLatent() && s.Constraint == structure.Circular }):
		return errors.New("the density is periodic in a circular parameter") // as in PyMC's transform
	}
	return nil
}

// OpenDensity compiles the model's density on unconstrained space. The caller closes it.
func (p *Sampler) OpenDensity() (*density.Optimiser, error) {
	if err := p.densityUnavailable(); err != nil {
		return nil, err
	}
	run, err := p.normalisedRun()
	if err != nil {
		return nil, err
	}
	return density.OpenOptimiser(p.Engines.Host, run.Bundle, run.Columns, density.History)
}

// normalisedRun returns the model's bundle with all normalising constants and in its own coordinates. That is usually
// the one that the chains run.
func (p *Sampler) normalisedRun() (*model.Reduced, error) {
	switch options := p.Config.ModelOptions(nil); {
	case p.Model.DropsConstants() && !options.Normalised: // the chains dropped them: see Config.DropConstants
		options.Normalised, options.Chains = true, true
		b, err := model.Compile(p.Model.Model, options)
		if err != nil {
			return nil, err
		}
		return p.Model.Whole(b), nil
	case len(p.Config.Transport.Text) > 0:
		return p.Model.Whole(p.Bundle), nil
	}
	return p.Run, nil
}
