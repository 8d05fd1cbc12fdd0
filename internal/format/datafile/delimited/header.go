package delimited

import (
	"bytes"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/dates"
)

// HeaderSearchRows is the number of rows that are searched for the header.
const HeaderSearchRows = 30

// belowTitle blanks the lines above the header: a title, Excel's "sep=;", empty rows. Line numbers are preserved.
func belowTitle(data []byte) []byte {
	for _, s := range Separators {
		if slices.ContainsFunc(Separators, func(other rune) bool { return other != s && splitsEvenly(data, other) }) {
			continue // the apparent title is the header, and s occurs inside cells
		}
		c := dialect{separator: s}.split(data)
		var rows [][]string
		var starts []int
		for len(rows) < HeaderSearchRows {
			start := c.at(data)
			row, _, err := c.next()
			if err != nil {
				break // the parser reports it later
			}
			if bytes.HasPrefix(bytes.TrimLeft(data[start:], "\r"), []byte{'\n'}) {
				rows, starts = append(rows, nil), append(starts, start)
			}
			rows, starts = append(rows, slices.Clone(row)), append(starts, start)
		}
		if k := HeaderRow(rows); k > 0 {
			above := bytes.Count(data[:starts[k]], []byte{'\n'})
			return append(bytes.Repeat([]byte{'\n'}, above), data[starts[k]:]...)
		}
	}
	return data
}

// splitsEvenly reports whether a separator splits the first two rows into the same number of cells, more than one.
func splitsEvenly(data []byte, separator rune) bool {
	names, row := twoRows(data, separator)
	return len(names) > 1 && len(names) == len(row)
}

// HeaderRow returns the index of the header. That is the first non-empty row, unless it is a title or a few words such
// as "Period:" and "2024" above a row of names that fits the rows below it.
func HeaderRow(rows [][]string) int {
	first := slices.IndexFunc(rows, func(row []string) bool { return Filled(row) > 0 })
	if first < 0 {
		return 0
	}
	for k := first; k < len(rows); k++ {
		above := rows[first:k]
		apart := k > first && Filled(rows[k-1]) == 0 // an empty row separates them
		most := 0
		for _, row := range above {
			most = max(most, Filled(row))
		}
		if !looksLikeHeader(rows, k, apart && most == 1) {
			continue
		}
		if n := Filled(rows[k]); most < 2 || 2*most <= n || apart && most < n {
			return k
		}
		return first
	}
	return first
}

// looksLikeHeader reports whether row k has only labels, at least two, and covers the cells of the data rows below it,
// except for a leading row name. Below a title, years are accepted as labels.
func looksLikeHeader(rows [][]string, k int, titled bool) bool {
	row := rows[k]
	below := slices.IndexFunc(rows[k+1:], func(row []string) bool { return Filled(row) > 0 })
	if below < 0 || Filled(row) < 2 || !titled && slices.ContainsFunc(row, isValue) {
		return false
	}
	begin, values := len(row), false // of the rows below: the first column that is used, and whether any has a value
	for _, data := range rows[k+1:] {
		if i := slices.IndexFunc(data, func(cell string) bool { return strings.TrimSpace(cell) != "" }); i >= 0 {
			begin = min(begin, i)
		}
		values = values || slices.ContainsFunc(data, isValue)
	}
	if begin < len(row) && hasNumber(row[begin:begin+1]) {
		return false
	}
	others := 0 // rows with extra cells, which may be remarks beside the table
	for _, data := range rows[k+1:] {
		if hasExtraCells(data, row, begin+1) {
			others++
		}
	}
	next := rows[k+1+below]
	headerFollows := hasExtraCells(next, row, begin+1) && !slices.ContainsFunc(next, isValue)
	return 2*others < len(rows)-k-1 && (titled || (values && !headerFollows))
}

// hasExtraCells reports whether a row has a cell, in column from or later, that the header does not name.
func hasExtraCells(row, header []string, from int) bool {
	for i := from; i < len(row); i++ {
		if strings.TrimSpace(row[i]) != "" && (i >= len(header) || strings.TrimSpace(header[i]) == "") {
			return true
		}
	}
	return false
}

// isValue reports whether a cell holds a number or a date.
func isValue(cell string) bool {
	_, amount := column.ParseAmount(cell)
	return amount || dates.IsDate(cell)
}

// Filled returns the number of non-empty cells.
func Filled(row []string) int {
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
		_, err := column.ParseFloat(strings.Replace(strings.TrimSpace(cell), ",", ".", 1))
		return err == nil
	})
}
