package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/drey-sampler/drey/internal/text/screen"
)

// column is a column of a printed table.
type column struct {
	name  string
	cells []string
	right bool // right-aligned, for numbers
	spare int  // on a narrow terminal, columns with the highest value are dropped first; 0 for never
}

// printTable writes columns side by side. It drops optional ones until lines fit in limit characters, unless that is 0.
func printTable(w io.Writer, columns []column, limit int) error {
	var layout []screen.Column
	for _, c := range columns {
		layout = append(layout, screen.Column{Name: c.name, Cells: c.cells, Right: c.right})
	}
	text := screen.Table(layout)
	tooLong := func(line string) bool { return limit > 0 && utf8.RuneCountInString(line) > limit }
	first := slices.MaxFunc(columns, func(a, b column) int { return a.spare - b.spare })
	if first.spare > 0 && slices.ContainsFunc(strings.Split(text, "\n"), tooLong) {
		return printTable(w, slices.DeleteFunc(slices.Clone(columns), func(c column) bool { return c.name == first.name }), limit)
	}
	_, err := io.WriteString(w, text)
	return err
}

// lineLength returns the width of w if it is a terminal, and otherwise 0.
func lineLength(w io.Writer) int {
	file, ok := w.(*os.File)
	if !ok || !terminal(file) {
		return 0
	}
	columns, _ := terminalSize(file)()
	return columns
}

// age formats a duration in its largest unit.
func age(d time.Duration) string {
	switch {
	case d < time.Minute:
		return fmt.Sprintf("%ds", max(0, int(d.Seconds())))
	case d < time.Hour:
		return fmt.Sprintf("%dm", int(d.Minutes()))
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh", int(d.Hours()))
	}
	return fmt.Sprintf("%dd", int(d.Hours())/24)
}

// jsonLine writes a value as one line.
func jsonLine(w io.Writer, v any) error {
	text, err := json.Marshal(v)
	if err == nil {
		_, err = fmt.Fprintf(w, "%s\n", text)
	}
	return err
}
