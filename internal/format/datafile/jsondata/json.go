package jsondata

import (
	"bytes"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/charset"
)

// ParseJSON reads an object of columns, or records as pandas and many others write them: an array of objects, or one
// object per line. It has its own scanner because encoding/json rejects NaN, reports no lines, and boxes every number
// of what may be a matrix with a million rows.
func ParseJSON(path string, data []byte) (column.Columns, error) {
	p := &jsonParser{path: path, begin: map[string]int{}, data: charset.Decode(data)}
	if p.peek() == '[' {
		start := p.pos
		p.pos++
		c := p.peek()
		p.pos = start
		if c == '{' {
			return declareQuotedNumbers(p.records())
		}
		if c == '[' {
			return nil, p.fail(`the rows have no column names: write objects, [{"y": 1}, {"y": 2}], as pandas' to_json(orient="records") does`)
		}
	}
	return column.AsArrays(declareQuotedNumbers(p.object()))
}

// ParseJSONLines reads one record per line.
func ParseJSONLines(path string, data []byte) (column.Columns, error) {
	return declareQuotedNumbers((&jsonParser{path: path, data: charset.Decode(data)}).records())
}

type jsonParser struct {
	path  string
	data  []byte
	pos   int
	cols  column.Columns
	begin map[string]int // the line of each column

	series     []jsonSeries
	categories []byte // the value of categoriesKey

	counted, lines int // lines is the number of newlines before offset counted
}

// line returns the current line, from 1.
func (p *jsonParser) line() int {
	to := min(p.pos, len(p.data))
	if to < p.counted {
		p.counted, p.lines = 0, 0
	}
	p.lines += bytes.Count(p.data[p.counted:to], []byte{'\n'})
	p.counted = to
	return 1 + p.lines
}

func (p *jsonParser) fail(format string, args ...any) error {
	return column.AtLine(p.path, p.line(), format, args...)
}

func (p *jsonParser) peek() byte {
	for p.pos < len(p.data) {
		switch c := p.data[p.pos]; c {
		case ' ', '\t', '\r', '\n':
			p.pos++
		default:
			return c
		}
	}
	return 0
}

// found describes the next token, for messages.
func (p *jsonParser) found() string {
	if p.peek(); p.pos >= len(p.data) {
		return "the end of the file"
	}
	r, _ := utf8.DecodeRune(p.data[p.pos:])
	return strconv.QuoteRune(r)
}

func (p *jsonParser) object() (column.Columns, error) {
	if p.peek() != '{' {
		return nil, p.fail(`a JSON data file is an object of columns, {"y": [1, 2]}, but this begins with %s`, p.found())
	}
	if cols, ok, err := p.oriented(); ok {
		return cols, err
	}
	if err := p.members(p.column); err != nil {
		return nil, err
	}
	if p.peek() == '{' { // JSON Lines
		return ParseJSONLines(p.path, p.data)
	}
	if p.pos < len(p.data) {
		return nil, p.fail("%s after the end of the object", p.found())
	}
	p.checkSeries()
	declareCategories(p.cols, p.categories)
	return p.cols, nil
}

// members calls member at the name of each member of the object that starts here.
func (p *jsonParser) members(member func() error) error {
	p.pos++
	for first := true; ; first = false {
		switch c := p.peek(); {
		case c == '}':
			p.pos++
			return nil
		case first:
		case c == ',':
			p.pos++
			if p.peek() == '}' {
				return p.fail("a comma before the end of the object: remove it")
			}
		default:
			return p.fail("expected , or } after a column, found %s", p.found())
		}
		if err := member(); err != nil {
			return err
		}
	}
}

// name reads a member's name and the colon after it.
func (p *jsonParser) name() (string, error) {
	if p.peek() != '"' {
		return "", p.fail("expected a column's name in double quotes, found %s", p.found())
	}
	name, err := p.text()
	if err != nil {
		return "", err
	}
	if p.peek() != ':' {
		return "", p.fail("expected : after the name %s, found %s", column.Quote(name), p.found())
	}
	p.pos++
	return name, nil
}

func (p *jsonParser) column() error {
	p.peek()
	line := p.line()
	name, err := p.name()
	if err != nil {
		return err
	}
	if strings.HasPrefix(name, "_") {
		start := p.pos
		if err = p.skip(0); err == nil && name == categoriesKey {
			p.categories = p.data[start:p.pos]
		}
		return err
	}
	if name == "" {
		return p.fail("a column has an empty name")
	}
	if first, ok := p.begin[name]; ok {
		return p.fail("the name %s occurs twice, first in line %d: remove one", column.Quote(name), first)
	}
	p.begin[name] = line
	return p.namedValue(name, line)
}

// namedValue reads the value of a column.
func (p *jsonParser) namedValue(name string, line int) error {
	start := p.pos
	b := &jsonBuilder{name: name, capacity: p.estimateSize()}
	if err := p.orSkip(b, func() error { return p.value(b, 0) }); err != nil {
		return err
	}
	c := b.column()
	c.Line = line
	p.cols = append(p.cols, c)
	p.tuple(c, p.data[start:p.pos])
	return nil
}

// estimateSize counts the numbers in the arrays that start here, up to the first string or object.
func (p *jsonParser) estimateSize() int {
	n, open := 1, 0
	for _, c := range p.data[p.pos:] {
		switch c {
		case ',':
			n++
		case '[':
			open++
		case ']':
			open--
		case '"', '{', '}':
			return n
		}
		if open == 0 && c > ' ' {
			return n
		}
	}
	return n
}

// columnError is an error that affects only one column: the rest of the file can be read.
type columnError struct{ error }

// orSkip calls read to read a value. After a columnError it records the error in b and skips the value.
func (p *jsonParser) orSkip(b *jsonBuilder, read func() error) error {
	start := p.pos
	if b.err == nil {
		err := read()
		if bad := (columnError{}); !errors.As(err, &bad) {
			return err
		}
		b.err = err
	}
	p.pos = start
	return p.skip(0)
}

// text reads a string.
func (p *jsonParser) text() (string, error) {
	start := p.pos
	for p.pos++; p.pos < len(p.data); p.pos++ {
		switch p.data[p.pos] {
		case '\\':
			p.pos++
		case '"':
			p.pos++
			var s string
			if err := json.Unmarshal(p.data[start:p.pos], &s); err != nil {
				return "", p.fail("a string that is not JSON: %v", err)
			}
			return s, nil
		case '\n':
			return "", p.fail("a string without its closing quote")
		}
	}
	p.pos = len(p.data)
	return "", p.fail("a string without its closing quote")
}

// word reads a number or a literal name. It returns "" if there is none.
func (p *jsonParser) word() string {
	start := p.pos
	for ; p.pos < len(p.data); p.pos++ {
		switch p.data[p.pos] {
		case ',', ']', '}', ':', ' ', '\t', '\r', '\n', '"', '[', '{':
			return string(p.data[start:p.pos])
		}
	}
	return string(p.data[start:])
}

// value reads a scalar or a nested array into b.
func (p *jsonParser) value(b *jsonBuilder, depth int) error {
	switch c := p.peek(); {
	case c == '[':
		return p.array(b, depth)
	case c == '{' && depth == 0:
		return p.values(b)
	case c == '{':
		return columnError{p.fail("%s is an object: a column is a number, or an array of numbers", b.here())}
	case p.pos >= len(p.data):
		return p.fail("the file ends inside %s", b.here())
	}
	if err := b.leaf(depth); err != nil {
		return p.wrap(err)
	}
	if p.data[p.pos] == '"' {
		s, err := p.text()
		if err != nil {
			return err
		}
		if column.IsMissing(s) {
			b.missing(func() error { return p.fail("%s is missing (%s)", b.here(), column.Quote(s)) })
			return nil
		}
		return p.wrap(b.addText(s))
	}
	w := p.word()
	if w == "null" {
		b.missing(func() error { return p.fail("%s is null", b.here()) })
		return nil
	}
	if w == "" {
		return p.fail("%s: expected a value, found %s", b.here(), p.found())
	}
	return p.wrap(b.addWord(w))
}

func (p *jsonParser) wrap(err error) error {
	if err == nil {
		return nil
	}
	return columnError{p.fail("%v", err)}
}

func (p *jsonParser) array(b *jsonBuilder, depth int) error {
	if depth >= column.MaxAxes {
		return p.fail("%s is nested more than %d deep", b.here(), column.MaxAxes)
	}
	if err := b.enter(depth); err != nil {
		return p.wrap(err)
	}
	p.pos++
	for n := 0; ; n++ {
		b.index[depth] = n
		switch c := p.peek(); {
		case c == ']':
			p.pos++
			b.index = b.index[:depth]
			return p.wrap(b.leave(depth, n))
		case n == 0:
		case c == ',':
			p.pos++
			if p.peek() == ']' {
				return p.fail("%s: a comma before the end of the array: remove it", b.name)
			}
		default:
			return p.fail("%s: expected , or ] in an array, found %s", b.here(), p.found())
		}
		if err := p.value(b, depth+1); err != nil {
			return err
		}
	}
}

// skip discards any value.
func (p *jsonParser) skip(depth int) error {
	if depth > column.MaxAxes {
		return p.fail("a comment is nested more than %d deep", column.MaxAxes)
	}
	open := p.peek()
	switch open {
	case '"':
		_, err := p.text()
		return err
	case '[', '{':
	default:
		if p.word() == "" {
			return p.fail("expected a value, found %s", p.found())
		}
		return nil
	}
	p.pos++
	for {
		switch c := p.peek(); c {
		case ']', '}':
			if c != open+2 { // in ASCII a closing bracket comes two after its opening one
				return p.fail("%c closes %c", c, open)
			}
			p.pos++
			return nil
		case ',', ':':
			p.pos++
		default:
			if err := p.skip(depth + 1); err != nil {
				return err
			}
		}
	}
}
