package archive

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
)

// downloadAttempts is how often a download starts before it gives up on a run that keeps changing.
const downloadAttempts = 5

// Download writes the run to a directory, which must be empty or missing.
func (r *Run) Download(ctx context.Context, dir string) error {
	return r.downloadLatest(ctx, dir, func(string) bool { return true })
}

// Inspect calls f with a temporary directory that has enough of the run to show its progress: only run.json if it is
// done.
func (r *Run) Inspect(ctx context.Context, f func(dir string)) (err error) {
	dir, err := os.MkdirTemp("", "drey-run-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := r.downloadLatest(ctx, dir, func(name string) bool { return name == runFile }); err != nil {
		return err
	}
	if run, err := store.ReadRun(dir); err == nil && run.State != store.Done {
		needed := func(name string) bool { return name != store.DataFile && !strings.Contains(name, "/") }
		if err := r.downloadLatest(ctx, dir, needed); err != nil {
			return err
		}
	}
	f(dir)
	return nil
}

// downloadLatest writes the selected files to a directory. If a checkpoint replaces the run meanwhile, it starts again.
func (r *Run) downloadLatest(ctx context.Context, dir string, selected func(name string) bool) error {
	for attempt := 1; ; attempt++ {
		if err := r.requireWhole(); err != nil {
			return err
		}
		names := slices.DeleteFunc(r.files(), func(name string) bool { return !selected(name) })
		err := r.download(ctx, dir, names)
		if !errors.Is(err, objectstore.ErrChanged) && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if attempt == downloadAttempts {
			return fmt.Errorf("%s was changed during the download: try again (%w)", r.URL(), err)
		}
		for _, name := range names {
			if err := os.Remove(downloadPath(dir, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		folder, err := objectstore.ReadFolder(ctx, r.URL())
		if err != nil {
			return err
		}
		r.folder = folder
	}
}

// download writes the named files to a directory. It starts with the objects that the next checkpoint replaces, so that
// the others may take any time. The files called run.json appear last, as in an upload.
func (r *Run) download(ctx context.Context, dir string, names []string) error {
	var volatile, lasting []string
	for _, name := range names {
		if staged := r.folder.Files[name].URL != objectstore.Join(r.URL(), name); staged || slices.Contains(mutableFiles, name) {
			volatile = append(volatile, name)
		} else {
			lasting = append(lasting, name)
		}
	}
	err := objectstore.Each(ctx, slices.Concat(volatile, lasting), func(ctx context.Context, name string) error {
		return r.folder.Files[name].Download(ctx, downloadPath(dir, name))
	})
	if err != nil {
		return err
	}
	_, last := splitLast(names)
	for _, name := range last {
		if err := (store.OS{}).Rename(downloadPath(dir, name), filepath.Join(dir, filepath.FromSlash(name))); err != nil {
			return err
		}
	}
	return nil
}

// downloadPath returns where a file is while others are still being downloaded.
func downloadPath(dir, name string) string {
	path := filepath.Join(dir, filepath.FromSlash(name))
	if filepath.Base(path) == runFile {
		return path + ".tmp"
	}
	return path
}
