package datafile

import (
	"errors"
	"slices"
	"sync"

	"github.com/drey-sampler/drey/pkg/tensor"
)

// Slice returns the rows [from, to) of a part of a Table. They share its memory.
func (cs Columns) Slice(from, to int) Columns {
	out := make(Columns, len(cs))
	for i := range cs {
		out[i] = cs[i].slice(from, to)
	}
	return out
}

func (c *Column) slice(from, to int) Column {
	out := *c
	if c.Partial != nil {
		out.Partial = new(c.Partial.slice(from, to))
	}
	if c.Err != nil {
		return out
	}
	out.Shape = slices.Concat([]int{to - from}, c.Shape[1:])
	width := tensor.NumElements(c.Shape[1:])
	from, to = from*width, to*width
	out.F64, out.I64, out.Bool = between(c.F64, from, to), between(c.I64, from, to), between(c.Bool, from, to)
	out.Strings, out.Called = between(c.Strings, from, to), between(c.Called, from, to)
	out.fullPlace = func(i int) string { return c.Place(from + i) }
	if c.Spelled != nil {
		c.Spelled = sync.OnceValues(c.Spelled) // it may read the file again
		out.Spelled = func() ([]string, error) {
			all, err := c.Spelled()
			return between(all, from, to), err
		}
	}
	return out
}

// between returns x[from:to], or nil if x is nil.
func between[T any](x []T, from, to int) []T {
	if x == nil {
		return nil
	}
	return x[from:to:to]
}

// Damage returns the error of the first column that is damaged or could not be read, or nil.
func (cs Columns) Damage() error {
	for i := range cs {
		if errors.As(cs[i].Err, new(unreadable)) {
			return cs[i].Err
		}
	}
	return nil
}
