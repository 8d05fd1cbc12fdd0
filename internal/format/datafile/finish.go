package datafile

// This file has the steps that follow the parsing of any format.

import (
	"fmt"
	"slices"
)

// finishColumns applies the steps that all formats share: it records the path, and converts yes/no and numeric text.
func finishColumns(path string, cols Columns, err error) (Columns, error) {
	if err != nil {
		return nil, err
	}
	for i := range cols {
		c := &cols[i]
		c.setFile(path)
		if known := c.known(); len(known.Strings) > 0 && known.toBool("yes", "no") {
			known.noteYes()
		}
		c.inferNumbers()
	}
	return cols, nil
}

// setFile records the file that the column comes from.
func (c *Column) setFile(path string) {
	if c.File = path; c.Partial != nil {
		c.Partial.File = path
	}
}

// fromFiles sets Files, if the columns are a table.
func (cs Columns) fromFiles(n int) Columns {
	if slices.ContainsFunc(cs, func(c Column) bool { return c.known().isArray }) {
		return cs
	}
	for i := range cs {
		cs[i].Files, cs[i].known().Files = n, n
	}
	return cs
}

// asArrays marks a parser's columns as named arrays.
func asArrays(cols Columns, err error) (Columns, error) {
	for i := range cols {
		cols[i].known().isArray = true
	}
	return cols, err
}

// errorsIn prefixes the columns' errors with the file's path.
func (cs Columns) errorsIn(path string) {
	for i := range cs {
		if cs[i].Err != nil {
			cs[i].Err = fmt.Errorf("%s: %w", path, cs[i].Err)
		}
	}
}
