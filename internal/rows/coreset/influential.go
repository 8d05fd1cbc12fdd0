package coreset

// This file is the pass that collects the rows of the highest leverage.

import (
	"cmp"
	"math"
	"slices"

	"github.com/drey-sampler/drey/internal/format/shards"
	"github.com/drey-sampler/drey/internal/rows/pass"
	"github.com/drey-sampler/drey/internal/rows/rowprogram"
)

// leveragePass is a pass.Mapper.
type leveragePass struct {
	Program    *rowprogram.Program // see slopeProgram
	At         []float64
	Directions []float64 // see whitening
	Least      float64   // the lowest leverage to collect
	Limit      int       // the most rows
}

func init() { pass.Register(&leveragePass{}) }

// influentialRow is a row of the table.
type influentialRow struct {
	Index    int
	Leverage float64
	Columns  [][]byte
}

// influential is the result of a leveragePass.
type influential struct {
	Rows       []influentialRow
	Dropped    float64 // the highest leverage of the rows that were beyond the limit
	Unmeasured bool    // some row has no gradient
}

// Open implements pass.Mapper.
func (p *leveragePass) Open() (func(*shards.Shard) (influential, error), func() error, error) {
	s, err := p.Program.Open(p.At, p.Directions)
	if err != nil {
		return nil, nil, err
	}
	return func(x *shards.Shard) (found influential, _ error) {
		err := s.RunBlocks(x, func(block *shards.Shard) { p.collect(&found, block, s.Results[0]) })
		found.trim(p.Limit)
		return found, err
	}, s.Close, nil
}

// collect adds the influential rows of a block, given the program's result.
func (p *leveragePass) collect(found *influential, block *shards.Shard, slopes []float64) {
	for row := range block.Rows {
		leverage := leverageOf(slopes, row)
		found.Unmeasured = found.Unmeasured || math.IsNaN(leverage)
		if !(leverage > p.Least) {
			continue
		}
		r := influentialRow{Index: block.First + row, Leverage: leverage}
		for _, c := range block.Columns {
			width := len(c.Bytes) / block.Rows
			r.Columns = append(r.Columns, slices.Clone(c.Bytes[row*width:][:width]))
		}
		found.Rows = append(found.Rows, r)
	}
}

// merge adds the rows of another shard. It keeps the limit of the highest leverage, and at most as many others.
func (f *influential) merge(other influential, limit int) {
	f.Rows = append(f.Rows, other.Rows...)
	f.Dropped = max(f.Dropped, other.Dropped)
	f.Unmeasured = f.Unmeasured || other.Unmeasured
	if len(f.Rows) > 2*limit {
		f.trim(limit)
	}
}

// trim sorts the rows by falling leverage, and drops those beyond a limit.
func (f *influential) trim(limit int) {
	slices.SortFunc(f.Rows, func(a, b influentialRow) int {
		return cmp.Or(cmp.Compare(b.Leverage, a.Leverage), cmp.Compare(a.Index, b.Index))
	})
	if len(f.Rows) > limit {
		f.Dropped = max(f.Dropped, f.Rows[limit].Leverage)
		f.Rows = f.Rows[:limit]
	}
}

// insert lets some rows stand for themselves alone. The coreset's own rows must be in ascending order, and may repeat.
func (c *Coreset) insert(rows []influentialRow) {
	own := c.Rows
	for _, r := range rows {
		first, isKnown := slices.BinarySearch(own, r.Index)
		end, _ := slices.BinarySearch(own, r.Index+1)
		for i := first; i < end; i++ {
			c.Weights[i] = 1 / float64(end-first)
		}
		if !isKnown {
			c.append(selection{Columns: r.Columns, Weights: []float64{1}, Rows: []int{r.Index}})
		}
	}
	c.rake()
}
