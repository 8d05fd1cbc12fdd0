package column

// This file has what a reader returns for a file that is read in parts.

import (
	"errors"
)

// File is a file whose parts are read one at a time.
type File struct {
	Path   string
	IsText bool    // a text file, whose booleans are still strings
	Rows   []int   // of each part
	Heads  Columns // empty columns that show the types
	Read   func(part int, names []string) (Columns, error)
}

// ErrWhole reports that data are not a table that can be read in parts.
var ErrWhole = errors.New("the data are not a table of equally long columns")
