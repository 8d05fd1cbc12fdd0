package jsondata

import (
	"fmt"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// jsonRows collects the columns of a file of records.
type jsonRows struct {
	*jsonParser
	order  []*jsonBuilder
	byName map[string]*jsonBuilder
	row    int
}

func (p *jsonParser) rows() *jsonRows {
	return &jsonRows{jsonParser: p, byName: map[string]*jsonBuilder{}}
}

// member reads one member of a record.
func (r *jsonRows) member() error {
	r.peek()
	line := r.line()
	name, err := r.name()
	if err != nil {
		return err
	}
	return r.cell(name, line)
}

// cell reads the current record's value of a column.
func (r *jsonRows) cell(name string, line int) error {
	b := r.byName[name]
	if b == nil {
		b = &jsonBuilder{name: name, shape: []int{-1}}
		b.col.Line = line
		r.byName[name] = b
		r.order = append(r.order, b)
	}
	if b.last == r.row+1 {
		return r.fail("row %d has the name %s twice: remove one", r.row+1, column.Quote(name))
	}
	b.skip(r.row)
	b.rows++
	b.last = r.row + 1
	b.index = append(b.index[:0], r.row)
	return r.orSkip(b, func() error { return r.value(b, 1) })
}

func (r *jsonRows) columns() column.Columns {
	cols := make(column.Columns, 0, len(r.order))
	for _, b := range r.order {
		b.index, b.shape[0] = b.index[:0], r.row
		if b.err == nil && b.rows < r.row {
			b.skip(r.row)
			b.gap = fmt.Errorf("%s: %s is missing in some rows", r.path, b.name)
		}
		line := b.col.Line
		c := b.column()
		c.Line = line
		if c.Name == "" || c.Name[0] != '_' {
			cols = append(cols, c)
		}
	}
	return cols
}

// each calls read for each element of the array that starts here, advancing the row.
func (r *jsonRows) each(read func() error) error {
	r.pos++
	for ; ; r.row++ {
		switch c := r.peek(); {
		case c == ']':
			r.pos++
			return nil
		case r.row == 0:
		case c == ',':
			if r.pos++; r.peek() == ']' {
				return r.fail("a comma before the end of the array: remove it")
			}
		default:
			return r.fail("expected , or ] after row %d, found %s", r.row, r.found())
		}
		if err := read(); err != nil {
			return err
		}
	}
}

// records reads an array of objects or a sequence of objects.
func (p *jsonParser) records() (column.Columns, error) {
	r := p.rows()
	object := func() error {
		if c := p.peek(); c != '{' {
			return p.fail("expected row %d as an object, found %s", r.row+1, p.found())
		}
		return p.members(r.member)
	}
	if p.peek() == '[' {
		if err := r.each(object); err != nil {
			return nil, err
		}
		if p.peek(); p.pos < len(p.data) {
			return nil, p.fail("%s after the end of the array", p.found())
		}
		return r.columns(), nil
	}
	for ; p.pos < len(p.data); r.row++ {
		if err := object(); err != nil {
			return nil, err
		}
		p.peek()
	}
	return r.columns(), nil
}
