package kernels

import (
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// A Gibbs kernel can use sufficient statistics that are valid only while the other elements are fixed. They are
// recomputed at the start of each of its updates and stay in the state until the update ends.

// sufficientStats computes the statistics at a position. It returns nil if still is nil.
func sufficientStats(still *bundle.Still, e bundle.Env, position tensor.Value) []tensor.Value {
	if still == nil {
		return nil
	}
	return still.Sums(e, position)
}

// withStats returns the block with its terms evaluated from sufficient statistics instead of rows.
func (b Block) withStats(sums []tensor.Value) Block {
	if b.Still != nil {
		b.Reached = b.Still.With(sums)
	}
	return b
}

// blockStats returns the statistics of block i for this tick, recomputing them in the first tick of its update.
func (g Gibbs) blockStats(i int, e bundle.Env, s GibbsState) []tensor.Value {
	still := g.Blocks[i].Still
	if still == nil {
		return nil
	}
	return tensor.CondN(s.Begun, func() []tensor.Value { return s.Blocks[i].Sums }, func() []tensor.Value { return still.Sums(e, s.Position) })
}
