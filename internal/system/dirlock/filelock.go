package dirlock

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"
)

// flock is tryLock, except in tests of other file systems. Any error counts as a file system without locks: Lustre says
// ENOSYS, NFS ENOLCK, Cray's DVS 524, and others EOPNOTSUPP.
var flock = tryLock

const (
	// probeTime outlasts the few microseconds for which another process's IsLocked holds a lock.
	probeTime  = 10 * time.Millisecond
	probePause = probeTime / 2
)

// lockFile takes the file lock, if the file system has locks. The caller has the only lease.
func (l *Lock) lockFile(path string) error {
	f, err := l.openLocked(path)
	busy, isBusy := errors.AsType[*InUseError](err)
	if isBusy && l.Inherited && !isEarlierRelease(busy.Holder) {
		l.Broken = true
		if err = l.Detach(path); err == nil {
			f, err = l.openLocked(path)
		}
	}
	if err != nil {
		return err
	}
	if err := f.Truncate(0); err == nil { // on a full disk the lock works without the text
		_, _ = fmt.Fprintln(f, self())
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.file = f
	l.heartbeat.fileLocked = IsLocked(path) // some file systems grant every lock
	_ = lease(l.Fence).write(l.heartbeat)   // the next beat tries again
	return nil
}

func (l *Lock) openLocked(path string) (*os.File, error) {
	f, err := l.OpenFile(path)
	if err != nil {
		return nil, err
	}
	if persists(probeTime, func() bool { return isRefused(f) }) {
		return nil, errors.Join(&InUseError{fileHolder(path)}, f.Close())
	}
	return f, nil
}

// isRefused tries to lock f, and reports whether another open file has the lock.
func isRefused(f *os.File) bool {
	ok, err := flock(f)
	return !ok && err == nil
}

// persists reports whether a condition holds throughout a period.
func persists(period time.Duration, condition func() bool) bool {
	for ; condition(); period -= probePause {
		if period <= 0 {
			return true
		}
		time.Sleep(probePause)
	}
	return false
}

// isEarlierRelease reports whether a holder has no lease, and so can't be fenced. Those releases name no host.
func isEarlierRelease(holder string) bool {
	return strings.HasPrefix(holder, "process ") && !strings.Contains(holder, " on ")
}

// fileHolder returns the name in a lock file.
func fileHolder(path string) string {
	text, _ := os.ReadFile(path)
	return cmp.Or(strings.TrimSpace(string(text)), "another process")
}

// IsLocked reports whether this machine sees a file lock on a file.
func IsLocked(path string) bool {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrPermission) {
		f, err = os.Open(path) // another user's
	}
	if err != nil {
		return false
	}
	defer func() { _ = closeLocked(f) }()
	return isRefused(f)
}

// StaysLocked reports whether IsLocked holds throughout a period.
func StaysLocked(path string, period time.Duration) bool {
	return persists(period, func() bool { return IsLocked(path) })
}

// HasFileLock reports whether file locks work in the directory, at least within this machine.
func (l *Lock) HasFileLock() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.heartbeat.fileLocked
}
