package jsondata

import (
	"maps"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/dates"
)

// The layouts that pandas' to_json has for a table, by its option orient, next to an object of columns and an array of
// rows:
//
//	split: {"columns": ["y"], "index": [0], "data": [[28]]}
//	index: {"0": {"y": 28}}
//	table: {"schema": {…, "primaryKey": ["index"]}, "data": [{"index": 0, "y": 28}]}

// oriented reads a table in one of these layouts. ok is false for any other.
func (p *jsonParser) oriented() (cols column.Columns, ok bool, err error) {
	start := p.pos
	defer func() {
		if !ok {
			p.pos = start
		}
	}()
	at, nested := p.outline()
	names := slices.Collect(maps.Keys(at))
	only := func(allowed ...string) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return !slices.Contains(allowed, name) })
	}
	opens := func(name string, marks ...byte) bool {
		p.pos = at[name]
		for _, mark := range marks {
			if at[name] == 0 || p.peek() != mark {
				return false
			}
			p.pos++
		}
		return true
	}
	switch {
	case only("columns", "index", "data") && opens("columns", '[') && opens("data", '['):
		cols, err = p.split(at["columns"], at["data"])
	case only("schema", "data") && opens("schema", '{') && opens("data", '[', '{'):
		p.pos = at["data"]
		r := p.rows()
		err = r.each(func() error { return p.members(r.member) })
		cols = slices.DeleteFunc(r.columns(), func(c column.Column) bool { return c.Name == "index" }) // pandas' unnamed index
	case nested.areRows(names):
		p.pos = start
		r := p.rows()
		err = p.members(func() error {
			if _, err := p.name(); err != nil {
				return err
			}
			if p.peek() != '{' {
				return p.fail("expected row %d as an object, found %s", r.row+1, p.found())
			}
			defer func() { r.row++ }()
			return p.members(r.member)
		})
		cols = r.columns()
	default:
		return nil, false, nil
	}
	return cols, true, err
}

// valueTypes is a set of the types of JSON values. Booleans count as numbers.
type valueTypes uint8

const (
	textValues valueTypes = 1 << iota
	numberValues
	mixedValues = textValues | numberValues
)

// nestedObjects summarises the objects inside the top-level object: either rows keyed by column or columns keyed by row.
type nestedObjects struct {
	count  int
	mixed  int                   // those that have both texts and numbers
	byName map[string]valueTypes // across the objects, for the names that are not row labels
}

// add reads the object that starts here.
func (s *nestedObjects) add(p *jsonParser) error {
	var all valueTypes
	err := p.members(func() error {
		name, err := p.name()
		if err != nil {
			return err
		}
		var this valueTypes
		switch p.peek() {
		case '"':
			this = textValues
		case 'n', '[', '{':
		default:
			this = numberValues
		}
		all |= this
		if _, known := s.byName[name]; known || !isRowLabel(name) {
			s.byName[name] |= this
		}
		return p.skip(0)
	})
	s.count++
	if all == mixedValues {
		s.mixed++
	}
	return err
}

// areRows reports whether the top-level members, which have the given names, are rows. A column does not mix types, and
// its name is not a number, except for a year.
func (s nestedObjects) areRows(names []string) bool {
	if 2*s.mixed > s.count {
		return true
	}
	namesColumn := func(name string) bool {
		year := len(name) == 4 && (name[0] == '1' || name[0] == '2')
		return year || !isRowLabel(name)
	}
	onlyRowsFit := s.mixed > 0 && s.count == len(names) && !slices.Contains(slices.Collect(maps.Values(s.byName)), mixedValues)
	return len(s.byName) > 0 && (onlyRowsFit || !slices.ContainsFunc(names, namesColumn))
}

// outline returns the offset of each member of the object that starts here, and a summary of those that are objects.
// It returns nothing if the object is invalid or plainly holds columns.
func (p *jsonParser) outline() (at map[string]int, nested nestedObjects) {
	at, nested.byName = map[string]int{}, map[string]valueTypes{}
	err := p.members(func() error {
		name, err := p.name()
		if err != nil {
			return err
		}
		p.peek()
		if at[name] = p.pos; nested.count >= len(at)-1 && p.peek() == '{' {
			return nested.add(p)
		}
		if len(at) == 1 && !slices.Contains([]string{"columns", "index", "data", "schema"}, name) {
			return p.fail("columns") // the common case: stop early
		}
		return p.skip(0)
	})
	if err != nil {
		return nil, nestedObjects{}
	}
	return at, nested
}

// isRowLabel reports whether a name is an integer or a date.
func isRowLabel(name string) bool {
	_, err := strconv.Atoi(name)
	return err == nil || dates.IsDate(name)
}

// split reads the "split" layout, given the offsets of its column names and its rows.
func (p *jsonParser) split(names, data int) (column.Columns, error) {
	p.pos = names
	line := p.line()
	var columns []string
	if err := p.rows().each(func() error {
		name := ""
		var err error
		if p.peek() == '"' {
			name, err = p.text()
		} else if name = p.word(); name == "" {
			err = p.fail("the column names are not strings: write a pandas MultiIndex with orient=\"records\"")
		}
		columns = append(columns, name)
		return err
	}); err != nil {
		return nil, err
	}
	p.pos = data
	r := p.rows()
	err := r.each(func() error {
		if p.peek() != '[' {
			return p.fail("expected row %d as an array, found %s", r.row+1, p.found())
		}
		cells := p.rows()
		if err := cells.each(func() error {
			if cells.row >= len(columns) {
				return p.fail("row %d has more elements than the %d columns", r.row+1, len(columns))
			}
			return r.cell(columns[cells.row], line)
		}); err != nil {
			return err
		}
		if cells.row < len(columns) {
			return p.fail("row %d has %d elements, and there are %d columns", r.row+1, cells.row, len(columns))
		}
		return nil
	})
	return r.columns(), err
}
