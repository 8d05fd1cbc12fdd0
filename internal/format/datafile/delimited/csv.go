package delimited

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/bound"
	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/format/datafile/limit"
	"github.com/drey-sampler/drey/internal/text/charset"
)

// ParseCSV reads a header line and rows of equal length.
func ParseCSV(path string, data []byte, decimal string) (column.Columns, error) {
	if len(data) > bound.Row { // before the dialect is inferred, which reads the first rows many times
		if err := limit.CheckRows(path, bytes.NewReader(data), limit.Lines); err != nil {
			return nil, err
		}
	}
	data = belowTitle(charset.Newlines(charset.Decode(data)))
	how, err := dialectOf(path, data, decimal)
	if err != nil {
		return nil, err
	}
	if how.separator == ' ' {
		data = collapseSpaces(data)
	}
	last, start := how.lastOf(data)
	return WithoutTotal(last, func(all bool) (column.Columns, error) {
		rows := data
		if !all {
			rows = data[:start]
		}
		return csvText{dialect: how, path: path, data: rows}.table(int64(len(rows)))
	})
}

// table reads the text, which has size bytes, as a table.
func (t csvText) table(size int64) (column.Columns, error) {
	return t.textTable(size).Read(t.rowNames)
}

// TextTable returns the table, ready to be read.
func (t csvText) textTable(size int64) *TextTable {
	return &TextTable{Path: t.path, comma: t.comma, thousands: t.thousands, size: size, large: t.file != nil,
		Open: func() (NextRow, ChunkSource) {
			text := t
			return text.all(0), text.chunk
		}}
}

// TextTable converts rows of text cells into typed columns.
type TextTable struct {
	Path      string
	comma     bool // numbers have a decimal comma
	thousands byte // the thousands separator; 0 for none
	Open      func() (header NextRow, rows ChunkSource)
	size      int64 // of the text in bytes; 0 for a worksheet
	large     bool  // memory must still be checked as columns grow

	names    []string
	kinds    []textKind
	cols     column.Columns
	gaps     []gap
	capacity int   // the columns' capacity in rows
	joined   int64 // bytes merged so far
	unnamed  bool  // an unnamed column has values
	header   int   // the header's line
	KeepText []int // columns that keep their text although it is numeric

	Workbook bool // a worksheet, whose cells have types
	// Displayed is like open, with numbers as the worksheet displays them. It is nil unless that differs from their values.
	Displayed func() (NextRow, ChunkSource)

	partial bool // only part of a table, so true and false are not yet converted
	above   int  // earlier rows, for row numbers in messages
	rows    int
	lines   lineRuns
	empty   []int // the lines of trailing empty rows
}

// ChunkSource returns the next chunk of about size bytes below the header, or nil at the end. The chunk may use buffer.
type ChunkSource func(size int, buffer *[]byte) func() rowReader

// Read reads the table. With rowNames, each row begins with a cell that has no header.
func (t *TextTable) Read(rowNames bool) (column.Columns, error) {
	if err := t.readHeader(rowNames); err != nil {
		return nil, err
	}
	if err := t.scan(); err != nil {
		return nil, err
	}
	t.settleOverflows()
	if slices.Contains(t.kinds, textLate) {
		if err := t.scanLate(); err != nil {
			return nil, err
		}
	}
	open := t.Open
	if t.Workbook {
		open = t.Displayed
	}
	t.Open, t.Displayed = nil, nil // the columns refer to t, and must not keep the text alive through it
	return t.columns(open), nil
}

// firstRow returns the first row that has cells.
func (t *TextTable) firstRow() (row []string, line int, rows ChunkSource, err error) {
	next, rows := t.Open()
	for len(row) == 0 && err == nil {
		row, line, err = next()
	}
	return row, line, rows, err
}

func (t *TextTable) readHeader(rowNames bool) error {
	row, line, _, err := t.firstRow()
	if errors.Is(err, io.EOF) {
		return column.AtLine(t.Path, 1, "the file is empty: a table begins with a line of column names")
	}
	if err != nil {
		return err
	}
	t.header = line
	if rowNames {
		t.names = append(t.names, "")
	}
	numbers, number := 0, 0
	for i, name := range row {
		name = strings.Clone(strings.TrimSpace(name))
		t.names = append(t.names, name)
		if _, err := column.ParseFloat(name); err == nil {
			if numbers++; numbers == 1 {
				number = i
			}
		}
	}
	switch n := Filled(row); n {
	case 0:
		return column.AtLine(t.Path, line, "the columns have no names")
	case numbers:
		return column.AtLine(t.Path, line, "the first line must name the columns, but column %d is the number %s", number+1,
			strings.TrimSpace(row[number]))
	}
	t.kinds, t.cols, t.gaps = make([]textKind, len(t.names)), make(column.Columns, len(t.names)), make([]gap, len(t.names))
	first := make(map[string]int, len(t.names))
	for i, name := range t.names {
		k, twice := first[name]
		switch {
		case name == "":
			t.kinds[i] = textUnread
		case twice:
			t.kinds[i] = textUnread
			t.fail(k, column.AtLine(t.Path, line, "columns %d and %d have the same name %s: rename one", k+1, i+1, column.Quote(name)))
		default:
			first[name] = i
		}
	}
	for _, k := range t.KeepText {
		if k < len(t.kinds) && t.kinds[k] == textInt {
			t.kinds[k] = textWords
		}
	}
	return nil
}

// fail records why column k is unusable. The first error wins.
func (t *TextTable) fail(k int, err error) {
	if c := &t.cols[k]; c.Err == nil {
		*c = column.Column{Err: err}
	}
	t.kinds[k] = textUnusable
}

// settleOverflows decides, after the last row, on the columns with a cell such as 12e345. Among numbers it is out of
// range, and among other text it is a label.
func (t *TextTable) settleOverflows() {
	for k, kind := range t.kinds {
		switch err := t.cols[k].Err; {
		case err == nil || kind == textUnusable:
		case kind == textFloat:
			t.cols[k], t.kinds[k] = column.Column{Err: err}, textUnusable
		default:
			t.cols[k].Err = nil
		}
	}
}

// columns returns the columns that were read. reopen, if not nil, returns the same rows again, for Column.Spelled.
func (t *TextTable) columns(reopen func() (NextRow, ChunkSource)) column.Columns {
	out, texts := make(column.Columns, 0, len(t.cols)), &speller{table: t, open: reopen}
	for k := range t.cols {
		if t.kinds[k] == textUnread {
			continue
		}
		c := t.cols[k]
		c.Name, c.Shape, c.Line = t.names[k], []int{t.rows}, t.header
		if g := t.gaps[k]; g.count > 0 && c.Err == nil {
			c.Err = column.AtLine(t.Path, g.line, "row %d, column %s: the cell is missing (%s), %s", g.row, c.Name,
				column.Quote(g.cell), column.MissingOf(g.count, t.above+t.rows))
		}
		c.PlaceInFile = func(i int) string {
			return fmt.Sprintf("column %s, row %d (line %d)", c.Name, t.above+i+1, t.lines.line(i))
		}
		if c.F64 != nil && reopen != nil {
			c.Spelled = texts.add(k)
		}
		if c.Strings != nil {
			c.FromWorkbook = t.Workbook
			c.DecimalComma, c.GivenDecimal = t.comma, map[byte]string{'.': column.Comma, ',': column.Point}[t.thousands]
		}
		if c.Err != nil && (c.F64 != nil || c.Strings != nil) { // keep the elements that are present
			partial := c
			partial.Err, partial.HasMissing, c.Partial = nil, true, &partial
		}
		if known := c.Known(); known.Strings != nil && !t.partial {
			known.ToBool("true", "false")
		}
		if c.Err != nil {
			c.Shape, c.Strings, c.Spelled = []int{0}, nil, nil
		}
		if c.Err != nil || t.rows == 0 {
			c.F64 = []float64{}
		}
		out = append(out, c)
	}
	if t.unnamed {
		out = append(out, column.Column{Shape: []int{0}, F64: []float64{}, Err: fmt.Errorf("%s: a column has no name", t.Path)})
	}
	return out
}
