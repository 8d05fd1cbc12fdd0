package datafile

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
)

// lastRow is the last row of a table that isn't empty.
type lastRow struct {
	names []string // of the columns, as the header has them
	cells []string
	line  int
}

// totals are what people call a row of sums below a table.
var totals = []string{
	"total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtsumme", "insgesamt", "somme", "totale", "totaal", "suma", "summa", "razem", "celkem", "összesen", "ukupno",
	"skupaj", "итого", "合計", "合计", "总计",
}

// called returns what the first cell of a row says, if that is a word for sums, else "".
func (r lastRow) called() string {
	i := slices.IndexFunc(r.cells, func(cell string) bool { return strings.TrimSpace(cell) != "" })
	if i < 0 || filled(r.cells) < 2 {
		return ""
	}
	name := strings.TrimSpace(r.cells[i])
	if !slices.Contains(totals, strings.ToLower(strings.TrimRight(name, ": "))) {
		return ""
	}
	return name
}

// withoutTotal reads a table, whose last row read leaves out where it is told so: that is done with one that is called Total and has the sums of the others. Who
// gave the data learns of it, and of one that is only called so.
func withoutTotal(last lastRow, read func(all bool) (Columns, error)) (Columns, error) {
	name := last.called()
	if name == "" {
		return read(true)
	}
	about := fmt.Sprintf("the last row of the data (line %d), %s, has the sums of the others and is left out", last.line, quote(name))
	cols, err := read(false)
	if err != nil || !last.sums(cols) {
		about = fmt.Sprintf("the last row of the data (line %d) is called %s: if it is none of them, remove it", last.line, quote(name))
		cols, err = read(true)
	}
	for i := range cols {
		cols[i].About = about
	}
	return cols, err
}

// sums reports whether a number of the row is the sum of its column.
func (r lastRow) sums(cols Columns) bool {
	for i, cell := range r.cells {
		if i >= len(r.names) || strings.TrimSpace(r.names[i]) == "" {
			continue
		}
		c := cols.Get(strings.TrimSpace(r.names[i]))
		a, ok := amountIn(cell)
		if c == nil || !ok {
			continue
		}
		known := *c.known()
		known.toNumbers()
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
			if total, err := a.value(byte(mark)); err == nil && math.Abs(total-sum) <= a.rounding(byte(mark))+1e-9*math.Abs(sum) {
				return true
			}
		}
	}
	return false
}

// rounding returns half a unit of the number's last digit.
func (a amount) rounding(mark byte) float64 {
	decimals := 0
	if i := strings.LastIndexByte(a.digits, mark); i >= 0 {
		decimals = len(a.digits) - i - 1
	}
	return 0.5 * math.Pow10(-decimals)
}

// lastOf returns the last row of a text, and where it begins. One whose cells go over several lines is none.
func (d dialect) lastOf(data []byte) (last lastRow, start int) {
	const most = 64 // rows of separators below a table
	for end, n := len(data), 0; end > 0 && n < most; end, n = start, n+1 {
		start = bytes.LastIndexByte(data[:end-1], '\n') + 1
		line := data[start:end]
		if bytes.Count(line, []byte{'"'})%2 == 1 {
			return lastRow{}, len(data)
		}
		row, _, err := d.cut(line).next()
		if err != nil || filled(row) == 0 {
			continue
		}
		if last.cells = slices.Clone(row); last.called() == "" {
			return lastRow{}, len(data)
		}
		names, _, err := d.cut(data).next()
		if err != nil {
			return lastRow{}, len(data)
		}
		if last.names = slices.Clone(names); d.rowNames {
			last.names = slices.Insert(last.names, 0, "")
		}
		last.line = 1 + bytes.Count(data[:start], []byte{'\n'})
		return last, start
	}
	return lastRow{}, len(data)
}
