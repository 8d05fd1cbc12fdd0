package delimited

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// LastRow is the last non-empty row of a table.
type LastRow struct {
	Names []string // the header
	Cells []string
	Line  int
}

// totalLabels are the usual labels of a totals row, in several languages.
var totalLabels = []string{
	"total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtsumme", "insgesamt", "somme", "totale", "totaal",
	"suma", "summa", "razem", "celkem", "összesen", "ukupno",
	"skupaj", "итого", "合計", "合计", "总计",
}

// totalLabel returns the row's first cell if that labels a totals row, and otherwise "".
func (r LastRow) totalLabel() string {
	i := slices.IndexFunc(r.Cells, func(cell string) bool { return strings.TrimSpace(cell) != "" })
	if i < 0 || Filled(r.Cells) < 2 {
		return ""
	}
	name := strings.TrimSpace(r.Cells[i])
	if !slices.Contains(totalLabels, strings.ToLower(strings.TrimRight(name, ": "))) {
		return ""
	}
	return name
}

// WithoutTotal reads a table, dropping the last row if it is labelled as a total and holds the sums of the others.
// read(false) must omit that row. The user gets a note, also about a row that has only the label.
func WithoutTotal(last LastRow, read func(all bool) (column.Columns, error)) (column.Columns, error) {
	name := last.totalLabel()
	if name == "" {
		return read(true)
	}
	about := fmt.Sprintf("the last row of the data (line %d), %s, has the sums of the others and is left out", last.Line,
		column.Quote(name))
	cols, err := read(false)
	if err != nil || !last.sums(cols) {
		about = fmt.Sprintf("the last row of the data (line %d) is called %s: remove it unless it is an observation",
			last.Line, column.Quote(name))
		cols, err = read(true)
	}
	for i := range cols {
		cols[i].About = about
	}
	return cols, err
}

// sums reports whether some number in the row is the sum of its column.
func (r LastRow) sums(cols column.Columns) bool {
	for i, cell := range r.Cells {
		if i >= len(r.Names) || strings.TrimSpace(r.Names[i]) == "" {
			continue
		}
		c := cols.Get(strings.TrimSpace(r.Names[i]))
		a, ok := column.ParseAmount(cell)
		if c == nil || !ok {
			continue
		}
		known := *c.Known()
		known.ToNumbers()
		x, err := known.Float64s()
		sum, some := 0.0, false
		for _, x := range x {
			if x == x {
				sum, some = sum+x, true
			}
		}
		if err != nil || !some || sum == 0 {
			continue
		}
		for _, mark := range ".," {
			if total, err := a.Value(byte(mark)); err == nil &&
				math.Abs(total-sum) <= a.Rounding(byte(mark))+float64(1e-9*math.Abs(sum)) {
				return true
			}
		}
	}
	return false
}

// lastOf returns the last row of a text and its offset, if it is labelled as a total. A row with multi-line fields
// never is.
func (d dialect) lastOf(data []byte) (last LastRow, start int) {
	const most = 64 // rows of empty fields below the table
	for end, n := len(data), 0; end > 0 && n < most; end, n = start, n+1 {
		start = bytes.LastIndexByte(data[:end-1], '\n') + 1
		line := data[start:end]
		if bytes.Count(line, []byte{'"'})%2 == 1 {
			return LastRow{}, len(data)
		}
		row, _, err := d.split(line).next()
		if err != nil || Filled(row) == 0 {
			continue
		}
		if last.Cells = slices.Clone(row); last.totalLabel() == "" {
			return LastRow{}, len(data)
		}
		names, _, err := d.split(data).next()
		if err != nil {
			return LastRow{}, len(data)
		}
		if last.Names = slices.Clone(names); d.rowNames {
			last.Names = slices.Insert(last.Names, 0, "")
		}
		last.Line = 1 + bytes.Count(data[:start], []byte{'\n'})
		return last, start
	}
	return LastRow{}, len(data)
}
