package chain

import "time"

// Sink takes draws. The Batch is the worker's: Append keeps nothing of it. It is called from the goroutine of Advance, or one
// that Advance waits for, in turn.
type Sink interface {
	Append(b *Batch) error
}

// Goal says when Advance returns.
type Goal struct {
	Warmup int           // transitions of warmup after which to return; 0: all of them
	Draws  int           // kept draws that the chain shall have in all
	Slice  time.Duration // time after which to return; checked after each call
	Stop   func() bool   // asked after each call; nil: never
	Window bool          // return when a warmup window ends
}

// reached reports whether a chain that goes on to p.until(c, g) has nothing to do there for the goal.
func (g Goal) reached(c *Chain, draw uint32) bool {
	return c.Warm() || c.waits(draw) || g.Warmup > 0 && draw >= uint32(g.Warmup)
}

// until returns the number of the transition before which the chain stops: at the end of its window, of sampling, or earlier for
// the goal.
func (p *Program) until(c *Chain, g Goal) uint32 {
	if c.Warm() {
		return c.warmupEnd() + uint32(g.Draws*p.cfg.Thin)
	}
	if end := c.windowEnd(); g.Warmup <= 0 || uint32(g.Warmup) > end {
		return end
	}
	return uint32(g.Warmup)
}

// phase returns the phase that a chain is in, and how many transitions a kept draw takes; 0: none is kept.
func (p *Program) phase(c *Chain) (phase, every int32) {
	switch {
	case c.Warm():
		return 0, int32(p.cfg.Thin)
	case p.cfg.SaveWarmup:
		return int32(c.windows()[c.window].Kind), 1
	}
	return int32(c.windows()[c.window].Kind), 0
}
