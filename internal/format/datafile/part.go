package datafile

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sort"
	"strconv"
	"strings"
)

// textKind is what all cells of a column so far can be. Its values are in the order of widening.
type textKind int

const (
	textInt textKind = iota
	textFloat
	textWords
	textLate     // text whose first cells were taken for numbers: who needs them reads the table again
	textUnusable // the column has an Err
	textUnread   // it has no name, or that of another
)

// part makes columns of some rows of a table. It begins with the kinds that the columns have above it, as far as is known: if they turn
// out to be others, it is read again. So parts that are read side by side give what one reader of all rows gives.
type part struct {
	table  *textTable
	mark   byte // the decimal one
	open   func() rows
	text   []byte // what open may read from
	size   int    // its bytes
	first  bool   // there are no rows above it
	before []textKind

	kinds   []textKind
	cols    []cells
	gaps    []gap
	faults  []fault
	unnamed bool
	rows    int
	lines   lineRuns
	empty   []int // the lines of its last rows, if they are empty: nothing is missing if no others come
	err     error
	width   int // the cells of the row after the last, if they are too many or too few
}

// cells are those of a column in a part.
type cells struct {
	f64   []float64
	i64   []int64
	words []string

	known  map[string]string // texts that were there before, so that each is in memory once
	looked int               // cells that were looked for there
	own    bool              // most rows have a text of their own: none is looked for
}

// manyKnown is how many texts of a column tell whether most rows have one of their own.
const manyKnown = 1 << 10

// gap is the first missing value of a column, and how many there are.
type gap struct {
	count, row, line int
	cell             string
}

// fault is why a column can't be used, with the row.
type fault struct {
	row, line int
	err       error
}

// read reads the rows, if there are any, of a table whose columns are of those kinds so far.
func (p *part) read() {
	n := len(p.table.names)
	if p.mark = '.'; p.table.comma {
		p.mark = ','
	}
	p.kinds = append(p.kinds[:0], p.before...)
	p.gaps, p.faults = make([]gap, n), make([]fault, n)
	if p.cols == nil {
		p.cols = make([]cells, n)
	}
	for k := range p.cols {
		c := &p.cols[k]
		c.f64, c.i64, c.words = c.f64[:0], c.i64[:0], c.words[:0]
	}
	p.rows, p.lines, p.empty, p.unnamed, p.width = 0, nil, p.empty[:0], false, 0
	in := p.open()
	if p.size = 0; in.text != nil {
		p.size = len(in.text.text)
	}
	if p.err = p.scan(in); errors.Is(p.err, io.EOF) {
		p.err = nil
	}
}

func (p *part) scan(in rows) error {
	names := p.table.names
	for {
		taken := 0
		if in.text != nil && len(p.empty) == 0 { // these come before the cells of the next row
			if taken = p.take(in.text); taken == len(names) {
				p.rows++
				continue
			}
		}
		row, line, err := in.next()
		if err != nil {
			return err
		}
		for len(row) > len(names) && strings.TrimSpace(row[len(row)-1]) == "" {
			row = row[:len(row)-1]
		}
		if len(row) == 1 && len(names) > 1 && strings.TrimSpace(row[0]) == "" { // a line of spaces, which is as one without
			continue
		}
		if len(row) == 0 || len(names) > 1 && strings.TrimSpace(row[0]) == "" && filled(row) == 0 {
			p.empty = append(p.empty, line)
			continue
		}
		if taken == 0 {
			p.begin(line)
		}
		if len(row) != len(names) {
			p.width = len(row)
			return io.EOF
		}
		for k := taken; k < len(row); k++ {
			p.cell(k, line, row[k])
		}
		p.rows++
	}
}

// begin notes the line of a row that has cells, and the empty rows above it.
func (p *part) begin(line int) {
	for _, line := range p.empty {
		p.lines.add(p.rows, line)
		for k := range p.kinds {
			p.missing(k, line, "")
		}
		p.rows++
	}
	p.empty = p.empty[:0]
	p.lines.add(p.rows, line)
}

// take adds the cells that the next row begins with, as far as they are plain, and returns how many. If they are all, it goes on to the row
// after it.
func (p *part) take(c *cutter) int {
	text, separator, last := c.text, byte(c.separator), len(p.kinds)-1
	for k, kind := range p.kinds {
		mark := separator
		if k == last {
			mark = '\n'
		}
		next := 0
		switch kind {
		case textInt:
			x, end := integerIn(text)
			if end > 1 && text[0] == '0' { // a code
				end = 0
			}
			if next = behind(text, end, mark); next > 0 {
				p.cols[k].i64 = append(p.cols[k].i64, x)
			}
		case textFloat:
			x, end := floatIn(text, p.mark)
			if end > 1 && text[0] == '0' && isCode(text[:end]) {
				end = 0
			}
			if next = behind(text, end, mark); next > 0 {
				p.cols[k].f64 = append(p.cols[k].f64, x)
			}
		}
		if next > 0 {
			if k == 0 {
				p.begin(c.line + 1)
			}
			text = text[next:]
			continue
		}
		cell, end := cellOf(text, separator)
		if end < 0 || (k == last) != (end == len(text) || text[end] == '\n') || k == 0 && strings.TrimSpace(cell) == "" {
			return k
		}
		if k == 0 {
			p.begin(c.line + 1)
		}
		p.cell(k, c.line+1, cell)
		text = text[min(end+1, len(text)):]
	}
	c.text = text
	c.line++
	return len(p.kinds)
}

// behind returns where the cell after a number begins that ends at end, before the mark; 0 if that isn't there.
func behind(text string, end int, mark byte) int {
	if end == 0 { // no number: an empty cell
		return 0
	}
	if mark == '\n' && end+1 < len(text) && text[end] == '\r' {
		end++
	}
	if end < len(text) && text[end] == mark {
		return end + 1
	}
	return 0
}

func (p *part) cell(k, line int, s string) {
	kind := p.kinds[k]
	switch kind {
	case textInt:
		if x, end := integerIn(s); end > 0 && end == len(s) && !isCode(s) {
			p.cols[k].i64 = append(p.cols[k].i64, x)
			return
		}
	case textFloat:
		if x, end := floatIn(s, p.mark); end > 0 && end == len(s) && !isCode(s) {
			p.cols[k].f64 = append(p.cols[k].f64, x)
			return
		}
	}
	s = strings.TrimSpace(s)
	switch {
	case kind == textUnread:
		p.unnamed = p.unnamed || s != "" && p.table.names[k] == ""
	case isMissing(s):
		p.missing(k, line, s)
	case kind == textWords:
		p.cols[k].text(s)
	case kind <= textFloat:
		if err := p.number(k, s); err != nil {
			p.faults[k], p.kinds[k] = fault{p.rows, line, err}, textUnusable
		}
	}
}

// isCode reports whether a number begins with zeros that it needs not, as 01010 does: it may be a name, which has them.
func isCode(s string) bool {
	return len(s) > 1 && s[0] == '0' && s[1]-'0' <= 9 && strings.Trim(s, "0123456789") == ""
}

// isMissing reports whether a text stands for a missing value, as R, pandas, Excel and SQL write it.
func isMissing(s string) bool {
	switch s {
	case "", "NA", "N/A", "#N/A", "null", "NULL":
		return true
	}
	return false
}

func (p *part) missing(k, line int, cell string) {
	if p.kinds[k] == textUnread {
		return
	}
	g := &p.gaps[k]
	if g.count++; g.count == 1 {
		g.row, g.line, g.cell = p.rows, line, strings.Clone(cell)
	}
	c := &p.cols[k]
	switch p.kinds[k] {
	case textWords:
		c.words = append(c.words, "")
	case textInt:
		p.kinds[k], c.f64 = textFloat, appendFloats(c.f64, c.i64)
		fallthrough
	case textFloat:
		c.f64 = append(c.f64, math.NaN())
	}
}

// number adds a cell to a column that has held numbers so far.
func (p *part) number(k int, s string) error {
	c := &p.cols[k]
	cell, other := s, false // other: not a number
	if mark := p.table.thousands; mark != 0 && strings.IndexByte(s, mark) >= 0 {
		s, other = withoutThousands(s, mark)
	} else if mark == 0 {
		s = withBothMarks(s)
	}
	if p.table.comma && decimal(s, ',') {
		s = strings.Replace(s, ",", ".", 1)
	}
	if p.kinds[k] == textInt && !isCode(cell) {
		if x, err := strconv.ParseInt(s, 10, 64); err == nil {
			c.i64 = append(c.i64, x)
			return nil
		} else if errors.Is(err, strconv.ErrRange) {
			other = true // a long identifier, which keeps its digits as a code does
		}
	}
	x, err := parseFloat(s)
	if other || isCode(cell) {
		err = strconv.ErrSyntax
	}
	if errors.Is(err, strconv.ErrRange) {
		return fmt.Errorf("%s is not a number that 64 bits can hold", s)
	}
	if err != nil {
		if p.kinds[k] = textLate; p.first && p.table.rows == 0 && p.gaps[k].count == p.rows { // there is nothing above it
			p.kinds[k], c.words = textWords, append(c.words, make([]string, p.rows)...)
			c.text(cell)
		}
		return nil
	}
	if p.kinds[k] == textInt {
		p.kinds[k] = textFloat
		c.f64 = appendFloats(c.f64, c.i64)
	}
	c.f64 = append(c.f64, x)
	return nil
}

func appendFloats(out []float64, ints []int64) []float64 {
	out = slices.Grow(out, len(ints))
	for _, i := range ints {
		out = append(out, float64(i))
	}
	return out
}

func (c *cells) text(s string) {
	if c.own {
		c.words = append(c.words, strings.Clone(s))
		return
	}
	c.looked++
	known, ok := c.known[s]
	if !ok {
		if c.known == nil {
			c.known = make(map[string]string)
		}
		known = strings.Clone(s)
		c.known[known] = known
		c.own = len(c.known) == manyKnown && c.looked < 2*manyKnown
	}
	c.words = append(c.words, known)
}

// agree reports whether a part could begin with a kind where the table has another by now: of an unusable column only gaps count.
func agree(before, now textKind) bool { return before == now || now == textUnusable }

// addEmpty adds the empty rows above others.
func (t *textTable) addEmpty() {
	for _, line := range t.empty {
		t.lines.add(t.rows, line)
		for k, kind := range t.kinds {
			t.addGap(k, gap{count: 1, line: line})
			switch kind {
			case textInt, textFloat:
				t.addCells(k, textFloat, &cells{f64: []float64{math.NaN()}})
			case textWords:
				t.addCells(k, textWords, &cells{words: []string{""}})
			}
		}
		t.rows++
	}
	t.empty = t.empty[:0]
}

// addGap notes missing values of a column; their row counts from t.rows.
func (t *textTable) addGap(k int, g gap) {
	if g.count == 0 || t.kinds[k] == textUnread {
		return
	}
	if t.gaps[k].count == 0 {
		t.gaps[k] = gap{row: t.above + t.rows + g.row + 1, line: g.line, cell: g.cell}
	}
	t.gaps[k].count += g.count
}

// join adds a part that began with the kinds of the table.
func (t *textTable) join(p *part) error {
	if p.err != nil {
		return p.err
	}
	for _, run := range p.lines {
		t.lines.add(t.rows+run.row, run.line)
	}
	if p.width > 0 {
		row := t.rows + p.rows
		return atLine(t.path, t.lines.line(row), "row %d has %d cells, the header names %d columns", t.above+row+1, p.width, len(t.names))
	}
	t.joined += int64(p.size)
	if err := t.makeRoom(t.rows + p.rows); err != nil {
		return err
	}
	for k := range p.cols {
		if t.kinds[k] == textUnusable {
			t.addGap(k, p.gaps[k])
			continue
		}
		if f := p.faults[k]; f.err != nil {
			t.fail(k, atLine(t.path, f.line, "row %d, column %s: %v", t.above+t.rows+f.row+1, t.names[k], f.err))
		}
		t.addGap(k, p.gaps[k])
		t.addCells(k, p.kinds[k], &p.cols[k])
	}
	t.rows += p.rows
	t.empty = append(t.empty, p.empty...)
	t.unnamed = t.unnamed || p.unnamed
	return nil
}

// addCells adds cells to a column, which now is of that kind.
func (t *textTable) addCells(k int, kind textKind, from *cells) {
	c := &t.cols[k]
	switch kind {
	case textInt:
		c.I64 = add(c.I64, from.i64, t.room)
	case textFloat:
		if t.kinds[k] == textInt {
			c.F64 = appendFloats(make([]float64, 0, t.room), c.I64)
			c.I64 = nil
		}
		c.F64 = add(c.F64, from.f64, t.room)
	case textWords:
		c.Strings = add(c.Strings, from.words, t.room)
	case textLate, textUnusable:
		c.I64, c.F64, c.Strings = nil, nil, nil
	}
	t.kinds[k] = kind
}

// add appends elements to a column, which has room for so many once it has to be moved.
func add[T any](to, from []T, room int) []T {
	if len(to)+len(from) > cap(to) {
		to = append(make([]T, 0, room), to...)
	}
	return append(to, from...)
}

// makeRoom lets columns grow to hold so many rows, and those that the rest of the text is likely to have: a few more than it would if its
// rows were as long as those so far. Those of a first piece may be far shorter.
func (t *textTable) makeRoom(rows int) error {
	if rows <= t.room {
		return nil
	}
	likely := 0.0
	if t.joined > 0 {
		likely = 1.02 * float64(rows) * float64(t.size) / float64(t.joined)
	}
	if t.joined < 4<<20 {
		likely = min(likely, 64*float64(rows))
	}
	t.room = max(rows+rows/4, int(likely))
	if !t.large {
		return nil
	}
	size := int64(0)
	for _, kind := range t.kinds {
		switch kind {
		case textInt, textFloat:
			size += 8 * int64(t.room)
		case textWords, textLate:
			size += 16 * int64(t.room)
		}
	}
	return fits(t.path, size)
}

// scanLate reads the text of columns that began with what looked like numbers.
func (t *textTable) scanLate() error {
	late := *t
	late.kinds, late.cols, late.gaps = slices.Clone(t.kinds), make(Columns, len(t.cols)), make([]gap, len(t.gaps))
	for k, kind := range t.kinds {
		if late.kinds[k] = textUnread; kind == textLate {
			late.kinds[k] = textWords
		}
	}
	if err := late.scan(); err != nil {
		return err
	}
	for k, kind := range t.kinds {
		if kind == textLate {
			t.cols[k].Strings, t.kinds[k] = late.cols[k].Strings, textWords
		}
	}
	return nil
}

// inOnePiece is for a table whose rows come one after another.
func inOnePiece(next nextRow) (nextRow, pieces) {
	done := false
	return next, func(int, *[]byte) func() rows {
		if done {
			return nil
		}
		done = true
		return func() rows { return rows{next: next} }
	}
}

// lineRuns tells the lines of rows. A run begins where a row isn't in the line after the one above it.
type lineRuns []struct{ row, line int }

func (r *lineRuns) add(row, line int) {
	if n := len(*r); n == 0 || line-row != (*r)[n-1].line-(*r)[n-1].row {
		*r = append(*r, struct{ row, line int }{row, line})
	}
}

func (r lineRuns) line(row int) int {
	run := r[sort.Search(len(r), func(i int) bool { return r[i].row > row })-1]
	return run.line + row - run.row
}
