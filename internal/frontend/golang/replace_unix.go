//go:build unix

package golang

import (
	"os"
	"syscall"
)

// canTrace says that a program can be given pipes beside its standard input and output.
const canTrace = true

// Become replaces this process by a whole program, and returns only an error.
func (b *Built) Become(args []string, variables ...string) error {
	return syscall.Exec(b.path, append([]string{b.path}, args...), append(os.Environ(), variables...))
}
