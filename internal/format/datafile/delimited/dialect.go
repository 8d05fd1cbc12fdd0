package delimited

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// dialect describes how a CSV file is written.
type dialect struct {
	separator rune
	comma     bool // numbers have a decimal comma
	thousands byte // the thousands separator; 0 for none
	single    bool // there is one column
	rowNames  bool // rows begin with a name that has no header, as from R's write.table
}

// Separators are the field separators in use: RFC 4180's comma, the semicolon of locales with a decimal comma (R's
// write.csv2, Excel), the tab and the bar. A space is tried only if none of these occurs (R's write.table).
var Separators = []rune{',', ';', '\t', '|'}

// dialectOf infers a file's dialect: the separator from the header and the widths of all rows, and the decimal mark
// from all cells. An ambiguity is an error that names the line.
func dialectOf(path string, data []byte, decimal string) (dialect, error) {
	found := headerSeparators(data)
	if len(found) > 1 || len(found) == 1 && found[0] == '|' {
		found = bestSeparators(data, found)
		if len(found) > 1 || len(found) == 0 && len(headerSeparators(data)) > 1 {
			return dialect{}, column.AtLine(path, 1,
				"the header has more than one kind of separator (comma, semicolon, tab): put names that contain one in double quotes")
		}
	}
	d := dialect{separator: ','}
	switch decimal {
	case column.Comma:
		d.comma, d.thousands = true, '.'
	case column.Point:
		d.thousands = ','
	}
	switch {
	case len(found) > 0:
		d.separator = found[0]
	case spaceSeparated(data):
		d.separator, data = ' ', collapseSpaces(data)
	default:
		if d.single = true; decimal == column.Comma {
			d.separator = ';'
		}
		if decimal != "" {
			return d, nil
		}
		return d, checkSingleColumn(path, data)
	}
	d.rowNames = hasRowNames(data, d.separator)
	if d.separator == ',' || decimal != "" {
		return d, nil
	}
	var err error
	d.comma, err = decimalComma(path, data, d.separator)
	return d, err
}

// collapseSpaces replaces runs of spaces outside quotes with one space, and trims spaces from each line.
func collapseSpaces(data []byte) []byte {
	has := func(s string) bool { return bytes.Contains(data, []byte(s)) }
	if !has("  ") && !has("\n ") && !has(" \n") && !has(" \r") && !bytes.HasPrefix(data, []byte{' '}) &&
		!bytes.HasSuffix(data, []byte{' '}) {
		return data
	}
	out := make([]byte, 0, len(data))
	quoted, space := false, false
	for _, c := range data {
		switch {
		case c == ' ' && !quoted:
			space = true
			continue
		case c == '"':
			quoted = !quoted
		}
		if space && c != '\n' && c != '\r' && len(out) > 0 && out[len(out)-1] != '\n' {
			out = append(out, ' ')
		}
		space = false
		out = append(out, c)
	}
	return out
}

// headerSeparators returns the separators that occur outside quotes in the first line.
func headerSeparators(data []byte) (found []rune) {
	quoted, begun := false, false
	for _, c := range string(data[:min(len(data), 1<<16)]) {
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '\n' && begun: // skips leading empty lines
			return found
		case slices.Contains(Separators, c) && !slices.Contains(found, c):
			found = append(found, c)
		}
		begun = begun || c != '\n' && c != '\r'
	}
	return found
}

// twoRows returns the header and the first row, split at a separator. A row that fails to parse is nil.
func twoRows(data []byte, separator rune) (names, row []string) {
	c := dialect{separator: separator}.split(data)
	names, _, err := c.next()
	if names = slices.Clone(names); err == nil {
		row, _, err = c.next()
	}
	if err != nil {
		return names, nil
	}
	return names, row
}

// checkSingleColumn rejects a file with one header field if a row has a comma that could be a decimal comma or a
// separator.
func checkSingleColumn(path string, data []byte) error {
	if bytes.IndexByte(data, ',') < 0 {
		return nil
	}
	text := csvText{dialect: dialect{separator: ','}, path: path, data: data}
	for next := text.all(ChunkSize); ; {
		row, line, err := next()
		if err != nil {
			return nil // the parser reports it later
		}
		if len(row) != 2 {
			continue
		}
		if text := strings.Join(row, ","); hasDecimalMark(text, ',') {
			return column.AtLine(path, line,
				"%s could be a number with a decimal comma, or two columns of which line 1 names one: name both, or pass --decimal comma", column.Quote(text))
		}
	}
}

// markExample is the first number in a file that has a given decimal mark.
type markExample struct {
	line int // 0 if there is none
	text string
}

// decimalComma reports whether numbers have a decimal comma. A file with both marks is an error, since a point may
// separate thousands. So is one whose commas could all separate thousands, unless its separator is the semicolon, which
// implies a decimal comma.
func decimalComma(path string, data []byte, separator rune) (bool, error) {
	if bytes.IndexByte(data, ',') < 0 {
		return false, nil
	}
	var comma, point markExample
	thousands := separator != ';'
	text := csvText{dialect: dialect{separator: separator}, path: path, data: data}
	for piece := text.chunk(FirstChunkSize, nil); piece != nil; piece = text.chunk(ChunkSize, nil) {
		for next := piece().next; ; {
			row, line, err := next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil { // the parser reports it later
				return comma.isDecimal(path, thousands)
			}
			for _, cell := range row {
				if number := column.WithBothMarks(strings.TrimSpace(cell)); hasDecimalMark(number, ',') {
					comma.note(line, cell)
					thousands = thousands && mayBeThousands(number)
				} else if hasDecimalMark(number, '.') {
					point.note(line, cell)
				}
				line += strings.Count(cell, "\n")
			}
			if comma.line > 0 && point.line > 0 {
				return false, column.AtLine(path, max(comma.line, point.line),
					"%s has a decimal comma (line %d) and %s a decimal point (line %d): --decimal comma or --decimal point says which it is; the other then separates thousands",
					column.Quote(comma.text), comma.line, column.Quote(point.text), point.line)
			}
		}
		if comma.line > 0 && !thousands && bytes.IndexByte(text.data, '.') < 0 ||
			comma.line == 0 && bytes.IndexByte(text.data, ',') < 0 {
			break // the rest cannot change the result
		}
	}
	return comma.isDecimal(path, thousands)
}

func (m *markExample) note(line int, cell string) {
	if m.line == 0 {
		m.line, m.text = line, strings.Clone(cell)
	}
}

// isDecimal reports whether the commas of a file, of which m is the first, are decimal commas.
func (m *markExample) isDecimal(path string, thousands bool) (bool, error) {
	if thousands && m.line > 0 {
		return false, column.AtLine(path, m.line,
			"the comma of %s could be a decimal comma or a thousands separator: --decimal comma or --decimal point says which it is", column.Quote(m.text))
	}
	return m.line > 0, nil
}

// mayBeThousands reports whether a number's comma could separate thousands: 1,234, but not 0,123 or 1,5.
func mayBeThousands(cell string) bool {
	whole, rest, _ := strings.Cut(strings.TrimLeft(cell, "+-"), ",")
	return len(rest) == 3 && len(whole) > 0 && len(whole) < 4 && whole[0] != '0'
}

// hasDecimalMark reports whether a cell is a number with the given decimal mark.
func hasDecimalMark(cell string, mark rune) bool {
	whole, rest, found := strings.Cut(cell, string(mark))
	if !found {
		return false
	}
	whole = strings.TrimLeft(whole, "+-")
	fraction, exponent, _ := strings.Cut(strings.ToLower(rest), "e")
	digits := func(s string) bool { return strings.Trim(s, "0123456789") == "" }
	return whole+fraction != "" && digits(whole) && digits(fraction) && digits(strings.TrimLeft(exponent, "+-"))
}
