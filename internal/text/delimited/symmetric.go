package delimited

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// Symmetric is a symmetric matrix of numbers with named rows.
type Symmetric struct {
	Names   []string
	Lines   []int     // of each row in the file
	Entries []float64 // row-major, with the columns in the order of the rows
}

// asymmetry is the largest difference between mirrored entries, relative to the diagonal. It admits matrices that were
// computed in single precision, or printed with R's 7 digits.
const asymmetry = 1e-6

const nameThem = "name the rows and columns after the levels, with dimnames in R, or index and columns in pandas"

// ReadSymmetric parses the contents of a file. The names are in the header, the first column or both.
func ReadSymmetric(text string) (Symmetric, error) {
	m, err := readSquare(text)
	if err != nil {
		return Symmetric{}, err
	}
	names, columns, err := m.givenNames()
	if err != nil {
		return Symmetric{}, err
	}
	n, index := len(names), map[string]int{}
	s := Symmetric{names, make([]int, n), make([]float64, n*n)}
	for i, name := range names {
		s.Lines[i] = m.Body[i].Line
		if first, twice := index[name]; twice {
			return s, AtLine(s.Lines[i], "%q is also on line %d: give each level one row and one column", name, s.Lines[first])
		} else if name == "" {
			return s, AtLine(s.Lines[i], "the row has no name: %s", nameThem)
		}
		index[name] = i
	}
	order := make([]int, n)
	for j, name := range columns {
		order[j] = index[name]
	}
	for i, r := range m.Body {
		for j, cell := range r.Cells {
			x, ok := Number(cell)
			if !ok {
				return s, AtLine(r.Line, "the entry for %q and %q is %q: write a number in every cell", names[i], columns[j], cell)
			}
			s.Entries[i*n+order[j]] = x
		}
	}
	return s, s.symmetrise()
}

// CSV returns a text that ReadSymmetric reads back exactly. Quotes keep names from being taken for separators.
func (s Symmetric) CSV() string {
	quoted := make([]string, len(s.Names))
	for i, name := range s.Names {
		quoted[i] = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	out := []byte(`"",` + strings.Join(quoted, ",") + "\n")
	for i, name := range quoted {
		out = append(out, name...)
		for _, x := range s.Entries[i*len(quoted):][:len(quoted)] {
			out = strconv.AppendFloat(append(out, ','), x, 'g', -1, 64)
		}
		out = append(out, '\n')
	}
	return string(out)
}

func readSquare(text string) (Matrix, error) {
	lines, first := Lines(text)
	rows, err := Split(lines, max(first, 0))
	if err != nil {
		return Matrix{}, err
	} else if first < 0 || len(rows) == 0 {
		return Matrix{}, errors.New("the file is empty: write the matrix with write.csv in R or to_csv in pandas")
	}
	for len(rows) > 2 && rows[0].Filled() == 1 && rows[len(rows)-1].Filled() > 1 {
		rows = WithoutEmptyColumns(rows[1:]) // a title
	}
	m, square := MatrixOf(rows)
	if square {
		return m, nil
	}
	for i := 2; i < len(rows); i++ {
		if a, b := rows[i-1], rows[i]; len(a.Cells) != len(b.Cells) {
			return m, AtLine(b.Line, "the matrix is not square: the row has %d cells, and line %d has %d; write both triangles in full",
				len(b.Cells), a.Line, len(a.Cells))
		}
	}
	return m, AtLine(rows[0].Line, "the matrix is not square: it has %d × %d cells, names included; "+
		"write one row and one column for each of at least two levels", len(rows), len(rows[len(rows)-1].Cells))
}

// givenNames is like Names, but never matches by position: row numbers are not names.
func (m Matrix) givenNames() (rows, columns []string, err error) {
	is := func(names []string, prefix string, from int) bool {
		for i, name := range names {
			if name != prefix+strconv.Itoa(from+i) {
				return false
			}
		}
		return true
	}
	header, line := m.Header.Cells, max(m.Header.Line, 1)
	switch {
	case is(m.RowNames, "", 1) && is(header, "V", 1):
		return nil, nil, AtLine(line, "the matrix has no names: %s", nameThem)
	case m.RowNames != nil && header != nil &&
		(is(m.RowNames, "", 0) && is(header, "", 1) || is(m.RowNames, "", 1) && is(header, "", 0)):
		return nil, nil, AtLine(line, "the rows are numbered from %s and the columns from %s: %s", m.RowNames[0], header[0], nameThem)
	}
	if rows, columns, err = m.Names(); err != nil {
		return nil, nil, fmt.Errorf("%w: give the rows and the columns the same names", err)
	}
	return rows, columns, nil
}

// symmetrise replaces mirrored entries by their mean, if they differ only by rounding.
func (s Symmetric) symmetrise() error {
	n, a := len(s.Names), s.Entries
	for i := range n {
		for j := range i {
			below, above := a[i*n+j], a[j*n+i]
			if math.Abs(below-above) > asymmetry*math.Sqrt(math.Abs(a[i*n+i]*a[j*n+j])) {
				return AtLine(s.Lines[i], "the matrix is not symmetric: the entry for %q and %q is %v, but %v on line %d; make them equal",
					s.Names[i], s.Names[j], below, above, s.Lines[j])
			}
			a[i*n+j] = (below + above) / 2
			a[j*n+i] = a[i*n+j]
		}
	}
	return nil
}
