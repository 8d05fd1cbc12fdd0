//go:build !(amd64 && (linux || darwin || freebsd || windows))

package native

import "errors"

// Code is machine code that can run. There is none here.
type Code struct{}

// Load returns an error.
func Load([]byte) (*Code, error) { return nil, errors.New("native: no machine code for this system") }

// Close does nothing.
func (*Code) Close() error { return nil }

// Run does nothing.
func (*Code) Run(int, []byte, int) {}

// Assembles reports whether code of the Assembler runs here.
func Assembles() bool { return false }
