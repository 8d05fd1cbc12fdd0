package chain

import (
	"encoding/binary"
	"math"
	"sync/atomic"
	"time"

	"github.com/drey-sampler/drey/internal/engine"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// Chain is the state of a chain between time slices. It is not safe for concurrent use, except for Status.
type Chain struct {
	p     *Program
	index int
	start Start

	started bool
	window  int // current warmup window; len(c.windows()) while sampling
	// decision is the latest decision of pooled warmup; nil before the first.
	decision        *adapt.Decision
	warmupModes     []store.WarmupMode // see WarmupModes
	parts           [][]byte           // the arrays listed in layout.state; nil for one outside its lifetime
	warmupLeapfrogs int64              // total at the end of warmup
	// earlierDivergences is the total before sampling or, during warmup, before the windows that reduceStepSize
	// inspects.
	earlierDivergences int64
	// Draws delivered to the sink.
	keptWarmup, kept int64
	home             any // the worker whose session holds the same state as parts

	decided decidedParts // for compact checkpoints
	status  status
}

// NewChain returns an unstarted chain with the given global index.
func (p *Program) NewChain(index int, start Start) *Chain {
	c := &Chain{p: p, index: index, start: start, parts: make([][]byte, len(p.layout.state))}
	l, total := p.layout, 0
	for k, i := range l.state {
		if l.lifetimes[k] == always {
			total += l.size(i)
		}
	}
	memory := make([]byte, total)
	for k, i := range l.state {
		if n := l.size(i); l.lifetimes[k] == always {
			c.parts[k], memory = memory[:n:n], memory[n:]
		}
	}
	c.resize()
	c.status.warmup.Store(int64(c.warmupEnd()))
	return c
}

// Index returns the chain's global index.
func (c *Chain) Index() int { return c.index }

// Warm reports whether warmup is over.
func (c *Chain) Warm() bool { return c.started && c.window == len(c.windows()) }

// Done reports whether the chain has made the given number of kept draws. It must not be called during Advance.
func (c *Chain) Done(draws int) bool {
	return c.Warm() && c.kept >= int64(draws) && !c.isRunning()
}

// Totals are counts over a chain's completed transitions.
type Totals struct {
	WarmupLeapfrogs, Leapfrogs     int64 // Leapfrogs counts sampling only
	WarmupDivergences, Divergences int64 // Divergences counts sampling only
	Kept                           int64 // post-warmup draws delivered to the sink
	Transitions                    uint64
}

// Totals returns the chain's counts. It must not be called during Advance.
func (c *Chain) Totals() Totals {
	t := Totals{
		WarmupLeapfrogs: c.number(c.p.layout.leapfrogs), WarmupDivergences: c.number(c.p.layout.divergences),
		Kept: c.kept, Transitions: uint64(c.number(c.p.layout.draw)),
	}
	if c.Warm() {
		t.Leapfrogs, t.WarmupLeapfrogs = t.WarmupLeapfrogs-c.warmupLeapfrogs, c.warmupLeapfrogs
		t.Divergences, t.WarmupDivergences = t.WarmupDivergences-c.earlierDivergences, c.earlierDivergences
	}
	return t
}

// part returns the bytes of one array of the chain's state, by its index in layout.params.
func (c *Chain) part(param int) []byte { return c.parts[c.p.layout.part(param)] }

func (c *Chain) number(param int) int64 {
	return integer(c.p.layout.params[param].DType, c.part(param))
}

func (c *Chain) isRunning() bool { return c.part(c.p.layout.running)[0] != 0 }

func integer(d tensor.DType, b []byte) int64 {
	switch d {
	case tensor.I64, tensor.U64:
		return int64(binary.LittleEndian.Uint64(b))
	case tensor.U32:
		return int64(binary.LittleEndian.Uint32(b))
	}
	return int64(int32(binary.LittleEndian.Uint32(b)))
}

func floatBytes(d tensor.DType, x float64) []byte {
	return engine.Bytes(tensor.ArrayOf(d, nil, []float64{x}))
}

// Status is a chain's progress.
type Status struct {
	Warm        bool
	Transitions int64         // completed, including warmup
	Warmup      int64         // currently planned warmup transitions
	Divergences int64         // in the current phase
	Leapfrogs   int64         // in the current phase
	StepSize    float64       // for the next transition; 0 if the kernel has none
	Steps       int64         // optimiser steps of a fit
	Loss        float64       // of a fit, once it has made steps
	WarmupTime  time.Duration // time spent in slices
	SampleTime  time.Duration
}

// status is a Status that one goroutine writes and others read.
type status struct {
	warm                                        atomic.Bool
	transitions, warmup, divergences, leapfrogs atomic.Int64
	stepSize                                    atomic.Uint64
	steps                                       atomic.Int64
	loss                                        atomic.Uint64
	warmupTime, sampleTime                      atomic.Int64
}

// Status returns the chain's progress.
func (c *Chain) Status() Status {
	s := &c.status
	return Status{
		Warm: s.warm.Load(), Transitions: s.transitions.Load(), Warmup: s.warmup.Load(), Divergences: s.divergences.Load(), Leapfrogs: s.leapfrogs.Load(),
		StepSize: math.Float64frombits(s.stepSize.Load()),
		Steps:    s.steps.Load(), Loss: math.Float64frombits(s.loss.Load()),
		WarmupTime: time.Duration(s.warmupTime.Load()), SampleTime: time.Duration(s.sampleTime.Load()),
	}
}

// setDivergences publishes the divergences of the current phase, given the overall total.
func (c *Chain) setDivergences(all int64) {
	if c.status.warm.Load() {
		all -= c.earlierDivergences
	}
	c.status.divergences.Store(all)
}

// refreshStatus publishes the status from the saved state, outside Advance.
func (c *Chain) refreshStatus() {
	t := c.Totals()
	c.status.transitions.Store(int64(t.Transitions))
	c.status.warmup.Store(int64(c.warmupEnd()))
	c.status.warm.Store(c.Warm())
	if c.Warm() {
		c.status.divergences.Store(t.Divergences)
		c.status.leapfrogs.Store(t.Leapfrogs)
	} else {
		c.status.divergences.Store(t.WarmupDivergences)
		c.status.leapfrogs.Store(t.WarmupLeapfrogs)
	}
	if l := c.p.layout; l.stepSize >= 0 {
		c.status.setStepSize(l.params[l.stepSize].DType.Float(c.part(l.stepSize)))
	}
}

func (s *status) setStepSize(x float64) { s.stepSize.Store(math.Float64bits(x)) }

// Started reports whether the chain has been initialised or restored.
func (c *Chain) Started() bool { return c.started }

// Window returns the index of the current warmup window. One past the last window means sampling.
func (c *Chain) Window() int { return c.window }
