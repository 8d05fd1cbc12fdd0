package prepared

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/compiler/reduce"
	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/execute/engines"
	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/initial"
	"github.com/drey-sampler/drey/internal/sampler/modeldata"
	"github.com/drey-sampler/drey/internal/sampler/plan"
	"github.com/drey-sampler/drey/internal/sampler/svi"
	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/internal/text/message"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/model"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// deriveFacts sets base, and the facts that cost little.
func (b *builder) deriveFacts() (err error) {
	c, m, f := &b.given, b.Model, &b.facts
	f.Loops = b.countLoops()
	f.NoPriorDraws = b.findReference()
	if b.base, err = b.target(); err != nil {
		return err
	}
	f.Dimension = b.Bundle.Manifest.Dimension
	for _, s := range b.Bundle.Manifest.Sites {
		if s.IsLatent() && len(s.Shape) > 0 {
			f.LongestAxis = max(f.LongestAxis, slices.Max(s.Shape))
		}
	}
	b.describeBase()
	f.F64, f.Gibbs, f.BlackBox, f.Minibatches = m.Precision() == model.F64, b.UsesGibbs(), m.BlackBox() != nil, b.subsamples()
	f.CustomGradient, f.Unsearchable, f.Fit = b.Bundle.Density == nil, b.unsearchable(), b.Config.Fit
	f.Mixed = m.Precision() == model.Mixed
	if c.AutoChains {
		f.Starts = initial.Listed(c.Init)
	}

	b.chooseEngine() // nothing above may depend on the engine
	f.XLA = engines.Of(b.Engines.Main).Vectorises() || c.Lanes
	f.Device = engines.Of(b.Engines.Main).Device
	f.HoldsRows = engines.OnDevice(b.Engines.Main)
	if c.AutoChains && f.HoldsRows {
		f.DeviceCosts = engines.CostsHere(b.Engines.Main.Name())
		f.DeviceMemory = engine.DevicesOf(b.Engines.Main).Memory
	}
	b.wholeBatches = f.XLA
	b.inChains, b.rows = sync.OnceValues(b.arrangeRows), sync.OnceValues(func() (shards.Table, error) { return m.PrepareRows(*c) })
	b.offerPosterior()
	if len(c.Transport.Text) > 0 { // the guide is part of the density that the chains see
		if b.base, err = b.withFlow(); err != nil {
			return err
		}
		b.inChains = func() (*model.Reduced, error) { return b.base, nil }
		b.describeBase()
	}
	b.openExplorer()
	f.BlockSums, err = b.hasBlockSums()
	return err
}

// describeBase sets the facts that depend on the programs of base, and on the data that they read.
func (b *builder) describeBase() {
	f := &b.facts
	f.Gradient = f.Loops.Estimate(b.base.LogDensity)
	f.GradientSeconds = f.Gradient.Seconds
	f.Rows = 0
	for _, column := range b.base.Read {
		if len(column.Shape) > 0 {
			f.Rows = max(f.Rows, b.rowsOf(column.Shape))
		}
	}
	if f.OutOfCore = b.Model.Rows != nil; f.OutOfCore {
		f.Rows = b.Model.Rows.Len()
	}
	f.DataBytes = int64(modeldata.BytesOf(b.base.Read))
	f.SufficientStatistics = slices.ContainsFunc(b.base.Sums, func(s reduce.Sum) bool { return !s.Left && s.Rows > f.Rows })
}

// rowsOf returns the rows of a column. Observations of units that have parameters of their own count as a long table's do.
func (b *builder) rowsOf(shape []int) int {
	has := func(test func(model.SiteInfo) bool) bool { return slices.ContainsFunc(b.Bundle.Manifest.Sites, test) }
	isObserved := has(func(s model.SiteInfo) bool { return s.Kind == model.Observed && slices.Equal(s.Shape, shape) })
	if isObserved && has(func(s model.SiteInfo) bool { return s.IsLatent() && slices.Contains(s.Shape, shape[0]) }) {
		return tensor.NumElements(shape)
	}
	return shape[0]
}

// target returns the density that the chains evaluate, with sufficient statistics if it has any.
func (b *builder) target() (*model.Reduced, error) {
	if b.Model.BlackBox() != nil {
		return b.withBlackBox()
	}
	bundle, err := b.targetBundle()
	if err != nil {
		return nil, err
	}
	return b.withSufficientStatistics(bundle)
}

// withSufficientStatistics returns a bundle's density, reduced unless the settings or the data rule that out.
func (b *builder) withSufficientStatistics(bundle *model.Bundle) (run *model.Reduced, err error) {
	subsamples := len(chain.Subsampled(bundle)) > 0 || b.given.Traits().Likelihood == settings.SubsampledLikelihood
	if !b.given.Reduce || b.Model.Rows != nil || subsamples { // subsampling needs the original rows
		return b.Model.Whole(bundle), nil
	}
	if err := chain.Guard(func() (err error) {
		if b.UsesGibbs() { // its checkpoints have statistics of the model's own columns
			run, err = b.reduceRows(bundle)
		} else {
			run, err = b.Model.Reduce(bundle)
		}
		return err
	}); err != nil {
		return nil, message.Errorf("%w; --no-reduce disables sufficient statistics", err)
	}
	return run, nil
}

func (b *builder) reduceRows(target *model.Bundle) (*model.Reduced, error) {
	return bundle.ReduceRows(target, b.Model.Columns, b.Model.Precision() == model.Mixed)
}

// hasBlockSums reports whether Gibbs blocks have sufficient statistics, if that is left to drey. They are accumulated in
// the model's precision, so only f64 is accurate enough.
func (b *builder) hasBlockSums() (has bool, err error) {
	c := &b.given
	if c.Stored || c.BlockSums != "" || !c.Reduce || c.IsVariational() || !b.facts.Gibbs || !b.facts.F64 {
		return false, nil
	}
	if err := chain.Guard(func() (err error) {
		has, err = c.Chain(0).HasBlockSums(b.base)
		return err
	}); err != nil {
		return false, message.Errorf("%w; --block-sums no disables sufficient statistics for Gibbs blocks", err)
	}
	return has, nil
}

// checkKernel checks the kernel and its Gibbs blocks against the model.
func (p *Sampler) checkKernel() error {
	c := &p.Config
	switch {
	case c.IsVariational() && c.Guide == svi.GuideOwn && c.Gibbs == "": // a custom guide draws discrete sites itself
		return nil
	case p.UsesGibbs() && c.IsVariational():
		return &plan.InputError{Err: errors.New("the model has discrete sites that can't be marginalised, which only a custom guide supports: write one, or sample them with drey run")}
	case p.UsesGibbs() && len(c.Transport.Text) > 0:
		return &plan.InputError{Err: message.New("--transport mixes all sites, so they cannot be split into Gibbs blocks: remove it")}
	}
	if err := c.Chain(0).CheckModel(p.Bundle); err != nil {
		return &plan.InputError{Err: err}
	}
	if c.Traits().MovesDiscrete && !p.UsesGibbs() && p.Model.Notice != nil {
		p.Model.Notice(fmt.Sprintf("no discrete site is sampled, so %s updates only continuous ones: "+
			"--gibbs 'discrete: NAME' samples one instead of marginalising it", c.Kernel))
	}
	return nil
}

// UsesGibbs reports whether the run composes several kernels.
func (p *Sampler) UsesGibbs() bool {
	return p.Config.Gibbs != "" || slices.ContainsFunc(p.Bundle.Manifest.Sites, func(s model.SiteInfo) bool { return s.Drawn })
}

// findReference sets the manifest's reference distribution for SMC to the prior, or returns why it can't.
func (p *Sampler) findReference() (err error) {
	switch c := &p.Config; {
	case !c.Traits().Has("reference") || c.Reference == plan.FromWide:
	case p.UsesGibbs():
		err = errors.New("the run is a Gibbs composition")
	case len(c.Transport.Text) > 0:
		err = message.New("chains move in the coordinates of --transport")
	default:
		p.Bundle.Manifest.Reference, err = initial.ReferenceOf(p.Model.Model, p.Bundle, c.Reach)
	}
	return err
}

// GradientSeconds returns a rough upper bound on the time of a gradient, including its share of a pass over shared
// rows.
func (p *Sampler) GradientSeconds() float64 {
	seconds := p.Facts.Loops.Estimate(p.Run.LogDensity).Seconds
	if s := p.Run.Surrogate; s != nil && s.Whole != nil && s.Sum != nil {
		seconds += pass.Work(s, p.Facts.Loops.Iterations).Seconds / float64(p.Config.Threads())
	}
	return seconds
}
