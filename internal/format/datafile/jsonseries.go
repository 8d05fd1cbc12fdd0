package datafile

import (
	"fmt"
	"hash/maphash"
	"strconv"
)

// jsonSeries is a column that is an object of the rows' names and values, as pandas' to_json writes it.
type jsonSeries struct {
	column  int
	rows    uint64 // a hash of the rows' names
	numbers bool   // which are numbers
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

// checkSeries makes sure that columns that name their rows name the same ones. A single one whose rows are no numbers is something else.
func (p *jsonParser) checkSeries() {
	for _, s := range p.series {
		c := &p.cols[s.column]
		switch {
		case c.Err != nil:
		case len(p.series) == 1 && !s.numbers:
			c.unusable(fmt.Errorf("%s:%d: %s is an object: a column is a number, or an array of numbers", p.path, c.Line, c.Name))
		case s.rows != p.series[0].rows:
			c.unusable(fmt.Errorf("%s:%d: %s has other rows, or in another order, than %s", p.path, c.Line, c.Name, p.cols[p.series[0].column].Name))
		}
	}
}
