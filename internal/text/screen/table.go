package screen

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Column is a column of a Table.
type Column struct {
	Name  string
	Cells []string
	Right bool // right-aligned, for numbers
}

// Table lays out columns of equal length below their names. A left-aligned column has two spaces before it, and a
// right-aligned one has one.
func Table(columns []Column) string {
	lines := make([]string, 1+len(columns[0].Cells))
	for i, c := range columns {
		cells, width := append([]string{c.Name}, c.Cells...), 0
		for _, cell := range cells {
			width = max(width, utf8.RuneCountInString(cell))
		}
		gap, format := "  ", "%s%-*s"
		if c.Right {
			gap, format = " ", "%s%*s"
		}
		if i == 0 {
			gap = ""
		}
		for row := range lines {
			lines[row] += fmt.Sprintf(format, gap, width, cells[row])
		}
	}
	for row := range lines {
		lines[row] = strings.TrimRight(lines[row], " ") + "\n"
	}
	return strings.Join(lines, "")
}
