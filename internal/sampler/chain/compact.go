package chain

import (
	"encoding/binary"
	"hash/maphash"
	"math"

	"github.com/drey-sampler/drey/pkg/adapt"
)

// A compact checkpoint ends every block, where a full one would be many times larger than the block's draws. It has the
// format of AppendState, but leaves out what no later draw depends on: the finished trajectory, and after warmup the
// statistics of adaptation and the decision's metric. Trailing zeros are omitted from more parts.

// CompactVersion is the format version that AppendCompactState writes.
const CompactVersion uint32 = 4

// asDecided replaces the length of a part that must be restored from the run's decision.
const asDecided = math.MaxInt32

// AppendCompactState appends a started chain's compact checkpoint to dst. If shared is true, whoever restores it will
// have the chain's latest decision of pooled warmup, and must pass it to RestoreDecision. The checkpoint then also omits
// the matrices that follow from the decision, which are the same for all chains.
func (c *Chain) AppendCompactState(dst []byte, shared bool) []byte {
	l, running, warm := c.p.layout, c.isRunning(), c.Warm()
	d := c.decision
	shared = shared && d != nil && c.p.cfg.Pooled
	if d != nil && (warm || shared) {
		d = &adapt.Decision{Windows: d.Windows, Window: d.Window, StepSize: d.StepSize, LogStepSize: d.LogStepSize, Suspects: d.Suspects}
	}
	dst = c.appendHeader(dst, d)
	for k, part := range c.parts {
		if !l.needs[k].covers(running, warm) {
			part = nil
		}
		if l.mayBeShort(k) {
			part = trimZeros(part)
		}
		if shared && len(part) > 0 && c.isDecided(k) {
			dst = binary.LittleEndian.AppendUint32(dst, asDecided)
			continue
		}
		dst = append(binary.LittleEndian.AppendUint32(dst, uint32(len(part))), part...)
	}
	return dst
}

// mayBeShort reports whether a compact checkpoint omits the trailing zeros of part k.
func (l *layout) mayBeShort(k int) bool {
	return l.sparse(k) || l.needs[k] != always || l.state[k] == l.fullFactor
}

// decidedParts tracks the matrices of a chain's state that follow from a decision.
type decidedParts struct {
	of      *adapt.Decision
	seed    maphash.Seed
	sums    map[int]uint64 // of the matrices as the decision sets them, by index into layout.state
	missing []int          // those that a checkpoint has omitted, until RestoreDecision
}

// isDecided reports whether part k is a matrix that still has the value that the latest decision gave it. The hashes
// save a Cholesky factorisation per block.
func (c *Chain) isDecided(k int) bool {
	l, x := c.p.layout, &c.decided
	if len(l.params[l.state[k]].Shape) < 2 {
		return false
	}
	if x.of != c.decision {
		x.of, x.seed, x.sums = c.decision, maphash.MakeSeed(), map[int]uint64{}
		for j, part := range c.setBy(c.decision) {
			if len(l.params[l.state[j]].Shape) >= 2 {
				x.sums[j] = maphash.Bytes(x.seed, part)
			}
		}
	}
	return x.sums[k] == maphash.Bytes(x.seed, c.parts[k])
}

// setBy returns the parts of the chain's state as a decision sets them, with zeros elsewhere.
func (c *Chain) setBy(d *adapt.Decision) [][]byte {
	blank := c.p.NewChain(c.index, c.start)
	c.p.apply(blank, d)
	return blank.parts
}

// RestoreDecision completes a chain that was restored from a checkpoint with shared set. d is the latest decision that
// the chain had applied.
func (c *Chain) RestoreDecision(d *adapt.Decision) error {
	if c.decision == nil || c.decision.Window != d.Window || c.decision.LogStepSize != d.LogStepSize || !c.p.acceptsMassSize(len(d.InverseMass)) {
		return c.errMismatch()
	}
	if len(c.decided.missing) > 0 {
		parts := c.setBy(d)
		for _, k := range c.decided.missing {
			copy(c.parts[k], parts[k])
		}
	}
	c.decision, c.decided.missing = d, nil
	return nil
}
