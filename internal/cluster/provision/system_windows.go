package provision

import (
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/windows"
)

// detached returns attributes that detach a process from its parent's console and process group.
func detached() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.DETACHED_PROCESS | windows.CREATE_NEW_PROCESS_GROUP}
}

// lock takes an exclusive lock on a file until it is closed. It fails if another process holds the lock.
func lock(f *os.File) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, new(windows.Overlapped))
}

// startTime returns a process's start time in units of 100 ns, or "" if it is not running.
func startTime(pid int) string {
	p, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION|windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return ""
	}
	defer func() { _ = windows.CloseHandle(p) }()
	if state, err := windows.WaitForSingleObject(p, 0); err != nil || state != uint32(windows.WAIT_TIMEOUT) { // it has exited, but another process still has a handle to it
		return ""
	}
	var creation, exit, kernel, user windows.Filetime
	if windows.GetProcessTimes(p, &creation, &exit, &kernel, &user) != nil {
		return ""
	}
	return strconv.FormatInt(creation.Nanoseconds()/100, 10)
}
