//go:build unix

package golang

import (
	"os"
	"syscall"
)

// canTrace is true because a child process can inherit extra pipes on this system.
const canTrace = true

// Become replaces this process by a standalone program. It returns only on error.
func (b *Built) Become(args []string, variables ...string) error {
	return syscall.Exec(b.path, append([]string{b.path}, args...), append(os.Environ(), variables...))
}
