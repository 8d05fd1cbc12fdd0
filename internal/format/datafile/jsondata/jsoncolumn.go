package jsondata

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/drey-sampler/drey/internal/format/datafile/column"
	"github.com/drey-sampler/drey/pkg/tensor"
)

// jsonBuilder collects the elements of one column.
type jsonBuilder struct {
	name     string
	index    []int // of the element being read
	shape    []int // the length of each axis; -1 until its first array ends
	axes     int   // the depth of the elements plus 1; 0 before the first
	col      column.Column
	capacity int   // the estimated number of elements
	err      error // why the column is unusable
	gaps     []int // the indices of missing values
	gap      error // describes the first of them
	rows     int   // the number of records that have the column
	last     int   // the last such record, from 1

	texts column.NumberTexts
}

// missing records a missing value. first is called to describe the first one.
func (b *jsonBuilder) missing(first func() error) {
	if b.gaps = append(b.gaps, len(b.gaps)+b.col.Len()); len(b.gaps) == 1 {
		b.gap = first()
	}
}

// skip records missing values for the records before row that lack the column.
func (b *jsonBuilder) skip(row int) {
	for ; b.last < row; b.last++ {
		b.gaps = append(b.gaps, len(b.gaps)+b.col.Len())
	}
}

// here names the element being read.
func (b *jsonBuilder) here() string {
	if len(b.index) == 0 {
		return b.name
	}
	return b.name + strings.ReplaceAll(fmt.Sprint(b.index), " ", ",")
}

// enter begins an array whose elements are at depth+1.
func (b *jsonBuilder) enter(depth int) error {
	if b.axes != 0 && depth >= b.axes-1 {
		return fmt.Errorf("%s is an array where the elements before it are single values: all arrays in a column must have the same shape", b.here())
	}
	if depth == len(b.shape) {
		b.shape = append(b.shape, -1)
	}
	b.index = append(b.index, 0)
	return nil
}

// leave ends an array of n elements at depth.
func (b *jsonBuilder) leave(depth, n int) error {
	if b.shape[depth] == -1 {
		b.shape[depth] = n
	}
	if b.shape[depth] != n {
		return fmt.Errorf("%s has %d elements where the arrays before it have %d: all arrays in a column must have the same shape", b.here(), n, b.shape[depth])
	}
	return nil
}

// leaf checks that a scalar is allowed at depth.
func (b *jsonBuilder) leaf(depth int) error {
	if b.axes == 0 {
		b.axes = depth + 1
	}
	if b.axes != depth+1 || len(b.shape) > depth {
		return fmt.Errorf("%s is a single value where other elements are arrays: all arrays in a column must have the same shape", b.here())
	}
	return nil
}

func (b *jsonBuilder) column() column.Column {
	if b.err == nil && b.col.Strings != nil {
		b.textToNumbers() // R writes -Inf as a string
	}
	if b.err == nil && len(b.gaps) > 0 {
		size := tensor.NumElements(b.shape)
		c := b.col
		c.Name, c.Shape = b.name, b.shape
		err := fmt.Errorf("%w, %s", b.gap, column.MissingOf(len(b.gaps), size))
		if c.Len()+len(b.gaps) != size {
			c.Unusable(err)
			return c
		}
		switch {
		case c.I64 != nil:
			c.I64 = column.InsertZeros(c.I64, b.gaps)
		case c.Bool != nil:
			c.Bool = column.InsertZeros(c.Bool, b.gaps)
		case c.Strings != nil:
			c.Strings = column.InsertZeros(c.Strings, b.gaps)
		default:
			c.F64 = column.InsertZeros(c.F64, b.gaps)
		}
		c.MarkMissing(b.gaps, err)
		b.texts.Attach(c.Partial)
		return c
	}
	if b.err != nil {
		c := column.Column{Name: b.name}
		c.Unusable(b.err)
		return c
	}
	c := b.col
	c.Name, c.Shape = b.name, b.shape
	if c.F64 == nil && c.I64 == nil && c.Bool == nil && c.Strings == nil {
		c.F64 = []float64{}
	}
	b.texts.Attach(&c)
	return c
}

func (b *jsonBuilder) mixed(what string) error {
	return fmt.Errorf("%s is %s, but the column holds %s: a column must have a single type", b.here(), what, b.col.Kind())
}

// addText adds a string. Among numbers, only the names of non-finite values are accepted.
func (b *jsonBuilder) addText(s string) error {
	c := &b.col
	switch {
	case c.Bool != nil:
		return b.mixed("the text " + column.Quote(s))
	case c.F64 == nil && c.I64 == nil:
		c.Strings = append(c.Strings, s)
		return nil
	}
	x, ok := nonFinite(s)
	if !ok {
		return b.mixed("the text " + column.Quote(s))
	}
	b.float(x)
	return nil
}

// nonFinite returns the value of "nan", "inf" or "-inf".
func nonFinite(s string) (float64, bool) {
	switch strings.ToLower(strings.TrimPrefix(s, "+")) {
	case "nan":
		return math.NaN(), true
	case "inf", "infinity":
		return math.Inf(1), true
	case "-inf", "-infinity":
		return math.Inf(-1), true
	}
	return 0, false
}

// addWord adds a number, true or false.
func (b *jsonBuilder) addWord(w string) error {
	c := &b.col
	switch w {
	case "true", "false":
		if c.F64 != nil || c.I64 != nil || c.Strings != nil {
			return b.mixed(w)
		}
		c.Bool = append(c.Bool, w == "true")
		return nil
	}
	x, integer, isInt, err := JSONNumber(w)
	if err != nil {
		return fmt.Errorf("%s: %w", b.here(), err)
	}
	if c.Bool != nil {
		return b.mixed("the number " + w)
	}
	if c.Strings != nil && !b.textToNumbers() {
		return b.mixed("the number " + w)
	}
	b.texts.Add(len(b.gaps)+c.Len(), w)
	if isInt && c.F64 == nil {
		if c.I64 == nil {
			c.I64 = make([]int64, 0, b.capacity)
		}
		c.I64 = append(c.I64, integer)
		return nil
	}
	b.float(x)
	return nil
}

// float adds a float, converting earlier integers.
func (b *jsonBuilder) float(x float64) {
	c := &b.col
	if c.F64 == nil {
		c.F64 = make([]float64, 0, max(b.capacity, 2*len(c.I64)))
		for _, i := range c.I64 {
			c.F64 = append(c.F64, float64(i))
		}
		c.I64 = nil
	}
	c.F64 = append(c.F64, x)
}

// textToNumbers converts a column that has only "nan" and the like to numbers.
func (b *jsonBuilder) textToNumbers() bool {
	if slices.ContainsFunc(b.col.Strings, func(s string) bool { _, ok := nonFinite(s); return !ok }) {
		return false
	}
	for _, s := range b.col.Strings {
		x, _ := nonFinite(s)
		b.float(x)
	}
	b.col.Strings = nil
	return true
}

// JSONNumber parses a number by JSON's grammar, extended with NaN and Infinity.
func JSONNumber(w string) (x float64, integer int64, isInt bool, err error) {
	switch w {
	case "NaN", "Infinity", "-Infinity":
		x, _ = nonFinite(w)
		return x, 0, false, nil
	}
	digits := strings.TrimPrefix(w, "-")
	if digits == "" || digits[0] < '0' || digits[0] > '9' || strings.ContainsAny(w, "xXpP_iInN") ||
		len(digits) > 1 && digits[0] == '0' && digits[1] >= '0' && digits[1] <= '9' {
		return 0, 0, false, fmt.Errorf("%s is not a JSON value", column.Quote(w))
	}
	if !strings.ContainsAny(w, ".eE") {
		if integer, err = strconv.ParseInt(w, 10, 64); errors.Is(err, strconv.ErrSyntax) {
			return 0, 0, false, fmt.Errorf("%s is not a JSON value", column.Quote(w))
		} else if err != nil {
			return 0, 0, false,
				fmt.Errorf("the integer %s has more than 64 bits: write it as a number with a point or an exponent", w)
		}
		if w == "-0" { // integers have no negative zero
			return math.Copysign(0, -1), 0, false, nil
		}
		return float64(integer), integer, true, nil
	}
	if x, err = strconv.ParseFloat(w, 64); err != nil {
		return 0, 0, false, fmt.Errorf("%s is out of range for a 64-bit float", column.Quote(w))
	}
	return x, 0, false, nil
}
