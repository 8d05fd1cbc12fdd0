package delimited

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/numeral"
)

// textKind is the narrowest type that fits all cells of a column so far. The values are in order of widening.
type textKind int

const (
	textInt textKind = iota
	textFloat
	textWords
	textLate     // text whose first cells were parsed as numbers: needs a second pass
	textUnusable // the column has an Err
	textUnread   // unnamed, or a duplicate name
)

// chunk parses some rows of a table into columns. It starts from the column types known so far, and is parsed again if
// earlier chunks widen them. Parsing chunks concurrently therefore gives the same result as a sequential pass.
type chunk struct {
	table  *TextTable
	mark   byte // the decimal mark
	open   func() rowReader
	text   []byte // the buffer that open may read from
	size   int    // in bytes
	first  bool   // it has the table's first rows
	before []textKind

	kinds   []textKind
	cols    []cells
	gaps    []gap
	errs    []cellError
	unnamed bool
	rows    int
	lines   lineRuns
	empty   []int // the lines of trailing empty rows, which count only if others follow
	err     error
	width   int // the number of cells in the row that ended it, if that number is wrong
}

// cells holds the values of one column in a chunk.
type cells struct {
	f64   []float64
	i64   []int64
	words []string

	interned map[string]string // interns strings
	lookups  int               // the number of lookups in known
	unique   bool              // most strings are unique, so interning is off
}

// internTrial is the number of distinct strings at which interning is judged.
const internTrial = 1 << 10

// gap describes the first missing value of a column and counts all of them.
type gap struct {
	count, row, line int
	cell             string
}

// cellError is the error that makes a numeric column unusable, with its row.
type cellError struct {
	row, line int
	err       error
}

// read parses the chunk's rows, starting from the column types in p.before.
func (p *chunk) read() {
	n := len(p.table.names)
	if p.mark = '.'; p.table.comma {
		p.mark = ','
	}
	p.kinds = append(p.kinds[:0], p.before...)
	p.gaps, p.errs = make([]gap, n), make([]cellError, n)
	if p.cols == nil {
		p.cols = make([]cells, n)
	}
	for k := range p.cols {
		c := &p.cols[k]
		c.f64, c.i64, c.words = c.f64[:0], c.i64[:0], c.words[:0]
	}
	p.rows, p.lines, p.empty, p.unnamed, p.width = 0, nil, p.empty[:0], false, 0
	in := p.open()
	if p.size = 0; in.text != nil {
		p.size = len(in.text.text)
	}
	if p.err = p.scan(in); errors.Is(p.err, io.EOF) {
		p.err = nil
	}
}

func (p *chunk) scan(in rowReader) error {
	names := p.table.names
	for {
		taken := 0
		if in.text != nil && len(p.empty) == 0 { // pending empty rows must be added first
			if taken = p.fastRow(in.text); taken == len(names) {
				p.rows++
				continue
			}
		}
		row, line, err := in.next()
		if err != nil {
			return err
		}
		for len(row) > len(names) && strings.TrimSpace(row[len(row)-1]) == "" {
			row = row[:len(row)-1]
		}
		if len(row) == 1 && len(names) > 1 && strings.TrimSpace(row[0]) == "" { // a line of spaces counts as blank
			continue
		}
		if len(row) == 0 || len(names) > 1 && strings.TrimSpace(row[0]) == "" && Filled(row) == 0 {
			p.empty = append(p.empty, line)
			continue
		}
		if taken == 0 {
			p.begin(line)
		}
		if len(row) != len(names) {
			p.width = len(row)
			return io.EOF
		}
		for k := taken; k < len(row); k++ {
			p.cell(k, line, row[k])
		}
		p.rows++
	}
}

// begin records the line of a non-empty row, and adds the empty rows before it.
func (p *chunk) begin(line int) {
	for _, line := range p.empty {
		p.lines.add(p.rows, line)
		for k := range p.kinds {
			p.missing(k, line, "")
		}
		p.rows++
	}
	p.empty = p.empty[:0]
	p.lines.add(p.rows, line)
}

// fastRow is the fast path. It parses the leading simple cells of the next row and returns their number. If that is all
// of them, it advances to the next row.
func (p *chunk) fastRow(c *splitter) int {
	text, separator, last := c.text, byte(c.separator), len(p.kinds)-1
	for k, kind := range p.kinds {
		mark := separator
		if k == last {
			mark = '\n'
		}
		next := 0
		switch kind {
		case textInt:
			x, end := column.ScanInt(text)
			if end > 1 && text[0] == '0' { // leading zero: a code
				end = 0
			}
			if next = afterMark(text, end, mark); next > 0 {
				p.cols[k].i64 = append(p.cols[k].i64, x)
			}
		case textFloat:
			x, end := column.ScanFloat(text, p.mark)
			if end > 1 && text[0] == '0' && numeral.IsCode(text[:end]) {
				end = 0
			}
			if next = afterMark(text, end, mark); next > 0 {
				p.cols[k].f64 = append(p.cols[k].f64, x)
			}
		}
		if next > 0 {
			if k == 0 {
				p.begin(c.line + 1)
			}
			text = text[next:]
			continue
		}
		cell, end := nextField(text, separator)
		if end < 0 || (k == last) != (end == len(text) || text[end] == '\n') || k == 0 && strings.TrimSpace(cell) == "" {
			return k
		}
		if k == 0 {
			p.begin(c.line + 1)
		}
		p.cell(k, c.line+1, cell)
		text = text[min(end+1, len(text)):]
	}
	c.text = text
	c.line++
	return len(p.kinds)
}

// afterMark returns the start of the next cell if mark follows the number that ends at end, and otherwise 0.
func afterMark(text string, end int, mark byte) int {
	if end == 0 { // no number: an empty cell
		return 0
	}
	if mark == '\n' && end+1 < len(text) && text[end] == '\r' {
		end++
	}
	if end < len(text) && text[end] == mark {
		return end + 1
	}
	return 0
}

func (p *chunk) cell(k, line int, s string) {
	kind := p.kinds[k]
	switch kind {
	case textInt:
		if x, end := column.ScanInt(s); end > 0 && end == len(s) && !numeral.IsCode(s) {
			p.cols[k].i64 = append(p.cols[k].i64, x)
			return
		}
	case textFloat:
		if x, end := column.ScanFloat(s, p.mark); end > 0 && end == len(s) && !numeral.IsCode(s) {
			p.cols[k].f64 = append(p.cols[k].f64, x)
			return
		}
	}
	s = strings.TrimSpace(s)
	switch {
	case kind == textUnread:
		p.unnamed = p.unnamed || s != "" && p.table.names[k] == ""
	case column.IsMissing(s):
		p.missing(k, line, s)
	case kind == textWords:
		p.cols[k].text(s)
	case kind <= textFloat:
		if err := p.number(k, s); err != nil && p.errs[k].err == nil {
			p.errs[k] = cellError{p.rows, line, err}
		}
	}
}

func (p *chunk) missing(k, line int, cell string) {
	if p.kinds[k] == textUnread {
		return
	}
	g := &p.gaps[k]
	if g.count++; g.count == 1 {
		g.row, g.line, g.cell = p.rows, line, strings.Clone(cell)
	}
	c := &p.cols[k]
	switch p.kinds[k] {
	case textWords:
		c.words = append(c.words, "")
	case textInt:
		p.kinds[k], c.f64 = textFloat, column.AppendFloats(c.f64, c.i64)
		fallthrough
	case textFloat:
		c.f64 = append(c.f64, math.NaN())
	}
}

// number adds a cell to a column that has held numbers so far. It adds one that is out of range too, and returns an
// error.
func (p *chunk) number(k int, s string) error {
	c := &p.cols[k]
	cell, other := s, false // other: not a number
	if mark := p.table.thousands; mark != 0 && strings.IndexByte(s, mark) >= 0 {
		s, other = column.WithoutThousands(s, mark)
	} else if mark == 0 {
		s = column.WithBothMarks(s)
	}
	if p.table.comma && hasDecimalMark(s, ',') {
		s = strings.Replace(s, ",", ".", 1)
	}
	if p.kinds[k] == textInt && !numeral.IsCode(cell) {
		if x, err := strconv.ParseInt(s, 10, 64); err == nil {
			c.i64 = append(c.i64, x)
			return nil
		} else if errors.Is(err, strconv.ErrRange) {
			other = true // a long identifier, which keeps its digits as a code does
		}
	}
	x, err := column.ParseFloat(s)
	if other || numeral.IsCode(cell) {
		err = strconv.ErrSyntax
	}
	if errors.Is(err, strconv.ErrRange) {
		err = fmt.Errorf("%s is out of range for a 64-bit float", s)
	} else if err != nil {
		if p.kinds[k] = textLate; p.first && p.table.rows == 0 && p.gaps[k].count == p.rows { // no earlier values are lost
			p.kinds[k], c.words = textWords, append(c.words, make([]string, p.rows)...)
			c.text(cell)
		}
		return nil
	}
	if p.kinds[k] == textInt {
		p.kinds[k] = textFloat
		c.f64 = column.AppendFloats(c.f64, c.i64)
	}
	c.f64 = append(c.f64, x)
	return err
}

func (c *cells) text(s string) {
	if c.unique {
		c.words = append(c.words, strings.Clone(s))
		return
	}
	c.lookups++
	known, ok := c.interned[s]
	if !ok {
		if c.interned == nil {
			c.interned = make(map[string]string)
		}
		known = strings.Clone(s)
		c.interned[known] = known
		c.unique = len(c.interned) == internTrial && c.lookups < 2*internTrial
	}
	c.words = append(c.words, known)
}
