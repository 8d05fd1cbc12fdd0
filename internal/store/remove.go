package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Remove deletes a run directory. It deletes nothing if another process is writing it or it contains foreign files. If
// Remove is interrupted, the directory is no longer a run, and calling Remove again finishes the job. A missing
// directory is not an error. A JobFolder stays, and so does the directory then.
func Remove(dir string, opts Options) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	fsys := opts.FS
	if fsys == nil {
		fsys = OS{}
	}
	if _, err := removal(dir, ""); err != nil {
		return err
	}
	switch l, err := acquire(fsys, dir); {
	case lacksRoomForLock(dir, err):
		if err := errors.Join(removeFiles(fsys, dir), clear(fsys, dir, leaseFiles(dir))); err != nil {
			return err
		}
	case err != nil:
		return err
	default:
		if err := errors.Join(removeFiles(l, dir), l.release()); err != nil || l.held.Borrowed {
			return err
		}
	}
	last := []string{filepath.Join(dir, lockFile), dir}
	if _, err := os.Lstat(filepath.Join(dir, JobFolder)); err == nil {
		last = last[:1]
	}
	for _, path := range last {
		if err := whileBusy(func() error { return fsys.Remove(path) }); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// removeFiles deletes all of a run but its lock.
func removeFiles(fsys FS, dir string) error {
	paths, err := removal(dir, "")
	if err != nil {
		return err
	}
	first := min(1, len(paths)) // run.json, so that the remainder is not mistaken for a run
	return errors.Join(clear(fsys, dir, paths[:first]), clear(fsys, dir, paths[first:]))
}

// Remnant reports whether a directory is what an interrupted Remove has left of a run.
func Remnant(dir string) bool {
	if _, err := os.Lstat(filepath.Join(dir, lockFile)); err != nil || Exists(dir) {
		return false
	}
	_, err := removal(dir, "")
	return err == nil
}
