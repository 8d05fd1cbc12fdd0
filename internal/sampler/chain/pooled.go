package chain

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// windows returns the chain's warmup windows: those of its latest decision, or else the planned ones.
func (c *Chain) windows() []adapt.Window {
	if c.decision != nil {
		return c.decision.Windows
	}
	return c.p.windows
}

// windowEnd returns the index of the first transition after the chain's current warmup window.
func (c *Chain) windowEnd() uint32 { return uint32(c.windows()[c.window].Last + 1) }

// warmupEnd returns the number of warmup transitions.
func (c *Chain) warmupEnd() uint32 {
	if w := c.windows(); len(w) > 0 {
		return uint32(w[len(w)-1].Last + 1)
	}
	return 0
}

// waits reports whether the chain needs a pooled decision before making the given transition.
func (c *Chain) waits(draw uint32) bool {
	return c.p.cfg.Pooled && !c.Warm() && c.windows()[c.window].Kind.Barrier() && draw >= c.windowEnd()
}

// Waiting reports whether the chain is at a barrier of pooled warmup, from which Program.Decide releases it. It must
// not be called during Advance.
func (c *Chain) Waiting() bool {
	return c.started && !c.isRunning() && c.waits(uint32(c.number(c.p.layout.draw)))
}

// Decision returns the chain's latest decision, or nil before the first. The caller must not modify it.
func (c *Chain) Decision() *adapt.Decision { return c.decision }

// Report returns a waiting chain's statistics for the window that has ended.
func (p *Program) Report(c *Chain) adapt.Report { return p.report(c, c.index) }

// report is Report for a chain with the given index among those that adapt together.
func (p *Program) report(c *Chain, index int) adapt.Report {
	l := p.layout
	moments := func(at momentParts) adapt.Moments {
		if at.mean < 0 {
			return adapt.Moments{}
		}
		return adapt.Moments{Count: p.floats(c, at.count)[0], Mean: p.floats(c, at.mean), M2: p.floats(c, at.m2)}
	}
	r := adapt.Report{
		Chain: index, LogStepSize: p.floats(c, l.average)[0], Shared: p.floats(c, l.told),
		LogDensity: moments(l.densityMoments), Positions: moments(l.positionMoments), Gradients: moments(l.gradientMoments),
	}
	r.AcceptanceRate = p.floats(c, l.acceptanceRate)[0] / r.Positions.Count
	if l.diverged >= 0 {
		r.Decided, r.Divergences, r.Along = true, p.floats(c, l.diverged)[0], p.floats(c, l.along)[0]
	}
	if l.recentPositions >= 0 {
		r.SetRecentDraws(func() []float64 { return p.floats(c, l.recentPositions) }, func() []float64 { return p.floats(c, l.recentGradients) })
	}
	return r
}

// floats returns a part of a chain's state by its index in layout.params, or nil if the chain does not have it.
func (p *Program) floats(c *Chain, i int) []float64 {
	if i < 0 {
		return nil
	}
	param := p.layout.params[i]
	return engine.ArrayOf(param.DType, param.Shape, c.part(i)).Float64s()
}

// setFloats sets a part of a chain's state, rounded to its type.
func (p *Program) setFloats(c *Chain, i int, x ...float64) {
	param := p.layout.params[i]
	copy(c.part(i), engine.Bytes(tensor.ArrayOf(param.DType, param.Shape, x)))
}

// Decide applies a decision to waiting chains, at most one batch, and moves them to the next window or to sampling.
func (p *Program) Decide(chains []*Chain, d *adapt.Decision) error {
	for _, c := range chains {
		if !c.Waiting() || c.window != d.Window {
			return fmt.Errorf("chain %d: a decision about window %d of warmup arrives in window %d, or before that window ends", c.index, d.Window, c.window)
		}
		if n := len(d.InverseMass); !p.acceptsMassSize(n) {
			return fmt.Errorf("chain %d: a decision has an inverse mass matrix of %d elements for a position of %d and metric %s", c.index, n, p.bundle.Manifest.Dimension, p.cfg.Metric)
		}
		if err := p.checkPoint(c, d); err != nil {
			return err
		}
	}
	apart, together := p.split(chains, d)
	if len(apart) > 0 {
		occasion := eventWindow
		if d.Next() == len(d.Windows) {
			occasion = eventFinal
		}
		if err := p.tuner.tune(apart, occasion); err != nil {
			return err
		}
	}
	for _, c := range chains {
		p.apply(c, d)
	}
	if d.Search && p.cfg.StepSize == 0 && len(together) > 0 {
		if err := p.tuner.tune(together, eventStart); err != nil {
			return err
		}
	}
	p.release(chains)
	return nil
}

// split separates the chains that a decision excludes from pooling from the others.
func (p *Program) split(chains []*Chain, d *adapt.Decision) (apart, together []*Chain) {
	for _, c := range chains {
		if p.layout.apart >= 0 && slices.Contains(d.Suspects, c.index) {
			apart = append(apart, c)
			continue
		}
		together = append(together, c)
	}
	return apart, together
}

// decideAlone makes and applies an end-of-window decision for each chain separately. It takes at most one batch, and
// skips nil chains.
func (p *Program) decideAlone(chains []*Chain) error {
	search := false
	pooling := p.cfg.Pooling(1)
	pooling.Early = false // all chains must keep the same draw indices
	var there []*Chain
	for _, c := range chains {
		if c == nil {
			continue
		}
		there = append(there, c)
		d, err := pooling.Decide(c.decision, []adapt.Report{p.report(c, 0)})
		if err != nil {
			return fmt.Errorf("chain %d: %w", c.index, err)
		}
		p.apply(c, d)
		search = search || d.Search
	}
	if search && p.cfg.StepSize == 0 {
		if err := p.tuner.tune(there, eventStart); err != nil {
			return err
		}
	}
	p.release(there)
	return nil
}

// release lets chains continue after a decision.
func (p *Program) release(chains []*Chain) {
	for _, c := range chains {
		c.home = nil
		if c.Warm() {
			p.beginSampling(c)
		}
		c.refreshStatus()
	}
}

// acceptsMassSize reports whether a decision may have an inverse mass matrix of n elements.
func (p *Program) acceptsMassSize(n int) bool {
	if !p.cfg.Metric.Adapted() {
		return n == 0
	}
	l := p.layout
	return n == tensor.NumElements(l.params[l.factor].Shape) || l.fullFactor >= 0 && n == tensor.NumElements(l.params[l.fullFactor].Shape)
}

// apply updates a chain's adaptation state from a decision. Dual averaging continues from the common step size and is
// recentred on it, but keeps its iteration count.
func (p *Program) apply(c *Chain, d *adapt.Decision) {
	l := p.layout
	apart := l.apart >= 0 && slices.Contains(d.Suspects, c.index)
	if l.apart >= 0 {
		if c.part(l.apart)[0] = 0; apart {
			c.part(l.apart)[0] = 1
			if l.full >= 0 {
				c.part(l.full)[0] = 0
			}
		}
	}
	if dim := p.bundle.Manifest.Dimension; d.InverseMass != nil && !apart {
		factor, to := adapt.PooledFactor(d.InverseMass, dim), l.factor
		if l.full >= 0 {
			full := len(factor) > dim
			if c.part(l.full)[0] = 0; full {
				c.part(l.full)[0], to = 1, l.fullFactor
			}
		}
		p.setFloats(c, to, factor...)
	}
	if l.directions >= 0 {
		directions := d.Directions
		if apart {
			directions = nil
		}
		stretch, vectors := adapt.PackDirections(directions, p.bundle.Manifest.Dimension)
		copy(c.part(l.directions), u32Bytes(uint32(len(directions))))
		p.setFloats(c, l.stretch, stretch...)
		p.setFloats(c, l.vectors, vectors...)
	}
	if p.cfg.StepSize == 0 && !apart {
		p.setFloats(c, l.stepSize, d.StepSize)
	}
	if p.cfg.StepSize == 0 && !apart && l.center >= 0 {
		p.setFloats(c, l.center, d.LogStepSize)
		p.setFloats(c, l.average, d.LogStepSize)
		p.setFloats(c, l.error, 0)
	}
	if l.shared >= 0 && len(d.Shared) == tensor.NumElements(l.params[l.shared].Shape) { // also for excluded chains, since all must share these
		p.setFloats(c, l.shared, d.Shared...)
	}
	for _, i := range l.window {
		clear(c.part(i))
	}
	if len(d.Points) > 0 {
		d = p.moveToPoint(c, d)
	}
	c.decision, c.window = d, d.Next()
}

// validWindow reports whether a chain can be in the given warmup window after decision d, which may be nil.
func (p *Program) validWindow(window int, d *adapt.Decision) bool {
	if d == nil {
		return window <= len(p.windows)
	}
	return d.Window < window && window <= len(d.Windows)
}

// parseDecision parses a checkpoint's decision, which is nil if there is none. ok is false if it cannot belong to this
// program.
func (p *Program) parseDecision(b []byte) (d *adapt.Decision, ok bool) {
	if len(b) == 0 {
		return nil, true
	}
	d, err := adapt.ParseDecision(b)
	barrier := func(w adapt.Window) bool { return w.Kind.Barrier() }
	return d, err == nil && slices.ContainsFunc(p.windows, barrier) && (len(d.InverseMass) == 0 || p.acceptsMassSize(len(d.InverseMass)))
}

// superchain returns the index that keys a chain's initial point.
func (p *Program) superchain(c *Chain) uint32 { return uint32(c.index / max(1, p.cfg.Superchain)) }
