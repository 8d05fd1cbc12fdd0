package chain

import (
	"slices"
	"time"

	"github.com/drey-sampler/drey/pkg/adapt"
)

// Sink receives draws. The Batch belongs to the worker, so Append must not retain it. Calls are sequential, and come
// from the goroutine of Advance or from one that Advance waits for.
type Sink interface {
	Append(b *Batch) error
}

// Goal says when Advance returns.
type Goal struct {
	Warmup int           // return after this many warmup transitions; 0 means all
	Draws  int           // total number of kept draws to reach
	Slice  time.Duration // return after this time; checked after each call
	Stop   func() bool   // checked after each call; nil means never
	Window bool          // return when a warmup window ends
}

// reached reports whether a chain that stops before the given draw has reached the goal.
func (g Goal) reached(c *Chain, draw uint32) bool {
	return c.Warm() || c.waits(draw) || g.Warmup > 0 && draw >= uint32(g.Warmup)
}

// until returns the index of the transition before which the chain stops: the end of its window or of sampling, or
// earlier if the goal says so.
func (p *Program) until(c *Chain, g Goal) uint32 {
	if c.Warm() {
		return c.warmupEnd() + uint32(g.Draws*p.cfg.Thin)
	}
	if end := c.windowEnd(); g.Warmup <= 0 || uint32(g.Warmup) > end {
		return end
	}
	return uint32(g.Warmup)
}

// phase returns a chain's phase and its thinning interval, which is 0 if no draws are kept.
func (p *Program) phase(c *Chain) (phase, every int32) {
	switch {
	case c.Warm():
		return 0, int32(p.cfg.Thin)
	case p.cfg.SaveWarmup:
		return int32(c.windows()[c.window].Kind), 1
	}
	return int32(c.windows()[c.window].Kind), 0
}

// Complete runs chains to the goal's draws on this worker alone, in packs of the given size, and makes the decisions of
// pooled warmup for them. It returns early, without an error, if Goal.Stop says so.
func (w *Worker) Complete(chains []*Chain, size int, pooling adapt.Pooling, g Goal, sink Sink) error {
	for {
		for pack := range slices.Chunk(chains, size) {
			for slices.ContainsFunc(pack, func(c *Chain) bool { return !c.Done(g.Draws) && !c.Waiting() }) {
				if err := w.Advance(pack, g, sink); err != nil || g.Stop != nil && g.Stop() {
					return err
				}
			}
		}
		if !chains[0].Waiting() {
			return nil
		}
		if err := w.p.DecideTogether(chains, pooling); err != nil {
			return err
		}
	}
}

// DecideTogether makes and applies the decision that all chains are waiting for. It knows them by their place in the list.
func (p *Program) DecideTogether(chains []*Chain, pooling adapt.Pooling) error {
	d, err := p.decision(chains, pooling)
	for i := 0; err == nil && i < len(chains); i++ {
		err = p.Decide(chains[i:i+1], d)
	}
	return err
}

func (p *Program) decision(chains []*Chain, pooling adapt.Pooling) (*adapt.Decision, error) {
	if p.cfg.Kernel.Traits().Lockstep {
		return p.warmUpHere(chains)
	}
	reports := make([]adapt.Report, len(chains))
	for i, c := range chains {
		reports[i] = p.report(c, i)
	}
	return pooling.Decide(chains[0].decision, reports)
}
