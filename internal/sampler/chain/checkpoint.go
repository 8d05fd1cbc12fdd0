package chain

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/format/fields"
	"github.com/drey-sampler/drey/pkg/adapt"
)

// CheckpointVersion is the format version that AppendState writes.
const CheckpointVersion uint32 = 3

// AppendState appends a started chain's checkpoint to dst: everything it needs to resume under this program as if it
// had never stopped.
//
// The format is little-endian: the window, u32; four i64 totals (warmup leapfrog steps, earlierDivergences, and draws
// delivered during and after warmup); the latest pooled decision, as a u32 length and bytes; the number of parts, u32;
// and each part, as a u32 length and bytes. Trailing zeros of layout.sparse parts are omitted, and a part outside
// its lifetime is empty.
func (c *Chain) AppendState(dst []byte) []byte {
	size := 0
	parts := slices.Clone(c.parts)
	for k, part := range parts {
		if c.p.layout.sparse(k) {
			parts[k] = trimZeros(part)
		}
		size += 4 + len(parts[k])
	}
	dst = slices.Grow(c.appendHeader(dst, c.decision), size)
	for _, part := range parts {
		dst = binary.LittleEndian.AppendUint32(dst, uint32(len(part)))
		dst = append(dst, part...)
	}
	return dst
}

// appendHeader appends what precedes a checkpoint's parts. d may be nil.
func (c *Chain) appendHeader(dst []byte, d *adapt.Decision) []byte {
	if !c.started {
		panic("chain: AppendState of a chain that has not begun")
	}
	var decision []byte
	if d != nil {
		decision = d.Append(nil)
	}
	dst = binary.LittleEndian.AppendUint32(dst, uint32(c.window))
	for _, n := range []int64{c.warmupLeapfrogs, c.earlierDivergences, c.keptWarmup, c.kept} {
		dst = binary.LittleEndian.AppendUint64(dst, uint64(n))
	}
	dst = append(binary.LittleEndian.AppendUint32(dst, uint32(len(decision))), decision...)
	return binary.LittleEndian.AppendUint32(dst, uint32(len(c.parts)))
}

// RestoreState restores an unstarted chain from a checkpoint written by AppendState or AppendCompactState. If the
// checkpoint is corrupt or belongs to another program, it returns an error and leaves the chain unchanged.
func (c *Chain) RestoreState(version uint32, state []byte) error {
	compact := version == CompactVersion
	if version != CheckpointVersion && !compact {
		return fmt.Errorf("chain %d: the checkpoint has version %d, this program reads %d and %d: resume with the version that wrote it", c.index, version, CheckpointVersion, CompactVersion)
	}
	d := fields.Reader(state)
	var window, length, parts int
	d.Int(&window)
	var totals [4]int64
	for i := range totals {
		d.I64(&totals[i])
	}
	d.Int(&length)
	decision, ok := c.p.parseDecision(d.Next(length))
	d.Int(&parts)
	if d.Err != nil || !ok || !c.p.validWindow(window, decision) || parts != len(c.parts) || min(totals[0], totals[1], totals[2], totals[3]) < 0 {
		return c.errMismatch()
	}
	l, fresh := c.p.layout, make([][]byte, parts)
	var missing []int
	for k := range fresh {
		if d.Int(&length); compact && length == asDecided && decision != nil {
			missing = append(missing, k)
			continue
		}
		size := l.size(l.state[k])
		if fresh[k] = d.Next(length); d.Err != nil || len(fresh[k]) > size || len(fresh[k]) < size && !l.sparse(k) && !(compact && l.mayBeShort(k)) {
			return c.errMismatch()
		}
	}
	if len(d.In) != 0 {
		return c.errMismatch()
	}
	c.window, c.decision, c.started, c.home = window, decision, true, nil
	c.warmupLeapfrogs, c.earlierDivergences, c.keptWarmup, c.kept = totals[0], totals[1], totals[2], totals[3]
	c.decided = decidedParts{missing: missing}
	copy(c.part(l.running), fresh[l.part(l.running)])
	c.resize()
	for k, part := range fresh {
		clear(c.parts[k][copy(c.parts[k], part):])
	}
	clear(c.part(l.row))
	c.refreshStatus()
	return nil
}

func (c *Chain) errMismatch() error {
	return fmt.Errorf("chain %d: the checkpoint does not fit the program: it is corrupt, or comes from another model, other settings or another version", c.index)
}
