package datafile

import (
	"maps"
	"slices"
	"strconv"

	"github.com/drey-sampler/drey/internal/text/dates"
)

// The layouts that pandas' to_json has for a table, by its option orient, next to an object of columns and an array of
// rows:
//
//	split: {"columns": ["y"], "index": [0], "data": [[28]]}
//	index: {"0": {"y": 28}}
//	table: {"schema": {…, "primaryKey": ["index"]}, "data": [{"index": 0, "y": 28}]}

// oriented reads a table in one of these layouts. ok is false for any other.
func (p *jsonParser) oriented() (cols Columns, ok bool, err error) {
	start := p.pos
	defer func() {
		if !ok {
			p.pos = start
		}
	}()
	at, first := p.outline()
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
		cols = slices.DeleteFunc(r.columns(), func(c Column) bool { return c.Name == "index" }) // pandas' unnamed index
	case first.isRow(names):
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

// nestedObject summarises an object inside the top-level object: either a row keyed by column or a column keyed by row.
type nestedObject struct {
	names          []string
	texts, numbers bool // the types of its values; booleans count as numbers
}

// isRow reports whether s, the first of the top-level members with the given names, is a row. A column does not mix
// types, and its name is not a number, except for a year.
func (s nestedObject) isRow(names []string) bool {
	year := func(name string) bool { return len(name) == 4 && (name[0] == '1' || name[0] == '2') }
	return s.texts && s.numbers ||
		len(s.names) > 0 && areRowLabels(names) && !areRowLabels(s.names) && !slices.ContainsFunc(names, year)
}

// outline returns the offset of each member of the object that starts here, and a summary of the first if that is an
// object. It returns nothing if the object is invalid or plainly holds columns.
func (p *jsonParser) outline() (at map[string]int, first nestedObject) {
	at = map[string]int{}
	err := p.members(func() error {
		name, err := p.name()
		if err != nil {
			return err
		}
		p.peek()
		if at[name] = p.pos; len(at) == 1 && p.peek() == '{' {
			return p.members(func() error {
				name, err := p.name()
				if err != nil {
					return err
				}
				first.names = append(first.names, name)
				switch p.peek() {
				case '"':
					first.texts = true
				case 'n', '[', '{':
				default:
					first.numbers = true
				}
				return p.skip(0)
			})
		}
		if len(at) == 1 && !slices.Contains([]string{"columns", "index", "data", "schema"}, name) {
			return p.fail("columns") // the common case: stop early
		}
		return p.skip(0)
	})
	if err != nil {
		return nil, nestedObject{}
	}
	return at, first
}

// areRowLabels reports whether all names are integers or dates.
func areRowLabels(names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		_, number := strconv.Atoi(name)
		_, date := dates.Days(name, dates.MonthDay)
		return number != nil && date != nil
	})
}

// split reads the "split" layout, given the offsets of its column names and its rows.
func (p *jsonParser) split(names, data int) (Columns, error) {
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
