package datafile

// This file has the errors that the readers of several formats return.

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/text/message"
)

// atLine returns an error at a line of a text file.
func atLine(path string, line int, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %w", path, line, message.Errorf(format, args...))
}

// unreadable is the error of a damaged page or a failed read, as opposed to a value that drey does not accept.
type unreadable struct{ Err error }

func (u unreadable) Error() string { return u.Err.Error() }

func (u unreadable) Unwrap() error { return u.Err }

var errTruncated = errors.New("it is truncated")

// Damage returns the error of the first column that is damaged or could not be read, or nil.
func (cs Columns) Damage() error {
	for i := range cs {
		if errors.As(cs[i].Err, new(unreadable)) {
			return cs[i].Err
		}
	}
	return nil
}
