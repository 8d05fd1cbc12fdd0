package chain

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// endWindow adapts chains, at most a batch of them, whose one window has ended, and moves them to the next, or to sampling.
// Those that are nil are left out.
func (p *Program) endWindow(chains []*Chain) error {
	windows, window := first(chains).windows(), first(chains).window
	if windows[window].Kind.Barrier() {
		return p.decideAlone(chains)
	}
	if kind := windows[window].Kind; kind.AdaptsMetric() {
		occasion := occasionMove
		if kind.Searches() {
			occasion = occasionSearch
		}
		if err := p.tuner.tune(chains, occasion); err != nil {
			return err
		}
	}
	if window+1 == len(windows) {
		if err := p.tuner.tune(chains, occasionFinal); err != nil {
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
			p.shorten(c)
			p.beginSampling(c)
		case c.window == len(windows)-judged:
			c.earlierDivergences = c.number(p.layout.divergences)
		}
	}
	return nil
}

// judged is how many of the last windows of warmup tell whether a chain goes on to diverge: by then it has left its start behind.
const judged = 2

// shorten makes the step size of a chain smaller where the last windows of its warmup had divergences. Pooled chains have one
// step size, which the decisions are about.
func (p *Program) shorten(c *Chain) {
	windows := c.windows()
	if !p.cfg.ShortenSteps || p.cfg.adaptation().Pooled || p.cfg.StepSize > 0 || len(windows) < judged {
		return
	}
	l := p.layout
	transitions := windows[len(windows)-1].Last + 1 - windows[len(windows)-judged].First
	factor := adapt.StepSizeReduction(c.number(l.divergences)-c.earlierDivergences, int64(transitions))
	d, at := l.params[l.stepSize].DType, c.part(l.stepSize)
	copy(at, floatBytes(d, d.Float(at)*factor))
}

// beginSampling sets the counters of a chain where warmup has ended.
func (p *Program) beginSampling(c *Chain) {
	l := p.layout
	c.warmupLeapfrogs, c.earlierDivergences = c.number(l.leapfrogs), c.number(l.divergences)
	clear(c.part(l.skipped))
	c.status.divergences.Store(0) // those of sampling from now on: a count that is shown does not shrink
	c.status.leapfrogs.Store(0)
	c.status.warm.Store(true)
}

// Start gives a chain its first state, unless it has one.
func (p *Program) Start(c *Chain) error {
	if c.started {
		return nil
	}
	return p.startAll([]*Chain{c})
}

// startAll gives chains, at most a batch of them, their first states, unless they have one.
func (p *Program) startAll(chains []*Chain) error {
	var inits []*tensor.Func
	groups := map[*tensor.Func][]*Chain{}
	for _, c := range chains {
		if c.started {
			continue
		}
		init := c.start.Init
		if p.starters[init] == nil {
			return fmt.Errorf("chain %d: its start is none that the program was compiled for", c.index)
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

// begin gives chains of one starter their first states.
func (p *Program) begin(s *starter, chains []*Chain) error {
	if err := s.start(chains); err != nil {
		return err
	}
	for _, c := range chains {
		c.started = true
	}
	if p.cfg.StepSize == 0 {
		if err := p.tuner.tune(chains, occasionStart); err != nil {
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

// FreeStarts frees what only Start needs, which holds a copy of the data.
func (p *Program) FreeStarts() error {
	var errs []error
	for _, s := range p.starters {
		s.mu.Lock()
		errs = append(errs, s.free())
		s.mu.Unlock()
	}
	return errors.Join(errs...)
}

// FreeTuner frees what only warmup needs, which holds a copy of the data.
func (p *Program) FreeTuner() error { return p.tuner.free() }
