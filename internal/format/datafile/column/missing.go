package column

import (
	"fmt"
	"math"
	"slices"
)

// MarkMissing marks the elements at the given indices as missing. The column then carries err, and Partial holds the
// remaining elements for callers that accept missing values.
func (c *Column) MarkMissing(at []int, err error) {
	whole := *c
	whole.HasMissing = true
	c.Unusable(err)
	if len(at) == whole.Len() { // the type is unknown
		whole.Strings, whole.F64, whole.I64, whole.Bool = nil, make([]float64, len(at)), nil, nil
	}
	switch {
	case whole.Strings != nil:
		for _, i := range at {
			whole.Strings[i] = ""
		}
	case whole.F64 == nil:
		whole.toFloats()
	}
	for _, i := range at {
		if whole.Called != nil {
			whole.Called[i] = ""
		}
	}
	if whole.F64 != nil {
		for _, i := range at {
			whole.F64[i] = math.NaN()
		}
	}
	c.Partial = &whole
}

// toFloats converts integers and booleans to floats. Booleans keep their words.
func (c *Column) toFloats() {
	if c.Bool != nil && c.Words[1] == "" {
		c.Words = [2]string{"false", "true"}
	}
	c.SpellIntegers()
	c.F64, _ = c.Float64s() // cannot fail for these types
	c.I64, c.Bool = nil, nil
}

// Known returns Partial if the column has missing values, and otherwise the column itself.
func (c *Column) Known() *Column {
	if c.Partial != nil {
		return c.Partial
	}
	return c
}

// Head returns an empty column of the same type.
func (c *Column) Head() Column {
	known := c.Known()
	if known.F64 != nil && known.Words[1] != "" { // booleans with missing values
		known = &Column{Bool: []bool{}}
	}
	head := Column{Name: c.Name, F64: emptied(known.F64), I64: emptied(known.I64), Bool: emptied(known.Bool),
		Strings: emptied(known.Strings), Err: known.Err, HasMissing: known.AllMissing(), unit: known.unit, Tally: c.Known().Tally,
		timeUnit: known.timeUnit}
	if known.IsDates() {
		head.BeginDates(0)
	}
	return head
}

// emptied returns an empty slice that is nil if x is. Unlike x[:0:0], it does not keep the elements in memory: a streamed table
// holds the heads of all its files.
func emptied[T any](x []T) []T {
	if x == nil {
		return nil
	}
	return []T{}
}

// AllMissing reports whether every element is missing, so that the column may have any type.
func (c *Column) AllMissing() bool {
	return c.HasMissing && !slices.ContainsFunc(c.F64, isKnown) && !slices.ContainsFunc(c.Strings, func(s string) bool { return s != "" })
}

// TakeTypeOf gives an all-missing column the type of another.
func (c *Column) TakeTypeOf(other *Column) {
	if other.IsDates() {
		c.Declared, c.clock = declaredDates, make([]int64, c.Len())
	} else if c.IsDates() {
		c.Declared, c.clock = nil, nil
	}
	if n := c.Len(); other.Strings != nil {
		c.F64, c.Strings, c.Spelled = nil, make([]string, n), nil
	} else {
		c.F64, c.Strings = slices.Repeat([]float64{math.NaN()}, n), nil
	}
	if c.Words, c.Note = other.Words, other.Note; other.Called != nil {
		c.Called = make([]string, c.Len())
	}
}

// MarkNulls calls MarkMissing for the nulls in a column of a binary file. before is the number of earlier rows.
func (c *Column) MarkNulls(before int) {
	if at := c.Gaps; len(at) > 0 {
		per := max(1, c.Len()/max(1, c.Shape[0]))
		c.MarkMissing(at, fmt.Errorf("column %s: row %d is null, %s", c.Name, before+at[0]/per+1,
			MissingOf(len(at), c.Len())))
	}
}

// MissingOf ends a message about the first missing element. The caller adds a remedy.
func MissingOf(count, size int) string { return fmt.Sprintf("%d of %d in all", count, size) }

// InsertZeros returns elements with zero values inserted so that they land at the given indices.
func InsertZeros[T any](elements []T, at []int) []T {
	out := make([]T, 0, len(elements)+len(at))
	for _, i := range at {
		n := i - len(out)
		out = append(append(out, elements[:n]...), *new(T))
		elements = elements[n:]
	}
	return slices.Concat(out, elements)
}

// IsMissing reports whether s is a missing value as R, pandas, Excel or SQL write it.
func IsMissing(s string) bool {
	switch s {
	case "", "NA", "N/A", "#N/A", "null", "NULL":
		return true
	}
	return false
}
