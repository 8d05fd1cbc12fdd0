package worker

import (
	"fmt"
	"slices"

	"github.com/drey-sampler/drey/internal/numeric/scalar"
	"github.com/drey-sampler/drey/internal/sampler/chain"
	"github.com/drey-sampler/drey/pkg/bundle"
	"github.com/drey-sampler/drey/pkg/tensor"
	"github.com/drey-sampler/drey/pkg/transport"
)

// columnsOf returns the empty columns of a block whose draws are stored: statistics first, then sites.
func columnsOf(statistics []scalar.Statistic, sites []bundle.SiteInfo) []transport.Column {
	var out []transport.Column
	for _, s := range statistics {
		out = append(out, transport.Column{Name: s.Name, DType: s.Type, Elements: 1})
	}
	for _, s := range sites {
		out = append(out, transport.Column{Name: s.Name, DType: scalar.Parse(s.DType), Elements: uint32(tensor.NumElements(s.Shape))})
	}
	return out
}

// collector copies batches of draws from a pack's chains to their positions in a block.
type collector struct {
	*transport.Content
	widths []int // bytes per draw in each column
	have   []uint32
}

// newCollector returns a collector for an empty block. It reuses the columns' memory if that is large enough, and
// otherwise makes a single allocation.
func newCollector(c *transport.Content, columns []transport.Column) *collector {
	s := &collector{Content: c, have: make([]uint32, c.Chains), widths: make([]int, len(columns))}
	rows, row, suffices := int(c.Chains)*int(c.Draws), 0, true
	for i, col := range columns {
		s.widths[i] = int(col.Elements) * col.DType.Size()
		row, suffices = row+s.widths[i], suffices && rows*s.widths[i] <= cap(col.Data)
	}
	var all []byte
	if !suffices {
		all = make([]byte, rows*row)
		adviseHugePages(all)
	}
	for i, col := range columns {
		n := rows * s.widths[i]
		if suffices {
			col.Data = col.Data[:n]
		} else {
			col.Data, all = all[:n:n], all[n:]
		}
		c.Columns = append(c.Columns, col)
	}
	return s
}

// Append implements chain.Sink.
func (s *collector) Append(b *chain.Batch) error {
	lane := uint32(b.Chain) - s.Chain
	if lane >= s.Chains || b.Warmup != s.Warmup || uint64(b.First) != s.First+uint64(s.have[lane]) || uint32(b.Len) > s.Draws-s.have[lane] {
		return fmt.Errorf("chain %d made %d draws from %d on, where its block has %d from %d on", b.Chain, b.Len, b.First, s.Draws, s.First)
	}
	row := int(lane)*int(s.Draws) + int(s.have[lane])
	for i, v := range slices.Concat(b.Stats, b.Values) {
		to := s.Columns[i].Data[row*s.widths[i]:][:b.Len*s.widths[i]]
		copy(to, v)
		s.Columns[i].DType.Canonical(to) // now, while they are in the CPU cache
	}
	s.have[lane] += uint32(b.Len)
	return nil
}

// complete reports whether all draws have arrived.
func (s *collector) complete() bool {
	return len(s.Columns) == 0 || !slices.ContainsFunc(s.have, func(n uint32) bool { return n != s.Draws })
}
