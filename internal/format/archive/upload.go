package archive

import (
	"context"
	"maps"
	"path"
	"slices"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
)

// Upload copies the run in a directory to a URL. That may hold an unfinished upload or an earlier state of the same run,
// and with overwrite any other run.
func Upload(ctx context.Context, dir, url string, overwrite bool) error {
	if store.InUse(dir) {
		return refuse("%s is in use by a running process: wait until it ends", dir)
	}
	if _, err := store.ReadRun(dir); err != nil {
		return RefusedError{err}
	}
	files, err := scan(dir)
	if err != nil {
		return err
	}
	r, err := Open(ctx, url)
	if err != nil {
		return err
	}
	c, err := r.replacement(ctx, dir, files, overwrite)
	if err != nil {
		return err
	}
	return r.folder.Apply(ctx, c)
}

// replacement returns the change that writes all files of the run in a directory, if Upload's rules allow that.
func (r *Run) replacement(ctx context.Context, dir string, files versions, overwrite bool) (c objectstore.Change, err error) {
	run, err := store.ReadRun(dir)
	if err != nil {
		return c, err
	}
	stored, err := r.identity(ctx)
	if err != nil {
		return c, err
	}
	owner, _ := r.folder.Unfinished()
	same := stored.ID == run.ID
	switch {
	case same && stored.Settings.Draws > run.Settings.Draws && !overwrite:
		return c, refuse("%s has the same run with more draws: replace it with --overwrite, or choose another URL", r.URL())
	case !same && (r.Whole() || owner != run.ID):
		if err := r.requireVacant(overwrite); err != nil {
			return c, err
		}
	}
	c = objectstore.Change{Dir: dir, Owner: run.ID, Atomic: r.Whole()}
	c.Write, c.Last = splitLast(slices.Sorted(maps.Keys(files)))
	c.Remove = slices.DeleteFunc(r.files(), func(name string) bool {
		_, present := files[name]
		_, withRun := files[path.Join(path.Dir(name), runFile)]
		return present || same && !withRun // predictions that were added to the archived run stay with it
	})
	return c, nil
}

// requireVacant returns an error unless another run may be written to the URL.
func (r *Run) requireVacant(overwrite bool) error {
	switch {
	case !r.Exists() && len(r.folder.Files) > 0:
		return refuse("%s is not empty, and holds no run: choose another URL", r.URL())
	case overwrite || !r.Exists():
		return nil
	case r.Whole():
		return refuse("%s already holds a run: continue it with drey resume %[1]s, replace it with --overwrite, or choose another URL", r.URL())
	}
	return refuse("%s holds an unfinished upload of another run: replace it with --overwrite, or choose another URL", r.URL())
}
