package provision

import (
	"os"
	"strconv"
	"syscall"

	"golang.org/x/sys/windows"
)

// apart has a process go on without the console and the process group of the one that starts it.
func apart() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.DETACHED_PROCESS | windows.CREATE_NEW_PROCESS_GROUP}
}

// lock takes an exclusive lock on a file for as long as it is open. It is an error if another process has one.
func lock(f *os.File) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, new(windows.Overlapped))
}

// began returns when a process began, in units of 100 ns; "" if none of that number runs.
func began(pid int) string {
	p, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION|windows.SYNCHRONIZE, false, uint32(pid))
	if err != nil {
		return ""
	}
	defer func() { _ = windows.CloseHandle(p) }()
	if state, err := windows.WaitForSingleObject(p, 0); err != nil || state != uint32(windows.WAIT_TIMEOUT) { // it has ended, and another has it open
		return ""
	}
	var creation, exit, kernel, user windows.Filetime
	if windows.GetProcessTimes(p, &creation, &exit, &kernel, &user) != nil {
		return ""
	}
	return strconv.FormatInt(creation.Nanoseconds()/100, 10)
}
