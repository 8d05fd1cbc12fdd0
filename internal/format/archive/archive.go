// Package archive keeps runs in object storage. An archived run has the files of its directory under a URL, so the
// services' own tools can copy it too. run.json is written last, so an interrupted upload is never taken for a run, and
// a run is replaced atomically (ADR 0067).
package archive

import (
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/text/message"
)

const runFile = "run.json"

// RefusedError is an error in what was asked, as opposed to a failure of the storage.
type RefusedError struct{ error }

// Unwrap returns the reason.
func (e RefusedError) Unwrap() error { return e.error }

func refuse(format string, args ...any) error { return RefusedError{message.Errorf(format, args...)} }

// Run is what a URL holds of a run: all of it, an unfinished upload, or nothing.
type Run struct {
	folder *objectstore.Folder
}

// Open lists the files at a URL.
func Open(ctx context.Context, url string) (*Run, error) {
	if at, err := objectstore.Parse(url); err != nil {
		return nil, RefusedError{err}
	} else if at.Key == "" {
		return nil, refuse("%s is a whole bucket: name a folder in it", url)
	}
	folder, err := objectstore.ReadFolder(ctx, url)
	return &Run{folder}, err
}

// Find is Open for a URL that must hold something of a run.
func Find(ctx context.Context, url string) (*Run, error) {
	r, err := Open(ctx, url)
	if err == nil && !r.Exists() {
		err = r.requireWhole()
	}
	return r, err
}

// List returns the runs and the unfinished uploads in a folder, or the folder itself if it is one.
func List(ctx context.Context, url string) (out []*Run, err error) {
	folder, err := objectstore.ReadFolder(ctx, url)
	if err != nil {
		return nil, err
	}
	if r := (&Run{folder}); r.Exists() {
		return []*Run{r}, nil
	}
	within, err := folder.Subfolders(ctx)
	for _, f := range within {
		if r := (&Run{f}); r.Exists() {
			out = append(out, r)
		}
	}
	return out, err
}

// URL returns the run's URL, without a trailing slash.
func (r *Run) URL() string { return r.folder.URL }

// Whole reports whether all files of the run are there.
func (r *Run) Whole() bool {
	_, ok := r.folder.Files[runFile]
	return ok
}

// jobRecord is the file that says which command began a run, so that the same command can continue it.
const jobRecord = store.JobFolder + "/job.json"

// isArchived reports whether a file of a run directory belongs in object storage.
func isArchived(name string) bool { return store.IsRunFile(name) || name == jobRecord }

// IsOfJob reports whether there is a whole run that records its command.
func (r *Run) IsOfJob() bool {
	_, ok := r.folder.Files[jobRecord]
	return ok && r.Whole()
}

// Exists reports whether there is a run, or an unfinished upload or removal of one.
func (r *Run) Exists() bool {
	_, unfinished := r.folder.Unfinished()
	return unfinished || r.Whole()
}

// Size returns the size of the run's files in bytes.
func (r *Run) Size() (n int64) {
	for _, name := range r.files() {
		n += r.folder.Files[name].Size
	}
	return n
}

// files returns the names of the run's files, with run.json first. Other objects, such as exports, are never read or
// removed.
func (r *Run) files() []string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(r.folder.Files)), func(name string) bool { return !isArchived(name) })
	if i := slices.Index(names, runFile); i > 0 {
		names[0], names[i] = names[i], names[0]
	}
	return names
}

// requireWhole returns an error that says what the URL holds instead of a run.
func (r *Run) requireWhole() error {
	switch {
	case r.Whole():
		return nil
	case r.Exists():
		return refuse("%s is not a whole run: its upload or removal is in progress, or was interrupted", r.URL())
	}
	return refuse("there is no run at %s", r.URL())
}

// splitLast separates the files called run.json from the others. The run's own follows those of its predictions.
func splitLast(names []string) (rest, last []string) {
	for _, name := range names {
		if path.Base(name) == runFile {
			last = append(last, name)
		} else {
			rest = append(rest, name)
		}
	}
	slices.SortStableFunc(last, func(a, b string) int { return strings.Count(b, "/") - strings.Count(a, "/") })
	return rest, last
}

// Remove deletes the run. If it is interrupted, what remains is not a run, and Remove can be called again.
func (r *Run) Remove(ctx context.Context) error { return r.folder.Remove(ctx, r.files()) }

// identity is the part of run.json that says which run it is, and how long.
type identity struct {
	ID       string
	Settings struct{ Draws int }
}

// identity returns that of a whole run, and the zero value for any other.
func (r *Run) identity(ctx context.Context) (id identity, err error) {
	if !r.Whole() {
		return id, nil
	}
	text, err := r.folder.Files[runFile].ReadAll(ctx)
	if err == nil && json.Unmarshal(text, &id) != nil {
		id = identity{} // a damaged run can only be overwritten
	}
	return id, err
}
