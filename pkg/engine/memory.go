package engine

import "errors"

// ErrOutOfMemory matches, by errors.Is, the errors that say that a program does not fit in its device's memory. Compile,
// NewSession, Put and Run can return one. A smaller program may then succeed.
var ErrOutOfMemory = errors.New("out of device memory")
