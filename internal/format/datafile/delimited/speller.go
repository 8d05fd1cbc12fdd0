package delimited

// This file recovers the original text of a table's numbers, by reading the table again.

import (
	"fmt"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
)

// speller serves Column.Spelled. A model asks for few columns, and a prediction table for all, in order. So it reads
// ahead, twice as many columns each time that the next one is asked for, and scans a wide table only a few times.
type speller struct {
	table   *TextTable
	open    func() (NextRow, ChunkSource)
	columns []int // those that it serves, in order

	mu    sync.Mutex       // guards the fields below
	ahead map[int][]string // by index in columns; read, but not asked for yet
	end   int              // the index after the last scan's columns
	width int              // how many that scan had
}

// add returns the Spelled function of the table's column k.
func (s *speller) add(k int) func() ([]string, error) {
	i := len(s.columns)
	s.columns = append(s.columns, k)
	return func() ([]string, error) { return s.spell(i) }
}

// spell returns the texts of s.columns[i].
func (s *speller) spell(i int) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.ahead[i]; !ok {
		if s.width = max(1, 2*s.width); i != s.end {
			s.width = 1
		}
		s.end = min(i+s.width, len(s.columns))
		if err := s.scan(i, s.end); err != nil {
			return nil, err
		}
	}
	texts := s.ahead[i]
	delete(s.ahead, i)
	return texts, nil
}

// scan replaces ahead with the texts of s.columns[from:to].
func (s *speller) scan(from, to int) error {
	t := s.table
	again := *t
	again.Open, again.cols, again.gaps = s.open, make(column.Columns, len(t.cols)), make([]gap, len(t.gaps))
	again.kinds = slices.Repeat([]textKind{textUnread}, len(t.kinds))
	for _, k := range s.columns[from:to] {
		again.kinds[k] = textWords
	}
	if err := again.scan(); err != nil {
		return err
	}
	if again.rows != t.rows {
		return fmt.Errorf("%s: the file changed while it was read", t.Path)
	}
	s.ahead = map[int][]string{}
	for i := from; i < to; i++ {
		s.ahead[i] = column.UnsignZeros(again.cols[s.columns[i]].Strings)
	}
	return nil
}
