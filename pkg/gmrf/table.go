package gmrf

import (
	"encoding/csv"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// Adjacency matrices and edge lists in delimited text.

// row is a line of a table.
type row struct {
	cells []string
	line  int
}

// cell returns "" for a column that the row lacks.
func (r row) cell(column int) string {
	if column < 0 || column >= len(r.cells) {
		return ""
	}
	return r.cells[column]
}

// filled returns the number of cells that are not empty.
func (r row) filled() (n int) {
	for _, cell := range r.cells {
		n += min(1, len(cell))
	}
	return n
}

// readTable reads the lines from first on as a matrix if they have the shape of one, and otherwise as an edge list.
func (l *listing) readTable(lines []string, first int) error {
	rows, err := splitRows(lines, first)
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
	for rows[0].filled() == 1 && rows[len(rows)-1].filled() > widestEdgeList {
		rows = withoutEmptyColumns(rows[1:]) // the title of a matrix
	}
	m, square := matrixOf(rows)
	switch width := len(rows[len(rows)-1].cells); {
	case square && (m.all(isIndicator) || width > widestEdgeList && len(m.body) > 2):
		return l.readMatrix(m)
	case square && len(m.body) == widestEdgeList && m.all(isProportion): // standardised rows, which readMatrix rejects
		return l.readMatrix(m)
	case rows[0].cell(0) == "" && width <= widestEdgeList: // pandas and R leave the index column unnamed
		return l.readEdges(rows[0], rows[1:])
	case width > widestEdgeList:
		return atLine(rows[0].line, "a table of %d rows and %d columns is neither a square matrix nor an edge list, "+
			"whose columns are named from and to", len(rows), width)
	case hasOwnHeader(rows):
		return l.readEdges(rows[0], rows[1:])
	}
	return l.readEdges(row{}, rows)
}

// splitRows returns the table without its empty rows and columns.
func splitRows(lines []string, first int) ([]row, error) {
	r := csv.NewReader(strings.NewReader(strings.Join(lines[first:], "\n")))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes = separatorOf(lines[first:]), -1, true
	r.TrimLeadingSpace = r.Comma != '\t'
	var rows []row
	for {
		cells, err := r.Read()
		if errors.Is(err, io.EOF) {
			return withoutEmptyColumns(rows), nil
		} else if err != nil {
			return nil, err
		}
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if line, _ := r.FieldPos(0); (row{cells: cells}).filled() > 0 {
			rows = append(rows, row{cells, first + line})
		}
	}
}

func withoutEmptyColumns(rows []row) []row {
	used := map[int]bool{}
	for _, r := range rows {
		for column, cell := range r.cells {
			if cell != "" {
				used[column] = true
			}
		}
	}
	for i, r := range rows {
		rows[i].cells = r.cells[:0]
		for column, cell := range r.cells {
			if used[column] {
				rows[i].cells = append(rows[i].cells, cell)
			}
		}
	}
	return rows
}

// separatorOf returns the separator that most of the first lines have outside quotes, or a space if none has any.
func separatorOf(lines []string) rune {
	best, most := ' ', 0
	for _, separator := range "\t;|," { // names are more likely to contain the later ones
		n := 0
		for _, line := range lines[:min(len(lines), 20)] {
			parts := strings.Split(line, `"`)
			for i := 0; i < len(parts); i += 2 {
				if strings.ContainsRune(parts[i], separator) {
					n++
					break
				}
			}
		}
		if n > most {
			best, most = separator, n
		}
	}
	return best
}

// The names of an edge list's columns in spdep, libpysal, NetworkX, igraph and Stan's case studies.
var (
	fromNames   = []string{"from", "focal", "source", "node1", "origin"}
	toNames     = []string{"to", "neighbor", "neighbour", "target", "node2", "destination"}
	weightNames = []string{"weight", "weights"}
)

// find returns the column with one of the names, or -1. Case and punctuation are ignored.
func (r row) find(names []string) int {
	return slices.IndexFunc(r.cells, func(cell string) bool {
		words := strings.FieldsFunc(cell, func(c rune) bool { return !unicode.IsLetter(c) && !unicode.IsDigit(c) })
		return slices.Contains(names, strings.ToLower(strings.Join(words, "")))
	})
}

func isEdgeHeader(r row) bool { return r.find(fromNames) >= 0 && r.find(toNames) >= 0 }

// hasOwnHeader reports whether an edge list begins with other column names: words that are not areas of any other row.
func hasOwnHeader(rows []row) bool {
	names := []string{rows[0].cell(0), rows[0].cell(1)}
	return len(rows) > 1 && names[1] != "" && !slices.ContainsFunc(names, isNumber) &&
		!slices.ContainsFunc(rows[1:], func(r row) bool {
			return slices.Contains(names, r.cell(0)) || slices.Contains(names, r.cell(1))
		})
}

// readEdges reads the rows of an edge list. The header has no cells if there is none.
func (l *listing) readEdges(header row, rows []row) error {
	from, to, weight := 0, 1, 2
	if isEdgeHeader(header) {
		from, to, weight = header.find(fromNames), header.find(toNames), header.find(weightNames)
	} else if header.cells != nil && header.cells[0] == "" {
		from, to, weight = 1, 2, 3
	}
	if header.cells != nil && !slices.ContainsFunc(rows, func(r row) bool { return len(r.cells) != len(header.cells)+1 }) {
		for i := range rows { // R's write.table has no header for its row names
			rows[i].cells = rows[i].cells[1:]
		}
	}
	l.oneSided = true
	name := areaNamer(rows, from, to)
	for _, r := range rows {
		a, b := name(r.cell(from)), name(r.cell(to))
		adjacent, valid := indicator(r.cell(weight))
		switch {
		case header.cells != nil && len(r.cells) > len(header.cells):
			return atLine(r.line, "the row has more cells than the header: put names with a separator in double quotes")
		case a == "":
			return atLine(r.line, "the first area of the pair is missing")
		case b == "":
			l.areas = append(l.areas, a)
		case !valid && r.cell(weight) != "":
			return notBinary(r.line, a, b, r.cell(weight))
		case valid && !adjacent: // libpysal lists an island as its own neighbour with weight 0
			l.areas = append(l.areas, a, b)
		default:
			l.arcs = append(l.arcs, arc{a, b, r.line})
		}
	}
	return nil
}

// areaNamer returns the function that names the area in a cell. If all areas are numbers, NA is a missing neighbour, and
// 7.0 is area 7, as pandas writes it in a column with missing values.
func areaNamer(rows []row, from, to int) func(string) string {
	isWord := func(cell string) bool {
		return !slices.Contains([]string{"", "na", "n/a", "nan", "null"}, strings.ToLower(cell)) && !isNumber(cell)
	}
	if slices.ContainsFunc(rows, func(r row) bool { return isWord(r.cell(from)) || isWord(r.cell(to)) }) {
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
	return atLine(line, "the entry for %q and %q is %q, want 0 or 1: weights are not supported, nor are standardised rows",
		from, to, cell)
}

// matrix is a square table. Either list of names may be nil.
type matrix struct {
	header   row
	rowNames []string
	body     []row
}

// matrixOf separates a table's names from its entries, and reports whether those form a square.
func matrixOf(rows []row) (m matrix, square bool) {
	width, corner := len(rows[len(rows)-1].cells), rows[0].cell(0)
	switch n := len(rows); {
	case width == n && len(rows[0].cells) == n && (isIndicator(corner) || isNumber(corner)),
		width == n+1 && corner != "" && (isIndicator(rows[0].cell(1)) || isNumber(rows[0].cell(1))): // no names, or only those of the rows
		m.body = rows
	case n > 1 && (width == n || width == n-1):
		m.header, m.body = rows[0], rows[1:]
	default:
		return m, false
	}
	n := len(m.body)
	if slices.ContainsFunc(m.body, func(r row) bool { return len(r.cells) != width }) ||
		m.header.cells != nil && len(m.header.cells) != n && len(m.header.cells) != width {
		return m, false
	}
	if len(m.header.cells) > n {
		m.header.cells = m.header.cells[1:]
	}
	if width > n {
		m.body = slices.Clone(m.body)
		for i, r := range m.body {
			m.rowNames, m.body[i].cells = append(m.rowNames, r.cells[0]), r.cells[1:]
		}
	}
	return m, n > 1
}

// all reports whether every entry satisfies a condition.
func (m matrix) all(is func(cell string) bool) bool {
	return !slices.ContainsFunc(m.body, func(r row) bool {
		return slices.ContainsFunc(r.cells, func(cell string) bool { return !is(cell) })
	})
}

func isIndicator(cell string) bool {
	_, valid := indicator(cell)
	return valid
}

func isProportion(cell string) bool {
	x, err := strconv.ParseFloat(cell, 64)
	return err == nil && x >= 0 && x <= 1
}

// names returns the areas of the rows and of the columns. Default names of R (1, 2, … and V1, V2, …) and pandas (0, 1,
// …) on one side give way to the other side's.
func (m matrix) names() (rows, columns []string, err error) {
	numbered := func(prefix string, from int) []string {
		names := make([]string, len(m.body))
		for i := range names {
			names[i] = prefix + strconv.Itoa(from+i)
		}
		return names
	}
	isDefault := func(names []string) bool {
		return names == nil || slices.Equal(names, numbered("", 0)) || slices.Equal(names, numbered("", 1))
	}
	rows, columns = m.rowNames, m.header.cells
	if slices.Equal(columns, numbered("V", 1)) || slices.Equal(columns, numbered("X", 1)) {
		columns = nil
	}
	switch {
	case rows == nil && columns == nil:
		rows = numbered("", 1)
		return rows, rows, nil
	case slices.Equal(slices.Sorted(slices.Values(rows)), slices.Sorted(slices.Values(columns))):
		return rows, columns, nil
	case rows != nil && isDefault(columns):
		return rows, rows, nil
	case isDefault(rows):
		return columns, columns, nil
	}
	for i, name := range rows {
		if !strings.EqualFold(syntacticName(name), syntacticName(columns[i])) {
			return nil, nil, atLine(m.body[i].line, "row %d of the matrix is named %q, but column %[1]d is %[3]q", i+1, name, columns[i])
		}
	}
	return rows, rows, nil
}

// syntacticName changes a name as R's data.frame changes those of its columns.
func syntacticName(name string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsLetter(c) || unicode.IsDigit(c) {
			return c
		}
		return '.'
	}, strings.TrimPrefix(name, "X"))
}

func (l *listing) readMatrix(m matrix) error {
	rows, columns, err := m.names()
	if err != nil {
		return err
	}
	l.areas = rows
	for i, r := range m.body {
		if slices.Contains(rows[:i], rows[i]) {
			return atLine(r.line, "area %q is listed twice", rows[i])
		}
		for j, cell := range r.cells {
			if adjacent, valid := indicator(cell); !valid {
				return notBinary(r.line, rows[i], columns[j], cell)
			} else if adjacent {
				l.arcs = append(l.arcs, arc{rows[i], columns[j], r.line})
			}
		}
	}
	return nil
}
