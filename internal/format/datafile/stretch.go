package datafile

import (
	"io"
	"slices"
)

// stretchSize is about how many bytes of text are a part of a Table. Tests change it.
var stretchSize int64 = 32 << 20

// stretch is a part of a large file of text.
type stretch struct {
	text csvText
	rows int
	// above are the rows above it.
	above int
}

// openText opens a large file of text. It goes over all of it, since the last cell may decide what a column is.
func (o Options) openText(path string, r io.ReaderAt, size int64) (tableFile, error) {
	text, err := o.textIn(path, r, size)
	if err != nil {
		return tableFile{}, err
	}
	t := text.textTable(text.left)
	if err := t.readHeader(text.rowNames); err != nil {
		return tableFile{}, err
	}
	t.some = true
	stretches, err := t.survey(belowHeader(text))
	if err != nil {
		return tableFile{}, err
	}
	out := tableFile{path: path, text: true}
	for _, s := range stretches {
		out.rows = append(out.rows, s.rows)
	}
	known := t.columns(nil) // without elements, but with what is wrong
	for _, c := range known {
		if k := slices.Index(t.names, c.Name); k >= 0 && t.kinds[k] < textUnusable {
			c = Column{Name: c.Name, partly: t.gaps[k].count == t.above}
			c.empty(t.kinds[k])
		}
		out.heads = append(out.heads, c)
	}
	out.read = func(part int, names []string) (Columns, error) {
		cols, err := t.part(stretches[part], names)
		for i := range cols {
			if all := known.Get(cols[i].Name); cols[i].Err != nil {
				cols[i].Err = all.Err // it counts what is missing in all rows
			}
		}
		return cols, err
	}
	return out, nil
}

// empty gives the column the slice that elements of a kind go to.
func (c *Column) empty(kind textKind) {
	switch kind {
	case textInt:
		c.I64 = []int64{}
	case textFloat:
		c.F64 = []float64{}
	default:
		c.Strings = []string{}
	}
}

// belowHeader returns a text from its second row on.
func belowHeader(text *csvText) *csvText {
	rest := *text
	var buffer []byte
	for {
		before := rest
		piece := rest.piece(0, &buffer) // one row
		if piece == nil {
			return &before
		}
		if row, _, err := piece().next(); err != nil || len(row) > 0 {
			return &rest
		}
	}
}

// survey goes over a text, cuts it into stretches and finds the kinds of the columns, what is missing and what is wrong.
func (t *textTable) survey(text *csvText) (all []stretch, err error) {
	for text.left > 0 {
		var some *textTable
		rest := *text
		for size := stretchSize; ; size *= 2 {
			rest = *text
			some = t.stretch(&rest, size)
			if err := some.scan(); err != nil {
				return nil, err
			}
			if len(some.empty) == 0 || rest.left == 0 { // else rows follow, and the empty ones count
				break
			}
		}
		if some.rows > 0 {
			one := *text
			one.left -= rest.left
			all = append(all, stretch{one, some.rows, t.above})
		}
		t.above += some.rows
		t.kinds, t.gaps, t.unnamed = some.kinds, some.gaps, t.unnamed || some.unnamed
		for k := range t.cols {
			t.cols[k] = Column{Err: some.cols[k].Err}
		}
		*text = rest
	}
	for k, kind := range t.kinds {
		if kind == textLate {
			t.kinds[k] = textWords
		}
	}
	return all, nil
}

// stretch returns the table of the next rows of a text, which take about so many bytes; it has the kinds and the gaps of t.
func (t *textTable) stretch(text *csvText, size int64) *textTable {
	some := *t
	some.large, some.size = false, min(size, text.left)
	some.kinds, some.gaps, some.cols = slices.Clone(t.kinds), slices.Clone(t.gaps), slices.Clone(t.cols)
	end := text.left - size
	some.open = func() (nextRow, pieces) {
		header := func() ([]string, int, error) { return t.names, t.header, nil }
		return header, func(most int, buffer *[]byte) func() rows {
			if text.left <= max(0, end) {
				return nil
			}
			return text.piece(most, buffer)
		}
	}
	return &some
}

// part reads columns of a stretch; of names nil means all. Their elements are those that a reader of all rows has, but for the sign of a zero:
// that reader takes -0 for an integer until a fraction comes.
func (t *textTable) part(s stretch, names []string) (Columns, error) {
	reopen := func() (nextRow, pieces) {
		text := s.text
		return t.stretch(&text, text.left).open()
	}
	text := s.text
	some := t.stretch(&text, text.left)
	some.above, some.gaps = s.above, make([]gap, len(t.gaps))
	for k, name := range t.names {
		if names != nil && !slices.Contains(names, name) {
			some.kinds[k] = textUnread
		}
	}
	if err := some.scan(); err != nil {
		return nil, err
	}
	some.unnamed = some.unnamed && names == nil
	return some.columns(reopen), nil
}
