package worker

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/fields"
	"github.com/drey-sampler/drey/pkg/transport"
)

// Cut is a checkpoint of a partially sampled block. Resuming from it produces the same block as an uninterrupted run.
type Cut struct {
	Pack     transport.PackID
	Index    uint64           // index of the block in its pack
	Previous transport.Digest // digest of the previous block
	// Have is the number of draws so far for each chain. They fill the first of its rows in Content, whose columns have
	// room for all. A chain that had not started has no state in Content.
	Have    []uint32
	Content *transport.Content
	// Leapfrogs and Divergences are totals over the block's transitions so far.
	Leapfrogs, Divergences int64
}

// Cuts stores the partial blocks of a worker's only run. Its methods are called concurrently.
type Cuts interface {
	// Keep stores a partial block. The worker does not modify it afterwards.
	Keep(c *Cut)
	// Kept returns the partial block with the given pack, index and predecessor, or nil.
	Kept(pack transport.PackID, index uint64, previous transport.Digest) (*Cut, error)
}

// Encode serialises a cut, little-endian: pack (u32), index (u64), previous digest, leapfrogs and divergences (u64),
// the number of chains (u32), each chain's number of draws (u32), and the content in wire format.
func (c *Cut) Encode() ([]byte, error) {
	content, err := transport.Encode(c.Content)
	if err != nil {
		return nil, err
	}
	w := fields.Writer(nil)
	c.code(w)
	return append(w.Out, content...), nil
}

func (c *Cut) code(w *fields.Coder) {
	w.U32((*uint32)(&c.Pack))
	w.U64(&c.Index)
	w.Fixed(c.Previous[:])
	w.I64(&c.Leapfrogs)
	w.I64(&c.Divergences)
	fields.List(w, &c.Have, math.MaxInt32, w.U32)
}

// DecodeCut is the inverse of Encode.
func DecodeCut(b []byte) (*Cut, error) {
	bad := errors.New("an unfinished block is damaged, or was written by another version")
	c, r := &Cut{}, fields.Reader(b)
	if c.code(r); r.Err != nil {
		return nil, bad
	}
	m, err := transport.Decode(r.In)
	if err != nil {
		return nil, errors.Join(bad, err)
	}
	content, ok := m.(*transport.Content)
	if !ok || int(content.Chains) != len(c.Have) || len(c.Have) == 0 || slices.Max(c.Have) > content.Draws {
		return nil, bad
	}
	c.Content = content
	return c, nil
}

// cut checkpoints a block whose chains were interrupted.
func (m *blockInProgress) cut(l *lease, previous transport.Digest) *Cut {
	made := m.block
	for _, c := range m.chains {
		var state []byte
		if c.Started() {
			state = c.AppendState(nil)
		}
		made.content.States = append(made.content.States, transport.EndState{Bytes: state})
	}
	return &Cut{
		Pack: l.Pack, Index: m.at.index, Previous: previous, Have: m.draws.have, Content: made.content,
		Leapfrogs: made.leapfrogs, Divergences: made.divergences,
	}
}

// resume restores a collector's draws from a cut of the same block.
func (s *collector) resume(c *Cut) error {
	if c.Content.Chain != s.Chain || c.Content.Chains != s.Chains || c.Content.Warmup != s.Warmup || c.Content.First != s.First ||
		c.Content.Draws != s.Draws || len(c.Content.Columns) != len(s.Columns) {
		return fmt.Errorf("the unfinished block %d of pack %d is not one of this run", c.Index, c.Pack)
	}
	for i := range s.Columns {
		if copy(s.Columns[i].Data, c.Content.Columns[i].Data) != len(s.Columns[i].Data) {
			return fmt.Errorf("the unfinished block %d of pack %d has another column %s", c.Index, c.Pack, s.Columns[i].Name)
		}
	}
	copy(s.have, c.Have)
	return nil
}
