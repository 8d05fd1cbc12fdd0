package datafile

// This file has what a reader returns for a file that is read in parts.

import (
	"errors"
)

// tableFile is a file whose parts are read one at a time.
type tableFile struct {
	path  string
	text  bool    // a text file, whose booleans are still strings
	rows  []int   // of each part
	heads Columns // empty columns that show the types
	read  func(part int, names []string) (Columns, error)
}

// ErrWhole reports that data are not a table that can be read in parts.
var ErrWhole = errors.New("the data are not a table of equally long columns")
