// Package delimited reads small tables and labelled square matrices as R, pandas and spreadsheets write them.
package delimited

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/text/charset"
)

// Lines decodes the contents of a file. first is the first line that is neither blank nor a comment, or -1.
func Lines(text string) (lines []string, first int) {
	lines = strings.Split(string(charset.Newlines(charset.Decode([]byte(text)))), "\n")
	return lines, slices.IndexFunc(lines, func(line string) bool {
		return strings.ContainsFunc(line, isContent) && line[0] != '#' && !strings.HasPrefix(line, "sep=")
	})
}

func isContent(r rune) bool { return !unicode.IsSpace(r) && r != ',' && r != ';' }

// AtLine returns an error that begins with a line number.
func AtLine(line int, format string, args ...any) error {
	return fmt.Errorf("line %d: %s", line, fmt.Sprintf(format, args...))
}

// Row is a line of a table.
type Row struct {
	Cells []string
	Line  int // from 1
}

// Cell returns "" for a column that the row lacks.
func (r Row) Cell(column int) string {
	if column < 0 || column >= len(r.Cells) {
		return ""
	}
	return r.Cells[column]
}

// Filled returns the number of cells that are not empty.
func (r Row) Filled() (n int) {
	for _, cell := range r.Cells {
		n += min(1, len(cell))
	}
	return n
}

// Split returns the table in the lines from first on, without its empty rows and columns.
func Split(lines []string, first int) ([]Row, error) {
	r := csv.NewReader(strings.NewReader(strings.Join(lines[first:], "\n")))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes = separatorOf(lines[first:]), -1, true
	r.TrimLeadingSpace = r.Comma != '\t'
	var rows []Row
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return WithoutEmptyColumns(rows), nil
		} else if err != nil {
			return nil, err
		}
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if line, _ := r.FieldPos(0); (Row{Cells: cells}).Filled() > 0 {
			rows = append(rows, Row{cells, first + line})
		}
	}
}

// WithoutEmptyColumns removes the columns that are empty in all rows, in place.
func WithoutEmptyColumns(rows []Row) []Row {
	width := 0
	for _, r := range rows {
		width = max(width, len(r.Cells))
	}
	used := make([]bool, width)
	for _, r := range rows {
		for column, cell := range r.Cells {
			if cell != "" {
				used[column] = true
			}
		}
	}
	for i, r := range rows {
		rows[i].Cells = r.Cells[:0]
		for column, cell := range r.Cells {
			if used[column] {
				rows[i].Cells = append(rows[i].Cells, cell)
			}
		}
	}
	return rows
}

// separators are those that a table may have, besides spaces. Names are more likely to contain the later ones.
const separators = "\t;|,"

// separatorOf returns the separator that most of the first rows have outside quotes, or a space if none has any.
func separatorOf(lines []string) rune {
	rows := withoutQuotedCells(lines, 20)
	best, most := ' ', 0
	for _, separator := range separators {
		n := 0
		for _, row := range rows {
			if strings.ContainsRune(row, separator) {
				n++
			}
		}
		if n > most {
			best, most = separator, n
		}
	}
	return best
}

// withoutQuotedCells returns the text outside quotes of at most n rows. A quoted cell may span lines. A quote inside a
// word, as in 5", opens none.
func withoutQuotedCells(lines []string, n int) (rows []string) {
	var row []rune
	quoted := false
	for _, line := range lines {
		mayOpen := true
		for _, c := range line {
			switch {
			case c == '"' && (quoted || mayOpen): // a doubled quote closes the cell and opens it again
				quoted = !quoted
				mayOpen = true
			case !quoted:
				row = append(row, c)
				mayOpen = c == ' ' || strings.ContainsRune(separators, c)
			}
		}
		if quoted {
			continue
		}
		rows = append(rows, string(row))
		row = row[:0]
		if len(rows) == n {
			return rows
		}
	}
	return append(rows, string(row)) // with an unclosed quote
}
