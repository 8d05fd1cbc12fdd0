package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/drey-sampler/drey/internal/text/message"
)

// lock is the write lock on a run directory. It is released when its process exits, even in a crash.
type lock struct{ f *os.File }

// acquire locks dir for writing. Its error names the process that holds the lock.
func acquire(dir string) (*lock, error) {
	path := filepath.Join(dir, lockFile)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return nil, diskError(path, err)
	}
	ok := false
	for try := 0; try < 3 && !ok && err == nil; try++ {
		if try > 0 {
			time.Sleep(5 * time.Millisecond) // another process's inUse holds the lock for a few microseconds
		}
		ok, err = tryLock(f)
	}
	if ok {
		// The text is informational; on a full disk the lock works without it.
		if err := f.Truncate(0); err == nil {
			_, _ = fmt.Fprintf(f, "process %d\n", os.Getpid())
		}
		return &lock{f}, nil
	}
	holder := holderName(f)
	_ = f.Close()
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return nil, inUseError(dir, holder)
}

// release gives the lock up. The file stays: removing it would let two processes lock two files of one name.
func (l *lock) release() error {
	if err := closeLocked(l.f); err != nil {
		return fmt.Errorf("unlock: %w", err)
	}
	return nil
}

// inUse returns the name of the process that writes dir, or "".
func inUse(dir string) string {
	f, err := os.OpenFile(filepath.Join(dir, lockFile), os.O_RDWR, 0)
	if errors.Is(err, fs.ErrPermission) {
		f, err = os.Open(filepath.Join(dir, lockFile)) // reading another user's run
	}
	if err != nil {
		return ""
	}
	defer func() { _ = closeLocked(f) }()
	if ok, err := tryLock(f); ok || err != nil {
		return ""
	}
	return holderName(f)
}

// InUse reports whether a process writes a run directory.
func InUse(dir string) bool { return inUse(dir) != "" }

func holderName(f *os.File) string {
	var b [64]byte
	n, _ := f.ReadAt(b[:], 0)
	if s := strings.TrimSpace(string(b[:n])); s != "" {
		return s
	}
	return "another process"
}

// ErrInUse is wrapped by the error for a directory that another process is writing.
var ErrInUse = errors.New("in use")

func inUseError(dir, holder string) error {
	return message.Errorf("%s is %w by %s: wait for it, stop it, or choose another --out", dir, ErrInUse, holder)
}
