package chain

import (
	"cmp"
	"slices"

	"github.com/drey-sampler/drey/internal/settings"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/kernels"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// addBlockStats gives each Gibbs kernel its conditional sufficient statistics, if the setting BlockSums is on. each, if
// not nil, is called with each set of statistics and the terms that it replaces.
func (c Config) addBlockStats(g *kernels.Gibbs, m *bundle.Manifest, each func(s *bundle.Still, own *tensor.Func)) error {
	if c.BlockSums != settings.Yes {
		return nil
	}
	asked, err := settings.ParseBlocks(c.Gibbs)
	if err != nil {
		return err
	}
	give := func(to **bundle.Still, kernel settings.KernelTraits, reached kernels.Target, moves []bool) {
		if err != nil || kernel.NoBlockSums || !slices.Contains(moves, true) {
			return
		}
		own := reached.(bundle.Target).LogDensity
		if *to, err = bundle.StillOf(own, moves); *to != nil && each != nil {
			each(*to, own)
		}
	}
	for i, b := range g.Blocks {
		give(&g.Blocks[i].Still, kernelAt(asked, m, b.Spans[0]), b.Reached, kernels.BlockMask(m.Dimension, b))
	}
	moves := kernels.BlockMask(m.Dimension, g.Blocks...)
	for i := range moves {
		moves[i] = !moves[i]
	}
	give(&g.Still, c.Kernel.Traits(), g.Reached, moves)
	return err
}

// kernelAt returns the traits of the block that updates a site's span.
func kernelAt(blocks []settings.Block, m *bundle.Manifest, part kernels.Span) settings.KernelTraits {
	for _, b := range blocks {
		if spans, _ := spansOf(m, b); slices.Contains(spans, part) { // GibbsBlocks has reported any error
			return b.Traits()
		}
	}
	return settings.Block{Kernel: settings.Discrete}.Traits()
}

// HasBlockSums reports whether some block has sufficient statistics, and all of them reproduce the model's gradients.
func (c Config) HasBlockSums(r *bundle.Reduced) (bool, error) {
	blocks, err := c.GibbsBlocks(r.Bundle)
	if err != nil || len(blocks) == 0 || c.Kernel.Traits().MovesDiscrete {
		return false, err
	}
	g, err := NewGibbs(nil, blocks, r.Bundle)
	if err != nil {
		return false, err
	}
	some, agree := false, true
	var failed error
	c.BlockSums = settings.Yes
	err = c.addBlockStats(&g, &r.Manifest, func(s *bundle.Still, own *tensor.Func) {
		if some = true; agree {
			agree, failed = s.Agrees(own, &r.Manifest, r.Columns)
		}
	})
	return some && agree, cmp.Or(err, failed)
}
