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
	"sync"

	"github.com/drey-sampler/drey/internal/cachedir"
	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/pkg/store"
)

// Workspaces gives a command a local directory for each run in object storage that it reads or writes. Its methods
// accept local paths too, which they leave alone. The zero value is ready, and is safe for concurrent use.
type Workspaces struct {
	mu  sync.Mutex // guards all, and their field keep
	all []*workspace
}

// workspace is the local directory of one URL.
type workspace struct {
	dir, url  string
	base      *Run // what was downloaded; nil for a new run
	overwrite bool
	keep      bool // changes in dir are draws that must not be lost
}

// add creates the directory of a workspace. It is in the user's cache if possible, since the system's temporary directory
// is often in memory.
func (ws *Workspaces) add(w *workspace) (err error) {
	if parent, err := cachedir.Path("uploads"); err == nil && os.MkdirAll(parent, 0o700) == nil {
		w.dir, _ = os.MkdirTemp(parent, "run-") // "" if it is read-only
	}
	if w.dir == "" {
		if w.dir, err = os.MkdirTemp("", "drey-run-"); err != nil {
			return fmt.Errorf("local directory for %s: %w", w.url, err)
		}
	}
	ws.mu.Lock()
	defer ws.mu.Unlock()
	ws.all = append(ws.all, w)
	return nil
}

// Create returns the directory in which to write a new run for a URL, after checking that the URL can take it.
func (ws *Workspaces) Create(ctx context.Context, url string, overwrite bool) (dir string, err error) {
	if !objectstore.IsURL(url) {
		return url, nil
	}
	r, err := Open(ctx, url)
	if err != nil {
		return "", err
	}
	if err := r.requireVacant(overwrite); err != nil {
		return "", err
	}
	if err := r.checkWritable(ctx); err != nil {
		return "", err
	}
	w := &workspace{url: r.URL(), overwrite: overwrite, keep: true}
	err = ws.add(w)
	return w.dir, err
}

func (r *Run) checkWritable(ctx context.Context) error {
	if err := objectstore.CheckWritable(ctx, objectstore.Join(r.URL(), runFile)); err != nil {
		return fmt.Errorf("%s can't be written: %w", r.URL(), errors.Unwrap(err))
	}
	return nil
}

// Open returns a directory with the run at a URL.
func (ws *Workspaces) Open(ctx context.Context, url string) (dir string, err error) {
	if !objectstore.IsURL(url) {
		return url, nil
	}
	r, err := Open(ctx, url)
	if err != nil {
		return "", err
	}
	w := &workspace{url: r.URL(), base: r}
	if err := ws.add(w); err != nil {
		return "", err
	}
	if err := r.Download(ctx, w.dir); err != nil {
		return "", err
	}
	for _, name := range r.files() {
		if err := os.Chtimes(filepath.Join(w.dir, filepath.FromSlash(name)), unchanged, unchanged); err != nil {
			return "", err
		}
	}
	return w.dir, nil
}

// Edit is Open for a run that will get more draws.
func (ws *Workspaces) Edit(ctx context.Context, url string) (dir string, err error) {
	if dir, err = ws.Open(ctx, url); err != nil {
		return "", err
	}
	if w := ws.find(dir); w != nil {
		ws.setKeep(w, true)
		err = w.base.checkWritable(ctx)
	}
	return dir, err
}

// find returns the workspace that contains a path, or nil.
func (ws *Workspaces) find(path string) *workspace {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, w := range ws.all {
		if rel, err := filepath.Rel(w.dir, path); err == nil && filepath.IsLocal(rel) {
			return w
		}
	}
	return nil
}

func (ws *Workspaces) setKeep(w *workspace, keep bool) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	w.keep = keep
}

// Name returns the URL of a path in a workspace, and any other path as it is.
func (ws *Workspaces) Name(path string) string {
	if w := ws.find(path); w != nil {
		return w.url + filepath.ToSlash(strings.TrimPrefix(path, w.dir))
	}
	return path
}

// Save uploads what has changed in the workspace that contains a path. If that fails, Close keeps the directory.
func (ws *Workspaces) Save(ctx context.Context, path string) (err error) {
	w := ws.find(path)
	if w == nil || !w.changed() {
		return nil
	}
	ws.setKeep(w, true)
	if w.base == nil {
		err = Upload(ctx, w.dir, w.url, w.overwrite)
	} else {
		err = w.update(ctx)
	}
	ws.setKeep(w, err != nil)
	return err
}

func modified(info fs.FileInfo) bool { return !info.ModTime().Equal(unchanged) }

// changed reports whether the directory has a run that differs from what was downloaded.
func (w *workspace) changed() bool {
	if !store.Exists(w.dir) {
		return false
	}
	c, _, err := changeFrom(w.dir, "", modified)
	info, statErr := os.Stat(filepath.Join(w.dir, runFile))
	return err != nil || statErr != nil || len(c.Write) > 0 || modified(info)
}

// update replaces the archived run by the directory's, unless someone else has changed it meanwhile.
func (w *workspace) update(ctx context.Context) error {
	run, err := store.ReadRun(w.dir)
	if err != nil {
		return err
	}
	r, err := Open(ctx, w.url)
	if err != nil {
		return err
	}
	if r.folder.Files[runFile] != w.base.folder.Files[runFile] {
		return fmt.Errorf("%s was changed by another process meanwhile", w.url)
	}
	c, present, err := changeFrom(w.dir, run.ID, modified)
	if err != nil {
		return err
	}
	c.Remove, c.Atomic = slices.DeleteFunc(w.base.files(), func(name string) bool { return present[name] }), true
	return r.folder.Apply(ctx, c)
}

// Close removes the directories, except those with draws that were not uploaded. The error says how to upload those.
func (ws *Workspaces) Close() (err error) {
	ws.mu.Lock()
	defer ws.mu.Unlock()
	for _, w := range ws.all {
		if !w.keep || !w.changed() {
			err = errors.Join(err, os.RemoveAll(w.dir))
			continue
		}
		flag := ""
		if w.overwrite {
			flag = " --overwrite"
		}
		err = errors.Join(err, fmt.Errorf("the upload was not completed, and the run is kept on this machine; "+
			"to upload it: drey pull %s %s%s", w.dir, w.url, flag))
	}
	ws.all = nil
	return err
}
