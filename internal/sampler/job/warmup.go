package job

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/internal/sampler/lockstep"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/pkg/adapt"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Warmup divides warmup into blocks of at most block draws per chain. In pooled warmup, each window that is followed by
// a decision ends in a barrier, and Step.Window is that window's index.
func Warmup(c chain.Config, block int) []transport.Step {
	if !c.Pooled {
		return appendBlocks(nil, transport.Step{Draws: uint32(c.Warmup)}, block)
	}
	var out []transport.Step
	first := 0
	for k, w := range c.PooledWindows() {
		if w.Kind.Barrier() {
			out = appendBlocks(out, transport.Step{Draws: uint32(w.Last + 1 - first), Barrier: true, Window: uint32(k)}, block)
			first = w.Last + 1
		}
	}
	return out
}

// appendBlocks appends a step to a list, split into blocks. Only the last one keeps the barrier.
func appendBlocks(list []transport.Step, s transport.Step, block int) []transport.Step {
	for ; s.Draws > uint32(block); s.Draws -= uint32(block) {
		list = append(list, transport.Step{Draws: uint32(block), Window: s.Window})
	}
	if s.Draws == 0 {
		return list
	}
	return append(list, s)
}

// OpenWindows returns the number of initial warmup windows whose barriers tolerate late packs; 0 without pooling.
func OpenWindows(c chain.Config) int {
	if !c.Pooled {
		return 0
	}
	return adapt.OpenWindows(c.PooledWindows())
}

// Decide makes the decision of pooled warmup at a barrier. reports has each pack's adapt.AppendReports, in order, or
// nil for a pack that is late at an open barrier. last is the encoded previous decision, or nil. next is the index in
// the manifest's warmup of the following block, or its length if sampling follows. The result is bitwise reproducible
// on every machine.
func Decide(m *transport.Manifest, reports [][]byte, last []byte) (d *adapt.Decision, next int, err error) {
	if !m.Pooled {
		return nil, 0, fmt.Errorf("a decision was requested for a run without pooled warmup")
	}
	if chain.Kernel(m.Kernel.Name).Traits().Lockstep { // the first pack's report is the decision, and the others are empty
		d, err = adapt.ParseDecision(reports[0])
		return d, len(m.Warmup), err
	}
	var before *adapt.Decision
	if last != nil {
		if before, err = adapt.ParseDecision(last); err != nil {
			return nil, 0, fmt.Errorf("the last decision: %w", err)
		}
	}
	var all []adapt.Report
	for p, b := range reports {
		if b == nil && m.Deadline > 0 {
			continue
		}
		pack, err := adapt.ParseReports(b)
		if err != nil {
			return nil, 0, fmt.Errorf("the report of pack %d: %w", p, err)
		}
		all = append(all, pack...)
	}
	cfg := configOf(m)
	pooling := cfg.Pooling(int(m.Chains))
	if d, err = pooling.Decide(before, all); err != nil {
		return nil, 0, err
	}
	next, err = nextBlock(m, pooling.PooledSchedule(cfg.Warmup), d)
	return d, next, err
}

// WarmupModes returns the modes that a lockstep warmup has found. load returns its encoded decision, and is not called
// for other kernels.
func WarmupModes(m *transport.Manifest, load func() ([]byte, error)) ([]store.WarmupMode, error) {
	if !chain.Kernel(m.Kernel.Name).Traits().Lockstep {
		return nil, nil
	}
	encoded, err := load()
	if err != nil {
		return nil, err
	}
	d, err := adapt.ParseDecision(encoded)
	if err != nil {
		return nil, err
	}
	return lockstep.ModesOf(d, int(m.Chains)), nil
}

// nextBlock returns the index in a manifest's warmup of the block after a decision. A warmup that ends early skips
// planned windows, so the remaining ones are a suffix of the plan.
func nextBlock(m *transport.Manifest, plan []adapt.Window, d *adapt.Decision) (int, error) {
	left := d.Windows[d.Next():]
	if len(left) == 0 {
		return len(m.Warmup), nil
	}
	first := len(plan) - len(left)
	for k, w := range left {
		if first < 0 || plan[first+k].Kind != w.Kind || plan[first+k].Last-plan[first+k].First != w.Last-w.First {
			return 0, fmt.Errorf("a decision leads to a window of %d draws that the manifest's warmup does not have", w.Last+1-w.First)
		}
	}
	barrier := first + slices.IndexFunc(left, func(w adapt.Window) bool { return w.Kind.Barrier() })
	at := slices.IndexFunc(m.Warmup, func(s transport.Step) bool { return s.Window == uint32(barrier) })
	if at < 0 {
		return 0, fmt.Errorf("the manifest's warmup has no block of window %d", barrier)
	}
	return at, nil
}
