package datafile

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"
	"unsafe"
)

// nextRow returns the cells of a row and its line; the error at the end is io.EOF. Cells are good until the next call. A row without any
// is an empty line of a file of one column.
type nextRow func() (cells []string, line int, err error)

// rows are those of a piece of a table. Where text isn't nil, next reads from it, and others may take rows from there before.
type rows struct {
	next nextRow
	text *cutter
}

// csvText is what is left to read of a CSV file: of its content in memory, or else of the file.
type csvText struct {
	dialect
	path   string
	data   []byte
	file   io.ReaderAt
	at     int64                   // where it begins in the file
	left   int64                   // its size there
	accept func(text string) error // what is wrong with a piece; nil where anything will do
	line   int                     // the lines before it
}

// longRow is more than what most rows take. Tests change it.
var longRow = 1 << 12

// piece takes rows of about size bytes off, which a file has in buffer until it is used again; nil where none are left. Who calls what it
// returns reads them, as often as wanted.
func (t *csvText) piece(size int, buffer *[]byte) func() rows {
	left := int(t.left)
	if t.file == nil {
		left = len(t.data)
	}
	if left == 0 {
		return nil
	}
	var data []byte
	end := -1
	for most := size + longRow; end < 0; most *= 2 {
		var err error
		if data, err = t.begin(min(most, left), buffer); err != nil {
			return func() rows { return fails(err) }
		}
		if end = endOfRow(data, size); end < 0 && len(data) == left {
			end = left
		}
	}
	// A copy would take as much time as to find the cells. Nobody writes to data before others are read, and who keeps a cell clones it.
	text, line := unsafe.String(unsafe.SliceData(data), end), t.line
	t.line += bytes.Count(data[:end], []byte{'\n'})
	if t.file == nil {
		t.data = t.data[end:]
	}
	t.at, t.left = t.at+int64(end), t.left-int64(end)
	return func() rows {
		if t.accept != nil {
			if err := t.accept(text); err != nil {
				return fails(err)
			}
		}
		c := &cutter{dialect: t.dialect, path: t.path, text: text, line: line}
		return rows{c.next, c}
	}
}

// begin returns the first n bytes.
func (t *csvText) begin(n int, buffer *[]byte) ([]byte, error) {
	if t.file == nil {
		return t.data[:n], nil
	}
	if cap(*buffer) < n {
		*buffer = make([]byte, n)
	}
	data := (*buffer)[:n]
	if read, err := t.file.ReadAt(data, t.at); read < n {
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		return nil, fmt.Errorf("%s: can't be read: %w", t.path, err)
	}
	return data, nil
}

// endOfRow returns where the row ends that has the byte at size, or the first one; -1 where data end before.
func endOfRow(data []byte, size int) int {
	end, open := 0, false // open: a quoted cell goes on after end
	for next := min(size, len(data)); end == 0 || open; next = end {
		n := bytes.IndexByte(data[next:], '\n')
		if n < 0 {
			return -1
		}
		next += n + 1
		open = open != (bytes.Count(data[end:next], []byte{'"'})%2 == 1)
		end = next
	}
	return end
}

// fails are rows that can't be read.
func fails(err error) rows {
	return rows{next: func() ([]string, int, error) { return nil, 0, err }}
}

// all returns all rows, read in pieces of that size.
func (t *csvText) all(size int) nextRow {
	var next nextRow
	var buffer []byte
	return func() ([]string, int, error) {
		for {
			if next == nil {
				piece := t.piece(size, &buffer)
				if piece == nil {
					return nil, 0, io.EOF
				}
				next = piece().next
			}
			row, line, err := next()
			if !errors.Is(err, io.EOF) {
				return row, line, err
			}
			next = nil
		}
	}
}

// cutter cuts text into rows as package csv does, to which it leaves cells of several lines and errors.
type cutter struct {
	dialect
	path  string
	text  string
	line  int // the lines before text
	cells []string
}

// cut returns what cuts data as the dialect has them, which nobody may change until then.
func (d dialect) cut(data []byte) *cutter {
	return &cutter{dialect: d, text: unsafe.String(unsafe.SliceData(data), len(data))}
}

// at returns where the next row of data begins.
func (c *cutter) at(data []byte) int { return len(data) - len(c.text) }

func (c *cutter) next() ([]string, int, error) {
	for c.text != "" {
		c.cells = c.cells[:0]
		text, blank := strings.CutPrefix(strings.TrimPrefix(c.text, "\r"), "\n")
		blank = blank || text == ""
		if !blank {
			text = c.text
		}
		for more := !blank; more; {
			cell, end := cellOf(text, byte(c.separator))
			if end < 0 {
				return c.slowly()
			}
			c.cells = append(c.cells, cell)
			more = end < len(text) && text[end] != '\n'
			text = text[min(end+1, len(text)):]
		}
		c.text = text
		c.line++
		if !blank || c.single {
			return c.cells, c.line, nil
		}
	}
	return nil, 0, io.EOF
}

// cellOf returns the cell that text begins with, and where the separator or the end of the line behind it is; -1 if that takes package csv.
func cellOf(text string, separator byte) (cell string, end int) {
	if text != "" && text[0] == '"' {
		return inQuotes(text, separator)
	}
	for end < len(text) && text[end] != separator && text[end] != '\n' {
		if text[end] == '"' {
			if strings.Trim(text[:end], " ") != "" {
				return "", -1
			}
			cell, after := inQuotes(text[end:], separator)
			return cell, end + after
		}
		end++
	}
	if cell = text[:end]; end == len(text) || text[end] == '\n' {
		cell = strings.TrimSuffix(cell, "\r")
	}
	return cell, end
}

// inQuotes is cellOf for a cell in quotes. Blanks may stand around them.
func inQuotes(text string, separator byte) (cell string, end int) {
	cell, end = quoted(text)
	if end < 0 || strings.IndexByte(cell, '\n') >= 0 {
		return "", -1
	}
	for separator != ' ' && end < len(text) && text[end] == ' ' {
		end++
	}
	if rest := text[end:]; rest == "\r" || strings.HasPrefix(rest, "\r\n") {
		end++
	}
	if end < len(text) && text[end] != separator && text[end] != '\n' {
		return "", -1
	}
	return cell, end
}

// quoted returns the cell in quotes that text begins with, and where it ends; -1 if it doesn't.
func quoted(text string) (cell string, end int) {
	twice := false
	for end = 1; ; end += 2 {
		i := strings.IndexByte(text[end:], '"')
		if i < 0 {
			return "", -1
		}
		end += i
		if end+1 == len(text) || text[end+1] != '"' {
			break
		}
		twice = true
	}
	cell = text[1:end]
	if twice {
		cell = strings.ReplaceAll(cell, `""`, `"`)
	}
	return cell, end + 1
}

// slowly has package csv read a row.
func (c *cutter) slowly() ([]string, int, error) {
	read := func(blanks bool) (r *csv.Reader, row []string, err error) {
		r = csv.NewReader(strings.NewReader(c.text))
		r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = c.separator, -1, blanks
		row, err = r.Read()
		return r, row, err
	}
	r, row, err := read(false)
	if errors.Is(err, csv.ErrBareQuote) && c.separator != ' ' && c.separator != '\t' { // after a blank there may be one
		if again, cells, err2 := read(true); err2 == nil {
			r, row, err = again, cells, nil
		}
	}
	var p *csv.ParseError
	if errors.As(err, &p) {
		return nil, 0, atLine(c.path, c.line+p.Line, "%v", p.Err)
	} else if err != nil {
		return nil, 0, err
	}
	line, end := c.line+1, r.InputOffset()
	c.line += strings.Count(c.text[:end], "\n")
	c.text = c.text[end:]
	return row, line, nil
}
