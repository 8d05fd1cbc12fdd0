package chain

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// endWindow adapts chains that have finished the same window, and moves them to the next one or to sampling. It takes
// at most one batch, and skips nil chains.
func (p *Program) endWindow(chains []*Chain) error {
	windows, window := first(chains).windows(), first(chains).window
	if windows[window].Kind.Barrier() {
		return p.decideAlone(chains)
	}
	if kind := windows[window].Kind; kind.AdaptsMetric() {
		occasion := eventWindow
		if kind.Searches() {
			occasion = eventSearch
		}
		if err := p.tuner.tune(chains, occasion); err != nil {
			return err
		}
	}
	if window+1 == len(windows) {
		if err := p.tuner.tune(chains, eventFinal); err != nil {
			return err
		}
	}
	for _, c := range chains {
		if c == nil {
			continue
		}
		c.window++
		switch {
		case c.Warm():
			p.reduceStepSize(c)
			p.beginSampling(c)
		case c.window == len(windows)-divergenceWindows:
			c.earlierDivergences = c.number(p.layout.divergences)
		}
	}
	return nil
}

// divergenceWindows is the number of final warmup windows whose divergences predict those of sampling. By then a chain
// has forgotten its initial point.
const divergenceWindows = 2

// reduceStepSize reduces a chain's step size if its last warmup windows had divergences. For pooled chains the
// decisions do this instead.
func (p *Program) reduceStepSize(c *Chain) {
	windows := c.windows()
	if !p.cfg.ShortenSteps || p.cfg.adaptation().Pooled || p.cfg.StepSize > 0 || len(windows) < divergenceWindows {
		return
	}
	l := p.layout
	transitions := windows[len(windows)-1].Last + 1 - windows[len(windows)-divergenceWindows].First
	factor := adapt.StepSizeReduction(c.number(l.divergences)-c.earlierDivergences, int64(transitions))
	d, at := l.params[l.stepSize].DType, c.part(l.stepSize)
	copy(at, floatBytes(d, d.Float(at)*factor))
}

// beginSampling resets a chain's counters at the end of warmup.
func (p *Program) beginSampling(c *Chain) {
	l := p.layout
	c.warmupLeapfrogs, c.earlierDivergences = c.number(l.leapfrogs), c.number(l.divergences)
	clear(c.part(l.skipped))
	c.resize()
	c.status.divergences.Store(0) // restart the count now, so that a displayed value never decreases
	c.status.leapfrogs.Store(0)
	c.status.warm.Store(true)
}

// Start initialises a chain, unless it has already started.
func (p *Program) Start(c *Chain) error {
	if c.started {
		return nil
	}
	return p.startAll([]*Chain{c})
}

// startAll initialises the unstarted chains of a batch.
func (p *Program) startAll(chains []*Chain) error {
	var inits []*tensor.Func
	groups := map[*tensor.Func][]*Chain{}
	for _, c := range chains {
		if c.started {
			continue
		}
		init := c.start.Init
		if p.starters[init] == nil {
			return fmt.Errorf("chain %d: the program was not compiled for its start", c.index)
		}
		if groups[init] == nil {
			inits = append(inits, init)
		}
		groups[init] = append(groups[init], c)
	}
	for _, init := range inits {
		if err := p.begin(p.starters[init], groups[init]); err != nil {
			return err
		}
	}
	return nil
}

// begin initialises chains that share a starter.
func (p *Program) begin(s *starter, chains []*Chain) error {
	if err := s.start(chains); err != nil {
		return err
	}
	for _, c := range chains {
		c.started = true
	}
	if p.cfg.StepSize == 0 {
		if err := p.tuner.tune(chains, eventStart); err != nil {
			return err
		}
	}
	for _, c := range chains {
		if c.Warm() {
			p.beginSampling(c)
		}
		c.refreshStatus()
	}
	return nil
}

// FreeStarts frees the initialisation sessions, which hold a copy of the data.
func (p *Program) FreeStarts() error {
	var errs []error
	for _, s := range p.starters {
		s.mu.Lock()
		errs = append(errs, s.free())
		s.mu.Unlock()
	}
	return errors.Join(errs...)
}

// FreeTuner frees the warmup session, which holds a copy of the data.
func (p *Program) FreeTuner() error { return p.tuner.free() }
