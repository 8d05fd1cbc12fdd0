package statistical

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/internal/text/charset"
)

// Stata stores categories as numbers with a table of value labels, and times as numbers since 1960 in a unit that the
// variable's display format gives (help datetime).

// readLabels reads the value labels, which follow size bytes of data. Corrupt labels are ignored, since the numbers are
// still usable.
func (s *stata) readLabels(size int) {
	s.labels = map[string]map[float64]string{}
	s.take(size)
	tagged, name := s.version >= 117, 33
	if tagged {
		at := bytes.LastIndex(s.data, []byte("<value_labels>")) // the data may contain this text too
		if at < s.pos {
			return
		}
		s.pos = at
		s.tag("<value_labels>")
	}
	if s.version > 117 {
		name = 129
	}
	for s.err == nil && s.pos < len(s.data) {
		if tagged && !bytes.HasPrefix(s.data[s.pos:], []byte("<lbl>")) {
			return
		}
		if tagged {
			s.tag("<lbl>")
		}
		s.take(4) // the length of what follows the name
		called := s.texts(1, name)[0]
		s.take(3)
		s.labels[called] = s.labelSet()
		if tagged {
			s.tag("</lbl>")
		}
	}
}

// labelSet reads a value label table, without the labels of missing values.
func (s *stata) labelSet() map[float64]string {
	n, size := int(int32(s.order.Uint32(s.take(4)))), int(int32(s.order.Uint32(s.take(4))))
	if s.err == nil && (n < 0 || n > len(s.data)/8) {
		return nil
	}
	places, numbers, texts := s.take(4*n), s.take(4*n), s.take(size)
	out := map[float64]string{}
	for i := 0; i < n && s.err == nil; i++ {
		at, value := int(s.order.Uint32(places[4*i:])), int32(s.order.Uint32(numbers[4*i:]))
		if at < len(texts) && value <= stataMaxLong {
			text, _, _ := bytes.Cut(texts[at:], []byte{0})
			out[float64(value)] = string(charset.Decode(text))
		}
	}
	return out
}

// label decodes variable k if it has value labels or a date format.
func (s *stata) label(c *column.Column, k int, missing []int) {
	format, labels := stataTime(s.formats[k]), s.labels[s.labelled[k]]
	if c.Strings != nil {
		c.Declared = column.DeclaredText
	}
	if c.Strings != nil || format == nil && len(labels) == 0 {
		return
	}
	numbers, _ := c.Float64s() // cannot fail for numbers
	numbers = slices.Clone(numbers)
	for _, row := range missing {
		numbers[row] = math.NaN()
	}
	if format == nil {
		labelNumbers(c, numbers, labels)
		return
	}
	c.Note = fmt.Sprintf("column %s of the data has dates, which as numbers count from 1960, as in Stata", c.Name)
	known := map[float64]string{}
	c.Called = make([]string, len(numbers))
	for i, x := range numbers {
		name, ok := known[x]
		if !ok && x == x {
			if x == math.Trunc(x) && math.Abs(x) < 1<<52 {
				name = format(x)
			}
			if name == "" {
				name = strconv.FormatFloat(x, 'f', -1, 64)
			}
			known[x] = name
		}
		c.Called[i] = name
	}
}

// stataEpoch is 1 January 1960 in days since 1970.
const stataEpoch = -3653

// stataTime returns a function that formats values of a display format as dates, or nil if it is not a date format.
// Years stay numbers, as do values that the format alone does not determine, such as business days.
func stataTime(format string) func(x float64) string {
	format = strings.TrimLeft(format, "%-")
	from := func(year, month, days int) string {
		return column.DateText(time.Date(year, time.Month(month), 1+days, 0, 0, 0, 0, time.UTC).Unix(), 0)
	}
	switch {
	case strings.HasPrefix(format, "d"), strings.HasPrefix(format, "td"):
		return func(x float64) string { return from(1960, 1, int(x)) }
	case strings.HasPrefix(format, "tc"):
		return func(x float64) string { return column.InSeconds(int64(x)+stataEpoch*86400*1e3, 1e3, column.DateText) }
	case strings.HasPrefix(format, "tw"): // week 1 starts on 1 January, and week 52 has eight or nine days
		return func(x float64) string {
			year := int(math.Floor(x / 52))
			return from(1960+year, 1, 7*(int(x)-52*year))
		}
	case strings.HasPrefix(format, "tm"):
		return func(x float64) string { return from(1960, 1+int(x), 0) }
	case strings.HasPrefix(format, "tq"):
		return func(x float64) string { return from(1960, 1+3*int(x), 0) }
	case strings.HasPrefix(format, "th"):
		return func(x float64) string { return from(1960, 1+6*int(x), 0) }
	case strings.HasPrefix(format, "t"):
		return func(float64) string { return "" }
	}
	return nil
}
