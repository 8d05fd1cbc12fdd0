package store

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Remove removes a run directory and all in it. Nothing is removed where another process writes it, or where it has files that are not a
// run's. After a crash it is no run any more, and Remove goes on; a directory that is not there is no error.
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
	paths, err := removal(dir, "") // what another process wrote until it let the directory go
	if err == nil {
		first := min(1, len(paths)) // run.json: without it nobody takes what is left for a run
		err = errors.Join(clear(fsys, dir, paths[:first]), clear(fsys, dir, paths[first:]))
	}
	if err = errors.Join(err, l.release()); err != nil {
		return err
	}
	for _, path := range []string{filepath.Join(dir, lockFile), dir} {
		if err := fsys.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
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
