package worker

import (
	"fmt"

	"github.com/drey-sampler/drey/pkg/transport"
)

// cursor is the position of a block in its pack's schedule. The warmup blocks come from the manifest, although the
// decision at a barrier may jump elsewhere in that schedule; the sampling blocks follow.
type cursor struct {
	m        *transport.Manifest
	index    uint64 // index of the block in its pack
	step     int    // index in the manifest's warmup schedule; past the end during sampling
	first    uint64 // index of its first draw within the phase
	decision uint64 // version of the decision in force
	barrier  bool   // the previous block ended at a barrier whose decision is pending
}

// sampling reports whether the block comes after warmup.
func (c *cursor) sampling() bool { return c.step >= len(c.m.Warmup) }

// endsAtBarrier reports whether a decision follows the block.
func (c *cursor) endsAtBarrier() bool { return !c.sampling() && c.m.Warmup[c.step].Barrier }

// draws returns the block's number of draws per chain.
func (c *cursor) draws() uint32 {
	if c.sampling() {
		return c.m.Block
	}
	return c.m.Warmup[c.step].Draws
}

// advance moves to the next block.
func (c *cursor) advance() {
	c.index++
	c.first += uint64(c.draws())
	if c.sampling() {
		return
	}
	c.barrier = c.m.Warmup[c.step].Barrier
	if !c.barrier {
		c.jump(c.step + 1)
	}
}

// jump moves to a step of the warmup schedule, or past its end to sampling.
func (c *cursor) jump(step int) {
	if c.step = step; c.sampling() {
		c.first = 0
	}
}

// decide applies the decision that a barrier is waiting for.
func (c *cursor) decide(d *transport.Decision) error {
	if d.Version != c.decision+1 || !d.Sampling && uint64(d.Next) >= uint64(len(c.m.Warmup)) {
		return fmt.Errorf("decision %d, with block %d of warmup to follow, after decision %d in a warmup of %d blocks", d.Version, d.Next, c.decision, len(c.m.Warmup))
	}
	c.decision, c.barrier = d.Version, false
	if d.Sampling {
		c.jump(len(c.m.Warmup))
	} else {
		c.jump(int(d.Next))
	}
	return nil
}
