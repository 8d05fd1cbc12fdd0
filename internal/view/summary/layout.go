package summary

import (
	"bufio"
	"bytes"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/results"
	"github.com/drey-sampler/drey/internal/text/screen"
)

// The layout of the table of parameters, which may have a million rows.

// gaps are the spacings between columns; the first that fits is used.
var gaps = []int{2, 1}

// textColumn is a formatted column.
type textColumn struct {
	column
	cells []byte // the header and the cells, each ended by a newline; ASCII
	width int
}

func (c *textColumn) add(cell string) {
	c.cells, c.width = append(append(c.cells, cell...), '\n'), max(c.width, len(cell))
}

// formatColumns returns the columns of a summary with the cells of some rows.
func formatColumns(s *results.Summary, rows []*results.Parameter) (columns []*textColumn) {
	for _, col := range columnsOf(s) {
		c := &textColumn{column: col}
		c.add(col.name)
		columns = append(columns, c)
	}
	for _, p := range rows {
		f := formatOf(p)
		for _, c := range columns {
			c.add(c.cell(p, f))
		}
	}
	return columns
}

// roomForNames returns the part of a line of most characters that the columns leave.
func roomForNames(columns []*textColumn, gap, most int) int {
	for _, c := range columns {
		most -= gap + c.width
	}
	return most
}

// writeRows writes the table at most most characters wide. For long names it first drops columns and then, unless
// wholeNames is set, shortens the names.
func writeRows(w *bufio.Writer, s *results.Summary, rows []*results.Parameter, most int, wholeNames bool) {
	columns, names, longest := formatColumns(s, rows), make([]string, 1, 1+len(rows)), 0
	for _, p := range rows {
		names = append(names, p.Label)
		longest = max(longest, screen.Width(screen.Printable(p.Label)))
	}
	gap := gaps[len(gaps)-1]
	for roomForNames(columns, gap, most) < longest {
		first := slices.MaxFunc(columns, func(a, b *textColumn) int { return a.spare - b.spare })
		if first.spare == 0 {
			break
		}
		columns = slices.DeleteFunc(columns, func(c *textColumn) bool { return c == first })
	}
	if roomForNames(columns, gaps[0], most) >= longest {
		gap = gaps[0]
	}
	if room := roomForNames(columns, gap, most); !wholeNames && room < longest {
		names = screen.Names(names, room)
	}
	width := 0
	for i, name := range names {
		names[i] = screen.Printable(name)
		width = max(width, screen.Width(names[i]))
	}
	var line, cell []byte
	for _, name := range names {
		line = append(line[:0], screen.Pad(name, width)...)
		for _, c := range columns {
			cell, c.cells, _ = bytes.Cut(c.cells, []byte{'\n'})
			for range gap + c.width - len(cell) {
				line = append(line, ' ')
			}
			line = append(line, cell...)
		}
		_, _ = w.Write(append(bytes.TrimRight(line, " "), '\n')) // Flush returns the error
	}
}
