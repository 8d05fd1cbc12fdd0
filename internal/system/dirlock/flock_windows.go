package dirlock

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// lockOffset is far beyond the lock file's text, because Windows prevents others from reading a locked range.
const lockOffset = 1 << 30

// tryLock takes an exclusive lock on f for as long as it is open; ok is false if another open file holds one.
func tryLock(f *os.File) (ok bool, err error) {
	o := windows.Overlapped{Offset: lockOffset}
	err = windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, &o)
	if errors.Is(err, windows.ERROR_LOCK_VIOLATION) || errors.Is(err, windows.ERROR_IO_PENDING) {
		return false, nil
	}
	return err == nil, err
}

// closeLocked releases a file's lock, if it has one, and closes it. Closing alone may release the lock only later.
func closeLocked(f *os.File) error {
	_ = windows.UnlockFileEx(windows.Handle(f.Fd()), 0, 1, 0, &windows.Overlapped{Offset: lockOffset})
	return f.Close()
}
