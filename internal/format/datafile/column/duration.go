package column

// Durations are read as numbers of their file's unit, so the files of a table must agree on it. pandas 2 writes
// nanoseconds, and pandas 3 and polars microseconds.

import (
	"cmp"
	"fmt"
)

// SetTimeUnit records that the column holds durations.
func (c *Column) SetTimeUnit(unit string) {
	c.Note = fmt.Sprintf("column %s of the data: durations are numbers of %s", c.Name, unit)
	c.timeUnit = cmp.Or(map[string]string{"secs": "seconds", "mins": "minutes"}[unit], unit) // R abbreviates these
}

// TimeUnits compares the units of a column's durations in the files of a table.
type TimeUnits struct {
	unit, path string // of the first file with durations
	Err        error  // names the first file that differs
}

// Add takes the column of the next file, which may be nil.
func (u *TimeUnits) Add(path string, c *Column, rows int) {
	if c == nil || rows == 0 || u.Err != nil {
		return
	}
	switch unit := c.Known().timeUnit; {
	case unit == "" || unit == u.unit:
	case u.unit == "":
		u.unit, u.path = unit, path
	default:
		u.Err = fmt.Errorf("%s: column %s has durations in %s, but in %s in %s: write all files with one unit", path, c.Name, unit, u.unit, u.path)
	}
}
