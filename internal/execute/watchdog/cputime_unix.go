//go:build unix

package watchdog

import (
	"syscall"
	"time"
)

// cpuTime returns the user and system time of all the process's threads.
var cpuTime = func() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for invalid arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
