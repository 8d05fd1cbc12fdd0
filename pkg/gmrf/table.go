package gmrf

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/drey-sampler/drey/internal/text/delimited"
)

// Adjacency matrices and edge lists in delimited text.

// readTable reads the lines from first on as a matrix if they have the shape of one, and otherwise as an edge list.
func (l *listing) readTable(lines []string, first int) error {
	rows, err := delimited.Split(lines, first)
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return errors.New("the file is empty")
	}
	if i := slices.IndexFunc(rows[:min(len(rows), 5)], isEdgeHeader); i >= 0 { // a title may precede it
		return l.readEdges(rows[i], rows[i+1:])
	}
	const widestEdgeList = 3 // two areas and a weight
	for rows[0].Filled() == 1 && rows[len(rows)-1].Filled() > widestEdgeList {
		rows = delimited.WithoutEmptyColumns(rows[1:]) // the title of a matrix
	}
	m, square := delimited.MatrixOf(rows)
	switch width := len(rows[len(rows)-1].Cells); {
	case square && (m.All(isIndicator) || width > widestEdgeList && len(m.Body) > 2):
		return l.readMatrix(m)
	case square && len(m.Body) == widestEdgeList && m.All(isProportion): // standardised rows, which readMatrix rejects
		return l.readMatrix(m)
	case rows[0].Cell(0) == "" && width <= widestEdgeList: // pandas and R leave the index column unnamed
		return l.readEdges(rows[0], rows[1:])
	case width > widestEdgeList:
		return delimited.AtLine(rows[0].Line, "a table of %d rows and %d columns is neither a square matrix nor an edge list, "+
			"whose columns are named from and to", len(rows), width)
	case hasOwnHeader(rows):
		return l.readEdges(rows[0], rows[1:])
	}
	return l.readEdges(delimited.Row{}, rows)
}

// The names of an edge list's columns in spdep, libpysal, NetworkX, igraph and Stan's case studies.
var (
	fromNames   = []string{"from", "focal", "source", "node1", "origin"}
	toNames     = []string{"to", "neighbor", "neighbour", "target", "node2", "destination"}
	weightNames = []string{"weight", "weights"}
)

// findColumn returns the column with one of the names, or -1. Case and punctuation are ignored.
func findColumn(r delimited.Row, names []string) int {
	return slices.IndexFunc(r.Cells, func(cell string) bool {
		words := strings.FieldsFunc(cell, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
		return slices.Contains(names, strings.ToLower(strings.Join(words, "")))
	})
}

func isEdgeHeader(r delimited.Row) bool {
	return findColumn(r, fromNames) >= 0 && findColumn(r, toNames) >= 0
}

// hasOwnHeader reports whether an edge list begins with other column names: words that are not areas of any other row.
func hasOwnHeader(rows []delimited.Row) bool {
	names := []string{rows[0].Cell(0), rows[0].Cell(1)}
	return len(rows) > 1 && names[1] != "" && !slices.ContainsFunc(names, isNumber) &&
		!slices.ContainsFunc(rows[1:], func(r delimited.Row) bool {
			return slices.Contains(names, r.Cell(0)) || slices.Contains(names, r.Cell(1))
		})
}

// readEdges reads the rows of an edge list. The header has no cells if there is none.
func (l *listing) readEdges(header delimited.Row, rows []delimited.Row) error {
	from, to, weight := 0, 1, 2
	if isEdgeHeader(header) {
		from, to, weight = findColumn(header, fromNames), findColumn(header, toNames), findColumn(header, weightNames)
	} else if header.Cells != nil && header.Cells[0] == "" {
		from, to, weight = 1, 2, 3
	}
	if header.Cells != nil && !slices.ContainsFunc(rows, func(r delimited.Row) bool { return len(r.Cells) != len(header.Cells)+1 }) {
		for i := range rows { // R's write.table has no header for its row names
			rows[i].Cells = rows[i].Cells[1:]
		}
	}
	l.oneSided = true
	name := areaNamer(rows, from, to)
	for _, r := range rows {
		a, b := name(r.Cell(from)), name(r.Cell(to))
		adjacent, valid := indicator(r.Cell(weight))
		switch {
		case header.Cells != nil && len(r.Cells) > len(header.Cells):
			return delimited.AtLine(r.Line, "the row has more cells than the header: put names with a separator in double quotes")
		case a == "":
			return delimited.AtLine(r.Line, "the first area of the pair is missing")
		case b == "":
			l.areas = append(l.areas, a)
		case !valid && r.Cell(weight) != "":
			return notBinary(r.Line, a, b, r.Cell(weight))
		case valid && !adjacent: // libpysal lists an island as its own neighbour with weight 0
			l.areas = append(l.areas, a, b)
		default:
			l.arcs = append(l.arcs, arc{a, b, r.Line})
		}
	}
	return nil
}

// areaNamer returns the function that names the area in a cell. If all areas are numbers, NA is a missing neighbour, and
// 7.0 is area 7, as pandas writes it in a column with missing values.
func areaNamer(rows []delimited.Row, from, to int) func(string) string {
	isWord := func(cell string) bool {
		return !slices.Contains([]string{"", "na", "n/a", "nan", "null"}, strings.ToLower(cell)) && !isNumber(cell)
	}
	if slices.ContainsFunc(rows, func(r delimited.Row) bool { return isWord(r.Cell(from)) || isWord(r.Cell(to)) }) {
		return func(cell string) string { return cell }
	}
	return func(cell string) string {
		if x, _ := strconv.ParseFloat(cell, 64); !isNumber(cell) {
			return ""
		} else if strings.Contains(cell, "e+") {
			return strconv.FormatFloat(x, 'f', -1, 64)
		}
		return strings.TrimSuffix(cell, ".0")
	}
}

// indicator reads 0, 1, FALSE or TRUE.
func indicator(cell string) (is, valid bool) {
	if x, err := strconv.ParseFloat(strings.Replace(cell, ",", ".", 1), 64); err == nil {
		return x == 1, x == 0 || x == 1
	}
	is = strings.EqualFold(cell, "true")
	return is, is || strings.EqualFold(cell, "false")
}

func notBinary(line int, from, to, cell string) error {
	return delimited.AtLine(line, "the entry for %q and %q is %q, want 0 or 1: weights are not supported, nor are standardised rows",
		from, to, cell)
}

func isIndicator(cell string) bool {
	_, valid := indicator(cell)
	return valid
}

func isProportion(cell string) bool {
	x, err := strconv.ParseFloat(cell, 64)
	return err == nil && x >= 0 && x <= 1
}

func (l *listing) readMatrix(m delimited.Matrix) error {
	rows, columns, err := m.Names()
	if err != nil {
		return err
	}
	l.areas = rows
	for i, r := range m.Body {
		if slices.Contains(rows[:i], rows[i]) {
			return delimited.AtLine(r.Line, "area %q is listed twice", rows[i])
		}
		for j, cell := range r.Cells {
			if adjacent, valid := indicator(cell); !valid {
				return notBinary(r.Line, rows[i], columns[j], cell)
			} else if adjacent {
				l.arcs = append(l.arcs, arc{rows[i], columns[j], r.Line})
			}
		}
	}
	return nil
}
