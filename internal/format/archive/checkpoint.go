package archive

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
	"strings"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/format/objectstore"
	"github.com/drey-sampler/drey/internal/store"
)

// This file uploads checkpoints: snapshots of a directory that is being written. A snapshot is what a crash could have
// left, so resuming from it needs nothing special.

// checkpointVariable overrides defaultCheckpointInterval, which is the work that a lost machine costs.
const (
	checkpointVariable        = "DREY_STORAGE_CHECKPOINT"
	defaultCheckpointInterval = time.Minute
)

// mutableFiles are the files that change during a run. Each refers only to what is already in the later ones or in the
// other files, so copies made in this order are consistent.
var mutableFiles = []string{runFile, "ledger", "coordinator.log", "coordinator.snapshot", store.OutcomeFile}

// indexPrefix begins the name of a segment's index, which is written after the segment.
const indexPrefix = "blocks-"

// Checkpoint uploads the run in dir periodically until stop is called, which waits for an upload in progress. It does
// nothing unless dir stands for a URL. A failure goes to notice, and does not stop the run.
func (ws *Workspaces) Checkpoint(ctx context.Context, dir string, notice func(string)) (stop func()) {
	w := ws.find(dir)
	if w == nil || w.interval == 0 {
		return func() {}
	}
	// A cancelled request could still take effect, in the middle of the final upload.
	ctx, ended := context.WithoutCancel(ctx), make(chan struct{})
	var uploader sync.WaitGroup
	uploader.Go(func() {
		for reported := ""; ; {
			select {
			case <-time.After(w.interval):
			case <-ended:
				return
			}
			err := w.checkpoint(ctx)
			if err != nil && err.Error() != reported {
				notice(fmt.Sprintf("a checkpoint was not uploaded, and the run continues in %s: %v", w.dir, err))
			}
			reported = fmt.Sprint(err)
		}
	})
	return func() {
		close(ended)
		uploader.Wait()
	}
}

// checkpoint uploads a snapshot, if the run has stored blocks since the last one.
func (w *workspace) checkpoint(ctx context.Context) (err error) {
	if !store.HasBlocks(w.dir) {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	dir, err := os.MkdirTemp(filepath.Dir(w.dir), filepath.Base(w.dir)+"-checkpoint-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	files, err := w.snapshot(dir)
	if err != nil || !slices.ContainsFunc(w.modified(files), func(name string) bool { return strings.HasPrefix(name, indexPrefix) }) {
		return err
	}
	return w.upload(ctx, dir, files)
}

// snapshot puts the modified files into an empty directory, and returns the versions of all the run's files.
func (w *workspace) snapshot(dir string) (versions, error) {
	mutable := versions{}
	for _, name := range mutableFiles {
		switch err := copyFile(filepath.Join(w.dir, name), filepath.Join(dir, name)); {
		case err == nil:
			mutable[name] = unknownVersion // it may change again without a change of its size or time
		case !errors.Is(err, fs.ErrNotExist):
			return nil, err
		}
	}
	// A listing may miss files that appear meanwhile, so only a second one is sure to have the segment of each index.
	earlier, err := scan(w.dir)
	if err != nil {
		return nil, err
	}
	files, err := scan(w.dir)
	if err != nil {
		return nil, err
	}
	for name := range files {
		if _, ok := earlier[name]; !ok && strings.HasPrefix(name, indexPrefix) || slices.Contains(mutableFiles, name) {
			delete(files, name)
		}
	}
	for _, name := range w.modified(files) { // a run that ends replaces its indexes
		if err := linkFile(filepath.Join(w.dir, filepath.FromSlash(name)), filepath.Join(dir, filepath.FromSlash(name))); err != nil {
			return nil, err
		}
	}
	maps.Copy(files, mutable)
	return files, nil
}

// linkFile makes a hard link, or a copy on a file system that has none.
func linkFile(from, to string) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	if os.Link(from, to) == nil {
		return nil
	}
	return copyFile(from, to)
}

func copyFile(from, to string) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close())
}

// checkpointInterval returns the time between checkpoints, or 0 for none.
func checkpointInterval() (time.Duration, error) {
	d, err := objectstore.Duration(checkpointVariable, defaultCheckpointInterval)
	if err != nil {
		return 0, RefusedError{err}
	}
	return d, nil
}
