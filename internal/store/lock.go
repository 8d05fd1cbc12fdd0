package store

import (
	"errors"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/system/dirlock"
	"github.com/drey-sampler/drey/internal/text/message"
)

// lock is the write lock on a run directory, and the FS for changing it. That FS fails once another process has taken
// over.
type lock struct {
	FS
	held *dirlock.Lock
}

// acquire locks dir for writing through fsys, which may be nil. Its error names the process that holds the lock.
func acquire(fsys FS, dir string) (*lock, error) {
	held, err := dirlock.Acquire(dir)
	if busy, ok := errors.AsType[*dirlock.InUseError](err); ok {
		return nil, inUseError(dir, busy.Holder)
	}
	if err != nil {
		return nil, diskError(filepath.Join(dir, lockFile), err)
	}
	if fsys == nil {
		fsys = OS{}
	}
	return &lock{FS: fsys, held: held}, nil
}

func (l *lock) release() error { return l.held.Release() }

// Create implements FS for a path from tempPath.
func (l *lock) Create(path string) (File, error) {
	f, err := l.FS.Create(path)
	return f, l.held.Explain(err)
}

// Rename implements FS for a path from tempPath.
func (l *lock) Rename(from, to string) error { return l.held.Explain(l.FS.Rename(from, to)) }

// Remove implements FS. It moves the file into the lease first, which a deposed writer can't do.
func (l *lock) Remove(path string) error {
	if filepath.Dir(path) != string(l.held.Fence) {
		trash := l.held.Temp(path + ".removed")
		if err := l.Rename(path, trash); err != nil {
			return err
		}
		path = trash
	}
	return l.FS.Remove(path)
}

// tempPath returns where a file is written before it is renamed to path.
func tempPath(fsys FS, path string) string {
	if l, ok := fsys.(*lock); ok {
		return l.held.Temp(path)
	}
	return path + tempSuffix
}

// LeaseDir returns the writer's private folder, through which a local run's coordinator changes its files.
func (b *BlockWriter) LeaseDir() string { return string(b.w.lock.held.Fence) }

// detachLogs replaces the files that are written in place, which a deposed writer may have open. The log comes first,
// because it refers to the other file.
func (l *lock) detachLogs(dir string) error {
	for _, name := range []string{logFile, OutcomeFile} {
		path := filepath.Join(dir, name)
		if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) {
			continue
		}
		err := whileBusy(func() error { return l.held.Detach(path) })
		if err == nil {
			err = l.SyncDir(dir)
		}
		if err != nil {
			return diskError(path, err)
		}
	}
	return nil
}

// leaseFiles lists what killed writers have left in a directory, in deletion order.
func leaseFiles(dir string) (paths []string) {
	_ = filepath.WalkDir(filepath.Join(dir, dirlock.Folder), func(path string, _ os.DirEntry, err error) error {
		if err == nil {
			paths = append([]string{path}, paths...)
		}
		return nil
	})
	return paths
}

// lacksRoomForLock reports whether acquire has failed only because the disk is full. Deleting a run must work then.
func lacksRoomForLock(dir string, err error) bool { return isDiskFull(err) && !InUse(dir) }

// inUse returns the name of the process that writes dir, or "".
func inUse(dir string) string { return dirlock.Holder(dir) }

// InUse reports whether a process writes a run directory.
func InUse(dir string) bool { return inUse(dir) != "" }

// ErrInUse is wrapped by the error for a directory that another process is writing.
var ErrInUse = errors.New("in use")

func inUseError(dir, holder string) error {
	return message.Errorf("%s is %w by %s: wait for it, stop it, or choose another --out", dir, ErrInUse, holder)
}
