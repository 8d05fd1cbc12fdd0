// Package dirlock gives one process at a time the right to write a directory, without depending on file locks.
//
// The writer holds a lease (Gray & Cheriton 1989): a private subdirectory, in which it rewrites a heartbeat file. All
// its changes pass through that subdirectory (see Fence), so a successor stops them by deleting it. Safety therefore
// needs only atomic mkdir and rename. Clocks, process IDs and flock merely decide how soon a successor may take over.
//
// The writer also holds a file lock where there are any, because earlier releases know nothing else. ADR 0104 has the
// alternatives.
package dirlock

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

// Names in a locked directory.
const (
	File   = ".drey-lock"  // has the file lock, and stays afterwards
	Folder = ".drey-lease" // has the leases, and is removed with the last one
)

// InUseError says that another process is writing the directory.
type InUseError struct{ Holder string }

func (e *InUseError) Error() string { return "in use by " + e.Holder }

// Lock is the right to write a directory. It is safe for concurrent use.
type Lock struct {
	Fence
	// Inherited says that the previous holder did not release the lock, and may still have files open.
	Inherited bool
	// Broken says that it had also kept its file lock.
	Broken bool
	// Borrowed says that the lock is a shared one, which Release leaves to its owner.
	Borrowed bool

	mu        sync.Mutex // guards the fields below
	file      *os.File   // File
	heartbeat heartbeat
	timer     *time.Timer
	released  bool
}

// Acquire locks an existing directory, or returns an *InUseError. It succeeds at once if the last holder has ended on
// this machine, and fails at once if that has a file lock here. Otherwise it waits for a heartbeat, for at most
// SilentTime, and takes over if there is none.
func Acquire(dir string) (*Lock, error) {
	owner := sharedLock(dir)
	if owner == nil {
		return acquire(dir, false)
	}
	if err := owner.Check(); err != nil {
		return nil, err
	}
	return &Lock{Fence: owner.Fence, Borrowed: true}, nil
}

// TakeOver is like Acquire, but also replaces a silent holder that has a file lock on this machine.
func TakeOver(dir string) (*Lock, error) { return acquire(dir, true) }

func acquire(dir string, evenSuspended bool) (*Lock, error) {
	own, expired, err := claim(dir, evenSuspended)
	if err != nil {
		return nil, err
	}
	l := &Lock{Fence: Fence(own), Inherited: len(expired) > 0}
	l.beat()
	for _, other := range expired {
		err = errors.Join(err, other.revoke())
	}
	if err == nil {
		err = l.lockFile(filepath.Join(dir, File))
	}
	if err != nil {
		return nil, errors.Join(err, l.Release())
	}
	return l, nil
}

// maxBackoff bounds the random pause after a collision, which lasts a few requests to a file server.
const maxBackoff = 50 * time.Millisecond

func backoff() time.Duration {
	var random [1]byte
	_, _ = rand.Read(random[:]) // it never fails
	return maxBackoff * time.Duration(random[0]) / 256
}

// claim creates a lease, and returns it once all others have expired. Each contender lists the leases after creating
// its own, so at least one of any two sees the other, and withdraws.
func claim(dir string, evenSuspended bool) (own lease, expired []lease, err error) {
	for ; ; time.Sleep(backoff()) {
		if expired, err = leases(dir); err != nil {
			return "", nil, err
		}
		for _, other := range expired {
			if err := other.awaitExpiry(evenSuspended); err != nil {
				return "", nil, err
			}
		}
		if err := os.Mkdir(filepath.Join(dir, Folder), 0o755); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", nil, err
		}
		own = newLease(dir)
		switch err := os.Mkdir(string(own), 0o755); {
		case isGone(err): // the last holder has just removed Folder
			continue
		case err != nil:
			return "", nil, err
		}
		others, err := leases(dir)
		others = slices.DeleteFunc(others, func(l lease) bool { return l == own })
		contested := slices.ContainsFunc(others, func(l lease) bool { return !slices.Contains(expired, l) })
		if err == nil && !contested {
			return own, others, nil
		}
		if err := errors.Join(err, own.revoke()); err != nil {
			return "", nil, err
		}
	}
}

// beat writes a heartbeat, and schedules the next.
func (l *Lock) beat() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.released {
		return
	}
	l.heartbeat.count++
	if err := lease(l.Fence).write(l.heartbeat); !isGone(err) { // a full disk may have room again
		l.timer = time.AfterFunc(beatInterval, l.beat)
	}
}

// Release gives the lock up, after which its Fence refuses all changes. Further calls do nothing.
func (l *Lock) Release() (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.released || l.Borrowed {
		return nil
	}
	l.released = true
	if l.timer != nil {
		l.timer.Stop()
	}
	if l.file != nil { // first, so that a process with the file lock always has a lease that can expire
		err = closeLocked(l.file)
	}
	_ = lease(l.Fence).revoke()                  // one that stays, as when a virus scanner has it open, expires
	_ = os.Remove(filepath.Dir(string(l.Fence))) // fails if another process has a lease by now
	return err
}

// shared maps the absolute path of a directory to the *Lock that this process shares.
var shared sync.Map

// Share makes Acquire borrow this lock until end is called. A task of many steps then can't lose the directory in one
// step and acquire it again in the next.
func (l *Lock) Share() (end func()) {
	key := absolute(lease(l.Fence).dir())
	shared.Store(key, l)
	return func() { shared.CompareAndDelete(key, l) }
}

func sharedLock(dir string) *Lock {
	value, _ := shared.Load(absolute(dir))
	l, _ := value.(*Lock)
	return l
}

func absolute(dir string) string {
	if abs, err := filepath.Abs(dir); err == nil {
		return abs
	}
	return filepath.Clean(dir)
}

// Holder names the process that appears to be writing dir, without waiting for a heartbeat. It returns "" if there is
// none, or Acquire would borrow the lock.
func Holder(dir string) string {
	if sharedLock(dir) != nil {
		return ""
	}
	if path := filepath.Join(dir, File); IsLocked(path) {
		return fileHolder(path)
	}
	all, _ := leases(dir) // an unreadable directory fails later, on writing
	for _, l := range all {
		beat, written, err := l.read()
		if err == nil && l.liveness(beat) != ended && time.Since(written) < SilentTime {
			return l.process().String()
		}
	}
	return ""
}
