//go:build unix

package provision

import (
	"os"
	"syscall"
)

// detached returns attributes that detach a process from its parent's terminal and session.
func detached() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setsid: true} }

// lock takes an exclusive lock on a file until it is closed. It fails if another process holds the lock.
func lock(f *os.File) error {
	return syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK})
}
