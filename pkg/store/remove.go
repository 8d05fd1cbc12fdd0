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
	l, err := acquire(dir)
	if err != nil {
		return err
	}
	paths, err := removal(dir, "") // list again: another process may have written until we took the lock
	if err == nil {
		first := min(1, len(paths)) // run.json, so that the remainder is not mistaken for a run
		err = errors.Join(clear(fsys, dir, paths[:first]), clear(fsys, dir, paths[first:]))
	}
	if err = errors.Join(err, l.release()); err != nil {
		return err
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

// Remnant reports whether a directory is what an interrupted Remove has left of a run.
func Remnant(dir string) bool {
	if _, err := os.Lstat(filepath.Join(dir, lockFile)); err != nil || Exists(dir) {
		return false
	}
	_, err := removal(dir, "")
	return err == nil
}
