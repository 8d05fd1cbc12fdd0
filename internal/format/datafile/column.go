// Package datafile reads the files that users keep their data in (JSON, CSV, Excel, Parquet, Arrow, Stata, NumPy) into named columns,
// with errors that name the file and the place.
package datafile

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"
)

// Column is one named array of a data file, row-major. Exactly one of the slices is not nil. A column that can't be used stands for an
// error, so that a model that doesn't need it can have the others.
type Column struct {
	Name    string
	Shape   []int // empty for a scalar
	F64     []float64
	I64     []int64
	Bool    []bool
	Strings []string

	Words  [2]string // what the file has for false and true
	Called []string  // the names or dates that numbers stand for, as Stata has them; else nil
	Groups []string  // the names that 0, 1, … stand for, in a run's copy of its data
	Done   string    // what was done with the numbers of such a copy, as its model says it

	Categories []string                 // of a column that the file declares categorical, in order; empty if they have none; else nil
	Ordinal    bool                     // the file declares them ordered
	Spelled    func() ([]string, error) // reads the numbers as the file spells them; nil where values say it all

	Err error // why it has no elements: some are missing, say; nil for a column that can be used
	// Partial is the column with NaN, or an empty text, for elements that are missing, where that is all that Err says; else nil. Truth values are 1 and 0.
	Partial *Column
	Note    string // what who gave the data should know of how they were read
	About   string // and of the table that they are in

	File string // the path it was read from, for messages
	Line int    // where it begins, from 1; 0 in binary files

	gaps   []int // the places of missing elements, while a binary file is read
	partly bool  // empty texts are missing ones

	workbook bool               // it is of one, where a number that is a text has marks of its own
	place    func(i int) string // names an element, nil for its index
	comma    bool               // its numbers have a decimal comma
	decimal  string             // the mark that they were said to have
}

// Columns are the columns of one file in its order, with names that differ.
type Columns []Column

// Get returns the column of that name, or nil.
func (cs Columns) Get(name string) *Column {
	for i := range cs {
		if cs[i].Name == name {
			return &cs[i]
		}
	}
	return nil
}

// Names returns the columns' names in order.
func (cs Columns) Names() []string {
	names := make([]string, len(cs))
	for i := range cs {
		names[i] = cs[i].Name
	}
	return names
}

// Len returns the number of elements.
func (c *Column) Len() int { return len(c.F64) + len(c.I64) + len(c.Bool) + len(c.Strings) }

// Kind says what the elements are, in words for messages: numbers, integers, booleans or text.
func (c *Column) Kind() string {
	switch {
	case c.I64 != nil:
		return "integers"
	case c.Bool != nil:
		return "booleans"
	case c.Strings != nil:
		return "text"
	}
	return "numbers"
}

// Place names the i-th element for a message: "schools.csv: column y, row 3 (line 4)", "schools.json: y[2]".
func (c *Column) Place(i int) string {
	if c.place != nil && c.File == "" { // of several files
		return c.place(i)
	}
	if c.place != nil {
		return c.File + ": " + c.place(i)
	}
	name := c.Name + Index(c.Shape, i)
	if c.File == "" {
		return name
	}
	return c.File + ": " + name
}

// unusable makes the column one that stands for an error.
func (c *Column) unusable(err error) {
	*c = Column{Name: c.Name, Shape: []int{0}, F64: []float64{}, Line: c.Line, Err: err}
}

// Index returns the index of the i-th element of a row-major array as text, [2,0], or "" for a scalar.
func Index(shape []int, i int) string {
	if len(shape) == 0 {
		return ""
	}
	idx := make([]string, len(shape))
	for k := len(shape) - 1; k >= 0; k-- {
		idx[k] = strconv.Itoa(i % shape[k])
		i /= shape[k]
	}
	return "[" + strings.Join(idx, ",") + "]"
}

// Text returns element i as the file has it, or about so: a number in its shortest form, a group by its name.
func (c *Column) Text(i int) string {
	switch {
	case c.Strings != nil:
		return c.Strings[i]
	case c.Called != nil:
		return c.Called[i]
	case c.Bool != nil && c.Words[1] != "":
		return c.Words[boolByte(c.Bool[i])]
	case c.Bool != nil:
		return strconv.FormatBool(c.Bool[i])
	case c.F64 != nil && c.partly && c.F64[i] != c.F64[i]:
		return ""
	case c.F64 != nil && c.Words[1] != "" && c.F64[i] == c.F64[i]:
		return c.Words[int(c.F64[i])]
	case c.I64 != nil && c.Groups != nil:
		return c.Groups[c.I64[i]]
	case c.I64 != nil:
		return strconv.FormatInt(c.I64[i], 10)
	}
	return strconv.FormatFloat(c.F64[i], 'g', -1, 64)
}

// Float64s returns the elements as numbers; booleans are 0 and 1, integers round beyond 2^53. Text that doesn't stand for numbers is an error that
// names its first element that is none.
func (c *Column) Float64s() ([]float64, error) {
	switch {
	case c.Err != nil:
		return nil, c.Err
	case c.F64 != nil:
		return c.F64, nil
	case c.Strings != nil:
		x, _, err := c.numbers()
		return x, err
	}
	out := make([]float64, 0, c.Len())
	for _, x := range c.I64 {
		out = append(out, float64(x))
	}
	for _, b := range c.Bool {
		if b {
			out = append(out, 1)
		} else {
			out = append(out, 0)
		}
	}
	return out, nil
}

// dateText writes a time since 1970 as files of text have it: without an hour where it is midnight.
func dateText(seconds, nanoseconds int64) string {
	at := time.Unix(seconds, nanoseconds).UTC()
	if seconds%86400 == 0 && nanoseconds == 0 {
		return at.Format(time.DateOnly)
	}
	return at.Format("2006-01-02 15:04:05.999999999")
}

// nothing appends an element that stands in the place of a missing one.
func (c *Column) nothing() {
	switch {
	case c.I64 != nil:
		c.I64 = append(c.I64, 0)
	case c.Bool != nil:
		c.Bool = append(c.Bool, false)
	case c.Strings != nil:
		c.Strings = append(c.Strings, "")
	default:
		c.F64 = append(c.F64, 0)
	}
}

// clockText writes a time since midnight. fastparquet has durations as such, of more than a day.
func clockText(seconds, nanoseconds int64) string {
	return fmt.Sprintf("%02d%s", seconds/3600, time.Unix(seconds%3600, nanoseconds).UTC().Format(":04:05.999999999"))
}

// inSeconds calls write with a time that has so many units in a second.
func inSeconds(x, perSecond int64, write func(seconds, nanoseconds int64) string) string {
	return write(x/perSecond, x%perSecond*(1e9/perSecond))
}

// quote shortens a cell for a message.
func quote(s string) string {
	const most = 40
	if r := []rune(s); len(r) > most {
		s = string(r[:most]) + "…"
	}
	return strconv.Quote(s)
}

// canonicalNaN is the bits that every NaN has in a copy: those of machines differ.
const canonicalNaN = 0x7ff8000000000000

func canonicalBits(x float64) uint64 {
	if x != x {
		return canonicalNaN
	}
	return math.Float64bits(x)
}

func boolByte(b bool) byte {
	if b {
		return 1
	}
	return 0
}
