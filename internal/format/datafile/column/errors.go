package column

// This file has the errors that the readers of several formats return.

import (
	"errors"
	"fmt"

	"github.com/drey-sampler/drey/internal/text/message"
)

// AtLine returns an error at a line of a text file.
func AtLine(path string, line int, format string, args ...any) error {
	return fmt.Errorf("%s:%d: %w", path, line, message.Errorf(format, args...))
}

// Unreadable is the error of a damaged page or a failed read, as opposed to a value that drey does not accept.
type Unreadable struct{ Err error }

func (u Unreadable) Error() string { return u.Err.Error() }

func (u Unreadable) Unwrap() error { return u.Err }

// ErrTruncated is the reason given for a file that ends too early.
var ErrTruncated = errors.New("it is truncated")

// Damage returns the error of the first column that is damaged or could not be read, or nil.
func (cs Columns) Damage() error {
	for i := range cs {
		if errors.As(cs[i].Err, new(Unreadable)) {
			return cs[i].Err
		}
	}
	return nil
}
