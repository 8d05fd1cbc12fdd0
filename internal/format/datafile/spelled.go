package datafile

import (
	"fmt"
	"slices"
	"strconv"
)

// How a file spells its numbers matters only where they name groups, as the plots 1.1 and 1.10 do. Readers keep no
// texts of numbers, which would double their time: Column.Spelled reads them when a model asks.

// speller returns the Spelled of column k, which reads the text again. open is called each time.
func (t *textTable) speller(k int, open func() (nextRow, pieces)) func() ([]string, error) {
	return func() ([]string, error) {
		again := *t
		again.open, again.cols, again.gaps = open, make(Columns, len(t.cols)), make([]gap, len(t.gaps))
		again.kinds = slices.Repeat([]textKind{textUnread}, len(t.kinds))
		again.kinds[k] = textWords
		if err := again.scan(); err != nil {
			return nil, err
		}
		if again.rows != t.rows {
			return nil, fmt.Errorf("%s: the file changed while it was read", t.path)
		}
		return again.cols[k].Strings, nil
	}
}

// spellings returns the elements as texts: numbers as the file spells them if that is known, else as groups are named.
func (c *Column) spellings() ([]string, error) {
	texts := make([]string, c.Len())
	if c.Spelled != nil && c.Called == nil {
		spelled, err := c.Spelled()
		for i := range spelled {
			if c.F64 == nil || c.F64[i] == c.F64[i] || !c.partly {
				texts[i] = spelled[i]
			}
		}
		return texts, err
	}
	for i := range texts {
		if texts[i] = c.Text(i); c.Called == nil && c.Words[1] == "" && c.F64 != nil && c.F64[i] == c.F64[i] {
			texts[i] = strconv.FormatFloat(c.F64[i], 'f', -1, 64)
		}
	}
	return texts, nil
}

// joinedSpeller returns the Spelled of the rows of several columns.
func joinedSpeller(parts []*Column) func() ([]string, error) {
	return func() (all []string, err error) {
		for _, c := range parts {
			texts, err := c.spellings()
			if err != nil {
				return nil, err
			}
			all = append(all, texts...)
		}
		return all, nil
	}
}

// spellIntegers keeps the digits of integers that are about to become floats and would lose some.
func (c *Column) spellIntegers() {
	ints := c.I64
	if !slices.ContainsFunc(ints, func(x int64) bool { return x >= 1<<53 || x <= -1<<53 }) {
		return
	}
	c.Spelled = func() ([]string, error) {
		texts := make([]string, len(ints))
		for i, x := range ints {
			texts[i] = strconv.FormatInt(x, 10)
		}
		return texts, nil
	}
}
