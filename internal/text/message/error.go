package message

import "slices"

// Error is an error with a kind. Its text is that of Err followed by GoRemedy.
type Error struct {
	Kind Kind
	Err  error
	// GoRemedy is a remedy that only the author of a Go model can apply, with its leading punctuation. It may be "".
	GoRemedy string
}

func (e *Error) Error() string { return e.Err.Error() + e.GoRemedy }

// Unwrap returns Err.
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether err wraps an Error of the given kind.
func Is(err error, kind Kind) bool {
	return slices.ContainsFunc(Errors(err), func(e *Error) bool { return e.Kind == kind })
}

// Errors returns every Error in the tree of err, in pre-order.
func Errors(err error) (all []*Error) {
	switch e := err.(type) {
	case *Error:
		return append([]*Error{e}, Errors(e.Err)...)
	case interface{ Unwrap() error }:
		return Errors(e.Unwrap())
	case interface{ Unwrap() []error }:
		for _, joined := range e.Unwrap() {
			all = append(all, Errors(joined)...)
		}
	}
	return all
}
