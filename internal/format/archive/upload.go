package archive

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/pkg/store"
)

// Upload copies the run in a directory to a URL. That may hold an unfinished upload or an earlier state of the same run,
// and with overwrite any other run.
func Upload(ctx context.Context, dir, url string, overwrite bool) error {
	if store.InUse(dir) {
		return refuse("%s is in use by a running process: wait until it ends", dir)
	}
	run, err := store.ReadRun(dir)
	if err != nil {
		return RefusedError{err}
	}
	r, err := Open(ctx, url)
	if err != nil {
		return err
	}
	stored, err := r.identity(ctx)
	if err != nil {
		return err
	}
	owner, _ := r.folder.Unfinished()
	same := stored.ID == run.ID
	switch {
	case same && stored.Settings.Draws > run.Settings.Draws && !overwrite:
		return refuse("%s has the same run with more draws: replace it with --overwrite, or choose another URL", url)
	case !same && (r.Whole() || owner != run.ID):
		if err := r.requireVacant(overwrite); err != nil {
			return err
		}
	}
	c, present, err := changeFrom(dir, run.ID, func(fs.FileInfo) bool { return true })
	if err != nil {
		return err
	}
	c.Remove = slices.DeleteFunc(r.files(), func(name string) bool {
		// Predictions that were added to the archived run stay with it.
		return present[name] || same && !present[path.Join(path.Dir(name), runFile)]
	})
	c.Atomic = r.Whole()
	return r.folder.Apply(ctx, c)
}

// requireVacant returns an error unless another run may be written to the URL.
func (r *Run) requireVacant(overwrite bool) error {
	switch {
	case !r.Exists() && len(r.folder.Files) > 0:
		return refuse("%s is not empty, and holds no run: choose another URL", r.URL())
	case overwrite || !r.Exists():
		return nil
	case r.Whole():
		return refuse("%s already holds a run: replace it with --overwrite, or choose another URL", r.URL())
	}
	return refuse("%s holds an unfinished upload of another run: replace it with --overwrite, or choose another URL", r.URL())
}

// changeFrom returns the change that writes the selected files of a run directory, and the names of all its files.
func changeFrom(dir, id string, selected func(fs.FileInfo) bool) (c objectstore.Change, present map[string]bool, err error) {
	var names []string
	present = map[string]bool{}
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || !store.IsRunFile(name) {
			return err
		}
		info, err := os.Stat(filepath.Join(dir, filepath.FromSlash(name)))
		if present[name] = true; err == nil && (path.Base(name) == runFile || selected(info)) {
			names = append(names, name)
		}
		return err
	})
	c = objectstore.Change{Dir: dir, Owner: id}
	c.Write, c.Last = splitLast(names)
	return c, present, err
}
