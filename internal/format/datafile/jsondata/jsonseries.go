package jsondata

import (
	"fmt"
	"hash/maphash"
	"strconv"
)

// jsonSeries is a column stored as an object keyed by row label, as pandas' to_json writes by default.
type jsonSeries struct {
	column  int
	rows    uint64 // a hash of the row labels
	numbers bool   // all labels are integers
}

var rowSeed = maphash.MakeSeed()

// values reads the values of an object as an array.
func (p *jsonParser) values(b *jsonBuilder) error {
	if err := b.enter(0); err != nil {
		return p.wrap(err)
	}
	s := jsonSeries{column: len(p.cols), numbers: true}
	var h maphash.Hash
	h.SetSeed(rowSeed)
	n := 0
	err := p.members(func() error {
		row, err := p.name()
		if err != nil {
			return err
		}
		_, err = strconv.Atoi(row)
		s.numbers = s.numbers && err == nil
		_, _ = h.WriteString(row)
		_ = h.WriteByte(0)
		b.index[0] = n
		n++
		return p.value(b, 1)
	})
	if err != nil {
		return err
	}
	s.rows = h.Sum64()
	p.series = append(p.series, s)
	b.index = b.index[:0]
	return p.wrap(b.leave(0, n))
}

// checkSeries verifies that all such columns have the same row labels. A single object with non-integer keys is not a
// column.
func (p *jsonParser) checkSeries() {
	for _, s := range p.series {
		c := &p.cols[s.column]
		switch {
		case c.Err != nil:
		case len(p.series) == 1 && !s.numbers:
			c.Unusable(fmt.Errorf("%s:%d: %s is an object: a column is a number, or an array of numbers", p.path, c.Line,
				c.Name))
		case s.rows != p.series[0].rows:
			c.Unusable(fmt.Errorf("%s:%d: %s has different rows, or a different row order, from %s", p.path, c.Line,
				c.Name, p.cols[p.series[0].column].Name))
		}
	}
}
