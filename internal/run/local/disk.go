package local

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drey-sampler/drey/internal/store"
	"github.com/drey-sampler/drey/internal/system/dirlock"
)

// fenceOf returns the means to change other files of a run directory under its writer's lock.
func fenceOf(w *store.BlockWriter) dirlock.Fence { return dirlock.Fence(w.LeaseDir()) }

// syncDelay is how long a new run may defer fsync. Work lost to a power failure in that time is quickly redone.
const syncDelay = time.Second

// disk decides when the files of a run directory are synced. A new run defers syncing from its first file until
// syncDelay has passed or the run ends; then all files are synced together, and later requests immediately. A resumed
// run has more to lose, and never defers.
type disk struct {
	store.FS
	dir  string
	file func(path string) error // syncs a file by its path

	mu        sync.Mutex // guards the fields below; held while all files are synced
	timer     *time.Timer
	deferring bool
	err       error // from syncing the deferred files, whose state on disk is then unknown
}

// newDisk returns the disk of a run. A nil fsys means the operating system's files.
func newDisk(fsys store.FS, dir string) *disk {
	if fsys == nil {
		fsys = store.OS{}
	}
	return &disk{FS: fsys, dir: dir, file: syncFile}
}

// Create implements store.FS.
func (d *disk) Create(path string) (store.File, error) {
	d.mu.Lock()
	if d.timer == nil { // earlier removals, which made room for the run, were not deferred
		d.deferring, d.timer = true, time.AfterFunc(syncDelay, func() { _ = d.flush() })
	}
	d.mu.Unlock()
	f, err := d.FS.Create(path)
	if err != nil {
		return nil, err
	}
	return deferredFile{f, d}, nil
}

// Rename implements store.FS. It waits for flush, which finds files by name.
func (d *disk) Rename(from, to string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.FS.Rename(from, to)
}

// SyncDir implements store.FS.
func (d *disk) SyncDir(dir string) error {
	return d.syncOrDefer(func() error { return d.FS.SyncDir(dir) })
}

// sync syncs a file or directory that is not written through store.FS.
func (d *disk) sync(f *os.File) error { return d.syncOrDefer(f.Sync) }

type deferredFile struct {
	store.File
	disk *disk
}

func (f deferredFile) Sync() error { return f.disk.syncOrDefer(f.File.Sync) }

// syncOrDefer calls sync, unless syncing is deferred.
func (d *disk) syncOrDefer(sync func() error) error {
	d.mu.Lock()
	waits, err := d.deferring, d.err
	d.mu.Unlock()
	if waits || err != nil {
		return err
	}
	return sync()
}

// flush syncs everything that was deferred.
func (d *disk) flush() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.deferring {
		d.timer.Stop()
		d.deferring, d.err = false, d.syncAll()
	}
	return d.err
}

// parallelSyncs is how many files are synced at once. A disk takes about as long for many as for one, but each needs a
// thread.
const parallelSyncs = 64

// syncAll syncs all files of the directory, and then the directory entries.
func (d *disk) syncAll() error {
	entries, err := os.ReadDir(d.dir)
	if err != nil {
		return err
	}
	// A file that awaits its rename is in the writer's lease, and its sync may have been deferred too.
	names, _ := fs.Glob(os.DirFS(d.dir), dirlock.Folder+"/*/*.tmp") // the pattern is valid
	for _, e := range entries {
		if e.Type().IsRegular() {
			names = append(names, e.Name())
		}
	}
	errs := make([]error, parallelSyncs)
	for some := range slices.Chunk(names, parallelSyncs) {
		var files sync.WaitGroup
		for i, name := range some {
			files.Go(func() { errs[i] = errors.Join(errs[i], d.file(filepath.Join(d.dir, name))) })
		}
		files.Wait()
	}
	for _, dir := range []string{d.dir, filepath.Dir(filepath.Clean(d.dir))} {
		if err := d.FS.SyncDir(dir); !errors.Is(err, fs.ErrPermission) { // a parent may be unreadable
			errs = append(errs, err)
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("%s may not survive a power failure: %w", d.dir, err)
	}
	return nil
}

// syncFile syncs a file that others may have open. It skips one that was removed meanwhile, or that the run cannot have
// written.
func syncFile(path string) error {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}
