package export

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/analysis/fitted"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
)

// WriteFile writes a file atomically, through a temporary file beside it. The path may be a URL in object storage.
func WriteFile(path string, write func(io.Writer) error) error {
	if objectstore.IsURL(path) {
		return objectstore.WriteFile(context.Background(), path, write)
	}
	temp := path + ".tmp"
	out, err := os.Create(temp)
	if err != nil {
		return fitted.Invalidf("--to: %w", err)
	}
	err = errors.Join(write(out), out.Close())
	if err == nil {
		err = store.OS{}.Rename(temp, path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp))
	}
	return nil
}

// WriteOrKeep is WriteFile for results that took long to compute. If an upload fails, it writes a local file, which the
// error names.
func WriteOrKeep(ctx context.Context, path string, write func(io.Writer) error) error {
	if !objectstore.IsURL(path) {
		return WriteFile(path, write)
	}
	err := objectstore.WriteFile(ctx, path, write)
	if err == nil {
		return nil
	}
	kept, keepErr := os.CreateTemp("", "drey-*-"+filepath.Base(path))
	if keepErr == nil {
		keepErr = errors.Join(write(kept), kept.Close())
	}
	if keepErr != nil {
		return errors.Join(err, keepErr)
	}
	return fmt.Errorf("%w\nthe file is kept on this machine, as %s", err, kept.Name())
}

// Exists reports whether there is a file at a path or a URL.
func Exists(ctx context.Context, path string) bool {
	if objectstore.IsURL(path) {
		_, err := objectstore.Stat(ctx, path)
		return err == nil
	}
	_, err := os.Stat(path)
	return err == nil
}

// writeFolder is WriteFile for a Zarr store. It replaces an existing path only if that is a Zarr store too.
func writeFolder(path string, write func(dir string) error) error {
	if _, err := os.Lstat(path); err == nil {
		if _, err := os.Stat(filepath.Join(path, zarrGroup)); err != nil {
			return notZarr(path)
		}
	}
	temp := path + ".tmp"
	if err := os.Mkdir(temp, 0o777); err != nil {
		return fitted.Invalidf("--to: %w", err)
	}
	err := write(temp)
	if err == nil {
		err = errors.Join(os.RemoveAll(path), store.OS{}.Rename(temp, path))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(temp))
	}
	return nil
}

// The files by which readers recognise a Zarr store.
const (
	zarrGroup    = ".zgroup"
	zarrMetadata = ".zmetadata"
)

func notZarr(path string) error {
	return fitted.Invalidf("--to %s: it exists and is not a Zarr store: remove it, or choose another name", path)
}

// uploadFolder is writeFolder for a URL. The store is recognisable only once all its arrays are there.
func uploadFolder(ctx context.Context, url string, write func(dir string) error) (err error) {
	folder, err := objectstore.ReadFolder(ctx, url)
	if err != nil {
		return err
	}
	_, whole := folder.Files[zarrGroup]
	if owner, _ := folder.Unfinished(); len(folder.Files) > 0 && !whole && owner != Zarr {
		return notZarr(url)
	}
	c := objectstore.Change{Owner: Zarr, Last: []string{zarrMetadata, zarrGroup}}
	if c.Dir, err = os.MkdirTemp("", "drey-upload-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(c.Dir)) }()
	if err := write(c.Dir); err != nil {
		return err
	}
	stale := maps.Clone(folder.Files)
	err = fs.WalkDir(os.DirFS(c.Dir), ".", func(name string, e fs.DirEntry, err error) error {
		if delete(stale, name); err == nil && !e.IsDir() && !slices.Contains(c.Last, name) {
			c.Write = append(c.Write, name)
		}
		return err
	})
	if err != nil {
		return err
	}
	c.Remove = slices.Sorted(maps.Keys(stale))
	return folder.Apply(ctx, c)
}
