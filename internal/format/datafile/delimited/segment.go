package delimited

import (
	"io"
	"slices"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// SegmentSize is the approximate size in bytes of one part of a Table of text. Tests change it.
var SegmentSize int64 = 32 << 20

// segment is one part of a large text file.
type segment struct {
	text csvText
	rows int
	// above is the number of earlier rows.
	above int
}

// OpenText opens a large text file. It scans all of it, since even the last cell may change a column's type.
func OpenText(path string, r io.ReaderAt, size int64, decimal string) (column.File, error) {
	text, err := openStream(path, r, size, decimal)
	if err != nil {
		return column.File{}, err
	}
	t := text.textTable(text.left)
	if err := t.readHeader(text.rowNames); err != nil {
		return column.File{}, err
	}
	t.partial = true
	stretches, err := t.survey(belowHeader(text))
	if err != nil {
		return column.File{}, err
	}
	out := column.File{Path: path, IsText: true}
	for _, s := range stretches {
		out.Rows = append(out.Rows, s.rows)
	}
	known := t.columns(nil) // empty, but with their errors
	for _, c := range known {
		if k := slices.Index(t.names, c.Name); k >= 0 && t.kinds[k] < textUnusable {
			c = column.Column{Name: c.Name, HasMissing: t.gaps[k].count == t.above}
			allocateEmpty(&c, t.kinds[k])
		}
		out.Heads = append(out.Heads, c)
	}
	out.Read = func(part int, names []string) (column.Columns, error) {
		cols, err := t.part(stretches[part], names)
		for i := range cols {
			if all := known.Get(cols[i].Name); cols[i].Err != nil {
				cols[i].Err = all.Err // counts the missing values of all rows
			}
		}
		return cols, err
	}
	return out, nil
}

// allocateEmpty allocates an empty slice of the given type.
func allocateEmpty(c *column.Column, kind textKind) {
	switch kind {
	case textInt:
		c.I64 = []int64{}
	case textFloat:
		c.F64 = []float64{}
	default:
		c.Strings = []string{}
	}
}

// belowHeader returns the text after its header row.
func belowHeader(text *csvText) *csvText {
	rest := *text
	var buffer []byte
	for {
		before := rest
		piece := rest.chunk(0, &buffer) // one row
		if piece == nil {
			return &before
		}
		if row, _, err := piece().next(); err != nil || len(row) > 0 {
			return &rest
		}
	}
}

// survey scans a text, cuts it into segments, and finds each column's type, missing values and errors.
func (t *TextTable) survey(text *csvText) (all []segment, err error) {
	for text.left > 0 {
		var some *TextTable
		rest := *text
		for size := SegmentSize; ; size *= 2 {
			rest = *text
			some = t.nextSegment(&rest, size)
			if err := some.scan(); err != nil {
				return nil, err
			}
			if len(some.empty) == 0 || rest.left == 0 { // otherwise extend it: trailing empty rows count if rows follow
				break
			}
		}
		if some.rows > 0 {
			one := *text
			one.left -= rest.left
			all = append(all, segment{one, some.rows, t.above})
		}
		t.above += some.rows
		t.kinds, t.gaps, t.unnamed = some.kinds, some.gaps, t.unnamed || some.unnamed
		for k := range t.cols {
			t.cols[k] = column.Column{Err: some.cols[k].Err}
		}
		*text = rest
	}
	t.settleOverflows()
	for k, kind := range t.kinds {
		if kind == textLate {
			t.kinds[k] = textWords
		}
	}
	return all, nil
}

// nextSegment returns a table of about the next size bytes of text, starting from t's types and missing values.
func (t *TextTable) nextSegment(text *csvText, size int64) *TextTable {
	some := *t
	some.large, some.size = false, min(size, text.left)
	some.kinds, some.gaps, some.cols = slices.Clone(t.kinds), slices.Clone(t.gaps), slices.Clone(t.cols)
	end := text.left - size
	some.Open = func() (NextRow, ChunkSource) {
		header := func() ([]string, int, error) { return t.names, t.header, nil }
		return header, func(most int, buffer *[]byte) func() rowReader {
			if text.left <= max(0, end) {
				return nil
			}
			return text.chunk(most, buffer)
		}
	}
	return &some
}

// part reads the named columns of a segment, or all if names is nil. The values equal those of a single pass, except
// for the sign of zero: a single pass reads -0 as an integer until it meets a fraction.
func (t *TextTable) part(s segment, names []string) (column.Columns, error) {
	reopen := func() (NextRow, ChunkSource) {
		text := s.text
		return t.nextSegment(&text, text.left).Open()
	}
	text := s.text
	some := t.nextSegment(&text, text.left)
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
