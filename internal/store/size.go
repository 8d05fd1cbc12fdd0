package store

import (
	"errors"
	"io/fs"
	"path/filepath"
)

// Size returns the total size in bytes of a run directory, including predictive draws. Files that disappear meanwhile
// are skipped.
func Size(dir string) (bytes int64, err error) {
	err = filepath.WalkDir(dir, func(_ string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			var info fs.FileInfo
			if info, err = e.Info(); err == nil {
				bytes += info.Size()
			}
		}
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return bytes, nil
}
