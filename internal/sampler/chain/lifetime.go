package chain

import (
	"bytes"

	"github.com/drey-sampler/drey/pkg/kernels"
)

// A chain's state has some 60 vectors with NUTS, and over 200 with a low-rank metric, but only three or four of them
// matter between two draws after warmup. A chain of a large model holds the others only while it needs them, so that
// they are neither copied to and from sessions nor stored in checkpoints. The session meanwhile keeps stale values in
// their place, which no draw depends on.

// lifetime says when a part of a chain's state is needed.
type lifetime uint8

const (
	always           lifetime = iota
	withinTransition          // the trajectory
	duringWarmup              // the statistics of adaptation
)

const (
	// largeDimension is the dimension from which parts have a lifetime. Below it a state costs little.
	largeDimension = 1 << 10
	// hugeDimension is the dimension from which the start and tune programs free their sessions after each use.
	hugeDimension = 1 << 15
)

// onlyPointPersists reports whether a kernel's state passes nothing but its current point to the next transition.
func onlyPointPersists(state any) bool {
	switch state.(type) {
	case kernels.NUTSState, kernels.HalvingState, kernels.HMCState, kernels.SplitHalvingState, kernels.LockstepState, jumpState:
		return true
	}
	return false
}

// limit gives a lifetime to those of some params that are arrays. Unless the model is large, it affects only compact
// checkpoints.
func (l *layout) limit(params []int, to lifetime) {
	for _, i := range params {
		if len(l.params[i].Shape) == 0 {
			continue
		}
		if l.needs[l.part(i)] = to; l.dimension >= largeDimension {
			l.lifetimes[l.part(i)] = to
		}
	}
}

// holds reports whether a chain has part k of its state at a given stage.
func (l *layout) holds(k int, running, warm bool) bool { return l.lifetimes[k].covers(running, warm) }

// covers reports whether a lifetime includes a given stage.
func (t lifetime) covers(running, warm bool) bool {
	return t == always || t == withinTransition && running || t == duringWarmup && !warm
}

// resize allocates the parts that the chain now needs, and sets the others to nil.
func (c *Chain) resize() {
	l, running, warm := c.p.layout, c.isRunning(), c.Warm()
	for k, i := range l.state {
		if !l.holds(k, running, warm) {
			c.parts[k] = nil
		} else if c.parts[k] == nil {
			c.parts[k] = make([]byte, l.size(i))
		}
	}
}

// trimZeros returns b without its trailing zeros.
func trimZeros(b []byte) []byte {
	var zeros [512]byte
	for bytes.HasSuffix(b, zeros[:]) {
		b = b[:len(b)-len(zeros)]
	}
	return bytes.TrimRight(b, "\x00")
}
