package datafile

import (
	"fmt"
	"math"
	"slices"
)

// withGaps makes the column one of which some elements are missing, at those places of it; what it has there is nothing. Who can do with the others
// has them in Partial; for all else the column stands for the error.
func (c *Column) withGaps(at []int, err error) {
	whole := *c
	whole.partly = true
	c.unusable(err)
	if len(at) == whole.Len() { // nothing says what they would be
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

// toFloats makes numbers of integers and of truth values, which keep their words.
func (c *Column) toFloats() {
	if c.Bool != nil && c.Words[1] == "" {
		c.Words = [2]string{"false", "true"}
	}
	c.spellIntegers()
	c.F64, _ = c.Float64s() // of these there is no error
	c.I64, c.Bool = nil, nil
}

// known returns the column with what it has of its elements, if some are missing.
func (c *Column) known() *Column {
	if c.Partial != nil {
		return c.Partial
	}
	return c
}

// head returns a column without rows, which shows the kind of this one.
func (c *Column) head() Column {
	known := c.known()
	if known.F64 != nil && known.Words[1] != "" { // truth values with gaps
		known = &Column{Bool: []bool{}}
	}
	return Column{Name: c.Name, F64: known.F64[:0:0], I64: known.I64[:0:0], Bool: known.Bool[:0:0], Strings: known.Strings[:0:0], Err: known.Err, partly: known.void()}
}

// void reports whether no element of a column is known, so that it may be of any kind.
func (c *Column) void() bool {
	return c.partly && !slices.ContainsFunc(c.F64, func(x float64) bool { return x == x }) && !slices.ContainsFunc(c.Strings, func(s string) bool { return s != "" })
}

// voidAs makes a column without any known element one of the kind of another.
func (c *Column) voidAs(other *Column) {
	if n := c.Len(); other.Strings != nil {
		c.F64, c.Strings, c.Spelled = nil, make([]string, n), nil
	} else {
		c.F64, c.Strings = slices.Repeat([]float64{math.NaN()}, n), nil
	}
	if c.Words, c.Note = other.Words, other.Note; other.Called != nil {
		c.Called = make([]string, c.Len())
	}
}

// nulls is withGaps for the column of a binary file, if it has any; so many rows of the file come before it.
func (c *Column) nulls(before int) {
	if at := c.gaps; len(at) > 0 {
		per := max(1, c.Len()/max(1, c.Shape[0]))
		c.withGaps(at, fmt.Errorf("column %s: row %d is null, %s", c.Name, before+at[0]/per+1, missingOf(len(at), c.Len())))
	}
}

// missingOf ends a message about the first of some missing elements. Whose column it is says what to do about them.
func missingOf(count, size int) string { return fmt.Sprintf("%d of %d in all", count, size) }

// spread returns elements with room for others, which will be at those places.
func spread[T any](elements []T, at []int) []T {
	out := make([]T, 0, len(elements)+len(at))
	for _, i := range at {
		n := i - len(out)
		out = append(append(out, elements[:n]...), *new(T))
		elements = elements[n:]
	}
	return slices.Concat(out, elements)
}
