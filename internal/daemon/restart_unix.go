//go:build unix

package daemon

import (
	"os"
	"syscall"
)

// restart replaces the process with a new instance of itself, which ends all its threads. The process ID stays the
// same, so a container, a Slurm job or a service manager sees no exit. It returns only on failure.
func restart() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return syscall.Exec(self, os.Args, os.Environ())
}
