package export

import (
	"errors"
	"io"
	"os"
	"path/filepath"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
)

// WriteFile writes a file atomically, through a temporary file beside it.
func WriteFile(path string, write func(io.Writer) error) error {
	temp := path + ".tmp"
	out, err := os.Create(temp)
	if err != nil {
		return fitted.Invalidf("--to: %w", err)
	}
	err = errors.Join(write(out), out.Close())
	if err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return nil
}

// writeFolder is WriteFile for a Zarr store. It replaces an existing path only if that is a Zarr store too.
func writeFolder(path string, write func(dir string) error) error {
	if _, err := os.Lstat(path); err == nil {
		if _, err := os.Stat(filepath.Join(path, ".zgroup")); err != nil {
			return fitted.Invalidf("--to %s: it exists and is not a Zarr store: remove it, or choose another name", path)
		}
	}
	temp := path + ".tmp"
	if err := os.Mkdir(temp, 0o777); err != nil {
		return fitted.Invalidf("--to: %w", err)
	}
	err := write(temp)
	if err == nil {
		err = errors.Join(os.RemoveAll(path), os.Rename(temp, path))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(temp))
	}
	return nil
}
