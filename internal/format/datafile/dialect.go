package datafile

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"
)

// dialect says how a CSV file is written.
type dialect struct {
	separator rune
	comma     bool // numbers have a decimal comma
	thousands byte // mark that numbers may have for thousands, 0 for none
	single    bool // there is one column
	rowNames  bool // rows begin with a name that the header has none for, as R's write.table writes them
}

// separators are those that files have: RFC 4180's, that of languages with a decimal comma (R's write.csv2, Excel), tabs and bars. Spaces
// are one where none of these is (R's write.table).
var separators = []rune{',', ';', '\t', '|'}

// dialectOf finds out how a file is written: its separator from the header and the row after it, its decimal mark from all cells. The
// error names the line of what can be read in two ways.
func (o Options) dialectOf(path string, data []byte) (dialect, error) {
	found := inHeader(data)
	if len(found) > 1 || len(found) == 1 && found[0] == '|' {
		found = slices.DeleteFunc(found, func(s rune) bool {
			names, row := twoRows(data, s)
			return len(names) != len(row) && !hasRowNames(data, s)
		})
		if len(found) > 1 || len(found) == 0 && len(inHeader(data)) > 1 {
			return dialect{}, atLine(path, 1, "the header has commas, semicolons or tabs side by side: put names that hold one in double quotes, so that the other separates columns")
		}
	}
	d := dialect{separator: ','}
	switch o.Decimal {
	case Comma:
		d.comma, d.thousands = true, '.'
	case Point:
		d.thousands = ','
	}
	switch {
	case len(found) > 0:
		d.separator = found[0]
	case spaced(data):
		d.separator, data = ' ', singleSpaces(data)
	default:
		if d.single = true; o.Decimal == Comma {
			d.separator = ';'
		}
		if o.Decimal != "" {
			return d, nil
		}
		return d, oneColumn(path, data)
	}
	d.rowNames = hasRowNames(data, d.separator)
	if d.separator == ',' || o.Decimal != "" {
		return d, nil
	}
	var err error
	d.comma, err = decimalComma(path, data, d.separator)
	return d, err
}

// hasRowNames reports whether the row below the header begins with a name that the header has none for. A number there may as well be a
// decimal comma too many, so that among commas only what R writes counts.
func hasRowNames(data []byte, separator rune) bool {
	c := dialect{separator: separator}.cut(data)
	names, _, err := c.next()
	if err != nil {
		return false
	}
	columns, start := len(names), c.at(data)
	row, _, err := c.next()
	if err != nil || len(row) != columns+1 || strings.TrimSpace(row[columns]) == "" {
		return false
	}
	quoted := bytes.HasPrefix(bytes.TrimLeft(data[start:], "\r\n"), []byte{'"'})
	if separator == ',' {
		return quoted && row[0] == "1"
	}
	return quoted || !hasNumber(row[:1])
}

// spaced reports whether spaces separate columns.
func spaced(data []byte) bool {
	data = singleSpaces(data[:min(len(data), 1<<16)])
	names, row := twoRows(data, ' ')
	return len(row) > 1 && len(names) == len(row) || hasRowNames(data, ' ')
}

// singleSpaces leaves one of several spaces outside quotes, and none where a line begins or ends.
func singleSpaces(data []byte) []byte {
	has := func(s string) bool { return bytes.Contains(data, []byte(s)) }
	if !has("  ") && !has("\n ") && !has(" \n") && !has(" \r") && !bytes.HasPrefix(data, []byte{' '}) && !bytes.HasSuffix(data, []byte{' '}) {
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

// inHeader returns the separators that the first line has outside quotes.
func inHeader(data []byte) (found []rune) {
	quoted, begun := false, false
	for _, c := range string(data[:min(len(data), 1<<16)]) {
		switch {
		case c == '"':
			quoted = !quoted
		case quoted:
		case c == '\n' && begun: // lines before that are empty
			return found
		case slices.Contains(separators, c) && !slices.Contains(found, c):
			found = append(found, c)
		}
		begun = begun || c != '\n' && c != '\r'
	}
	return found
}

// twoRows returns the header and the row after it, as a separator cuts them; what it can't cut is nil.
func twoRows(data []byte, separator rune) (names, row []string) {
	c := dialect{separator: separator}.cut(data)
	names, _, err := c.next()
	if names = slices.Clone(names); err == nil {
		row, _, err = c.next()
	}
	if err != nil {
		return names, nil
	}
	return names, row
}

// oneColumn refuses a file whose header names one column where a cell has a comma: it can be a decimal comma, or a second column.
func oneColumn(path string, data []byte) error {
	if bytes.IndexByte(data, ',') < 0 {
		return nil
	}
	text := csvText{dialect: dialect{separator: ','}, path: path, data: data}
	for next := text.all(pieceSize); ; {
		row, line, err := next()
		if err != nil {
			return nil // who reads the file says what is wrong with it
		}
		if len(row) != 2 {
			continue
		}
		if text := strings.Join(row, ","); decimal(text, ',') {
			return atLine(path, line, "%s is a number with a decimal comma, or the cells of two columns, of which line 1 names one: name both, or --decimal comma says that it is a number", quote(text))
		}
	}
}

// marked is the first number with a decimal mark.
type marked struct {
	line int // 0 where there is none
	text string
}

// decimalComma reports whether numbers have a decimal comma. Both marks in one file are an error: a point may stand for thousands. So are
// commas that may all stand for thousands, but for files with semicolons, which have them since their commas are decimal.
func decimalComma(path string, data []byte, separator rune) (bool, error) {
	if bytes.IndexByte(data, ',') < 0 {
		return false, nil
	}
	var comma, point marked
	thousands := separator != ';'
	text := csvText{dialect: dialect{separator: separator}, path: path, data: data}
	for piece := text.piece(firstPiece, nil); piece != nil; piece = text.piece(pieceSize, nil) {
		for next := piece().next; ; {
			row, line, err := next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil { // who reads the file says what is wrong with it
				return comma.decides(path, thousands)
			}
			for _, cell := range row {
				if number := withBothMarks(strings.TrimSpace(cell)); decimal(number, ',') {
					comma.note(line, cell)
					thousands = thousands && mayBeThousands(number)
				} else if decimal(number, '.') {
					point.note(line, cell)
				}
				line += strings.Count(cell, "\n")
			}
			if comma.line > 0 && point.line > 0 {
				return false, atLine(path, max(comma.line, point.line), "%s has a decimal comma (line %d) and %s a decimal point (line %d): --decimal comma or --decimal point says which it is, and the other stands for thousands",
					quote(comma.text), comma.line, quote(point.text), point.line)
			}
		}
		if comma.line > 0 && !thousands && bytes.IndexByte(text.data, '.') < 0 || comma.line == 0 && bytes.IndexByte(text.data, ',') < 0 {
			break // the rest can't change it
		}
	}
	return comma.decides(path, thousands)
}

func (m *marked) note(line int, cell string) {
	if m.line == 0 {
		m.line, m.text = line, strings.Clone(cell)
	}
}

// decides reports whether the first comma is a decimal one.
func (m *marked) decides(path string, thousands bool) (bool, error) {
	if thousands && m.line > 0 {
		return false, atLine(path, m.line, "the comma of %s may be a decimal one, or stand for thousands: --decimal comma or --decimal point says which it is", quote(m.text))
	}
	return m.line > 0, nil
}

// mayBeThousands reports whether the comma of a number can stand for thousands: 1,234 and not 0,123 or 1,5.
func mayBeThousands(cell string) bool {
	whole, rest, _ := strings.Cut(strings.TrimLeft(cell, "+-"), ",")
	return len(rest) == 3 && len(whole) > 0 && len(whole) < 4 && whole[0] != '0'
}

// decimal reports whether a cell is a number with a decimal mark.
func decimal(cell string, mark rune) bool {
	whole, rest, found := strings.Cut(cell, string(mark))
	if !found {
		return false
	}
	whole = strings.TrimLeft(whole, "+-")
	fraction, exponent, _ := strings.Cut(strings.ToLower(rest), "e")
	digits := func(s string) bool { return strings.Trim(s, "0123456789") == "" }
	return whole+fraction != "" && digits(whole) && digits(fraction) && digits(strings.TrimLeft(exponent, "+-"))
}
