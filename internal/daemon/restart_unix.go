//go:build unix

package daemon

import (
	"os"
	"strconv"
	"syscall"
)

// restart replaces the process with a new instance of itself, which ends all its threads. The process ID stays the
// same, so a container, a Slurm job or a service manager sees no exit. It returns only on failure.
func restart() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	closeOnExec()
	return syscall.Exec(self, os.Args, os.Environ())
}

// closeOnExec keeps the files that C libraries have opened from the new instance, as Go does for its own. A device file that
// stayed open would keep the old instance's hold on a GPU's memory, or on a TPU.
func closeOnExec() {
	files, _ := os.ReadDir("/dev/fd") // without it, only the libraries' own flags count
	for _, f := range files {
		if fd, err := strconv.Atoi(f.Name()); err == nil && fd > syscall.Stderr {
			syscall.CloseOnExec(fd)
		}
	}
}
