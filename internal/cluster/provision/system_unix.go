//go:build unix

package provision

import (
	"os"
	"syscall"
)

// apart has a process go on without the terminal and the session of the one that starts it.
func apart() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// lock takes an exclusive lock on a file for as long as it is open. It is an error if another process has one.
func lock(f *os.File) error {
	return syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK})
}
