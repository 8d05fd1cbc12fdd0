package provision

import (
	"os"
	"strconv"
	"syscall"
	"unsafe"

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

// tether kills a process when this process ends, however it ends: that closes the only handle of its job object.
// Children, such as a browser, are not part of the job.
type tether struct{ job windows.Handle }

func newTether(p *os.Process) (*tether, error) {
	job, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, err
	}
	t := &tether{job}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE | windows.JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK
	_, err = windows.SetInformationJobObject(job, windows.JobObjectExtendedLimitInformation,
		uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err != nil {
		t.release()
		return nil, err
	}
	// This fails if the process has exited already, and then there is nothing to kill.
	_ = p.WithHandle(func(h uintptr) { _ = windows.AssignProcessToJobObject(job, windows.Handle(h)) })
	return t, nil
}

// kill has nothing to do beyond the caller's Process.Kill.
func (*tether) kill() {}

// release frees the tether after the process has exited.
func (t *tether) release() { _ = windows.CloseHandle(t.job) }
