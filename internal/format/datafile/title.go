package datafile

import (
	"bytes"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/text/dates"
)

// mostAbove bounds the rows in which the header is looked for.
const mostAbove = 30

// belowTitle empties the lines above the row that names the columns: a title, Excel's "sep=;", empty rows. Lines keep their numbers.
func belowTitle(data []byte) []byte {
	for _, s := range separators {
		if slices.ContainsFunc(separators, func(other rune) bool { return other != s && cutsEvenly(data, other) }) {
			continue // what looks like a title has the names, and this is a mark in the cells
		}
		c := dialect{separator: s}.cut(data)
		var rows [][]string
		var starts []int
		for len(rows) < mostAbove {
			start := c.at(data)
			row, _, err := c.next()
			if err != nil {
				break // who reads the file says what is wrong with it
			}
			if bytes.HasPrefix(bytes.TrimLeft(data[start:], "\r"), []byte{'\n'}) {
				rows, starts = append(rows, nil), append(starts, start)
			}
			rows, starts = append(rows, slices.Clone(row)), append(starts, start)
		}
		if k := headerRow(rows); k > 0 {
			above := bytes.Count(data[:starts[k]], []byte{'\n'})
			return append(bytes.Repeat([]byte{'\n'}, above), data[starts[k]:]...)
		}
	}
	return data
}

// cutsEvenly reports whether a separator cuts the first two rows into as many cells, and more than one.
func cutsEvenly(data []byte, separator rune) bool {
	names, row := twoRows(data, separator)
	return len(names) > 1 && len(names) == len(row)
}

// headerRow returns the row that names the columns: the first that isn't empty, unless what stands there is a title, or a few words such as "Period:" and
// "2024", above a row of names that the rows below it go with.
func headerRow(rows [][]string) int {
	first := slices.IndexFunc(rows, func(row []string) bool { return filled(row) > 0 })
	if first < 0 {
		return 0
	}
	for k := first; k < len(rows); k++ {
		above := rows[first:k]
		apart := k > first && filled(rows[k-1]) == 0 // an empty row is between them
		most := 0
		for _, row := range above {
			most = max(most, filled(row))
		}
		if !namesColumns(rows, k, apart && most == 1) {
			continue
		}
		if n := filled(rows[k]); most < 2 || 2*most <= n || apart && most < n {
			return k
		}
		return first
	}
	return first
}

// namesColumns reports whether a row has several texts alone, above rows of data whose cells they name, but for the first one, which may be the row's name.
// Below a title columns may be called by years.
func namesColumns(rows [][]string, k int, titled bool) bool {
	row := rows[k]
	below := slices.IndexFunc(rows[k+1:], func(row []string) bool { return filled(row) > 0 })
	if below < 0 || filled(row) < 2 || !titled && slices.ContainsFunc(row, isValue) {
		return false
	}
	data := rows[k+1+below]
	begin := slices.IndexFunc(data, func(cell string) bool { return strings.TrimSpace(cell) != "" })
	if begin < len(row) && hasNumber(row[begin:begin+1]) {
		return false
	}
	others := 0 // rows with more cells: there may be a remark beside the table
	for _, data := range rows[k+1:] {
		for i := begin + 1; i < len(data); i++ {
			if strings.TrimSpace(data[i]) != "" && (i >= len(row) || strings.TrimSpace(row[i]) == "") {
				others++
				break
			}
		}
	}
	return 2*others < len(rows)-k-1 && (titled || slices.ContainsFunc(data, isValue))
}

// isValue reports whether a cell has a number or a date.
func isValue(cell string) bool {
	_, amount := amountIn(cell)
	_, err := dates.Days(cell, dates.DayMonth)
	_, other := dates.Days(cell, dates.MonthDay)
	return amount || err == nil || other == nil
}

// filled returns the number of cells that aren't empty.
func filled(row []string) int {
	n := 0
	for _, cell := range row {
		if strings.TrimSpace(cell) != "" {
			n++
		}
	}
	return n
}

func hasNumber(row []string) bool {
	return slices.ContainsFunc(row, func(cell string) bool {
		_, err := parseFloat(strings.Replace(strings.TrimSpace(cell), ",", ".", 1))
		return err == nil
	})
}
