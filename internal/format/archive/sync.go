package archive

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// This file brings an archived run up to date with its workspace, by uploading the files that differ.

// version identifies the content of a local file.
type version struct{ size, modified int64 }

// unknownVersion matches no version, not even itself.
var unknownVersion = version{size: -1}

// versions holds the files of a run by their slash-separated names.
type versions map[string]version

// scan lists the files of the run in a directory.
func scan(dir string) (versions, error) {
	files := versions{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, e fs.DirEntry, err error) error {
		if name == dirlock.Folder { // it may vanish meanwhile
			return fs.SkipDir
		}
		if err != nil || e.IsDir() || !isArchived(name) {
			return err
		}
		info, err := os.Stat(filepath.Join(dir, filepath.FromSlash(name)))
		if err == nil {
			files[name] = version{info.Size(), info.ModTime().UnixNano()}
		}
		return err
	})
	return files, err
}

// modified returns the names of the files that the archived run may lack in that version.
func (w *workspace) modified(files versions) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(files)), func(name string) bool {
		return files[name] != unknownVersion && files[name] == w.stored[name]
	})
}

// changed reports whether the directory has a run that differs from the archived one.
func (w *workspace) changed() bool {
	if !store.Exists(w.dir) {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	files, err := scan(w.dir)
	return err != nil || len(w.modified(files)) > 0
}

// save uploads the directory, which nothing writes any more.
func (w *workspace) save(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	files, err := scan(w.dir)
	if err != nil {
		return err
	}
	return w.upload(ctx, w.dir, files)
}

// remember records the run.json in a directory as one that the archived run may have.
func (w *workspace) remember(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, runFile))
	if err == nil {
		w.own[sha256.Sum256(text)] = true
	}
	return err
}

// owns reports whether an archived run is the one that the workspace has downloaded or uploaded. run.json tells, since
// every session of a run records its own timings there.
func (w *workspace) owns(ctx context.Context, r *Run) (bool, error) {
	if !r.Whole() {
		return false, nil
	}
	text, err := r.folder.Files[runFile].ReadAll(ctx)
	return w.own[sha256.Sum256(text)], err
}

// upload replaces the archived run by the given files, unless another process has changed it. dir has those that are
// modified. After a failure it can be called again, whatever has reached the storage.
func (w *workspace) upload(ctx context.Context, dir string, files versions) error {
	r, err := Open(ctx, w.url)
	if err != nil {
		return err
	}
	own, err := w.owns(ctx, r)
	var c objectstore.Change
	switch {
	case err != nil:
	case own:
		c, err = w.update(r, dir, files)
	case w.archived:
		err = fmt.Errorf("%s was changed by another process meanwhile", w.url)
	default:
		c, err = r.replacement(ctx, dir, files, w.overwrite)
	}
	if err != nil {
		return err
	}
	if err := w.remember(dir); err != nil {
		return err
	}
	for _, name := range slices.Concat(c.Write, c.Last) {
		w.stored[name] = unknownVersion
	}
	if err := r.folder.Apply(ctx, c); err != nil {
		return err
	}
	w.stored, w.archived = files, true
	return nil
}

// update returns the change that writes the modified files, and removes those that the workspace no longer has.
func (w *workspace) update(r *Run, dir string, files versions) (objectstore.Change, error) {
	run, err := store.ReadRun(dir)
	if err != nil {
		return objectstore.Change{}, err
	}
	c := objectstore.Change{Dir: dir, Owner: run.ID, Atomic: true}
	names := w.modified(files)
	for _, name := range names { // a run.json is withdrawn while the files beside it change
		for _, folder := range []string{path.Dir(name), "."} {
			last := path.Join(folder, runFile)
			if _, ok := files[last]; ok && !slices.Contains(names, last) {
				names = append(names, last)
			}
		}
	}
	c.Write, c.Last = splitLast(names)
	c.Remove = slices.DeleteFunc(r.files(), func(name string) bool {
		_, present := files[name]
		_, known := w.stored[name]
		return present || !known
	})
	return c, nil
}
