package delimited

import (
	"bytes"
	"iter"
	"slices"
	"strings"
)

// What the widths of a text table's rows say about its separator and its row names. All rows count alike, so that
// sorting a file does not change how it is split.

// splitRows returns the number of names in the header, and the non-empty rows below it, each with whether it begins
// with a quote. The rows end before one that fails to parse.
func splitRows(data []byte, separator rune) (columns int, rows iter.Seq2[[]string, bool]) {
	c := dialect{separator: separator}.split(data)
	names, _, _ := c.next() // an error recurs below
	return len(names), func(yield func([]string, bool) bool) {
		for {
			quoted := bytes.HasPrefix(bytes.TrimLeft(data[c.at(data):], "\r\n"), []byte{'"'})
			row, _, err := c.next()
			if err != nil || (Filled(row) > 0 && !yield(row, quoted)) {
				return
			}
		}
	}
}

// rowFit describes how well a separator splits a table.
type rowFit struct {
	rows    int
	fitting int  // rows that are as wide as the header, apart from a row name
	numbers bool // one of those has a number
}

func fitOf(data []byte, separator rune) (fit rowFit) {
	columns, rows := splitRows(data, separator)
	if hasRowNames(data, separator) {
		columns++
	}
	if columns < 2 {
		return fit
	}
	for row := range rows {
		fit.rows++
		if len(row) == columns {
			fit.fitting++
			fit.numbers = fit.numbers || hasNumber(row)
		}
	}
	return fit
}

// bestSeparators returns the candidates that fit the most rows, or nil if none fits any.
func bestSeparators(data []byte, candidates []rune) []rune {
	fitting, most := map[rune]int{}, 1
	for _, s := range candidates {
		fitting[s] = fitOf(data, s).fitting
		most = max(most, fitting[s])
	}
	return slices.DeleteFunc(candidates, func(s rune) bool { return fitting[s] < most })
}

// spaceSeparated reports whether spaces separate the columns. If only some rows fit, the text is one column of names
// such as New York, unless they are at least half and have numbers: then the parser reports the others.
func spaceSeparated(data []byte) bool {
	fit := fitOf(collapseSpaces(data), ' ')
	return fit.fitting > 0 && (fit.fitting == fit.rows || (fit.numbers && 2*fit.fitting >= fit.rows))
}

// hasRowNames reports whether the rows begin with a name that has no header. An extra number could also come from a
// decimal comma, so with commas as separators only R's quoted row numbers are accepted. An extra cell that is mostly
// empty comes from a trailing separator, unless the names are quoted.
func hasRowNames(data []byte, separator rune) bool {
	columns, rows := splitRows(data, separator)
	all, full := 0, 0 // full: the last cell is not empty
	quotedName, word := false, false
	for row, quoted := range rows {
		if len(row) <= columns || Filled(row[columns+1:]) > 0 {
			return false
		}
		all++
		if strings.TrimSpace(row[columns]) != "" {
			full++
		}
		quotedName = quotedName || (quoted && (separator != ',' || row[0] == "1"))
		if quotedName && full > 0 {
			return true // the parser reports any row of another width
		}
		word = word || (separator != ',' && !hasNumber(row[:1]))
	}
	return word && 2*full >= all
}
